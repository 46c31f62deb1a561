// SPDX-License-Identifier: Apache-2.0
#include "base/detailed_rejection.hpp"
#include "base/exception_info.hpp"
#include "base/rules/route_rules.hpp"
#include "headers.hpp"
#include "nebis/http.hpp"
#include "problem_choice.hpp"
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
    bool is_atomic = false;
    bool sent_own_reply = false;
    std::function<void(Response&)> stamp = {};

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

bool is_problem_type(std::string_view code) { return problem_type(code).word == code; }

Problem present(remote::ChosenProblem chosen, const Presentation& presentation, std::string_view request_id) {
    Problem problem{problem_type(chosen.word).word, std::move(chosen.text), chosen.status, std::string(request_id)};
    if (!chosen.retry_after) return problem;
    // A handler's own delay is not spread.
    problem.retry_after = problem.word == "not-accepted"
                              ? std::chrono::ceil<std::chrono::seconds>(*chosen.retry_after).count()
                              : seconds(*chosen.retry_after, presentation);
    return problem;
}

Problem problem_for(const Answer& answer, const Presentation& presentation) {
    if (answer.outcome == Outcome::replayed &&
        telemetry::step_problem_of(answer).empty())  // also a refusal without its text
        return {.word = "done-not-stored",
                .detail = answer.message,
                .request_id = answer.request_id,
                .original_status = answer.response.status};
    Problem problem = present(remote::choose_problem(answer, is_problem_type), presentation, answer.request_id);
    if (answer.outcome == Outcome::in_progress) problem.status = presentation.in_progress_status;
    if (answer.outcome == Outcome::mismatch) problem.status = presentation.mismatch_status;
    return problem;
}

/// Makes the refusal of a handler that was rolled back an ordinary response again.
void restore_rolled_back(Answer& answer) {
    if (!answer.rejected || find_header(answer.response.headers, base::rolled_back_header) == nullptr) return;
    std::erase_if(answer.response.headers, [](const Header& header) { return header.name.starts_with("Nebis-"); });
    answer.rejected = false;
    answer.failure = nullptr;
}

/// Has no request id or time, so that the first caller and every duplicate get the same bytes.
Response refusal(const Answer& answer, const Presentation& presentation) {
    return problem_response({.word = "rejected", .detail = answer.response.body, .status = answer.response.status},
                            presentation);
}

/// A 500 must not commit half of its work, and a rollback is the evidence that a time-out lacks.
bool is_undone_by_rollback(int status, Certainty certainty) {
    return (status == 500 && certainty == Certainty::done) || (status == 408 && certainty == Certainty::unknown);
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
        case 425:
        case 429: return Certainty::not_executed;
        case 408:  // a time-out may answer while the handler goes on
        case 502:
        case 504: return Certainty::unknown;
        case 503:
            return find_header(reply.headers, "Retry-After") != nullptr ? Certainty::not_executed : Certainty::unknown;
        default: return Certainty::done;
    }
}

Certainty certainty_with_retry_after(const Reply& reply) noexcept {
    const bool is_refusal = reply.status / 100 == 4 && reply.status != 408;
    const bool asks_for_retry = is_refusal && find_header(reply.headers, "Retry-After") != nullptr;
    return asks_for_retry && !stated_outcome(reply.headers) ? Certainty::not_executed : certainty_of(reply);
}

/// Returns the part of the handler's reply that is stored. Throws if the reply means "not executed" or "unknown", so
/// that the record ends as FAIL or UNKNOWN.
Response Exchange::State::keep(Response reply) {
    if (reply.status < 200 || reply.status > 599)
        throw base::Own<std::logic_error>("the handler returned the invalid status " + std::to_string(reply.status));
    reply.headers = end_to_end(std::move(reply.headers));
    remove_reserved_headers(reply.headers, presentation->replayed_header);
    Reply seen{reply.status, std::move(reply.body), std::move(reply.headers)};
    auto certainty = presentation->certainty ? presentation->certainty(seen) : certainty_with_retry_after(seen);
    const bool fails = seen.status >= 400 || find_header(seen.headers, base::returned_failure_header) != nullptr;
    const bool fails_in_transaction = is_atomic && fails && !stated_outcome(seen.headers);
    if (fails_in_transaction && is_undone_by_rollback(seen.status, certainty)) certainty = Certainty::not_executed;
    const bool rolls_back = fails_in_transaction && presentation->rolls_back_errors;
    // The text of a refusal cannot hold a NUL byte.
    const bool can_be_refusal = seen.status < 500 && !reply.tombstone && seen.body.find('\0') == std::string::npos;
    if (rolls_back && !can_be_refusal) certainty = Certainty::not_executed;
    reply.body = std::move(seen.body);
    reply.headers = replayed_headers(seen.headers, presentation->replay_headers);
    const auto reports_failure = [](const Header& one) { return same_name(one.name, base::returned_failure_header); };
    std::erase_if(reply.headers, reports_failure);
    if (std::erase_if(seen.headers, reports_failure) > 0)
        reply.headers.push_back({std::string(base::returned_failure_header), "true"});
    headers = std::move(seen.headers);
    replied = true;
    unkept.reset();  // an atomic body may be run again after a deadlock
    if (certainty != Certainty::not_executed && certainty != Certainty::unknown) {
        if (stamp) stamp(reply);
        if (!rolls_back) return reply;
        reply.headers.push_back({std::string(base::rolled_back_header), "true"});
        throw base::DetailedRejection(reply);
    }
    unkept = std::move(reply);
    if (certainty == Certainty::not_executed)
        throw base::Own<NotExecuted>("the handler reported that the request was not executed");
    // A mere status is like a timeout: it does not say that an effect lies outside the transaction.
    throw base::Own<OutcomeUnknown>(
        "the handler reported that the outcome is unknown",
        stated_outcome(headers) ? OutcomeUnknown::Until::settled : OutcomeUnknown::Until::decided);
}

Response problem_for(const Error& error, const Presentation& presentation, std::string_view request_id) {
    return problem_response(
        present(remote::choose_problem(error, {}, is_problem_type), presentation, sane_request_id(request_id)),
        presentation);
}

Exchange::Exchange(std::shared_ptr<const Presentation> presentation)
    : state_(std::make_shared<State>(State{std::move(presentation), {}, {}, false})) {}

Handler Exchange::wrap(std::shared_ptr<const Handler> handler) const {
    state_->is_atomic = handler->runner() != nullptr;
    if (handler->later())
        return Handler::atomic_later(
            handler->runner(),
            [state = state_, handler](const Request& request, Execution execution, const Completion& completion) {
                // It stays alive here, so that an exception is not taken for a dropped callback.
                const Completion kept =
                    completion.through([state](Response reply) { return state->keep(std::move(reply)); });
                try {
                    handler->later()(request, std::move(execution), kept);
                } catch (const std::exception&) {
                    kept.fail(std::current_exception());
                }
            });
    if (handler->in_transaction())
        return Handler::atomic(handler->runner(), [state = state_, handler](const Request& request, void* transaction,
                                                                            Execution& execution) {
            return state->keep(handler->in_transaction()(request, transaction, execution));
        });
    return Handler([state = state_, handler](const Request& request, Execution& execution) {
        return state->keep(handler->blocking()(request, execution));
    });
}

void Exchange::stamp_stored(std::function<void(Response&)> stamp) const { state_->stamp = std::move(stamp); }

Response Exchange::keep(Response reply) const { return state_->keep(std::move(reply)); }

bool Exchange::sent_own_reply() const noexcept { return state_->sent_own_reply; }

Response Exchange::respond(Answer answer) const {
    restore_rolled_back(answer);
    const auto& presentation = *state_->presentation;
    const bool own = answer.outcome == Outcome::fresh && state_->replied &&
                     !telemetry::withholds_reply(answer, state_->unkept ? state_->unkept->status : 0);
    const bool is_open = answer.left_open || !telemetry::step_problem_of(answer).empty();
    Response response;
    if (own && answer.failure && state_->unkept) {
        response = std::move(*state_->unkept);
        response.headers = state_->headers;
        state_->sent_own_reply = true;
    } else if (answer.rejected && (answer.outcome == Outcome::fresh || answer.outcome == Outcome::replayed) &&
               !answer.response.tombstone) {
        response = refusal(answer, presentation);
    } else if (has_value(answer) && (own || !answer.response.tombstone)) {
        response = std::move(answer.response);
        state_->sent_own_reply = own;
        // Stored headers are filtered again, because an older version or a manual edit may have written the record.
        response.headers = own ? state_->headers : replayed_headers(response.headers, presentation.replay_headers);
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
    if (is_open && find_header(response.headers, unfinished_header) == nullptr)
        response.headers.push_back({std::string(unfinished_header), "true"});
    if (!answer.request_id.empty() && find_header(response.headers, "X-Request-Id") == nullptr)
        response.headers.push_back({"X-Request-Id", answer.request_id});
    response.tombstone = false;
    return response;
}

}  // namespace nebis::http
