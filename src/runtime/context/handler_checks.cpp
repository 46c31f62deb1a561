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

struct UnknownMember {
    std::string name, hint;
};

/// Returns the members of the value of `#argument.member…`, if its type lists them.
detail::ListMembers members_at(const identify::Expression& path, const ArgNames& arguments,
                               std::optional<UnknownMember>& unknown) {
    using Op = identify::Expression::Op;
    if (path.op == Op::variable) {
        auto position =
            static_cast<std::size_t>(std::ranges::find(arguments.names, path.text) - arguments.names.begin());
        if (position == arguments.names.size()) position = identify::argument_position(path.text).value_or(position);
        return position < arguments.members.size() ? arguments.members[position] : nullptr;
    }
    // Conditions and defaults accept a missing member, so only what becomes a part of the key is checked.
    if (path.op == Op::join || path.op >= Op::lower || path.op == Op::element)
        for (const auto& part : path.children) members_at(part, arguments, unknown);
    const auto list = path.op == Op::property ? members_at(path.children.front(), arguments, unknown) : nullptr;
    if (!list) return nullptr;
    const std::vector<detail::JsonMember> members = list();
    if (const auto found = std::ranges::find(members, path.text, &detail::JsonMember::name); found != members.end())
        return found->members;
    unknown = {path.text, "its members are:"};
    for (const auto& member : members) unknown->hint += " " + member.name;
    return nullptr;
}

std::optional<UnknownMember> find_unknown_member(const KeyRule& key, const ArgNames* arguments) {
    std::optional<UnknownMember> unknown;
    identify::ParseError unused;
    if (arguments && key.kind() == KeyRule::Kind::expression)
        if (const auto parsed = identify::parse_expression(key.text(), unused))
            members_at(*parsed, *arguments, unknown);
    return unknown;
}

}  // namespace

std::optional<Error> check_runner(const config::Settings& all, const config::OperationSettings& operation,
                                  const std::vector<Shard>& shards, const TransactionRunner* runner) {
    const bool has_steps = runner != nullptr && !operation.steps.empty();
    const bool atomic = operation.mode == Mode::atomic || has_steps;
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
    const bool is_sqlite = !shards.empty() && shards.front().store->store()->name() == "sqlite";
    // Only the runners for an application's own library cannot claim.
    if (atomic && is_sqlite && !runner->can_claim() && in_other_database(shards.front()))
        return config_error(location_of(all, operation.operation, "datasource-name", false),
                            "operation '" + operation.operation +
                                "' is atomic in the application's database library, which does not support SQLite",
                            "keep the rows and the records in PostgreSQL, MariaDB or MySQL");
    if (atomic && std::ranges::any_of(shards, in_other_database))
        return config_error(location_of(all, operation.operation, "datasource-name", false),
                            "operation '" + operation.operation +
                                "' stores its records in a different database from the one its handler uses",
                            "set datasource-name to the handler's database");
    if (atomic && operation.claim == Claim::inside && !runner->can_claim())
        return config_error(
            location_of(all, operation.operation, "claim", false),
            "operation '" + operation.operation + "' has claim: inside, which its database library does not support",
            "set claim: before for this operation");
    if (has_steps && !shards.empty())
        if (const auto fits = runner->check_steps(payload::without_seals(*shards.front().store->store())); !fits)
            return config_error(location_of(all, operation.operation, "mode", true),
                                "operation '" + operation.operation +
                                    "' cannot call steps in its transaction, because " + fits.error().message(),
                                fits.error().hint());
    return std::nullopt;
}

std::optional<Error> check_key_names(const config::Settings& all, const Policy& policy,
                                     const identify::Identifier& identifier, const ArgNames* arguments) {
    const std::string& operation = identifier.rules().operation;
    const auto at = location_of(all, operation, "key-expression", policy.key != KeyRule());
    const KeyRule& key = identifier.rules().key;
    if (arguments && !policy.step_of &&
        (key.kind() == KeyRule::Kind::header || (key.kind() == KeyRule::Kind::token && key.fields().empty())))
        return config_error(location_of(all, operation, "key-from-header", policy.key != KeyRule()),
                            "the key of operation '" + operation + "' is in the header " + key.text() +
                                ", but a wrapped function has no headers",
                            "pass the key as an argument, and name that in the policy, as in .key = \"#key\"");
    // The identifier has the store's rule, which may be the automatic one for a function with `all_parameters()`.
    const auto settings = config::resolve(all, policy);
    const bool names_key = !settings || settings->key != KeyRule() || settings->key_generator;
    if (arguments && !policy.step_of && !names_key)
        return config_error(
            at,
            "operation '" + operation +
                "' names no key, so a second call with equal arguments would report a success and do nothing",
            "if equal arguments always mean a repeat, set .key = nebis::all_parameters(), which keeps the records; "
            "otherwise name the argument that identifies a call, as in .key = \"#order\"");
    const std::string subject = "the key expression of operation '" + operation + "'";
    if (const auto unknown = identify::check_roots(identifier, arguments ? &arguments->names : nullptr))
        return unknown_root_error(at, subject, *unknown, arguments != nullptr);
    if (const auto unknown = find_unknown_member(key, arguments))
        return config_error(at, subject + " names the member '" + unknown->name + "', which its type does not have",
                            unknown->hint);
    return check_field_names(all, policy, arguments);
}

}  // namespace nebis::runtime
