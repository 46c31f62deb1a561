// SPDX-License-Identifier: Apache-2.0
#include "runtime/call/delivery.hpp"

#include "identify/senders/response_binding.hpp"
#include "payload/privacy/credentials.hpp"
#include "payload/step_journal.hpp"
#include "runtime/call/parts/answer_builder.hpp"

#include <utility>

namespace nebis::runtime {
namespace {

void load_spilled_response(const EngineContext& engine, Answer& answer) {
    if (!answer.response.tombstone) return;
    try {
        if (payload::is_spilled(answer.response)) answer.response = engine.answer_files.whole(answer.response);
        if (answer.response.tombstone)
            answer.message = engine.telemetry->messages.text(telemetry::Message::done_not_stored);
    } catch (const std::exception& fault) {
        answer = out_of_resources_answer(engine, fault, answer.handler_ran);
    }
}

}  // namespace

void prepare_response(const EngineContext& engine, Answer& answer) {
    load_spilled_response(engine, answer);
    identify::remove_binding(answer.response);
    payload::remove_mark(answer.response, payload::declined_header);
    // They may come from a leader in this process, from a resolver, or from a record that an earlier release wrote.
    if (answer.outcome == Outcome::replayed) payload::remove_credentials(answer.response);
}

void post_answer(const std::shared_ptr<EngineContext>& engine, CallOptions& options, Answer answer) {
    struct Delivery {
        std::shared_ptr<EngineContext> engine;
        std::function<void(Answer)> done;  ///< kept to the end, because it may own the executor
        Answer answer;
        bool started = false;
        void run() {
            started = true;
            prepare_response(*engine, answer);
            done(std::move(answer));
        }
    };
    Executor& executor = options.answers ? *options.answers : *options.executor;
    Delivery local{engine, std::exchange(options.done, nullptr), std::move(answer)};
    if (&executor == &inline_executor()) return local.run();
    std::shared_ptr<Delivery> posted;
    try {
        posted = std::make_shared<Delivery>();
        *posted = std::move(local);
        executor.post([posted] { posted->run(); });
    } catch (...) {
        if (!posted) return local.run();
        if (posted->started) throw;  // it ran here, and the caller's code threw or ended this thread
        posted->run();
    }
}

}  // namespace nebis::runtime
