// SPDX-License-Identifier: Apache-2.0
#include "runtime/engine/fleet_checks.hpp"

#include "base/digest.hpp"
#include "base/owner_id.hpp"
#include "identify/upgrade.hpp"
#include "runtime/engine/backends.hpp"
#include "runtime/reporting/operation_note.hpp"

#include <utility>

namespace nebis::runtime {
namespace {

/// Returns the value that the store has recorded under `name`. Records `value` if there is none or `accept` is set.
Result<std::string> agree(const EngineContext& context, StoreClient& store, std::string name, std::string value,
                          bool accept) {
    struct Shared {  // with a worker that may outlive the deadline
        std::string name;
        std::string value;
        bool accept = false;
        Result<std::string> stored = std::string();
    };
    auto shared = std::make_shared<Shared>(Shared{std::move(name), std::move(value), accept});
    const Deadline deadline = start_deadline(context);
    return retry_at_startup(*context.telemetry->log, store.data_source(), deadline, [&]() -> Result<std::string> {
        auto lost = store.with_session(deadline, [shared](StoreSession& session, Deadline until) {
            shared->stored = session.key_rule(shared->name, shared->value, shared->accept, until);
            return shared->stored.has_value() || shared->stored.error().kind() != ErrorKind::unavailable;
        });
        if (lost) return *std::move(lost);
        return shared->stored;
    });
}

std::string inherited_noise_warning(const std::string& operation) {
    return "as in release 0.1.0, requests that differ only in requestId, timestamp, nonce, traceId or requestTime "
           "count "
           "as one; set operations." +
           operation + ".default-noise to false to distinguish them, or to true to keep this behaviour";
}

Result<identify::RuleAgreement> agree_on_key_rule(const EngineContext& context,
                                                  const config::OperationSettings& settings,
                                                  const identify::IdentifyRules& configured, StoreClient& store,
                                                  const NoteStore& notes, bool has_request_forms) {
    const bool chosen = settings.default_noise_chosen;
    const std::string name = config::stored_name(settings);
    const identify::RuleAgreement if_new = has_request_forms ? identify::rules_without_older_forms(configured)
                                                             : identify::rules_for_new_operation(configured);
    auto stored = agree(context, store, name, if_new.digest, false);
    if (!stored) return std::move(stored).error();
    identify::RuleAgreement ours = identify::rules_for_known_operation(configured, chosen, *stored);
    if (*stored != ours.digest && !settings.accept_key_rule.empty() &&
        ours.digest.starts_with(settings.accept_key_rule)) {
        stored = agree(context, store, name, ours.digest, true);
        if (!stored) return std::move(stored).error();
    }
    if (*stored == ours.digest) return ours;
    // For `nebis config accept`, which cannot see a rule that is written in code.
    (void)notes.put({refused_rule_note(name, {*stored, ours.digest, describe_key_rule(settings)})});
    context.telemetry->log->write({.level = telemetry::Level::error,
                                   .message = "the key rule differs from the fleet's; this operation is not served",
                                   .operation = settings.operation,
                                   .store = store.data_source()});
    return Error(ErrorKind::misconfigured,
                 "the key rule of operation '" + settings.operation + "' differs from the one recorded in the store",
                 "this instance " + ours.digest.substr(0, 16) + ", stored " + stored->substr(0, 16),
                 "if the change is intended, run `nebis config accept '" + settings.operation +
                     "'`, or set operations." + settings.operation + ".accept-key-rule: " + ours.digest.substr(0, 16))
        .with_code("key-rule-changed");
}

}  // namespace

Result<std::string> agree_on_table_id(const EngineContext& context, StoreClient& store, const std::string& table) {
    return agree(context, store, table_id_name(table), base::to_hex(base::new_owner_id().bytes), false);
}

Result<std::string> agree_on_first_origin(const EngineContext& context, StoreClient& store,
                                          const std::string& stored_operation, std::string digest) {
    return agree(context, store, first_origin_name(stored_operation), std::move(digest), false);
}

Result<std::string> stored_table_id(AdminClient& admin, const std::string& table) {
    const auto id = admin.run(
        [&](AdminSession& session, Deadline deadline) { return session.key_rule(table_id_name(table), deadline); });
    if (!id) return id.error();
    return id->value_or("");
}

Result<std::vector<bool>> check_shards(const EngineContext& context, const config::OperationSettings& settings,
                                       const std::vector<Shard>& shards, KnownTables& known) {
    const auto tables = config::record_tables_of(settings);
    const auto count = static_cast<std::uint32_t>(tables.size());
    std::vector<bool> split(count % 2 == 0 ? count / 2 : 0, true);
    if (!context.settings.key_rule_guard || settings.enforcement != Enforcement::enforce) return split;
    for (std::uint32_t i = 0; i < count; ++i) {
        const std::string share = shard_note(tables, i, count);
        std::string& agreed = known[{shards[i].store.get(), tables[i].table}].share;
        if (agreed == share) continue;
        auto stored = agree(context, *shards[i].store, shard_name(tables[i].table), share, false);
        if (!stored) return std::move(stored).error();
        if (*stored == share) {
            agreed = share;
            continue;
        }
        if (i < split.size() && *stored == shard_note(tables, i, count / 2)) {
            split[i] = false;
            continue;
        }
        return Error(ErrorKind::misconfigured,
                     "the table " + tables[i].data_source + "/" + tables[i].table + " holds share " + *stored +
                         " of the keys, but the configuration says " + share,
                     {},
                     "list the tables of operation '" + settings.operation +
                         "' as the other instances do; to double them, append the new ones and run `nebis split`")
            .with_code("shards-differ");
    }
    return split;
}

Result<identify::Identifier> check_key_rule(const EngineContext& context, const config::OperationSettings& settings,
                                            identify::Identifier configured, StoreClient& store, const NoteStore& notes,
                                            bool has_request_forms, std::vector<std::string>& warnings) {
    const bool guarded = context.settings.key_rule_guard;
    // A store that does not outlive its process has no records of another release.
    if (settings.enforcement != Enforcement::enforce || (!guarded && !store.traits().durable)) return configured;
    auto agreed = guarded ? agree_on_key_rule(context, settings, configured.rules(), store, notes, has_request_forms)
                          : identify::rules_without_guard(configured.rules(), settings.default_noise_chosen);
    if (!agreed) return std::move(agreed).error();
    if (agreed->inherits_noise) warnings.push_back(inherited_noise_warning(settings.operation));
    return identify::Identifier::make(std::move(agreed->rules));
}

}  // namespace nebis::runtime
