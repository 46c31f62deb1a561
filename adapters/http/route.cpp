// SPDX-License-Identifier: Apache-2.0
#include "base/digest.hpp"
#include "base/exception_info.hpp"
#include "base/rules/repeat_rules.hpp"
#include "base/rules/route_rules.hpp"
#include "dispatcher.hpp"
#include "headers.hpp"
#include "keyless_repeats.hpp"
#include "nebis/http_route.hpp"
#include "problem_choice.hpp"

#include <algorithm>
#include <new>

namespace nebis::http {
namespace {

/// A handler that turns each exception into a 500 must not end a request whose steps are half done.
Certainty certainty_with_steps(const Reply& reply) {
    if (reply.status >= 500 && !stated_outcome(reply.headers))
        throw base::Own<std::runtime_error>("the handler responded with the status " + std::to_string(reply.status));
    return certainty_with_retry_after(reply);
}

/// An error is rolled back, so it leaves the key free.
Certainty certainty_in_transaction(const Reply& reply) {
    return reply.status >= 400 && !stated_outcome(reply.headers) ? Certainty::not_executed : certainty_of(reply);
}

/// Nebis's own exceptions have their problem types, and a server's handler may take only a `std::exception`.
bool is_for_server(const std::exception_ptr& failure) try {
    if (failure) std::rethrow_exception(failure);
    return false;
} catch (const IdempotentException&) {
    return false;
} catch (const std::exception&) {
    return true;
} catch (...) {
    return false;
}

Route::Parts register_route(const Engine& engine, Policy policy, std::shared_ptr<TransactionRunner> runner) {
    const bool is_atomic = runner != nullptr;
    // A browser shows the response to the second click.
    if (base::should_wait_for_double_click(engine, policy)) policy.on_duplicate = OnDuplicate::wait;
    Operation operation = engine.operation(policy, Handler::atomic(std::move(runner), {})).value();
    Presentation presentation = presentation_of(engine);
    presentation.rolls_back_errors = true;
    if (is_atomic) presentation.certainty = certainty_in_transaction;
    if (!policy.steps.empty()) presentation.certainty = certainty_with_steps;
    return {.engine = engine,
            .operation = std::move(operation),
            .presentation = std::move(presentation),
            .requires_body = true,
            .checks_keyless_repeats = !policy.on_finished,
            .has_steps = !policy.steps.empty()};
}

bool has_lost_its_body(const Request& request) {
    const Header* const length = request.body.empty() ? find_header(request.headers, "Content-Length") : nullptr;
    return length != nullptr && length->value.find_first_not_of('0') != std::string::npos;
}

/// Different texts stay different, and none can end its header.
std::string escaped_in_form(std::string_view text) {
    std::string escaped;
    for (const unsigned char byte : text) {
        if (std::string_view("%\"\\\r\n").find(static_cast<char>(byte)) == std::string_view::npos)
            escaped += static_cast<char>(byte);
        else
            escaped.append("%").append(base::to_hex({&byte, 1}));
    }
    return escaped;
}

}  // namespace

/// Calls in progress share it. It has no handle to the engine, whose destructor waits for those calls.
struct Route::State {
    /// Returns the response to a request that must not reach the engine.
    std::optional<Response> answer_at_once(const Result<Request>& request) const {
        if (!request) return problem_for(request.error(), presentation);
        if (handles_cors && !cors.preflight_method(*request).empty())
            return cors.preflight(*request, operation.key_header());
        if (!requires_body || !has_lost_its_body(*request)) return std::nullopt;
        return problem_for(Error(ErrorKind::misconfigured,
                                 "The server has not passed the request's body to Nebis. Read the whole body first, or "
                                 "call nebis::http::set_form."),
                           presentation, request->request_id);
    }

    std::string origin_of(const Request& request) const {
        return std::string(handles_cors && cors.enabled() ? Cors::origin_of(request) : std::string_view());
    }

    /// Returns nothing if a repeat of this request is replayed like any other.
    std::optional<KeylessArrival> arrival_of(const Request& request) const {
        if (!checks_keyless_repeats || !base::falls_back_to_content(operation, request)) return std::nullopt;
        return KeylessArrival{now_in_unix_millis()};
    }

    /// It blocks. The claim that follows reports an outage.
    void note_series(KeylessArrival& arrival, const Request& request, const Engine& engine,
                     const Exchange& exchange) const {
        const auto noted = base::note_request(engine, operation, request);
        const std::uint64_t series = noted ? *noted : base::unknown_series;
        arrival.series = series;
        exchange.stamp_stored([series](Response& stored) { stamp_response(stored, series); });
    }

    /// The client waits without a timeout, so it must get a response even if memory runs out.
    Served respond(const Exchange& exchange, Answer answer, std::string_view origin,
                   const std::optional<KeylessArrival>& arrival) const try {
        if (answer.request_id.empty()) answer.request_id = random_request_id();
        judge_repeat(answer, arrival);
        const bool passes_failure =
            is_for_server(answer.failure) && remote::choose_problem(answer).word == "handler-failed";
        const std::exception_ptr failure = passes_failure ? answer.failure : nullptr;
        Response response = exchange.respond(std::move(answer));
        if (handles_cors) cors.add_headers(origin, response);
        return {std::move(response), exchange.sent_own_reply(), failure};
    } catch (const std::bad_alloc&) {
        return {{503, {}, {}, false}};
    }

    Operation operation;
    Presentation presentation;
    Cors cors;
    bool handles_cors, requires_body, checks_keyless_repeats, has_steps;
};

Route::Route(const Engine& engine, Policy policy, std::shared_ptr<TransactionRunner> runner)
    : Route(register_route(engine, std::move(policy), std::move(runner))) {}

Route::Route(Parts parts)
    : engine_(std::move(parts.engine)),
      state_(new State{parts.operation, for_operation(parts.presentation, parts.operation),
                       Cors(engine_, parts.presentation), parts.handles_cors, parts.requires_body,
                       parts.checks_keyless_repeats, parts.has_steps}) {}

Served Route::answer(const Result<Request>& request, Handler handler) const {
    if (auto response = state_->answer_at_once(request)) return {*std::move(response)};
    const Exchange exchange(std::shared_ptr<const Presentation>(state_, &state_->presentation));
    auto arrival = state_->arrival_of(*request);
    if (arrival) state_->note_series(*arrival, *request, engine_, exchange);
    Answer answer =
        engine_.run(state_->operation, *request, exchange.wrap(std::make_shared<const Handler>(std::move(handler))));
    return state_->respond(exchange, std::move(answer), state_->origin_of(*request), arrival);
}

void Route::answer_async(Result<Request> request, std::shared_ptr<const Handler> handler, Executor& handlers,
                         std::function<void(Served)> send, std::stop_token gone) const {
    if (auto response = state_->answer_at_once(request)) return send({*std::move(response)});
    const Exchange exchange(std::shared_ptr<const Presentation>(state_, &state_->presentation));
    auto arrival = state_->arrival_of(*request);
    const bool blocks = arrival.has_value();
    auto start = [engine = engine_, state = state_, exchange, arrival, request = *std::move(request),
                  handler = std::move(handler), &handlers, send = std::move(send), gone = std::move(gone)]() mutable {
        if (arrival) state->note_series(*arrival, request, engine, exchange);
        auto respond = [state, exchange, origin = state->origin_of(request), arrival, send = std::move(send)](
                           Answer answer) { send(state->respond(exchange, std::move(answer), origin, arrival)); };
        engine.run_async(state->operation, std::move(request), exchange.wrap(std::move(handler)), handlers,
                         {.answers = &inline_executor(), .caller_gone = std::move(gone)}, std::move(respond));
    };
    if (blocks)
        handlers.for_blocking_work().post(std::move(start));
    else
        start();
}

AbandonedWatch Route::on_abandoned(Handler resume, AbandonedCallback callback) const {
    const auto own = std::make_shared<const Handler>(std::move(resume));
    const auto rules = std::make_shared<const Presentation>(presentation());
    return nebis::detail::on_abandoned_with(
        engine_, operation(), own->runner(), [rules, own](const Request&) { return Exchange(rules).wrap(own); },
        std::move(callback));
}

void Route::mark_as_failure(Response& response) const {
    if (stated_outcome(response.headers)) return;
    if (operation().mode() == Mode::atomic) response.headers.push_back({std::string(outcome_header), "not-executed"});
    if (state_->has_steps || operation().mode() != Mode::atomic)
        response.headers.push_back({std::string(base::returned_failure_header), "true"});
}

const Operation& Route::operation() const noexcept { return state_->operation; }
const Presentation& Route::presentation() const noexcept { return state_->presentation; }
const Cors& Route::cors() const noexcept { return state_->cors; }

void set_form(Request& request, const std::vector<FormPart>& parts) {
    // No part can contain a digest of itself, and a retry gets the same boundary.
    std::string boundary = "empty";
    for (const FormPart& part : parts) boundary = base::to_hex(base::hmac_sha256(boundary, part.content));
    std::string body;
    for (const FormPart& part : parts) {
        body += "--" + boundary + "\r\nContent-Disposition: form-data; name=\"" + escaped_in_form(part.name) + '"';
        if (!part.file_name.empty()) body += "; filename=\"" + escaped_in_form(part.file_name) + '"';
        if (!part.content_type.empty()) body += "\r\nContent-Type: " + escaped_in_form(part.content_type);
        body.append("\r\n\r\n").append(part.content).append("\r\n");
    }
    request.body = std::move(body) + "--" + boundary + "--\r\n";
    request.content_type = "multipart/form-data; boundary=" + boundary;
}

void set_caller(Request& request, Principal caller) {
    request.principal = std::move(caller.name);
    request.tenant = std::move(caller.tenant);
}

void set_caller(Request& request, std::string name) { request.principal = std::move(name); }

}  // namespace nebis::http
