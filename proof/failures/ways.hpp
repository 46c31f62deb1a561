// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"
#include "parts.hpp"
#include "results.hpp"
#include "till.hpp"

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <ostream>
#include <string>

namespace nebis::proof {

/// What may be asked of an engine, and what stands there when it is.
struct Way {
    enum class Before : std::uint8_t {
        nothing,
        paid,
        unknown,    ///< paid, but who paid doesn't know
        abandoned,  ///< paid by an instance that is gone
    };
    enum class Does : std::uint8_t { pay, settle, purge, recover, clean };

    const char* name;
    std::array<const char*, 2> meets;  ///< calls that have to fail in some turn, else the way isn't gone
    Does does = Does::pay;
    Before before = Before::nothing;
    Mode mode = Mode::execute;
    Claim claim = Claim::before;
    OnUnknown on_unknown = OnUnknown::hold;
    bool declined = false;    ///< the till takes no money, the first time
    bool slow = false;        ///< the till takes longer than a lease, while somebody else wants to pay
    bool remembered = false;  ///< the lock service keeps finished answers
};

inline void PrintTo(const Way& way, std::ostream* out) { *out << way.name; }

inline constexpr std::array ways{
    Way{.name = "atomic", .meets = {"commit"}, .mode = Mode::atomic},
    Way{.name = "atomic_inside", .meets = {"commit"}, .mode = Mode::atomic, .claim = Claim::inside},
    Way{.name = "hooked", .meets = {"commit"}, .mode = Mode::hooked},
    Way{.name = "hooked_unknown", .meets = {"decision"}, .before = Way::Before::unknown, .mode = Mode::hooked},
    Way{.name = "hooked_declined", .meets = {"rollback"}, .mode = Mode::hooked, .declined = true},
    Way{.name = "mark", .meets = {"begin"}, .mode = Mode::mark},
    Way{.name = "ask", .meets = {"resolve"}, .before = Way::Before::unknown, .on_unknown = OnUnknown::ask},
    Way{.name = "renew", .meets = {"renew", "renew lock"}, .slow = true},
    Way{.name = "renew_retry", .meets = {"renew", "renew lock"}, .on_unknown = OnUnknown::retry, .slow = true},
    Way{.name = "remember", .meets = {"put", "get"}, .remembered = true},
    Way{.name = "settle", .meets = {"finish"}, .does = Way::Does::settle, .before = Way::Before::unknown},
    Way{.name = "purge", .meets = {"purge"}, .does = Way::Does::purge, .before = Way::Before::paid},
    Way{.name = "purge_remembered",
        .meets = {"evict"},
        .does = Way::Does::purge,
        .before = Way::Before::paid,
        .remembered = true},
    Way{.name = "recover", .meets = {"recover"}, .does = Way::Does::recover, .before = Way::Before::abandoned},
    Way{.name = "recover_hooked",
        .meets = {"decision"},
        .does = Way::Does::recover,
        .before = Way::Before::abandoned,
        .mode = Mode::hooked},
    Way{.name = "clean", .meets = {"clean"}, .does = Way::Does::clean, .before = Way::Before::paid},
};

/// One way gone by an engine whose parts may fail, and an instance beside it where all is well: the judge.
class Journey {
public:
    /// `near`: store and lock answer on the caller's thread.
    Journey(const Way& way, bool near);

    Trouble& trouble() { return *here_.trouble; }
    /// False: the machine was too busy to prepare what has to stand there.
    bool ready() const;

    void go();
    /// An allocation has failed on the way.
    void note_lack_of_memory() noexcept { lacked_memory_ = true; }
    /// It got what it asked for.
    bool arrived() const { return arrived_; }
    /// Waits for what goes on behind the answers. Nobody can pay here after it.
    void drain();
    /// Asks the judge what became of the payment, and whether that fits what was told.
    void judge();

private:
    struct Instance {
        std::shared_ptr<Trouble> trouble;
        Engine engine;
        Operation operation;
        Handler handler;

        Answer pay(const std::string& key) const;
    };

    Instance instance(bool near, std::string more = {});
    void prepare();
    void set_out();
    Handler slowly(Handler pays);
    Handler next_after_slow(Handler pays);
    void pass(std::chrono::milliseconds time) { late_->fetch_add(time.count()); }
    void leave_abandoned();
    Result<std::size_t> change();
    void judge_told() const;
    static void judge_receipt(const Answer& answer);
    void judge_change();
    Answer last_answer() const;

    const Way way_;
    const std::shared_ptr<std::atomic<std::int64_t>> late_ = std::make_shared<std::atomic<std::int64_t>>(0);
    const std::shared_ptr<Store> records_;
    const std::shared_ptr<Lock> lock_;
    const std::shared_ptr<Results> results_;  ///< null: none are remembered
    const std::shared_ptr<Till> till_;
    Instance here_, beside_;
    bool arrived_ = false, lacked_memory_ = false;
    bool renewed_ = false;                        ///< the slow one's lease outlived its first end
    int again_ = 0;                               ///< how often the key was made free for another payment
    std::optional<Execution> slow_;               ///< whose till takes long
    std::optional<Answer> told_;                  ///< who paid
    std::optional<Answer> replayed_;              ///< and asked again, where answers are remembered
    int payments_ = 0;                            ///< when that was told
    std::optional<Result<std::size_t>> changed_;  ///< operators and upkeep
};

}  // namespace nebis::proof
