// SPDX-License-Identifier: Apache-2.0
#include "config/cross_checks.hpp"

#include "config/key_names.hpp"

#include <algorithm>
#include <array>

namespace nebis::config {
namespace {

using Found = std::vector<Contradiction>;

std::string millis(std::chrono::milliseconds value) { return std::to_string(value.count()) + " ms"; }

bool has_lease(const OperationSettings& op) { return op.mode != Mode::mark; }

std::string_view retention_key(const Checked& c) {
    return c.layer("record-expire-millis") >= c.layer("record-expire-hours") ? "record-expire-millis"
                                                                             : "record-expire-hours";
}

// Stores keep a running record for as long as its lease, and the retention starts again when it finishes. So a short
// retention leaves an inherited lease as it is; a shorter lease would only make slow handlers lose their records.
void lease_and_retention(const Checked& c, Found& found) {
    const auto& op = c.operation;
    if (!has_lease(op) || op.lease < op.retention) return;
    if (c.layer("lock-expire-millis") < c.layer(retention_key(c))) return;
    found.push_back({{retention_key(c), "lock-expire-millis"},
                     {"the retention (" + millis(op.retention) +
                          ") must be longer than the lease (lock-expire-millis, " + millis(op.lease) + ")",
                      "lower lock-expire-millis or raise record-expire-hours"}});
}

// A retry that arrives after its record has expired would run a second time.
void retention_and_retries(const Checked& c, Found& found) {
    const auto& op = c.operation;
    if (!op.longest_retry || op.retention > *op.longest_retry) return;
    found.push_back({{"longest-retry-millis", retention_key(c)},
                     {"retries may arrive after " + millis(*op.longest_retry) + ", but the retention is " +
                          millis(op.retention) + ": a late retry would run a second time",
                      "raise " + std::string(retention_key(c))}});
}

// True if `key` is set at least as specifically as the lease, so it must fit. `resolve` adjusts less specific values.
bool meant_for_this_lease(const Checked& c, std::string_view key) {
    return c.layer(key) != Layer::built_in && c.layer(key) >= c.layer("lock-expire-millis");
}

void renewal(const Checked& c, Found& found) {
    const auto& op = c.operation;
    if (!has_lease(op) || !op.renew) return;
    if (meant_for_this_lease(c, "lock-renew.renew-interval-millis") && op.renew_interval >= op.lease) {
        found.push_back({{"lock-renew.renew-interval-millis", "lock-expire-millis"},
                         {"the renewal interval (" + millis(op.renew_interval) +
                              ") must be shorter than the lease (lock-expire-millis, " + millis(op.lease) + ")",
                          "use a third of the lease: " + millis(op.lease / 3)}});
    }
    if (meant_for_this_lease(c, "lock-renew.max-expire-millis") && op.lease_max < op.lease) {
        found.push_back({{"lock-renew.max-expire-millis", "lock-expire-millis"},
                         {"the maximum duration of an attempt (" + millis(op.lease_max) +
                              ") is shorter than its first lease (lock-expire-millis, " + millis(op.lease) + ")",
                          "raise it, or set lock-renew.enabled: false"}});
    }
}

void budget(const Checked& c, Found& found) {
    const auto& op = c.operation;
    if (!has_lease(op) || op.budget < op.lease || op.budget == default_budget) return;
    if (!meant_for_this_lease(c, "budget-millis")) return;
    found.push_back({{"budget-millis", "lock-expire-millis"},
                     {"the time budget (" + millis(op.budget) +
                          ") must be shorter than the lease (lock-expire-millis, " + millis(op.lease) + ")",
                      "use at most half of the lease: " + millis(op.lease / 2)}});
}

void noise(const Checked& c, Found& found) {
    const auto& op = c.operation;
    if (!op.raw_bodies || op.noise.empty() || c.layer("noise") < c.layer("raw-bodies")) return;
    found.push_back({{"noise", "raw-bodies"},
                     {"'noise' has no effect with 'raw-bodies: true'",
                      "raw bodies are compared byte for byte: remove one of the two keys"}});
}

void effect(const Checked& c, Found& found) {
    const auto& op = c.operation;
    if (op.claim == Claim::inside && op.mode != Mode::atomic && c.layer("claim") > Layer::general) {
        found.push_back({{"claim", "mode"},
                         {"'claim: inside' needs 'mode: atomic'",
                          "the record can only be inserted inside the handler's transaction when Nebis owns it"}});
    }
    if (op.mode == Mode::mark && op.on_duplicate == OnDuplicate::wait) {
        found.push_back({{"duplicate-handler", "mode"},
                         {"'duplicate-handler: wait' cannot be used with 'mode: mark'",
                          "this mode stores no response to wait for: use throw or return"}});
    }
}

void extensions(const Checked& c, Found& found) {
    const auto& op = c.operation;
    if (!c.whole) return;
    // `hooked` needs no resolver, because it asks its coordinator.
    if (op.on_unknown == OnUnknown::ask && op.mode != Mode::hooked && !op.outcome_resolver.given()) {
        found.push_back({{"on-unknown"},
                         {"'on-unknown: ask' needs an outcome resolver",
                          "set outcome-resolver, or pass a resolver in the policy"}});
    }
    if (op.mode == Mode::hooked && !op.transaction_hooks.given()) {
        found.push_back(
            {{"mode"},
             {"'mode: hooked' needs transaction hooks", "set transaction-hooks, or pass hooks in the policy"}});
    }
}

void exception_lists(const Checked& c, Found& found) {
    const auto& op = c.operation;
    if (op.profile == Profile::strict && op.on_unknown != OnUnknown::retry) {
        for (const auto& type : op.retryable_exceptions) {
            if (!leaves_outcome_open(type)) continue;
            found.push_back({{"retryable-exceptions"},
                             {"'" + type + "' does not show whether the effect happened, so it cannot be retryable",
                              "list it under unknown-exceptions, or accept running twice with on-unknown: retry"}});
        }
    }
    struct List {
        std::string_view key;
        const std::vector<std::string>& types;
    };
    const std::array lists{List{"retryable-exceptions", op.retryable_exceptions},
                           List{"final-exceptions", op.final_exceptions},
                           List{"unknown-exceptions", op.unknown_exceptions}};
    for (std::size_t a = 0; a < lists.size(); ++a) {
        for (std::size_t b = a + 1; b < lists.size(); ++b) {
            for (const auto& type : lists[a].types) {
                if (std::ranges::find(lists[b].types, type) == lists[b].types.end()) continue;
                found.push_back({{lists[a].key, lists[b].key},
                                 {"'" + type + "' is listed in " + std::string(lists[a].key) + " and in " +
                                      std::string(lists[b].key),
                                  "keep it in only one of the lists"}});
            }
        }
    }
}

void tokens(const Checked& c, Found& found) {
    const auto& op = c.operation;
    const auto& token = c.settings.token;
    const bool must = !op.key_generator && op.key.kind() == KeyRule::Kind::token;
    const bool may = !op.key_generator && op.key.kind() == KeyRule::Kind::automatic;
    if (must && token.keys.empty()) {
        found.push_back(
            {{"key-from-token"}, {"one-time tokens need a signing key", "set token.keys.<id>.secret-file"}});
    }
    if ((must || may) && !token.keys.empty() && token.lifetime >= op.retention) {
        found.push_back({{"token.lifetime-millis", retention_key(c)},
                         {"one-time tokens (token.lifetime-millis, " + millis(token.lifetime) +
                              ") would outlive their record (" + millis(op.retention) + ") and could be used twice",
                          "lower token.lifetime-millis or raise the retention"}});
    }
}

/// Checks that a name which an operation refers to is defined in `section`.
void named(std::string_view key, const std::string& name, std::string_view section, std::string_view what,
           const std::map<std::string, DataSource>& all, Found& found) {
    if (all.contains(name)) return;
    std::vector<std::string_view> names;
    std::string list;
    for (const auto& [known, source] : all) {
        names.push_back(known);
        list += (list.empty() ? "" : ", ") + known;
    }
    const auto near = nearest(name, names);
    found.push_back({{key},
                     {"there is no " + std::string(what) + " '" + name + "'",
                      (near ? "did you mean '" + std::string(*near) + "'? " : std::string()) + std::string(section) +
                          " has: " + (list.empty() ? "none" : list)}});
}

void data_source(const Checked& c, Found& found) {
    const auto& sources = c.settings.data_sources;
    if (!sources.empty())
        named("datasource-name", c.operation.data_source, "datasources", "data source", sources, found);
}

void lock_service(const Checked& c, Found& found) {
    const auto& name = c.operation.lock_name;
    if (!name.empty()) named("lock-name", name, "locks", "lock service", c.settings.locks, found);
}

void spilling(const Checked& c, Found& found) {
    const auto& op = c.operation;
    if (op.spilled_max == 0 || !c.settings.spill.folder.empty()) return;
    found.push_back(
        {{"max-spilled-bytes"},
         {"no folder is configured for large responses", "set spill.folder to a folder that all instances share"}});
}

}  // namespace

bool leaves_outcome_open(std::string_view exception_type) {
    // A heuristic based on common words in such names. In `strict`, an exception that is in no list leaves the record
    // UNKNOWN anyway.
    static constexpr std::array<std::string_view, 15> words{
        "timeout", "timedout",  "deadline", "connect",      "disconnect",
        "network", "remote",    "socket",   "unreachable",  "brokenpipe",
        "reset",   "transport", "rpc",      "system_error", "ios_base::failure"};
    std::string flat;
    std::string lowered;
    for (const char c : exception_type) {
        const char low = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
        lowered += low;
        if (low != '_') flat += low;
    }
    return std::ranges::any_of(words, [&](std::string_view word) {
        return flat.find(word) != std::string::npos || lowered.find(word) != std::string::npos;
    });
}

void shards(const Checked& c, Found& found) {
    const auto tables = record_tables_of(c.operation);
    for (auto one = tables.begin(); one != tables.end(); ++one)
        if (std::find(tables.begin(), one, *one) != one)
            found.push_back({{"shards"},
                             {"the table " + one->data_source + "/" + one->table + " is listed twice",
                              "each shard needs its own table"}});
}

std::vector<Contradiction> contradictions(const Checked& checked) {
    Found found;
    for (const auto check : {lease_and_retention, retention_and_retries, renewal, budget, noise, effect, extensions,
                             exception_lists, tokens, data_source, lock_service, shards, spilling})
        check(checked, found);
    return found;
}

}  // namespace nebis::config
