// SPDX-License-Identifier: Apache-2.0
// The C functions that inspect and settle a record.
#include "base/ascii.hpp"
#include "errors.hpp"
#include "handles.hpp"
#include "inputs.hpp"
#include "outputs.hpp"
#include "payload/privacy/credentials.hpp"
#include "payload/response_size.hpp"
#include "runtime/attempt/coordinator.hpp"
#include "runtime/engine/core.hpp"

namespace nebis::c {
namespace {

constexpr std::size_t max_reason_bytes = 2'000;  // as in the audit table

static_assert(static_cast<int>(RecordStatus::unknown) == NEBIS_RECORD_UNKNOWN &&
              static_cast<int>(RecordStatus::marked) == NEBIS_RECORD_MARKED);

/// A record as the program saw it, with what is needed to settle it.
struct InspectedRecord : nebis_record {
    std::shared_ptr<OpenEngine> open;
    Operation operation;
    Request request;
    Record seen;
    std::string id_text;
    ResponseView response_view;
};

void show_record(InspectedRecord& record) {
    Record& seen = record.seen;
    Response& response = seen.response ? *seen.response : seen.response.emplace();
    if (payload::is_spilled(response)) response = record.open->engine.core()->context()->answer_files.whole(response);
    payload::remove_credentials(response);
    remove_refusal_type(response);
    record.response_view.show(response);
    seen.outcome_ref = std::string(runtime::transaction_of(seen.outcome_ref));
    record.id_text = telemetry::key_hash(seen.trace_id);
    static_cast<nebis_record&>(record) = {.id = bytes_of(record.id_text),
                                          .status = static_cast<nebis_record_status>(seen.status),
                                          .attempts = seen.attempts,
                                          .version = seen.version,
                                          .create_time = seen.create_time,
                                          .update_time = seen.update_time,
                                          .expire_time = seen.expire_time,
                                          .transaction_id = bytes_of(seen.outcome_ref),
                                          .response = record.response_view.shown,
                                          .not_stored = static_cast<int>(response.tombstone)};
}

bool fits_record(const InspectedRecord& record, const Response& response) {
    const runtime::OperationState& operation = *record.operation.state();
    return payload::fits_setting(response, operation.settings.max_response_bytes) &&
           payload::fits_store(response, operation.shards.of(record.seen.trace_id).store->response_limit());
}

nebis_status settle_inspected(const InspectedRecord& record, const Resolution& resolution, std::string_view reason) {
    if (base::trim(reason).empty() || reason.size() > max_reason_bytes)
        return fail(NEBIS_INVALID, "nebis_settle: give a reason of 1 to 2000 bytes for the audit log",
                    "reason-missing");
    if (resolution.kind == Resolution::Kind::dont_know)
        return misuse("nebis_settle: the result is not certain; use NEBIS_DONE, NEBIS_REJECTED or NEBIS_NOT_EXECUTED");
    // A PROCESSING record becomes UNKNOWN without a new version, so the version alone would not show that change.
    if (record.seen.status != RecordStatus::unknown)
        return fail(NEBIS_INVALID,
                    "nebis_settle: record " + record.id_text + " was " + std::string(to_string(record.seen.status)) +
                        " when it was inspected; only an UNKNOWN record can be settled",
                    "not-unknown");
    if (!fits_record(record, resolution.response))
        return fail(NEBIS_INVALID,
                    "nebis_settle: the response is larger than this operation may store; give a smaller one, set "
                    "result.not_stored, or raise max-response-bytes",
                    "response-too-large");
    const Engine& engine = record.open->engine;
    if (engine.settle(record.operation, record.request, resolution, reason, record.seen.version).value())
        return NEBIS_OK;
    return fail(NEBIS_STALE, "nebis_settle: record " + record.id_text + " has changed; inspect it again", "stale");
}

}  // namespace
}  // namespace nebis::c

namespace api = nebis::c;

nebis_status nebis_inspect(nebis_operation* operation, const nebis_request* request, const nebis_record** record) {
    if (!operation || !request || !record) return api::misuse("nebis_inspect: an argument is null");
    *record = nullptr;
    return api::guarded([&] {
        nebis_request known{};
        if (const nebis_status status = api::read_input("nebis_inspect", request, known)) return status;
        auto inspected = std::make_unique<api::InspectedRecord>();
        inspected->open = operation->open;
        inspected->operation = operation->operation;
        inspected->request = api::request_of(*operation, known);
        auto found = operation->open->engine.inspect(operation->operation, inspected->request).value();
        if (!found) return NEBIS_OK;
        inspected->seen = *std::move(found);
        api::show_record(*inspected);
        *record = inspected.release();
        return NEBIS_OK;
    });
}

nebis_status nebis_settle(const nebis_record* record, const nebis_result* result, const char* reason) {
    if (!record || !result || !reason) return api::misuse("nebis_settle: an argument is null");
    return api::guarded([&] {
        nebis_result known{};
        if (const nebis_status status = api::read_input("nebis_settle", result, known)) return status;
        const auto& inspected = *static_cast<const api::InspectedRecord*>(record);
        return api::settle_inspected(inspected, api::resolution_of(known, inspected.open->presentation), reason);
    });
}

void nebis_free_record(const nebis_record* record) { delete static_cast<const api::InspectedRecord*>(record); }
