// SPDX-License-Identifier: Apache-2.0
// The C functions that tell a repeat from a new request without claiming its key, and the one that clears records.
#include "admin/consumers/unfinished.hpp"
#include "base/rules/route_rules.hpp"
#include "call_handle.hpp"
#include "errors.hpp"
#include "handles.hpp"
#include "inputs.hpp"
#include "nebis/operators.h"
#include "runtime/call/delivery.hpp"
#include "runtime/call/senders.hpp"
#include "runtime/engine/core.hpp"
#include "runtime/maintenance/record_actions.hpp"

namespace nebis::c {
namespace {

bool answers_request(const runtime::OperationState& operation, const Record& record, const Request& request) {
    if (record.status == RecordStatus::fail || (is_final(record.status) && record.expire_time <= record.now))
        return false;
    const auto hash = operation.identifier.hash(request, record.request_hash.scheme);
    return hash && *hash == record.request_hash;
}

bool is_too_early_for_retry(const nebis_operation& operation, const Record& record) {
    constexpr std::chrono::milliseconds longest_pause = std::chrono::minutes(5);
    const auto mark = admin::step_mark_of(record);
    if (!mark) return record.status == RecordStatus::unknown && !admin::has_steps(operation.operation);
    if (admin::is_step_settled(operation.open->engine, operation.operation, record).value()) return false;
    const StoreMillis pause = std::min<StoreMillis>(record.update_time - record.create_time, longest_pause.count());
    return mark->kind == admin::StepMark::Kind::held || record.now < record.update_time + pause;
}

OwnedCall replay_prepared(const nebis_operation& operation, const Request& request) {
    const Engine& engine = operation.open->engine;
    runtime::EngineContext& context = *engine.core()->context();
    runtime::OperationState& state = *operation.operation.state();
    const std::string trace_id = engine.trace_id(operation.operation, request).value();
    auto record = runtime::find_record(*runtime::RecordTarget::of(context, state, trace_id).store, trace_id).value();
    if (!record || is_final(record->status) || !record->response || !answers_request(state, *record, request))
        return {nullptr, nebis_free_call};
    OwnedCall call(new nebis_call, nebis_free_call);
    call->open = operation.open;
    call->presentation = operation.presentation;
    call->blocking = std::make_shared<BlockingCall>(nullptr);
    call->stage = BlockingCall::Stage::done;
    call->transaction_id = std::move(record->outcome_ref);
    Answer& answer = call->engine_answer();
    if (state.settings.on_finished == OnFinished::refuse) {
        answer.outcome = Outcome::duplicate;
        answer.message = context.telemetry->messages.text(telemetry::Message::duplicate);
    } else {
        answer.outcome = Outcome::replayed;
        answer.response = *std::move(record->response);
    }
    runtime::check_sender(context, state, request, answer);
    runtime::prepare_response(context, answer);
    show_answer(*call);
    return call;
}

void clear_table(runtime::Core& core, const runtime::OperationState& operation, const runtime::Shard& table) {
    RecordQuery query{.operation = operation.stored_name, .limit = 100};
    for (;;) {
        const std::vector<Record> page =
            table.admin->run([&](AdminSession& session, Deadline until) { return session.list(query, until); }).value();
        for (const Record& record : page)
            runtime::purge_record(runtime::RecordTarget::of(*core.context(), operation, record.trace_id),
                                  core.scheduler(), "a test cleared the records", std::nullopt)
                .value();
        if (page.size() < query.limit) return;
        query.after = {page.back().create_time, page.back().trace_id};
    }
}

}  // namespace
}  // namespace nebis::c

namespace api = nebis::c;

nebis_status nebis_is_repeat(nebis_operation* operation, const nebis_request* request, int* repeat) {
    if (!operation || !request || !repeat) return api::misuse("nebis_is_repeat: an argument is null");
    *repeat = 0;
    return api::guarded([&] {
        nebis_request known{};
        if (const nebis_status status = api::read_input("nebis_is_repeat", request, known)) return status;
        const nebis::Request asked = api::request_of(*operation, known);
        const auto record = operation->open->engine.inspect(operation->operation, asked).value();
        *repeat = static_cast<int>(record && api::answers_request(*operation->operation.state(), *record, asked));
        return NEBIS_OK;
    });
}

nebis_status nebis_is_held(nebis_operation* operation, const nebis_request* request, int* held) {
    if (!operation || !request || !held) return api::misuse("nebis_is_held: an argument is null");
    *held = 0;
    return api::guarded([&] {
        nebis_request known{};
        if (const nebis_status status = api::read_input("nebis_is_held", request, known)) return status;
        const nebis::Request asked = api::request_of(*operation, known);
        const auto record = operation->open->engine.inspect(operation->operation, asked).value();
        *held = static_cast<int>(record && api::is_too_early_for_retry(*operation, *record));
        return NEBIS_OK;
    });
}

nebis_status nebis_replay_prepared(nebis_operation* operation, const nebis_request* request, nebis_call** call,
                                   nebis_bytes* transaction_id) {
    if (!operation || !request || !call || !transaction_id)
        return api::misuse("nebis_replay_prepared: an argument is null");
    *call = nullptr;
    if (!operation->own_coordinator) return api::misuse("nebis_replay_prepared: register with own-transaction=true");
    return api::guarded([&] {
        nebis_request known{};
        if (const nebis_status status = api::read_input("nebis_replay_prepared", request, known)) return status;
        *call = api::replay_prepared(*operation, api::request_of(*operation, known)).release();
        if (*call) *transaction_id = api::bytes_of((*call)->transaction_id);
        return NEBIS_OK;
    });
}

nebis_status nebis_note_request(nebis_operation* operation, const nebis_request* request, uint64_t* series) {
    if (!operation || !request || !series) return api::misuse("nebis_note_request: an argument is null");
    *series = 0;
    return api::guarded([&] {
        nebis_request known{};
        if (const nebis_status status = api::read_input("nebis_note_request", request, known)) return status;
        *series =
            nebis::base::note_request(operation->open->engine, operation->operation, api::request_of(*operation, known))
                .value();
        return NEBIS_OK;
    });
}

nebis_status nebis_clear_records(nebis_operation* operation) {
    if (!operation) return api::misuse("nebis_clear_records: the operation is null");
    if (operation->open->engine.core()->inherited())
        return api::misuse("nebis_clear_records: the engine was opened before a fork(); open a new one");
    return api::guarded([&] {
        const nebis::runtime::OperationState& state = *operation->operation.state();
        for (const nebis::runtime::Shard& table : state.shards.all())
            api::clear_table(*operation->open->engine.core(), state, table);
        return NEBIS_OK;
    });
}
