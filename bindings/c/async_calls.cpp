// SPDX-License-Identifier: Apache-2.0
// The C functions for non-blocking calls and their queues.
#include "call_handle.hpp"
#include "inputs.hpp"

#include <tuple>

struct nebis_queue {
    std::shared_ptr<nebis::c::ReadyQueue> calls = std::make_shared<nebis::c::ReadyQueue>();
};

namespace nebis::c {
namespace {

nebis_status refuse_own_transaction(const nebis_operation& operation) {
    return fail(NEBIS_MISUSE,
                "nebis_begin_async: operation '" + operation.operation.name() +
                    "' runs in your own transaction, which has no non-blocking form; call nebis_begin from a thread "
                    "pool, or register the operation with mode=execute",
                "own-transaction");
}

}  // namespace
}  // namespace nebis::c

namespace api = nebis::c;

nebis_status nebis_create_queue(nebis_queue** queue) {
    if (!queue) return api::misuse("nebis_create_queue: the argument is null");
    *queue = nullptr;
    return api::guarded([&] {
        *queue = std::make_unique<nebis_queue>().release();
        return NEBIS_OK;
    });
}

int nebis_queue_descriptor(const nebis_queue* queue) {
    return queue && !queue->calls->inherited() ? queue->calls->descriptor() : -1;
}

nebis_call* nebis_next_ready(nebis_queue* queue) {
    if (!queue || queue->calls->inherited()) return nullptr;
    while (const auto queued = queue->calls->take()) {
        const api::QueuedCall::Step step = queued->take();
        if (!step.call) continue;
        const nebis_status shown = api::guarded([&] {
            step.execution ? api::show_attempt(*step.call, *step.execution) : api::show_answer(*step.call);
            return NEBIS_OK;
        });
        if (shown == NEBIS_OK) return step.call;
        queued->give_back();  // out of memory; the call becomes ready again
        break;
    }
    return nullptr;
}

nebis_call* nebis_wait_ready(nebis_queue* queue, int64_t timeout_millis) {
    using Clock = std::chrono::steady_clock;
    const auto deadline = Clock::now() + api::timeout_of(timeout_millis);
    for (;;) {
        if (nebis_call* const call = nebis_next_ready(queue)) return call;
        const int descriptor = nebis_queue_descriptor(queue);
        const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - Clock::now());
        if (descriptor < 0 || left.count() <= 0) return nullptr;
        nebis::platform::ReadySignal::wait(descriptor, left);
    }
}

void nebis_free_queue(nebis_queue* queue) {
    if (!queue || queue->calls->inherited()) return;  // see nebis_close
    const std::unique_ptr<nebis_queue> owned(queue);
    owned->calls->close();
}

nebis_status nebis_begin_async(nebis_operation* operation, const nebis_request* request, nebis_queue* queue,
                               void* context, nebis_call** call) {
    if (!operation || !request || !queue || !call) return api::misuse("nebis_begin_async: an argument is null");
    *call = nullptr;
    if (queue->calls->inherited() || operation->open->engine.core()->inherited())
        return api::misuse("nebis_begin_async: the engine or the queue was opened before a fork(); open new ones");
    const nebis_status started = api::guarded([&] {
        nebis_request known{};
        if (const nebis_status status = api::read_input("nebis_begin_async", request, known)) return status;
        if (operation->own_coordinator || operation->runner) return api::refuse_own_transaction(*operation);
        std::unique_ptr<nebis_call, void (*)(nebis_call*)> owned(new nebis_call, nebis_free_call);
        owned->open = operation->open;
        owned->presentation = operation->presentation;
        owned->has_steps = !operation->policy.steps.empty();
        owned->context = context;
        const auto queued = std::make_shared<api::QueuedCall>(owned.get(), queue->calls);
        owned->async = queued;
        // Once the call has started, the event loop's thread may take it, and free it with its context.
        *call = owned.get();
        queued->start(operation->open->engine, operation->operation, api::request_of(*operation, known),
                      operation->open->extension_pool, operation->open->closing.get_token());
        std::ignore = owned.release();
        return NEBIS_OK;
    });
    if (started != NEBIS_OK) *call = nullptr;
    return started;
}

void* nebis_get_context(const nebis_call* call) { return call ? call->context : nullptr; }

nebis_status nebis_finish_async(nebis_call* call, const nebis_result* result) {
    if (!call || !result) return api::misuse("nebis_finish_async: an argument is null");
    if (!call->async) return api::misuse("nebis_finish_async: the call was not begun with nebis_begin_async");
    if (call->was_forked()) return api::forked();
    if (!call->async->running())
        return api::misuse("nebis_finish_async: call it once, after nebis_next_ready has asked your handler to run");
    return api::guarded([&] {
        nebis_result known{};
        if (const nebis_status status = api::read_input("nebis_finish_async", result, known)) return status;
        api::HandlerResult ended = api::result_of(known, call->presentation, call->first_caller);
        // The event loop's thread may free the call before `finish` returns.
        const auto open = call->open;
        const auto queued = call->async;
        if (known.certainty == NEBIS_NOT_EXECUTED && queued->give_back_if_cancelled()) return NEBIS_OK;
        queued->finish(std::move(ended.response), ended.failure);
        return NEBIS_OK;
    });
}

nebis_status nebis_cancel(nebis_call* call) {
    if (!call) return api::misuse("nebis_cancel: the call is null");
    if (!call->async) return api::misuse("nebis_cancel: the call was not begun with nebis_begin_async");
    if (call->was_forked()) return api::forked();
    return api::guarded([&] {
        // The event loop's thread may free the call before `cancel` returns.
        const auto open = call->open;
        const auto queued = call->async;
        if (queued->cancel()) return NEBIS_OK;
        return api::fail(NEBIS_MISUSE,
                         "nebis_cancel: your handler has been asked to run; end the call with nebis_finish_async, and "
                         "with NEBIS_NOT_EXECUTED if the handler has not started",
                         "handler-running");
    });
}
