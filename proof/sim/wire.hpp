// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "evidence.hpp"
#include "knobs.hpp"

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

namespace nebis::sim {

/// What came back. `sent` false: surely nothing reached the server, and nothing will.
template <class Reply>
struct Delivery {
    std::optional<Reply> reply;
    bool sent = true;
};

/// The way from the instances to one server, with all that may happen on it. The server is not a thread: a request is
/// served in one step when it arrives, whether its client still lives or not.
class Wire {
public:
    Wire(const Plan& plan, std::string_view server, Evidence& evidence)
        : plan_(plan), evidence_(evidence), to_store_(server == "store"), dice_(plan.seed, server) {}

    /// Whether somebody on the way may send it again by himself.
    enum class Way : std::uint8_t { once, repeatable };

    /// Waits for a reply in its own way. `has_reply(until)` waits until that moment at most.
    using Await = std::function<void(const std::function<bool(Nanos)>& has_reply)>;

    /// `serve(answer)` runs at the server, once or twice or never; it calls `answer(Reply)` now or later. The caller
    /// waits no longer than `until`, unless `await` does.
    template <class Reply, class Serve>
    Delivery<Reply> ask(Serve serve, Nanos until, Way way = Way::repeatable, const Await& await = nullptr) {
        Schedule& schedule = Schedule::the();
        const Nanos asked = schedule.now();
        const bool deaf = deaf_.contains(schedule.node());
        const Trip trip = plan_trip(way);
        // Told at once: who is killed while he waits tells nothing.
        if (to_store_ && trip.lost()) evidence_.befell(schedule.node(), asked, std::min(until, trip.breaks));
        if (to_store_ && trip.odd(plan_))  // it may arrive although nobody hears of it
            evidence_.befell(schedule.node(), asked, asked + trip.longest());
        if (trip.refused) {
            schedule.sleep(nullptr, std::min(until, schedule.now() + trip.out));
            heard(false, deaf, asked, until);
            return {std::nullopt, false};
        }
        auto letter = std::make_shared<std::optional<Reply>>();
        const auto arrive = [this, letter, trip, asked, until, node = schedule.node(), serve = std::move(serve)] {
            if (down_ && to_store_ && trip.again == 0 && asked < until)  // the caller may be killed before it notices
                evidence_.store_was_silent(node, asked, std::min(until, trip.breaks));
            if (down_) return;
            serve([letter, trip](Reply reply) {
                if (trip.reply_lost) return;
                Schedule::the().after(trip.back, [letter, reply = std::move(reply)]() mutable {
                    *letter = std::move(reply);
                    Schedule::the().wake(letter.get());
                });
            });
        };
        if (!trip.request_lost) schedule.after(trip.out, arrive);
        if (trip.again > 0) schedule.after(trip.out + trip.again, arrive);
        const auto has_reply = [&](Nanos latest) {
            const Nanos end = std::min(latest, trip.breaks);
            while (!*letter && schedule.now() < end) schedule.sleep(letter.get(), end);
            return *letter || schedule.now() >= trip.breaks;
        };
        if (await)
            await(has_reply);
        else
            has_reply(until);
        Delivery<Reply> delivery;
        delivery.reply.swap(*letter);
        heard(delivery.reply.has_value(), deaf, asked, until);
        return delivery;
    }

    /// The server refuses connections, and whoever waits for it hears nothing.
    void down(bool is_down) { down_ = is_down; }
    bool is_down() const noexcept { return down_; }
    /// A black hole between that node and the server.
    void cut(Node node, bool is_cut) {
        if (is_cut)
            cut_.insert(node);
        else
            cut_.erase(node);
    }
    void slow_down(Nanos by) { slower_ = by; }
    /// From now on nothing is lost.
    void heal() {
        healed_ = true;
        down_ = false;
        cut_.clear();
        slower_ = 0;
    }

private:
    struct Trip {
        bool refused = false, request_lost = false, reply_lost = false;
        Nanos out = 0, back = 0;
        Nanos again = 0;       ///< > 0: it arrives a second time, so much later
        Nanos breaks = never;  ///< the connection, before an answer came
        bool lost() const noexcept { return request_lost || reply_lost || breaks != never; }
        Nanos longest() const noexcept { return out + again + back; }
        /// It takes longer than trips do, or comes twice.
        bool odd(const Plan& plan) const noexcept { return again > 0 || out + back > 4 * plan.latency_micros * micro; }
    };
    Trip plan_trip(Way way);
    Nanos leg();
    /// What an instance may think of the store: it is away while a call that is given time has no answer, and after
    /// that until one has that was sent then. `deaf`: this one was.
    void heard(bool answer, bool deaf, Nanos asked, Nanos until) {
        if (!to_store_ || until <= asked) return;
        const Schedule& schedule = Schedule::the();
        if (!answer || deaf) evidence_.store_was_silent(schedule.node(), asked, std::min(until, schedule.now()));
        if (answer)
            deaf_.erase(schedule.node());
        else
            deaf_.insert(schedule.node());
    }

    const Plan& plan_;
    Evidence& evidence_;
    const bool to_store_;
    Dice dice_;
    std::set<Node> cut_;
    std::set<Node> deaf_;  ///< their last call had no answer
    bool down_ = false;
    bool healed_ = false;
    Nanos slower_ = 0;
};

}  // namespace nebis::sim
