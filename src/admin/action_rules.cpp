// SPDX-License-Identifier: Apache-2.0
#include "admin/action_rules.hpp"

#include "base/ascii.hpp"
#include "base/json_writer.hpp"
#include "payload/response_size.hpp"
#include "payload/standing_entry.hpp"
#include "payload/step_journal.hpp"
#include "public/refusals.hpp"
#include "runtime/engine/fleet_checks.hpp"
#include "runtime/maintenance/ended_leases.hpp"
#include "runtime/reporting/place_note.hpp"
#include "runtime/reporting/record_notes.hpp"

#include <boost/json/parse.hpp>

#include <algorithm>
#include <utility>

namespace nebis::admin {
namespace {

/// The id of the operation's first table; empty if no instance has stored one.
Result<std::string> first_table_id(const Fleet& fleet, const runtime::OperationNote& operation, const Table& own) {
    const auto name_of = [](const Table& table) { return table.name.data_source + "/" + table.name.table; };
    const std::vector<std::string>& tables = operation.info.tables;
    auto first = fleet.tables.end();
    if (std::ranges::count(tables, name_of(own)) > 0) first = std::ranges::find(fleet.tables, tables.front(), name_of);
    const Table& table = first == fleet.tables.end() ? own : *first;
    return runtime::stored_table_id(*table.shard.admin, table.name.table);
}

bool is_json(std::string_view text) {
    boost::json::parse_options options;
    options.max_depth = 256;
    boost::system::error_code error;
    (void)boost::json::parse(text, error, {}, options);
    return !error || error == boost::json::error::too_deep;
}

/// A type may be given without its package or its outer class.
bool names_type(std::string given, std::string declared) {
    std::ranges::replace(given, '$', '.');
    std::ranges::replace(declared, '$', '.');
    return declared == given || (!given.contains('.') && declared.ends_with("." + given));
}

Result<void> fit_to_step(const runtime::OperationNote& operation, Resolution& resolution) {
    Response& response = resolution.response;
    if (resolution.kind == Resolution::Kind::happened && response.body.empty()) {
        if (operation.values != runtime::ValueForm::none)
            return invalid(
                "a step needs its value, because the retry continues with it",
                "give the value that the step would have returned as the body, or null if it returns nothing");
        response.body = "null";
    }
    if (resolution.kind != Resolution::Kind::refused) return {};
    payload::set_mark(response, payload::operator_header);
    const std::string type(runtime::stored_type_of(response));
    const std::vector<std::string>& declared = operation.value_description.refusal_types;
    const auto is_named = [&](const std::string& one) { return names_type(type, one); };
    if (type.empty() || declared.empty() || std::ranges::any_of(declared, is_named)) return {};
    std::string hint = "leave the type out, or give one of";
    for (const std::string& one : declared) hint += (&one == &declared.front() ? " " : ", ") + one;
    return invalid("the step neither lists nor declares the exception " + type, std::move(hint));
}

}  // namespace

Result<void> check_reason(std::string_view reason) {
    if (base::trim(reason).empty())
        return Error(ErrorKind::rejected_input, "a reason is required for the audit log").with_code("reason-missing");
    if (reason.size() > 2'000) return invalid("the reason has more than 2000 bytes");
    return {};
}

runtime::OperationNote operation_of(Admin::State& state, const Fleet& fleet, std::string_view name) {
    const config::Settings& settings = state.core.context()->settings;
    const auto known = fleet.operations.find(payload::request_operation(std::string(name)));
    return known != fleet.operations.end() ? known->second : runtime::OperationNote::of(settings, settings.defaults);
}

runtime::RecordTarget target_of(Admin::State& state, const runtime::OperationNote& operation, const Table& table,
                                const Record& record) {
    return {*state.core.context(),
            table.shard.store,
            nullptr,
            record.operation,
            record.trace_id,
            operation.info.lease.lease,
            operation.info.retention,
            operation.info.mode == "atomic",
            [table, trace_id = record.trace_id] { return find_without_bodies(table, trace_id); }};
}

Result<void> add_lock_service(Admin::State& state, const Fleet& fleet, const runtime::OperationNote& operation,
                              const Table& table, runtime::RecordTarget& target) {
    auto gate = state.core.registry().open_gate(operation.lock);
    if (!gate) return std::move(gate).error();
    target.gate = *std::move(gate);
    if (!target.gate || !target.gate->shared()) return {};
    const auto here = state.core.registry().find_stored(target.operation);
    auto id = here ? Result<std::string>(here->table_id) : first_table_id(fleet, operation, table);
    if (!id) return std::move(id).error();
    target.table_id = *std::move(id);
    return {};
}

Result<void> check_response(Admin::State& state, const runtime::OperationNote& operation, const Table& table,
                            const Response& response) {
    if (!payload::fits_setting(response, operation.max_response_bytes) ||
        !payload::fits_store(response, table.shard.store->response_limit()))
        return invalid(
            "the response is larger than this operation may store",
            "give a smaller body, or none; max-response-bytes is " + std::to_string(operation.max_response_bytes));
    if (operation.sealed && !state.core.context()->sealing->on())
        return Error(ErrorKind::misconfigured, "this operation's responses are sealed, but no seal key is set", {},
                     "use the configuration of the instances, which has seal.keys");
    return {};
}

Result<Resolution> fit_to_program(Admin::State& state, const runtime::OperationNote& operation, const RecordView& view,
                                  Resolution resolution) {
    Response& response = resolution.response;
    if (view.parent)
        if (auto fits = fit_to_step(operation, resolution); !fits) return std::move(fits).error();
    if (resolution.kind == Resolution::Kind::refused && response.status >= 100 && response.status < 400)
        return invalid("a refusal cannot have the status " + std::to_string(response.status) +
                           ", because clients would not see an error",
                       "give a status from 400 to 599, or none for 422");
    // The program's own headers show that it has encoded the value itself.
    const auto is_own = [](const Header& header) { return header.name.starts_with("Nebis-"); };
    if (resolution.kind != Resolution::Kind::happened || std::ranges::any_of(response.headers, is_own))
        return resolution;
    if (operation.values == runtime::ValueForm::none) response.tombstone = false;  // its response cannot be missing
    if (response.tombstone) return resolution;
    if (operation.values == runtime::ValueForm::json && !response.body.empty() && !is_json(response.body))
        return invalid("the body is not JSON, so a retry could not read it",
                       R"(give the method's return value as JSON; the body of a text includes its quotes: "paid")");
    const auto here = state.core.registry().find_stored(operation.info.name);
    if (const std::string objection = here ? here->values.objection(response) : ""; !objection.empty())
        return invalid(base::valid_text(objection, 2'000));
    return resolution;
}

Result<bool> ensure_unknown(const runtime::RecordTarget& target, Record& record) {
    if (record.status == RecordStatus::unknown) return true;
    auto found = runtime::find_record(*target.store, target.trace_id);
    if (!found) return std::move(found).error();
    if (!*found || (*found)->version != record.version) return false;
    const auto now = std::make_shared<const Record>(**std::move(found));
    if (now->status != RecordStatus::unknown) {
        if (!runtime::lease_has_ended(*now)) return false;
        // The owner stays, so that a late attempt can still store its result.
        FinishRequest lapse;
        lapse.trace_id = now->trace_id;
        lapse.version = now->version;
        lapse.owner = now->owner;
        lapse.status = RecordStatus::unknown;
        lapse.response = now->response ? &*now->response : nullptr;  // `hooked` stores it before the commit
        lapse.retention_millis = target.retention.count();
        const auto outcome = runtime::run_job<FinishOutcome>(
            *target.store, std::make_shared<runtime::StoreJob>(lapse, runtime::admin_deadline(), now));
        if (!outcome) return outcome.error();
        if (!outcome->applied) return false;
    }
    record.status = RecordStatus::unknown;
    record.owner = now->owner;
    return true;
}

Note lost_owner_note(const Record& record) {
    return runtime::cause_note(
        {.trace_id = record.trace_id, .version = record.version, .witness = "recovery", .kind = "lost-owner"});
}

void index_settled(Admin::State& state, const runtime::OperationNote& operation,
                   std::span<const RecordView* const> views) {
    std::vector<SearchEntry> entries;
    const bool sealing = operation.sealed || state.core.context()->sealing->on();
    for (const RecordView* view : views) {
        runtime::append_entries(entries, *view, operation.info.retention.count(), sealing);
        if (view->parent)
            entries.push_back({view->record.trace_id,
                               {runtime::id_tag(view->id), runtime::settled_step_tag(view->parent->record_id), 0},
                               entries.back().keep_millis});
    }
    if (entries.empty()) return;
    (void)state.notes().client().run(
        [&](AdminSession& session, Deadline deadline) { return runtime::add_all_entries(session, entries, deadline); });
}

std::string audit_result(const Error& error) {
    return error.code() == "lock-left" ? "done" : error.kind() == ErrorKind::maybe_applied ? "uncertain" : "failed";
}

}  // namespace nebis::admin
