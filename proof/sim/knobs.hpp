// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace nebis::sim {

/// Everything that one run does, as plain numbers: drawn from its seed, changed by `--set name=value`, made smaller
/// when it fails. Times are in milliseconds unless their name says otherwise; `…_ppm` is a chance in a million.
struct Plan {
    std::uint64_t seed = 0;

    // who is there, and what they want
    std::int64_t workload = 0;           ///< of workloads(), see world.hpp
    std::int64_t second = 0, third = 0;  ///< beside it: 0, none; else one more than its place there
    std::int64_t nodes = 0, clients = 0, keys = 0, calls = 0, pause = 0, patience = 0, other_payload = 0;
    std::int64_t shape = 0;  ///< 0: callers block; 1: callbacks; 2: batches; 3: each as it likes
    std::int64_t handler_time = 0;
    std::int64_t mixed_schemes = 0;  ///< 1: half of the calls have a form that is hashed with scheme 4

    // generated programs
    std::int64_t programs = 0;  ///< 1: they take the place of `workload`
    std::int64_t program_size = 0;
    std::int64_t step_failures = 0;   ///< percent of the tries of a step
    std::int64_t flag_changes = 0;    ///< percent of the attempts of a request
    std::int64_t large_values = 0;    ///< percent of the values of repeatable steps; they are not stored
    std::int64_t abandoned = 0;       ///< 1: a callback resumes abandoned requests; 2: it also undoes them
    std::int64_t undo_steps = 0;      ///< 1: programs with declared undo steps; 2: also with debits and coupons
    std::int64_t in_transaction = 0;  ///< 1: each program runs in a transaction, which books the order
    bool has_callback() const noexcept { return abandoned != 0; }

    // the threads
    std::int64_t interrupt_ppm = 0, nap_ppm = 0, longest_nap = 0, false_alarm_ppm = 0;

    // the ways to store, gate and bank
    std::int64_t latency_micros = 0, lose_request_ppm = 0, lose_reply_ppm = 0, twice_ppm = 0, reset_ppm = 0,
                 stray_ppm = 0, slow_ppm = 0;

    // what happens to whom, how often in a run
    std::int64_t kills = 0, halts = 0, cuts = 0, store_outages = 0, slow_stores = 0, gate_outages = 0, gate_losses = 0,
                 mixups_ppm = 0, wall_jumps = 0, store_jumps = 0, failovers = 0, replica_lag = 0, purges = 0,
                 settles = 0, reconfigurations = 0;
    std::int64_t slow_commits = 0, stalls = 0;
    std::int64_t commit_time = 0, slow_time = 0, stall_time = 0;  ///< 0: drawn for each of them
    std::int64_t bank_trouble = 0;                                ///< percent of effects

    // settings of the product
    std::int64_t gate = 0;
    std::int64_t own_locks = 0;  ///< 1: the gate is nothing but a table in each process
    std::int64_t dressed = 0;    ///< 1: refused duplicates get a value that the service makes
    std::int64_t lease = 0, renew = 0, lease_max = 0, retention = 0, duplicates_wait = 0, wait = 0, budget = 0,
                 local_cache = 0, batch_max = 0, queue_max = 0, sessions = 0, attempts_max = 0, flood_filter = 0,
                 scheduler = 0, processing_timeout = 0, own_rows = 0, breaker_failures = 0, breaker_open = 0, seals = 0;
    std::int64_t default_budget = 0;    ///< 1: `budget-millis` is not set
    std::int64_t watches = 0;           ///< 1: the driver can tell a slow server from a dead connection
    std::int64_t journal_in_claim = 0;  ///< 1: the store writes the journal that a step's claim carries
    std::int64_t census = 0;            ///< 1: the store counts its open records, and the gauges are compared with it

    /// Those that are drawn from the table of settings, by their place in drawn_settings() (settings.hpp).
    static constexpr std::size_t most_settings = 40;
    std::array<std::int64_t, most_settings> settings{};
    std::int64_t odd_settings = 0;  ///< 0: none of them is written, whatever was drawn
};

/// One number of a plan and what it may be. The first is the simplest: what a swarm leaves out, and what a failing run
/// is brought back to.
struct Knob {
    std::string_view name;
    std::int64_t Plan::*value = nullptr;  ///< null: `settings[place]`
    std::span<const std::int64_t> choices;
    bool trouble = false;           ///< a fault: half of the seeds leave it out
    std::string_view setting = {};  ///< what it turns, as the table of settings names it
    std::size_t place = 0;

    std::int64_t& in(Plan& plan) const noexcept { return value ? plan.*value : plan.settings[place]; }
    std::int64_t in(const Plan& plan) const noexcept { return value ? plan.*value : plan.settings[place]; }
};
std::span<const Knob> knobs();
/// As `--set` takes it.
std::string text_of(const Knob& knob, std::int64_t value);

Plan draw(std::uint64_t seed);
/// Sets `name=value`; a setting's value may be one of its words. False: no such knob, or no such value.
bool set(Plan& plan, std::string_view assignment);
/// The command line that repeats the plan: the seed, and what differs from what it draws.
std::string command(const Plan& plan);

}  // namespace nebis::sim
