// SPDX-License-Identifier: Apache-2.0
#include "base/ascii.hpp"
#include "base/detailed_rejection.hpp"
#include "base/handler_pool.hpp"
#include "identify/request_forms.hpp"
#include "message_bytes.hpp"
#include "method_checks.hpp"
#include "nebis/detail/protobuf_json.hpp"
#include "nebis/grpc.hpp"
#include "replies.hpp"

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <stdexcept>
#include <stop_token>

namespace nebis::rpc::detail {

struct MethodState {
    MethodState(Engine own_engine, Body own_body, Options own_options)
        : engine(std::move(own_engine)),
          body(std::move(own_body)),
          options(std::move(own_options)),
          pool(options.handler_threads) {}

    Engine engine;
    Body body;
    Options options;
    base::HandlerPool pool;
    std::string path = {};
    Operation operation = {};
};

/// One call. gRPC owns the context and the messages until the engine has answered, which is after the handler ended.
struct Exchange {
    Exchange(std::shared_ptr<MethodState> called, grpc::ServerContextBase& call, const Message& in, Message& out)
        : method(std::move(called)), context(call), request(in), reply(out) {}

    /// Returns what is stored. Throws if the status says that the key may run again, or that the outcome is unknown.
    Response keep(const grpc::Status& status) {
        own.status = status;
        const auto& classify = method->options.certainty;
        const bool errors_roll_back = method->body.runner != nullptr;
        Certainty certainty = classify ? classify(status) : certainty_of(status);
        if (errors_roll_back && !status.ok() && certainty == Certainty::done)
            certainty = certainty_after_rollback(status);
        returned = certainty;
        if (certainty == Certainty::not_executed) throw NotExecuted(status_text());
        if (certainty == Certainty::unknown) throw OutcomeUnknown(status_text(), OutcomeUnknown::Until::decided);
        if (certainty == Certainty::rejected && errors_roll_back) throw base::DetailedRejection(to_stored(own, reply));
        return to_stored(own, reply);
    }

    std::string status_text() const {
        return "the handler returned the gRPC status code " + std::to_string(own.status.error_code());
    }

    /// Whether the caller gets the handler's own status. It does not if the commit failed after the handler returned.
    bool gets_own_status(const Answer& answer) const {
        if (answer.outcome != Outcome::fresh || !returned) return false;
        if (telemetry::withholds_reply(answer, http_status_of(own.status))) return false;
        if (returned == Certainty::rejected && answer.rejected) return true;
        return !answer.failure || returned == Certainty::not_executed || returned == Certainty::unknown;
    }

    Ending ending_for(const Answer& answer) {
        if (gets_own_status(answer)) return std::move(own);
        const bool stored_refusal = answer.rejected && has_stored_status(answer.response);
        if (!stored_refusal && !remote::has_response(answer)) return to_ending(remote::problem_of(answer), answer);
        if (auto stored = from_stored(answer.response, reply)) return *std::move(stored);
        const remote::Problem in_progress{"in-progress", answer.message, answer.retry_after};
        return to_ending(answer.produced ? in_progress : remote::not_stored(), answer);
    }

    /// Fills the reply and the trailers.
    grpc::Status respond(const Answer& answer) {
        const bool fresh = gets_own_status(answer);
        const Ending ending = ending_for(answer);
        for (const auto& [name, value] : ending.trailers) context.AddTrailingMetadata(name, value);
        if (answer.outcome == Outcome::replayed) context.AddTrailingMetadata("idempotency-replayed", "true");
        if (fresh && (answer.unprotected || (!answer.recorded && !answer.failure)))
            context.AddTrailingMetadata("idempotency-status", answer.unprotected ? "unprotected" : "not-recorded");
        return ending.status;
    }

    const std::shared_ptr<MethodState> method;
    grpc::ServerContextBase& context;
    const Message& request;
    Message& reply;
    Ending own = {};                         ///< the handler's status and trailers
    std::optional<Certainty> returned = {};  ///< set if the handler ended with a status, not with an exception
    std::atomic<bool> finished{false};
};

namespace {

/// With a null `exchange`, the result serves only to register the operation.
Handler handler_for(const Body& body, const std::shared_ptr<Exchange>& exchange) {
    if (body.later) {
        return Handler::later([exchange](const Request&, Execution execution, Completion completion) {
            const Responder responder(Call(exchange, std::move(execution)), std::move(completion));
            try {
                exchange->method->body.later(exchange->request, exchange->reply, responder);
            } catch (const std::exception&) {
                if (!exchange->finished.exchange(true))
                    throw;  // this ends the call, so a later `finish` must do nothing
            }
        });
    }
    const auto run = [exchange](const Request&, void* transaction, Execution& execution) {
        exchange->reply.Clear();  // an atomic body runs again after a deadlock
        exchange->own = {};
        exchange->returned.reset();
        Call call(exchange, execution);
        return exchange->keep(exchange->method->body.run(exchange->request, exchange->reply, transaction, call));
    };
    if (body.runner) return Handler::atomic(body.runner, run);
    return {[run](const Request& request, Execution& execution) { return run(request, nullptr, execution); }};
}

Request request_of(const MethodState& method, const Message& message) {
    auto forms = std::make_shared<identify::RequestForms>();
    std::string json = nebis::detail::protobuf::fields_as_json(message);
    forms->binary_body = canonical_encoder(message, ClientTime::is_noise);
    if (json.find(client_time_field) != std::string::npos)
        forms->earlier = std::make_shared<const identify::RequestForms::Earlier>(identify::RequestForms::Earlier{
            .body = json, .binary_body = canonical_encoder(message, ClientTime::counts)});
    forms->sent_bytes = message.ByteSizeLong();
    return {.method = "POST",
            .path = method.path,
            .content_type = "application/json",
            .body = std::move(json),
            .forms = std::move(forms)};
}

/// Fills `request`, or returns the status that refuses the call.
grpc::Status read_call(const Exchange& exchange, Request& request) try {
    Caller caller;
    if (const auto& authenticate = exchange.method->options.authenticate)
        if (grpc::Status status = authenticate(exchange.context, caller); !status.ok()) return status;
    request = request_of(*exchange.method, exchange.request);
    request.principal = std::move(caller.name);
    request.tenant = std::move(caller.tenant);
    for (const auto& [name, value] : exchange.context.client_metadata()) {
        if (name == "content-encoding") continue;  // it does not describe the JSON
        request.headers.push_back({{name.data(), name.size()}, {value.data(), value.size()}});
        if (name == "x-request-id") request.request_id = request.headers.back().value;
    }
    return grpc::Status::OK;
} catch (const std::exception&) {
    return {grpc::StatusCode::INTERNAL, "The call could not be authenticated or read. Nothing was executed."};
}

/// Runs the handler and the answer of a synchronous call on gRPC's thread.
class CallingThread final : public Executor {
public:
    void post(std::function<void()> task) override {
        const std::lock_guard lock(mutex_);
        tasks_.push_back(std::move(task));
        posted_.notify_one();
    }

    /// Runs one task. Returns false if none came in time.
    bool run_one(std::chrono::milliseconds time) {
        std::unique_lock lock(mutex_);
        if (!posted_.wait_for(lock, time, [this] { return !tasks_.empty(); })) return false;
        const auto task = std::move(tasks_.front());
        tasks_.erase(tasks_.begin());
        lock.unlock();
        task();
        return true;
    }

private:
    std::mutex mutex_;
    std::condition_variable posted_;
    std::vector<std::function<void()>> tasks_;
};

class CancellableReactor final : public grpc::ServerUnaryReactor {
public:
    std::stop_token cancelled() const { return cancelled_.get_token(); }
    void OnCancel() override { std::stop_source(cancelled_).request_stop(); }
    void OnDone() override { delete this; }

private:
    std::stop_source cancelled_;
};

}  // namespace

Method::Method(Engine engine, std::string_view name, const Message& request, const Message& reply, Policy policy,
               Body body, Options options)
    : state_(std::make_shared<MethodState>(std::move(engine), std::move(body), std::move(options))) {
    const std::string full_name = checked_method(name, *request.GetDescriptor(), *reply.GetDescriptor(), policy);
    if (policy.operation.empty()) policy.operation = full_name;
    state_->path = '/' + full_name;
    state_->operation = remote::register_waiting(state_->engine, policy, handler_for(state_->body, nullptr));
}

grpc::Status Method::call(grpc::ServerContext& context, const Message& request, Message& reply) const {
    const auto exchange = std::make_shared<Exchange>(state_, context, request, reply);
    Request input;
    if (grpc::Status status = read_call(*exchange, input); !status.ok()) return status;

    // `Engine::run` would keep a duplicate waiting after its caller has gone.
    const auto thread = std::make_shared<CallingThread>();
    std::stop_source cancelled;
    std::optional<Answer> answer;
    state_->engine.run_async(state_->operation, std::move(input), handler_for(state_->body, exchange), *thread,
                             {.caller_gone = cancelled.get_token()},
                             [&answer, thread](Answer given) { answer = std::move(given); });
    // The synchronous API has no notification of a cancellation or an expired deadline.
    constexpr std::chrono::milliseconds poll_interval{50};
    while (!answer)
        if (!thread->run_one(poll_interval) && context.IsCancelled()) cancelled.request_stop();
    return exchange->respond(*answer);
}

grpc::ServerUnaryReactor* Method::call(grpc::CallbackServerContext& context, const Message& request,
                                       Message& reply) const {
    const auto exchange = std::make_shared<Exchange>(state_, context, request, reply);
    Request input;
    const grpc::Status status = read_call(*exchange, input);
    auto* reactor = new CancellableReactor;
    if (!status.ok()) {
        reactor->Finish(status);
        return reactor;
    }
    Executor& executor = state_->options.executor != nullptr ? *state_->options.executor : state_->pool;
    state_->engine.run_async(state_->operation, std::move(input), handler_for(state_->body, exchange), executor,
                             {.answers = &inline_executor(), .caller_gone = reactor->cancelled()},
                             [exchange, reactor](const Answer& answer) { reactor->Finish(exchange->respond(answer)); });
    return reactor;
}

const Operation& Method::operation() const noexcept { return state_->operation; }

Request Method::request_for(const Message& request) const { return request_of(*state_, request); }

}  // namespace nebis::rpc::detail

namespace nebis::rpc {

grpc::ServerContextBase& Call::context() const noexcept { return exchange_->context; }

void Call::add_trailer(std::string name, std::string value) const {
    for (char& c : name) c = base::lower(c);
    Header trailer{std::move(name), std::move(value)};
    if (!detail::is_allowed_trailer(trailer)) {
        throw std::invalid_argument(
            "the trailer \"" + trailer.name +
            "\" is reserved or invalid; a value outside printable ASCII needs a name that ends in -bin");
    }
    exchange_->own.trailers.push_back(std::move(trailer));
}

void Responder::finish(const grpc::Status& status) const {
    if (exchange().finished.exchange(true)) return;
    Response response;
    try {
        response = exchange().keep(status);
    } catch (const std::exception&) {
        return completion_.fail(std::current_exception());
    }
    completion_.answer(std::move(response));
}

}  // namespace nebis::rpc
