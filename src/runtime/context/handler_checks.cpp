// SPDX-License-Identifier: Apache-2.0
#include "runtime/context/handler_checks.hpp"

#include "config/diagnostics.hpp"
#include "config/key_names.hpp"
#include "identify/expression/key_expression.hpp"
#include "payload/sealed_store.hpp"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

namespace nebis::runtime {
namespace {

/// Where the effective value was set. The operation's own section overrides code, and code overrides the defaults.
config::Location location_of(const config::Settings& all, const std::string& operation, std::string_view key,
                             bool in_code) {
    const bool own = all.where.contains("operations." + operation + "." + std::string(key));
    return config::place_of(all, operation, own || !in_code ? key : std::string_view());
}

Error config_error(config::Location at, std::string what, std::string hint) {
    const config::Diagnostic one{std::move(at), std::move(what), std::move(hint)};
    return config::to_error({&one, 1});
}

Error unknown_root_error(config::Location at, const std::string& subject, const identify::UnknownRoot& unknown,
                         bool is_function) {
    std::string list;
    for (const std::string_view known : unknown.known) list.append(list.empty() ? "#" : ", #").append(known);
    const auto near = config::nearest(unknown.name, unknown.known);
    return config_error(
        std::move(at),
        subject + " names #" + unknown.name +
            (is_function ? ", but the wrapped function has no such argument" : ", which no request has"),
        (near ? "did you mean #" + std::string(*near) + "? " : std::string()) + "available names: " + list);
}

/// A field that is set for all operations need not fit each of them.
std::optional<Error> check_field_names(const config::Settings& all, const Policy& policy, const ArgNames* arguments) {
    const auto resolved = config::resolve(all, policy);
    if (!resolved) return std::nullopt;
    for (const auto& [name, text] : resolved->business_fields) {
        const auto general = all.defaults.business_fields.find(name);
        if (general != all.defaults.business_fields.end() && general->second == text) continue;
        identify::ParseError unused;
        const auto roots = identify::KeyExpression::parse(text, unused).value().roots();
        if (const auto unknown = identify::check_roots(roots, arguments ? &arguments->names : nullptr))
            return unknown_root_error(location_of(all, policy.operation, "business-fields." + name, true),
                                      "the business field '" + name + "' of operation '" + policy.operation + "'",
                                      *unknown, arguments != nullptr);
    }
    return std::nullopt;
}

}  // namespace

std::optional<Error> check_runner(const config::Settings& all, const config::OperationSettings& operation,
                                  const std::vector<Shard>& shards, const TransactionRunner* runner) {
    const bool atomic = operation.mode == Mode::atomic;
    if (atomic != (runner != nullptr)) {
        return config_error(
            location_of(all, operation.operation, "mode", runner != nullptr),
            atomic ? "operation '" + operation.operation + "' is atomic, but its handler is not bound to a database"
                   : "the handler of operation '" + operation.operation +
                         "' is bound to a database, but the operation is not atomic",
            atomic ? "wrap it with nebis::sqlite::atomic(db, body); only SQL stores have this mode, so on any other "
                     "set mode: execute"
                   : "set mode: atomic, or leave the mode unset");
    }
    const auto in_other_database = [&](const Shard& shard) {
        return !runner->serves(payload::without_seals(*shard.store->store()));
    };
    if (atomic && std::ranges::any_of(shards, in_other_database))
        return config_error(location_of(all, operation.operation, "datasource-name", false),
                            "operation '" + operation.operation +
                                "' stores its records in a different database from the one its handler uses",
                            "set datasource-name to the handler's database");
    return std::nullopt;
}

std::optional<Error> check_key_names(const config::Settings& all, const Policy& policy,
                                     const identify::Identifier& identifier, const ArgNames* arguments) {
    const auto unknown = identify::check_roots(identifier, arguments ? &arguments->names : nullptr);
    if (!unknown) return check_field_names(all, policy, arguments);
    const std::string& operation = identifier.rules().operation;
    return unknown_root_error(location_of(all, operation, "key-expression", policy.key != KeyRule()),
                              "the key expression of operation '" + operation + "'", *unknown, arguments != nullptr);
}

}  // namespace nebis::runtime
