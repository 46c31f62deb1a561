// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/defaults.hpp"
#include "identify/stored_name.hpp"
#include "nebis/policy.hpp"
#include "nebis/token.hpp"
#include "payload/key_ring.hpp"

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

/// The loaded configuration. Its sections and their default values are in defaults.hpp.
namespace nebis::config {

/// Where a value was written: a file with line and column (from 1), or an environment variable or flag (line 0).
struct Location {
    std::string source = {};
    std::size_t line = 0;
    std::size_t column = 0;

    std::string text() const;  ///< "nebis.yaml:12:5", "environment variable NEBIS__…", "--set mode"
    friend bool operator==(const Location&, const Location&) = default;
};

/// A value as it was written: one text or a list of texts. The key table converts it to a typed field.
struct Value {
    Value() = default;
    Value(const char* text) : items{text} {}                                        // NOLINT: implicit on purpose
    Value(std::string text) : items{std::move(text)} {}                             // NOLINT: implicit on purpose
    Value(std::vector<std::string> texts) : items(std::move(texts)), list(true) {}  // NOLINT: implicit on purpose

    std::vector<std::string> items;
    bool list = false;
    friend bool operator==(const Value&, const Value&) = default;
};

/// Values by key ("lock-renew.enabled"), as under `operations.<name>`.
using Overrides = std::map<std::string, Value, std::less<>>;

/// Identifies a record table.
struct TableName {
    std::string data_source;
    std::string table;
    friend bool operator==(const TableName&, const TableName&) = default;
};
/// The tables that hold an operation's records, in shard order.
std::vector<TableName> record_tables_of(const OperationSettings& operation);

/// The value of `previous-service` for a service that had no name.
inline constexpr std::string_view unnamed_service = "unnamed";

/// The name of an operation in the store: "pay", or "pay@shop" in the service "shop". No operation name contains '@'.
inline std::string stored_name(std::string_view operation, std::string_view service) {
    return std::string(operation).append(service.empty() ? "" : "@").append(service);
}
inline std::string stored_name(const OperationSettings& settings) {
    return stored_name(settings.operation, settings.service);
}
using identify::without_service;

/// A written value as `nebis config show` prints it.
struct ShownValue {
    std::string yaml;  ///< masked if the value is secret
    Value value = {};
    bool reloadable = false;  ///< it belongs to an operation or an adapter
    friend bool operator==(const ShownValue& a, const ShownValue& b) {
        return a.yaml == b.yaml && (a.value.items.empty() || b.value.items.empty() || a.value == b.value);
    }
};

class KeyTree;

struct Settings {
    std::string instance;                            ///< empty: the engine generates a name
    std::map<std::string, DataSource> data_sources;  ///< never empty after loading
    DataSource lock{.driver = "local"};
    std::map<std::string, DataSource> locks;  ///< additional lock services, selected by `lock-name`
    std::string key_prefix;                   ///< prefix of every name in a shared lock service
    bool key_rule_guard = true;
    bool is_trial = false;  ///< set by `open_trial_engine`: no earlier release has had its requests
    SchedulerSettings scheduler;
    LimitSettings limits;
    BreakerSettings breaker;
    TokenSettings token;
    SealSettings seal;
    SpillSettings spill;
    HttpSettings http;
    LogSettings log;
    ReportingSettings reporting;
    MessageSettings messages;

    OperationSettings defaults;  ///< built-in < profile < the configuration's values for all operations
    std::map<std::string, Overrides, std::less<>> operations;  ///< `operations.<name>.*`

    std::shared_ptr<const KeyTree> keys;                                      ///< set by the loader
    Overrides adapter_values;                                                 ///< by dotted path
    std::map<std::string, std::set<std::string>, std::less<>> adapter_names;  ///< by section, such as "gateway.routes"
    std::set<std::string> adapter_operations;  ///< operations whose keys are written in a section of an adapter

    std::map<std::string, ShownValue, std::less<>> shown;
    std::map<std::string, Location, std::less<>> where;  ///< the location of each written value, by dotted path
    std::vector<std::string> warnings;                   ///< "file:line:column: …"
};

/// The token secrets as TokenService::make takes them.
TokenKeys token_keys(const TokenSettings& token);

/// The keys that seal, as KeyRing::make takes them.
std::vector<payload::RingKey> seal_keys(const SealSettings& seal);

/// Where this key is set for the operation or, failing that, for all operations. If it is in neither place, the
/// location names the operation.
Location place_of(const Settings& settings, std::string_view operation, std::string_view key);

/// The value at a path below nebis.idempotent ("http.documentation-url") as text; lists joined with ", "; empty when
/// unset, unknown or secret.
std::string setting_text(const Settings& settings, std::string_view path);

/// The settings without a file: the SQLite file `nebis.db` in the working directory, an in-process lock, and the
/// profile `strict`.
Settings default_settings();

/// The keys and values that a profile sets. Any written value overrides them.
const Overrides& profile_values(Profile profile);

/// Merges the layers of one operation: built-in default < profile < configuration for all operations < `policy` <
/// `operations.<name>.*`.
/// **Errors**: `misconfigured`, naming each value that is out of range and each pair that contradicts, with a hint.
Result<OperationSettings> resolve(const Settings& settings, const Policy& policy);
/// The same without a policy, for tools that run no request. It accepts a value such as `on-unknown: ask`, whose
/// resolver only a route or the service's code supplies.
Result<OperationSettings> resolve_written(const Settings& settings, std::string_view operation);

/// True if the name suggests an exception that does not show whether the effect happened (timeout, lost connection).
bool leaves_outcome_open(std::string_view exception_type);

}  // namespace nebis::config
