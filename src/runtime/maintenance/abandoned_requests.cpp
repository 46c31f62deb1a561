// SPDX-License-Identifier: Apache-2.0
#include "runtime/maintenance/abandoned_requests.hpp"

#include "runtime/attempt/step_run.hpp"
#include "runtime/maintenance/record_actions.hpp"

#include <algorithm>

namespace nebis::runtime {
namespace {

constexpr std::chrono::seconds callback_wait{3};
constexpr StoreMillis max_callback_pause = 3'600'000;

std::string_view answer_for_status(RecordStatus status) {
    switch (status) {
        case RecordStatus::success: return "happened";
        case RecordStatus::rejected: return "refused";
        case RecordStatus::fail: return "did-not-happen";
        case RecordStatus::unknown: return "undecided";
        default: return {};
    }
}

}  // namespace

bool is_abandoned(const Record& record, std::chrono::milliseconds first_pause) {
    const StoreMillis pause = std::min(record.update_time - record.create_time, max_callback_pause);
    return record.now >= record.lease_expire_time &&
           record.now - record.update_time >= std::max<StoreMillis>(pause, first_pause.count());
}

Result<std::string> ask_about_abandoned(EngineContext& engine, const OperationState& operation,
                                        const std::string& trace_id, std::uint64_t version) {
    StoreClient& store = *operation.shards.of(trace_id).store;
    auto found = find_record(store, trace_id);
    if (!found) return found.error().kind() == ErrorKind::corrupt ? Result<std::string>("undecided") : found.error();
    if (!*found) return std::string("stale");
    Record& record = **found;
    // Another instance may have taken this question, and then writes the answer.
    if (record.version != version || is_final(record.status) || engine.drain.closed()) return std::string();
    auto saved =
        payload::decode_saved_request(payload::split_snapshot(record, payload::read_details(record).steps).saved);
    if (!saved) return std::string("undecided");  // code without the callback has left it
    if (payload::read_journal(record).own_effect) return std::string("undecided");

    Request request = std::move(saved->request);
    request.saved = std::make_shared<const SavedCall>(SavedCall{*std::move(saved), std::move(record)});
    operation.abandoned.run(std::move(request), std::chrono::steady_clock::now() + callback_wait);

    found = find_record(store, trace_id);
    if (!found) return std::move(found).error();
    if (!*found) return std::string("stale");
    return std::string((*found)->version == version ? "" : answer_for_status((*found)->status));
}

}  // namespace nebis::runtime
