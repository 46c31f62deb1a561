// SPDX-License-Identifier: Apache-2.0
#include "knobs.hpp"

#include "dice.hpp"
#include "settings.hpp"

#include <algorithm>
#include <charconv>
#include <vector>

namespace nebis::sim {
namespace {

using Choices = std::vector<std::int64_t>;

struct Row {
    std::string_view name;
    std::int64_t Plan::*value;
    Choices choices;
    bool trouble = false;
    std::string_view setting = {};  ///< of the product
};

#define KNOB(name) #name, &Plan::name

const std::vector<Row>& rows() {
    static const std::vector<Row> all = {
        {KNOB(workload), {0, 1, 2, 3, 4, 5, 6, 7, 8}},
        {KNOB(second), {0, 0, 0, 0, 0, 0, 0, 0, 1, 2, 3, 4, 5, 6, 7, 8}},
        {KNOB(third), {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 2, 3, 4, 5, 6, 7, 8}},
        {KNOB(nodes), {1, 2, 2, 3}},
        {KNOB(clients), {2, 3, 4, 6, 8}},
        {KNOB(keys), {1, 2, 3, 5, 8}},
        {KNOB(calls), {6, 10, 15, 25}},
        {KNOB(pause), {10, 0, 1, 50, 200}},
        {KNOB(patience), {5000, 300, 1000, 2000}},
        {KNOB(other_payload), {0, 0, 5, 20}},
        {KNOB(shape), {0, 0, 1, 2, 3, 3}},
        {KNOB(handler_time), {0, 1, 5, 20, 100, 400}},

        {KNOB(programs), {0, 0, 0, 0, 0, 0, 0, 1}},
        {KNOB(program_size), {2, 3, 4, 6}},
        {KNOB(step_failures), {20, 6, 35}},
        {KNOB(flag_changes), {0, 0, 40}},
        {KNOB(large_values), {0, 0, 60}},
        {KNOB(abandoned), {0, 0, 1, 2}},
        {KNOB(undo_steps), {0, 1, 2}},
        {KNOB(in_transaction), {0, 0, 1}},

        {KNOB(interrupt_ppm), {1000, 100, 10'000, 50'000, 200'000}},
        {KNOB(nap_ppm), {0, 20, 200, 1000}, true},
        {KNOB(longest_nap), {10, 1, 100, 1500}},
        {KNOB(false_alarm_ppm), {0, 10'000, 200'000}, true},

        {KNOB(latency_micros), {200, 50, 1000, 5000}},
        {KNOB(lose_request_ppm), {0, 5'000, 50'000}, true},
        {KNOB(lose_reply_ppm), {0, 5'000, 50'000}, true},
        {KNOB(twice_ppm), {0, 10'000, 100'000}, true},
        {KNOB(reset_ppm), {0, 10'000, 50'000}, true},
        {KNOB(stray_ppm), {0, 10'000, 50'000}, true},
        {KNOB(slow_ppm), {0, 10'000, 100'000}, true},

        {KNOB(kills), {0, 1, 2, 4}, true},
        {KNOB(halts), {0, 1, 2, 4}, true},
        {KNOB(cuts), {0, 1, 3}, true},
        {KNOB(store_outages), {0, 1, 2}, true},
        {KNOB(slow_stores), {0, 1, 2}, true},
        {KNOB(slow_commits), {0, 1, 2}, true},
        {KNOB(commit_time), {0}},
        {KNOB(slow_time), {0}},
        {KNOB(stalls), {0, 1, 2}, true},
        {KNOB(stall_time), {0}},
        {KNOB(gate_outages), {0, 1, 3}, true},
        {KNOB(gate_losses), {0, 1, 3}, true},
        {KNOB(mixups_ppm), {0, 50'000, 300'000}, true},
        {KNOB(wall_jumps), {0, 1, 3}, true},
        {KNOB(store_jumps), {0, 0, 0, 1, 2}, true},
        {KNOB(failovers), {0, 0, 1, 2}, true},
        {KNOB(replica_lag), {0, 5, 50, 500}},
        {KNOB(purges), {0, 0, 1, 2}, true},
        {KNOB(settles), {0, 1, 3}, true},
        {KNOB(reconfigurations), {0, 0, 1, 2}, true},
        {KNOB(bank_trouble), {0, 5, 20, 50}, true},

        {KNOB(gate), {1, 0, 1, 1}},
        {KNOB(own_locks), {0, 0, 0, 0, 0, 1}},
        {KNOB(dressed), {0, 0, 0, 1}},
        {KNOB(lease), {1000, 150, 400, 3000}, false, "lock-expire-millis"},
        {KNOB(renew), {1, 1, 1, 0}, false, "lock-renew.enabled"},
        {KNOB(lease_max), {60'000, 5000, 60'000}, false, "lock-renew.max-expire-millis"},
        {KNOB(retention), {3'600'000, 3'600'000, 60'000, 3'600'000, 7000, 60'000}, false, "record-expire-millis"},
        {KNOB(duplicates_wait), {0, 1}, false, "duplicate-handler"},
        {KNOB(wait), {500, 50, 2000}, false, "wait-millis"},
        {KNOB(budget), {60, 30, 100}, false, "budget-millis"},  // percent of the lease
        {KNOB(default_budget), {0, 0, 1}},
        {KNOB(watches), {0, 1}},
        {KNOB(journal_in_claim), {0, 1, 1, 1}},
        {KNOB(local_cache), {0, 0, 200, 2000}, false, "local-cache-millis"},
        {KNOB(batch_max), {64, 1, 2, 5}, false, "batch-max"},
        {KNOB(queue_max), {10'000, 10'000, 2, 5}, false, "limits.queue-max"},
        {KNOB(sessions), {2, 1, 4}},
        {KNOB(attempts_max), {100'000, 100'000, 1, 3}, false, "limits.attempts-max"},
        {KNOB(flood_filter), {0, 0, 1000}, false, "limits.flood-filter-keys"},
        {KNOB(scheduler), {500, 100, 2000}, false, "scheduler-interval-millis"},
        {KNOB(processing_timeout), {0, 0, 1000}, false, "processing-timeout-millis"},
        {KNOB(own_rows), {0, 0, 0, 1}, false, "own-rows-only"},
        {KNOB(breaker_failures), {5, 1, 20}, false, "breaker.failures"},
        {KNOB(breaker_open), {200, 10, 1000}, false, "breaker.open-millis"},
        {KNOB(mixed_schemes), {0, 0, 1}},
        {KNOB(seals), {0, 0, 1, 2, 2, 3}},
        {KNOB(census), {0, 0, 1}},
        {KNOB(odd_settings), {0, 1, 1, 1}},
    };
    return all;
}

}  // namespace

bool has_own_knob(std::string_view path) { return std::ranges::find(rows(), path, &Row::setting) != rows().end(); }

std::span<const Knob> knobs() {
    static const std::vector<Knob> all = [] {
        std::vector<Knob> made;
        for (const Row& row : rows()) made.push_back({row.name, row.value, row.choices, row.trouble, row.setting});
        for (const DrawnSetting& drawn : drawn_settings())
            made.push_back({drawn.row->path, nullptr, drawn.choices, false, drawn.row->path,
                            static_cast<std::size_t>(&drawn - drawn_settings().data())});
        return made;
    }();
    return all;
}

Plan draw(std::uint64_t seed) {
    Plan plan;
    plan.seed = seed;
    for (const Knob& knob : knobs()) {
        Dice dice(seed, knob.name);
        const bool left_out = knob.value ? knob.trouble && dice.percent(50) : dice.percent(80);
        knob.in(plan) = knob.choices[left_out ? 0 : dice.below(knob.choices.size())];
    }
    // A budget is a part of the lease. In one of a few round trips nobody comes to an end while all ask again: no
    // setting for that network (docs/guarantees.md, "Conditions").
    plan.lease = std::max(plan.lease, plan.latency_micros * 40 / 1000);
    return plan;
}

bool set(Plan& plan, std::string_view assignment) {
    const auto equals = assignment.find('=');
    const auto at = std::ranges::find(knobs(), assignment.substr(0, equals), &Knob::name);
    if (equals == std::string_view::npos || at == knobs().end()) return false;
    const std::string_view text = assignment.substr(equals + 1);
    if (!at->value) {
        if (const auto value = value_of_word(*drawn_settings()[at->place].row, text)) {
            at->in(plan) = *value;
            return true;
        }
    }
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), at->in(plan));
    return error == std::errc() && end == text.data() + text.size();
}

std::string text_of(const Knob& knob, std::int64_t value) {
    return knob.value ? std::to_string(value) : spelled(*drawn_settings()[knob.place].row, value);
}

std::string command(const Plan& plan) {
    const Plan drawn = draw(plan.seed);
    std::string text = "--seed " + std::to_string(plan.seed);
    for (const Knob& knob : knobs())
        if (knob.in(plan) != knob.in(drawn))
            text.append(" --set ").append(knob.name).append("=").append(text_of(knob, knob.in(plan)));
    return text;
}

}  // namespace nebis::sim
