// SPDX-License-Identifier: Apache-2.0
#include "generator.hpp"

#include <map>

namespace nebis::sim::programs {
namespace {

class Generator {
public:
    Generator(Dice dice, int size, bool may_read_flag)
        : dice_(dice), calls_left_(size), may_read_flag_(may_read_flag) {}

    Block program() {
        Block made;
        while (calls_left_ > 0) append(made, 0);
        return made;
    }

private:
    using Kind = Statement::Kind;
    static constexpr int max_depth = 2;

    Block block(int depth) {
        Block made;
        append(made, depth);
        if (calls_left_ > 0 && dice_.percent(30)) append(made, depth);
        return made;
    }

    void append(Block& to, int depth) {
        const bool may_nest = depth < max_depth && calls_left_ > 0;
        if (may_nest && dice_.percent(35)) return to.push_back(try_catch(depth + 1));
        if (may_nest && draws_flag(25)) return to.push_back(branch(Kind::if_flag, depth + 1));
        if (may_nest && dice_.percent(20)) {
            to.push_back(dice_.percent(70) ? call("price") : any_call());
            return to.push_back(branch(Kind::if_odd, depth + 1));
        }
        if (may_nest && !in_loop_ && dice_.percent(12)) return to.push_back(loop(depth + 1));
        to.push_back(may_add_parcels_ && !in_loop_ && dice_.percent(15) ? parcels() : any_call());
    }

    bool draws_flag(std::uint64_t percent) {
        if (!may_read_flag_ || !dice_.percent(percent)) return false;
        may_add_parcels_ = false;
        return true;
    }

    /// A finished lookup does not fix the flag, or the failure of a parcel. If its arguments depended on them, the
    /// request could be stopped until an operator accepts a difference, which no uninterrupted run has.
    bool may_pass_arguments(std::string_view step) const {
        return step_type(step).kind != StepKind::lookup || (!has_parcels_ && !may_read_flag_);
    }

    /// The first call of a step has no item.
    Statement call(std::string_view step) {
        --calls_left_;
        const int earlier_calls = calls_[step]++;
        const bool passes_value = may_pass_arguments(step);
        return {.step = step,
                .item = earlier_calls == 0 ? "" : std::to_string(earlier_calls),
                .passes_value = passes_value};
    }

    Statement any_call() {
        Statement made = call(dice_.one_of<std::string_view>(
            {"reserve", "reserve", "transfer", "charge", "charge", "book", "mail", "price"}));
        made.count = dice_.percent(20) ? 2 : 1;
        made.passes_flag = may_pass_arguments(made.step) && draws_flag(20);
        return made;
    }

    Statement parcels() {
        has_parcels_ = true;
        may_add_parcels_ = false;
        Statement made = call(dice_.one_of<std::string_view>({"pack", "ship", "print"}));
        made.kind = Kind::parcels;
        made.count = static_cast<int>(dice_.between(2, 3));
        return made;
    }

    Statement branch(Kind kind, int depth) {
        Statement made{.kind = kind};
        if (dice_.percent(80)) made.body = block(depth);
        // A catch block could turn it into an exception without a failed step, which stays open like any bug.
        const bool refuses = try_depth_ == 0 && dice_.percent(30);
        if (made.body.empty() || dice_.percent(20))
            made.body.push_back({.kind = refuses ? Kind::raise : Kind::finish, .exception = Exit::refused});
        if (dice_.percent(60)) made.otherwise = block(depth);
        return made;
    }

    /// The steps in its catch block are a fallback if the program goes on, and an undo if it throws.
    Statement try_catch(int depth) {
        ++try_depth_;
        Statement made{.kind = Kind::try_catch, .body = block(depth)};
        --try_depth_;
        made.exception = dice_.one_of({Exit::other, Exit::other, Exit::other, Exit::not_executed, Exit::not_executed,
                                       Exit::refused, Exit::invalid});
        if (dice_.percent(75)) made.otherwise = block(depth);
        if (dice_.percent(55))
            made.otherwise.push_back({.kind = dice_.one_of({Kind::rethrow, Kind::raise, Kind::finish}),
                                      .exception = dice_.one_of({Exit::other, Exit::other, Exit::refused})});
        return made;
    }

    Statement loop(int depth) {
        in_loop_ = true;
        Statement made{.kind = Kind::loop, .count = 2, .body = block(depth)};
        in_loop_ = false;
        return made;
    }

    Dice dice_;
    int calls_left_, try_depth_ = 0;
    const bool may_read_flag_;
    bool may_add_parcels_ = true, has_parcels_ = false, in_loop_ = false;
    std::map<std::string_view, int> calls_;
};

}  // namespace

Block generate(Dice dice, int size, bool may_read_flag) { return Generator(dice, size, may_read_flag).program(); }

}  // namespace nebis::sim::programs
