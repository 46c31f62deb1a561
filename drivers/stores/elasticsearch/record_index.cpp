// SPDX-License-Identifier: Apache-2.0
#include "record_index.hpp"

#include "errors.hpp"
#include "scripts.hpp"

#include <algorithm>

namespace nebis::elasticsearch {
namespace {

/// An instance's copy of the floor may be out of date. Tombstones cover a clock that steps back by up to this much
/// meanwhile.
constexpr std::int64_t tombstone_millis = 3'600'000;
constexpr std::size_t whole_records_per_page = 100;

JsonObject holder_of(const auto& request) {
    return JsonObject().number("version", request.version).text("owner", base::to_hex(request.owner.bytes));
}

Action insert_action(std::string id, const JsonObject& fields, bool overwrite) {
    return scripted(std::move(id), scripts::insert,
                    JsonObject().raw("fields", fields.str()).flag("overwrite", overwrite), true);
}

std::string rule_id(std::string_view operation) { return "rule-" + document_id(operation); }

Result<std::string> rule_digest(const Json& document) {
    auto digest = bytes_of_hex(text_at(document, "digest"));
    if (!digest)
        return Error(ErrorKind::corrupt, "a stored key rule is damaged", {}, "set `accept-key-rule` to replace it");
    return *std::move(digest);
}

}  // namespace

Action Change::claim(const BeginRequest& request, std::uint64_t floor) const {
    JsonObject parameters;
    parameters.number("not_after", request.not_after).number("floor", floor);
    parameters.number("lease", request.lease_millis).number("retention", request.retention_millis);
    parameters.raw("fields", claim_fields(request).text("change", id_).str());
    return scripted(document_id(request.trace_id), scripts::claim, parameters, true);
}

Action Change::finish(const FinishRequest& request) const {
    JsonObject fields;
    fields.text("change", id_).number("status", static_cast<int>(request.status));
    if (request.new_owner) fields.text("owner", base::to_hex(request.new_owner->bytes));
    if (!request.outcome_ref.empty()) fields.raw("outcome_ref", json_bytes(request.outcome_ref));
    add_response(fields, request.response);
    std::vector<RecordStatus> from;
    if (request.from_processing) from.push_back(RecordStatus::processing);
    if (request.from_unknown) from.push_back(RecordStatus::unknown);
    if (request.from_marked) from.push_back(RecordStatus::marked);
    JsonObject parameters = holder_of(request);
    parameters.array("from", from, [](RecordStatus status) { return std::to_string(static_cast<int>(status)); });
    parameters.number("retention", request.retention_millis).raw("fields", fields.str());
    return scripted(document_id(request.trace_id), scripts::finish, parameters);
}

Action Change::renew(const RenewRequest& request) const {
    return scripted(
        document_id(request.trace_id), scripts::renew,
        holder_of(request).flag("ask", request.ask).number("lease", request.lease_millis).text("change", id_));
}

Action Change::insert(const Record& record) const {
    return insert_action(document_id(record.trace_id), record_fields(record).text("change", id_), false);
}

Action Change::compare_and_set(std::string_view trace_id, const JsonObject& expected, JsonObject fields,
                               StoreMillis not_after) const {
    JsonObject parameters;
    parameters.number("not_after", not_after).raw("expected", expected.str());
    parameters.raw("fields", fields.text("change", id_).str());
    return scripted(document_id(trace_id), scripts::compare_and_set, parameters);
}

Action Change::remove(std::string id, const JsonObject& expected) const {
    JsonObject parameters;
    parameters.raw("expected", expected.str()).number("tombstone_millis", tombstone_millis).text("change", id_);
    return scripted(std::move(id), scripts::remove, parameters);
}

JsonObject unchanged(const Json& document) {
    JsonObject expected;
    for (const char* const field : {"change", "version", "status", "update_time"})
        expected.raw(field, boost::json::serialize(member(document, field)));
    return expected;
}

Action confirmed_read(std::string_view trace_id) { return scripted(document_id(trace_id), scripts::read, {}); }

Search record_search(Bodies bodies, const std::vector<RecordStatus>& statuses) {
    Search search;
    search.order = {"trace_id"};
    search.source = source_with(bodies);
    if (bodies == Bodies::whole) search.page_size = whole_records_per_page;
    search.filters.emplace_back(R"({"exists":{"field":"trace_id"}})");
    std::vector<std::int64_t> numbers(statuses.size());
    std::ranges::transform(statuses, numbers.begin(), [](RecordStatus status) { return static_cast<int>(status); });
    if (!numbers.empty()) search.any_of("status", numbers);
    return search;
}

Result<Written> RecordIndex::raise_floor(std::uint64_t floor, Deadline deadline) {
    auto written =
        index_.write_one(scripted(state_id, scripts::raise_floor, JsonObject().number("floor", floor), true), deadline);
    if (!written) return written;
    if (number_at(written->document, "now") <= 0) return unexpected_reply();
    const auto stored = static_cast<std::uint64_t>(number_at(written->document, "floor"));
    for (std::uint64_t known = floor_; known < stored && !floor_.compare_exchange_weak(known, stored);) {}
    return written;
}

Result<StoreMillis> RecordIndex::now(Deadline deadline) {
    const auto written = raise_floor(0, deadline);
    if (!written) return of_a_read(written.error());
    return number_at(written->document, "now");
}

Result<std::vector<bool>> RecordIndex::remove(std::span<const Removal> removals, Deadline deadline) {
    const Change change;
    const auto results = index_.write(
        actions_for(removals, [&](const Removal& one) { return change.remove(one.id, one.expected); }), deadline);
    std::vector<bool> removed(removals.size());
    std::optional<Error> failure;
    std::uint64_t highest = 0;
    for (std::size_t i = 0; i < removals.size(); ++i) {
        if (!results[i] && (!failure || failure->kind() != ErrorKind::maybe_applied)) failure = results[i].error();
        removed[i] = results[i] && change.applied(*results[i]);
        if (removed[i]) highest = std::max(highest, removals[i].version);
    }
    if (highest > floor_)
        if (const auto raised = raise_floor(highest, deadline); !raised) failure = raised.error();
    if (failure) return highest > 0 ? with_kind(*failure, ErrorKind::maybe_applied) : *failure;
    return removed;
}

Result<ScanPage<Record>> RecordIndex::scan(std::string_view cursor, std::size_t limit, Deadline deadline) {
    const auto time = now(deadline);
    if (!time) return time.error();
    const auto read = [&](const Json& document) {
        auto record = read_record(document);
        if (record) record->now = *time;
        return record;
    };
    return scan_page<Record>(index_, record_search(Bodies::whole), cursor, limit, read, deadline);
}

Result<std::string> RecordIndex::put_key_rule(std::string_view operation, std::string_view digest, bool overwrite,
                                              Deadline deadline) {
    const auto written = index_.write_one(
        insert_action(rule_id(operation), JsonObject().text("digest", hex_of(digest)), overwrite), deadline);
    if (!written) return of_a_read(written.error());  // it is safe to repeat
    return rule_digest(written->document);
}

Result<std::optional<std::string>> RecordIndex::key_rule(std::string_view operation, Deadline deadline) {
    const std::string id = rule_id(operation);
    const auto found = index_.get({&id, 1}, deadline);
    if (!found) return found.error();
    if (found->empty()) return std::optional<std::string>();
    auto digest = rule_digest(found->front());
    if (!digest) return digest.error();
    return std::optional(*std::move(digest));
}

}  // namespace nebis::elasticsearch
