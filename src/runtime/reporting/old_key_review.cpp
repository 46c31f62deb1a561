// SPDX-License-Identifier: Apache-2.0
#include "runtime/reporting/old_key_review.hpp"

#include "base/digest.hpp"
#include "runtime/reporting/operation_note.hpp"

#include <algorithm>

namespace nebis::runtime {
namespace {

/// Raise it with each change that gives requests other keys.
constexpr std::string_view key_generation = "1";
/// An instance announces itself hourly. One announcement may be overwritten unread, and the clocks may differ.
constexpr std::chrono::milliseconds unheard_time = std::chrono::hours(3);
/// The wait for a list that the start of an instance depends on.
constexpr std::chrono::milliseconds short_list_time = std::chrono::seconds(1);

std::string keys_digest(const config::OperationSettings& settings, const identify::IdentifyRules& rules) {
    std::string framed;
    base::append_framed(framed, key_generation);
    base::append_framed(framed, identify::rule_digest(rules));
    for (const config::TableName& name : config::record_tables_of(settings))
        base::append_framed(framed, name.data_source + "/" + name.table);
    return base::to_hex(base::sha256(framed)).substr(0, 16);
}

Result<std::vector<Record>> list_records(const Shard& shard, const RecordQuery& query, Deadline deadline) {
    return shard.admin->run([&](AdminSession& session, Deadline until) { return session.list(query, until); },
                            deadline);
}

bool may_have_records(const Shard& shard, const std::string& name) {
    const auto records =
        list_records(shard, {.operation = name, .limit = 1}, std::chrono::steady_clock::now() + short_list_time);
    return !records || !records->empty();
}

bool is_new_to_store(const std::string& name, std::span<const Shard> shards) {
    const auto rule = shards.front().admin->run(
        [&](AdminSession& session, Deadline deadline) { return session.key_rule(name, deadline); });
    return rule && !*rule &&
           std::ranges::none_of(shards, [&](const Shard& shard) { return may_have_records(shard, name); });
}

/// Too many expired records leave the question open until the clean-up has deleted them.
bool may_have_live_record(const Shard& shard, const std::string& name, StoreMillis before) {
    constexpr int max_pages = 20;
    RecordQuery query{.operation = name, .to = before, .limit = 500};
    const auto is_live = [](const Record& one) { return !is_final(one.status) || one.expire_time > one.now; };
    for (int page = 0; page < max_pages; ++page) {
        const auto records = list_records(shard, query, admin_deadline());
        if (!records || std::ranges::any_of(*records, is_live)) return true;
        if (records->empty()) return false;
        query.after = RecordPosition{records->back().create_time, records->back().trace_id};
    }
    return true;
}

StoreMillis store_time(const OperationState& operation) {
    const StoreMillis now = operation.shards.first().store->clock().at(std::chrono::steady_clock::now());
    return now != 0 ? now : wall_clock();
}

}  // namespace

OldKeyPeriod read_old_key_period(const EngineContext& context, const NoteStore& notes,
                                 const config::OperationSettings& settings, const identify::IdentifyRules& rules,
                                 std::span<const Shard> shards) {
    const std::string name = config::stored_name(settings);
    auto text = notes.text(operation_topic, name);
    if (text && text->empty()) {
        if (is_new_to_store(name, shards)) {
            OperationNote note = OperationNote::of(context.settings, settings);
            note.old_keys = {.keys_digest = keys_digest(settings, rules), .has_ended = true};
            return notes.put({note.write()}) ? note.old_keys : OldKeyPeriod();
        }
        text = notes.text(operation_topic, name);  // another instance may just have registered it
    }
    return text ? OperationNote::read({{}, name, *text}).old_keys : OldKeyPeriod();
}

bool review_old_keys(OperationState& operation, const OldKeyPeriod& noted) {
    const identify::IdentifyRules& rules = operation.identifier.rules();
    OldKeyPeriod own = operation.old_keys.period().value_or(OldKeyPeriod{keys_digest(operation.settings, rules)});
    const bool is_of_other_keys = noted.keys_digest != own.keys_digest;
    if (!is_of_other_keys && noted.before >= own.before) {
        own.has_ended = noted.has_ended || (own.has_ended && noted.before == own.before);
        own.before = noted.before;
    }
    if (operation.old_keys.take_use() || is_of_other_keys) {
        own.before = std::max<StoreMillis>(own.before + 1, store_time(operation) + unheard_time.count());
        own.has_ended = false;
    }
    operation.old_keys.set_period(own);
    return own != noted;
}

void end_old_keys(const EngineContext& context, OperationState& operation) {
    auto period = operation.old_keys.period();
    if (!period || period->has_ended || store_time(operation) <= period->before) return;
    for (const Shard& shard : operation.shards.all())
        if (may_have_live_record(shard, operation.stored_name, period->before)) return;
    period->has_ended = true;
    operation.old_keys.set_period(*std::move(period));
    operation.note_is_outdated = true;
    context.telemetry->log->write(
        {.message = "no record is left under a key of an earlier release", .operation = *operation.name});
}

}  // namespace nebis::runtime
