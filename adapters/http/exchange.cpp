// SPDX-License-Identifier: Apache-2.0
#include "headers.hpp"
#include "nebis/http.hpp"
#include "problems.hpp"
#include "telemetry/step_problem.hpp"

#include <algorithm>
#include <cmath>
#include <random>

namespace nebis::http {

struct Exchange::State {
    std::shared_ptr<const Presentation> presentation;
    std::vector<Header> headers;     ///< All headers of the handler's reply, including those that are not stored.
    std::optional<Response> unkept;  ///< A "not executed" or "unknown" reply. It is sent, but never stored.
    bool replied = false;

    Response keep(Response reply);
};

namespace {

long long seconds(std::chrono::milliseconds wait, const Presentation& presentation) {
    double spread = 0;
    if (presentation.jitter) {
        spread = std::clamp(presentation.jitter(), -1.0, 1.0);
    } else {
        thread_local std::minstd_rand chance{std::random_device{}()};
        spread = std::uniform_real_distribution<double>(-1, 1)(chance);
    }
    return std::max(1LL,
                    static_cast<long long>(std::ceil(static_cast<double>(wait.count()) * (1 + 0.2 * spread) / 1000)));
}

std::string_view word_for(const Error& error) {
    if (!error.code().empty() && problem_type(error.code()).word == error.code())
        return problem_type(error.code()).word;
    if (error.code() == "scheme-unknown") return "unavailable";  // a retry may reach an instance of the later release
    switch (error.kind()) {
        case ErrorKind::rejected_input: return "bad-request";
        case ErrorKind::unavailable:
        case ErrorKind::maybe_applied: return "unavailable";
        case ErrorKind::overloaded: return "overloaded";
        case ErrorKind::misconfigured:
        case ErrorKind::unsupported: return "misconfigured";
        case ErrorKind::corrupt: return "corrupt";
        case ErrorKind::internal: return "internal";
    }
    return "internal";
}

/// Maps a handler's exception to a problem for its caller. Only messages that are meant for callers are shown.
Problem problem_for(const std::exception_ptr& failure) {
    try {
        std::rethrow_exception(failure);
    } catch (const Rejected& refusal) {
        return {.word = "rejected", .detail = refusal.what(), .status = refusal.status()};
    } catch (const NotExecuted&) {
        return {.word = "not-executed", .retry_after = 1};
    } catch (const RepeatSubmitException& repeat) {
        return {.word = "not-accepted", .retry_after = (repeat.retry_after_millis() + 999) / 1000};
    } catch (const OutcomeUnknown&) {
        return {.word = "outcome-unknown"};
    } catch (...) {
        return {.word = "handler-failed"};
    }
}

bool retryable(std::string_view word) noexcept {
    return word == "unavailable" || word == "overloaded" || word == "too-many-new-keys" || word == "unfinished";
}

Problem problem_for(const Answer& answer, const Presentation& presentation) {
    if (const std::string_view word = telemetry::step_problem_of(answer); word == "unfinished" || word == "stopped")
        return {.word = word,
                .detail = answer.error->message(),
                .request_id = answer.request_id,
                .retry_after = word == "stopped" ? 0 : seconds(answer.retry_after, presentation)};
    Problem problem;
    switch (answer.outcome) {
        case Outcome::fresh:
            // If `error` is set, the exception came from a nested protected call and does not describe this request.
            problem = answer.error ? Problem{.word = "outcome-unknown"} : problem_for(answer.failure);
            break;
        case Outcome::replayed:
            problem = {.word = "done-not-stored", .detail = answer.message, .original_status = answer.response.status};
            break;
        case Outcome::in_progress:
            problem = {.word = "in-progress",
                       .detail = answer.message,
                       .status = presentation.in_progress_status,
                       .retry_after = seconds(answer.retry_after, presentation)};
            break;
        case Outcome::mismatch:
            problem = {.word = "mismatch", .detail = answer.message, .status = presentation.mismatch_status};
            break;
        case Outcome::outcome_unknown:
            problem = {.word = "outcome-unknown", .detail = answer.message};
            if (answer.retry_after.count() > 0)
                problem.retry_after = seconds(answer.retry_after, presentation);  // it is being resolved
            break;
        case Outcome::duplicate: problem = {.word = "duplicate", .detail = answer.message}; break;
        case Outcome::fenced_off:
            problem = {.word = "fenced-off",
                       .detail = answer.message,
                       .retry_after = seconds(answer.retry_after, presentation)};
            break;
        case Outcome::unavailable:
        case Outcome::refused:
            problem.word = answer.error ? word_for(*answer.error)
                                        : (answer.outcome == Outcome::refused ? "bad-request" : "unavailable");
            if (answer.error) problem.detail = answer.error->message();
            // An unavailable store is never the client's fault, so it must not become a 4xx status.
            if (answer.outcome == Outcome::unavailable && problem_type(problem.word).status < 500)
                problem.word = "unavailable";
            // A store that refuses the login, as during a password change, is an outage to the client.
            if (answer.outcome == Outcome::unavailable && problem.word == "misconfigured" && !answer.handler_ran)
                problem = {.word = "unavailable", .detail = answer.message};
            if (retryable(problem.word)) problem.retry_after = seconds(answer.retry_after, presentation);
            break;
    }
    problem.request_id = answer.request_id;
    return problem;
}

/// Has no request id or time, so that the first caller and every duplicate get the same bytes.
Response refusal(const Answer& answer, const Presentation& presentation) {
    return problem_response({.word = "rejected", .detail = answer.response.body, .status = answer.response.status},
                            presentation);
}

bool has_value(const Answer& answer) {
    return !answer.failure &&
           (answer.outcome == Outcome::fresh || answer.outcome == Outcome::replayed || answer.produced);
}

}  // namespace

Certainty certainty_of(const Reply& reply) noexcept {
    if (const auto stated = stated_outcome(reply.headers)) return *stated;
    switch (reply.status) {
        case 401:  // an authentication challenge is not a result and cannot be replayed
        case 407:
        case 408:
        case 425:
        case 429: return Certainty::not_executed;
        case 502:
        case 504: return Certainty::unknown;
        case 503:
            return find_header(reply.headers, "Retry-After") != nullptr ? Certainty::not_executed : Certainty::unknown;
        default: return Certainty::done;
    }
}

Certainty certainty_with_retry_after(const Reply& reply) noexcept {
    const bool asks_for_retry = reply.status / 100 == 4 && find_header(reply.headers, "Retry-After") != nullptr;
    return asks_for_retry && !stated_outcome(reply.headers) ? Certainty::not_executed : certainty_of(reply);
}

/// Returns the part of the handler's reply that is stored. Throws if the reply means "not executed" or "unknown", so
/// that the record ends as FAIL or UNKNOWN.
Response Exchange::State::keep(Response reply) {
    if (reply.status < 200 || reply.status > 599)
        throw std::logic_error("the handler returned the invalid status " + std::to_string(reply.status));
    reply.headers = end_to_end(std::move(reply.headers));
    remove_reserved_headers(reply.headers, presentation->replayed_header);
    Reply seen{reply.status, std::move(reply.body), std::move(reply.headers)};
    const auto certainty = presentation->certainty ? presentation->certainty(seen) : certainty_of(seen);
    reply.body = std::move(seen.body);
    reply.headers =
        replayed_headers(seen.status, seen.headers, presentation->replay_headers, presentation->replays_all_headers);
    headers = std::move(seen.headers);
    replied = true;
    unkept.reset();  // an atomic body may be run again after a deadlock
    if (certainty != Certainty::not_executed && certainty != Certainty::unknown) return reply;
    unkept = std::move(reply);
    if (certainty == Certainty::not_executed)
        throw NotExecuted("the handler reported that the request was not executed");
    throw OutcomeUnknown("the handler reported that the outcome is unknown");
}

Response problem_for(const Error& error, const Presentation& presentation, std::string_view request_id) {
    Problem problem{
        .word = word_for(error), .detail = error.message(), .request_id = std::string(sane_request_id(request_id))};
    if (retryable(problem.word)) problem.retry_after = seconds(std::chrono::milliseconds(0), presentation);
    return problem_response(problem, presentation);
}

Exchange::Exchange(std::shared_ptr<const Presentation> presentation)
    : state_(std::make_shared<State>(State{std::move(presentation), {}, {}, false})) {}

Handler Exchange::wrap(std::shared_ptr<const Handler> handler) const {
    if (handler->later())
        throw IdempotentException(Error(ErrorKind::misconfigured, "an HTTP route cannot use Handler::later", {},
                                        "return the response from the handler, which runs on its own thread"));
    if (handler->in_transaction())
        return Handler::atomic(handler->runner(), [state = state_, handler](const Request& request, void* transaction,
                                                                            Execution& execution) {
            return state->keep(handler->in_transaction()(request, transaction, execution));
        });
    return Handler([state = state_, handler](const Request& request, Execution& execution) {
        return state->keep(handler->blocking()(request, execution));
    });
}

Response Exchange::keep(Response reply) const { return state_->keep(std::move(reply)); }

Response Exchange::respond(Answer answer) const {
    const auto& presentation = *state_->presentation;
    const bool own = answer.outcome == Outcome::fresh && state_->replied && !telemetry::is_blocked_by_step(answer);
    Response response;
    if (own && answer.failure && state_->unkept) {
        response = std::move(*state_->unkept);
        response.headers = state_->headers;
    } else if (answer.rejected && (answer.outcome == Outcome::fresh || answer.outcome == Outcome::replayed) &&
               !answer.response.tombstone) {
        response = refusal(answer, presentation);
    } else if (has_value(answer) && (own || !answer.response.tombstone)) {
        response = std::move(answer.response);
        // Stored headers are filtered again, because an older version or a manual edit may have written the record.
        response.headers = own ? state_->headers
                               : replayed_headers(response.status, response.headers, presentation.replay_headers,
                                                  presentation.replays_all_headers);
        if (!own) remove_reserved_headers(response.headers, presentation.replayed_header);
        if (response.status < 200 || response.status > 599)
            response.status = 200;  // a ResponseProducer need not set an HTTP status
    } else {
        response = problem_response(problem_for(answer, presentation), presentation);
    }
    if (answer.outcome == Outcome::replayed && !answer.response.tombstone)
        response.headers.push_back({presentation.replayed_header, "true"});
    if (answer.outcome == Outcome::replayed && answer.response.tombstone)
        response.headers.push_back({"Idempotency-Status", "done-not-stored"});
    else if (answer.unprotected)
        response.headers.push_back({"Idempotency-Status", "unprotected"});
    else if (answer.outcome == Outcome::fresh && !answer.recorded)
        response.headers.push_back({"Idempotency-Status", "not-recorded"});
    if (!telemetry::step_problem_of(answer).empty() && find_header(response.headers, unfinished_header) == nullptr)
        response.headers.push_back({std::string(unfinished_header), "true"});
    if (!answer.request_id.empty() && find_header(response.headers, "X-Request-Id") == nullptr)
        response.headers.push_back({"X-Request-Id", answer.request_id});
    response.tombstone = false;
    return response;
}

}  // namespace nebis::http
