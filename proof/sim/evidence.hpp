// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "history.hpp"
#include "nebis/execution.hpp"
#include "remains.hpp"
#include "schedule.hpp"

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::sim {

/// What may go wrong, counted.
enum class Trouble : std::uint8_t {
    killed,
    halted,
    cut_off,
    store_down,
    store_slow,
    commits_slow,
    commits_stalled,
    gate_down,
    gate_forgot,
    wall_jump,
    store_jump,
    store_forgot,
    request_lost,
    reply_lost,
    sent_twice,
    connection_reset,
    came_late,
    delayed,
    row_was_locked,
    bank_failed,
    purged,
    settled,
    reconfigured,
    ran_unprotected,
    count_
};
std::string_view to_string(Trouble trouble) noexcept;
using Troubles = std::array<std::uint64_t, static_cast<std::size_t>(Trouble::count_)>;

/// What the world saw of one run: written by servers, bank and clients, never by the product.
struct Evidence {
    proof::History keys;  ///< by trace id
    proof::Circumstances circumstances;
    Troubles troubles{};
    std::uint64_t commits = 0;
    std::uint64_t refusals = 0;        ///< first calls that got "unavailable", or "in progress" without a duplicate
    std::uint64_t most_sessions = 0;   ///< that one instance had on the store's server at the same time
    std::uint64_t slowest_call = 0;    ///< in milliseconds, among the first calls that got an answer
    std::uint64_t lost_leases = 0;     ///< payments that were not made because their lease had ended
    std::set<char> formats;            ///< of the answers that were written into the table
    std::set<int> schemes;             ///< of the request hashes there
    std::set<std::size_t> operations;  ///< that somebody asked for, by their places in World::services
    std::int64_t counted = 0;          ///< open records that gauges were compared with
    /// The trace ids under which attempts of a checkout may list an effect that stands. These records are no requests.
    std::set<std::string> standing_ids;
    proof::Remains remains;
    std::vector<std::string> broken;  ///< what must not happen whatever the keys say
    /// Instances may be stopped, replaced or without a store so long. Clients who are done early have their last word
    /// while troubles still strike.
    Nanos trouble_until = 0;

    /// The service's own code had a thread, or an attempt waited for one.
    struct Work {
        std::vector<std::string> keys;  ///< whose attempts it kept from going on
        Node node = world;
        Nanos from = 0;
        Nanos until = never;
        Nanos deadline = never;  ///< that the handler was told
    };
    std::deque<Work> works;
    std::map<const Thread*, std::vector<std::string>> batches;  ///< keys whose handlers run there in turn

    struct Step {
        std::string request, name;
        std::map<std::uint64_t, std::uint64_t> tokens;  ///< of the request's attempt, by that of the step's
    };
    std::map<std::string, Step> steps;                 ///< by trace id
    std::map<Node, std::int64_t> abandoned_questions;  ///< each makes a request, unless the record has changed

    proof::KeyHistory& of(std::string_view trace_id) { return keys[std::string(trace_id)]; }
    /// The deed is done. An attempt without a record has no token.
    void effect(std::string_view trace_id, const std::string& logical, std::uint64_t token) {
        of(trace_id).effects.push_back({logical, token, wall_micros(Schedule::the().now()), token == 0});
        if (const auto step = steps.find(std::string(trace_id)); step != steps.end())
            of(step->second.request)
                .effects.push_back({logical, step->second.tokens.at(token), wall_micros(Schedule::the().now()), false,
                                    step->second.name});
        if (token == 0) ++troubles[static_cast<std::size_t>(Trouble::ran_unprotected)];
    }
    /// It came to pass. That alone excuses nobody: see below.
    void struck(Trouble trouble) { ++troubles[static_cast<std::size_t>(trouble)]; }
    /// Attempts on that instance may have come to grief meanwhile.
    void befell(Node node, Nanos from, Nanos until) {
        trace([&] { return "FAULT of node " + std::to_string(node) + lasting(from, until); });
        circumstances.faults.push_back({wall_micros(from), wall_micros(until), node});
    }
    /// An attempt under that key had no word from a service that it needs.
    void befell(std::string_view trace_id, Nanos from, Nanos until) {
        trace([&] { return "FAULT of " + std::string(trace_id) + lasting(from, until); });
        of(trace_id).faults.push_back({wall_micros(from), wall_micros(until)});
    }
    /// An instance asked it for something, and had no answer in the time that it gave. For `world`, the store was down.
    void store_was_silent(Node node, Nanos from, Nanos until) {
        trace([&] { return "no word from the store for " + std::to_string((until - from) / micro) + " µs"; });
        circumstances.store_silent.push_back({wall_micros(from), wall_micros(until), node});
    }

    void died(Node node);
    /// Where nobody renews leases, one that comes to its end while the service itself is at work is lost.
    void leases_ran_out();

    static std::string lasting(Nanos from, Nanos until) {
        return ", begun " + std::to_string((Schedule::the().now() - from) / micro) + " µs ago, for " +
               std::to_string((until - from) / micro) + " µs";
    }
    /// The wall clock that everybody agrees on when no clock is wrong.
    static proof::Micros wall_micros(Nanos moment) { return (wall_start + moment) / micro; }
};

/// Handlers, hooks, and the wait for a thread that runs them.
class AtWork {
public:
    AtWork(Evidence& evidence, const std::string& trace_id, Nanos deadline = never);
    AtWork(Evidence& evidence, const Execution& handler)
        : AtWork(evidence, handler.trace_id(), handler.deadline().time_since_epoch().count()) {}
    ~AtWork() { work_.until = Schedule::the().now(); }
    AtWork(const AtWork&) = delete;
    AtWork& operator=(const AtWork&) = delete;

private:
    Evidence::Work& work_;
};

}  // namespace nebis::sim
