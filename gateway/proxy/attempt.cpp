// SPDX-License-Identifier: Apache-2.0
#include "proxy/attempt.hpp"

#include "base/ascii.hpp"
#include "callers/fields.hpp"
#include "capacity/body_budget.hpp"
#include "headers.hpp"
#include "nebis/detail/defaults.hpp"
#include "outcomes/replay.hpp"
#include "proxy/deliveries.hpp"
#include "proxy/dtm.hpp"
#include "proxy/forwarding.hpp"
#include "proxy/stripe.hpp"
#include "telemetry/log.hpp"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <algorithm>
#include <stop_token>

namespace nebis::gateway {
namespace {

/// Keys and names can come from a body or a token, so they may hold any byte.
void append_escaped_field(std::string& out, std::string_view name, std::string_view value) {
    if (value.empty()) return;
    if (base::is_printable(value)) return append_field(out, name, value);
    append_field(out, name, callers::escaped_field_value(value));
}

/// Many clients and webhook senders take every 4xx for final.
void invite_retry(Response& problem) {
    auto body = boost::json::parse(problem.body);
    body.as_object()["status"] = problem.status = 503;
    problem.body = boost::json::serialize(body);
    if (!http::find_header(problem.headers, "Retry-After")) problem.headers.push_back({"Retry-After", "1"});
}

/// Without CORS settings of its own, the gateway repeats the service's decision, but only for the same origin.
void repeat_service_cors(Response& replay, const Client& client) {
    const Header* allowed = http::find_header(replay.headers, "Access-Control-Allow-Origin");
    if (!allowed) return;
    if (allowed->value == "*" || allowed->value == client.request.value("Origin"))
        replay.headers.push_back({"Access-Control-Expose-Headers", client.route->presentation->replayed_header});
    else
        std::erase_if(replay.headers, [](const Header& header) { return http::is_cors_header(header.name); });
}

}  // namespace

/// The engine's permission to execute. If it is dropped before it was used, the key is released.
struct EngineCall::Grant {
    Grant(Execution of, Completion to) : execution(std::move(of)), completion(std::move(to)) {}
    Grant(const Grant&) = delete;
    Grant& operator=(const Grant&) = delete;
    ~Grant() {
        try {
            if (!used)
                completion.fail(std::make_exception_ptr(
                    NotExecuted("the upstream did not receive the request, because the gateway is stopping")));
        } catch (const std::bad_alloc&) {  // the record becomes UNKNOWN
        }
    }

    Execution execution;
    Completion completion;
    bool used = false;
};

EngineCall::EngineCall(Client& client, const Identity& identity)
    : client_(client), route_(*client.route), identity_(identity), exchange_(route_.presentation) {}

void EngineCall::start(Request request, const Mailbox<Events>& events, std::stop_token caller_gone) {
    Shared& shared = client_.worker.shared;
    auto handler =
        Handler::later([sender = events.sender()](const Request&, Execution execution, Completion completion) {
            sender.send([grant = std::make_shared<Grant>(std::move(execution), std::move(completion))](
                            Events& slot) mutable { slot.grant = std::move(grant); });
        });
    // The engine runs the resolver on the handler's executor, and the resolver blocks.
    Executor& executor = route_.has_resolver ? *shared.blocking : inline_executor();
    AsyncOptions options{.answers = &inline_executor(), .caller_gone = std::move(caller_gone)};
    std::function<void(Answer)> done = [sender = events.sender(), memory = shared.memory,
                                        room = client_.room.response.bytes()](Answer answer) {
        auto replay = count_replay(answer, memory, room);
        sender.send([answer = std::move(answer), replay = std::move(replay)](Events& slot) mutable {
            slot.answer = std::move(answer);
            slot.replay = std::move(replay);
        });
    };
    const Engine& engine = *client_.setup->engine;
    if (!is_slow_to_hash(client_))
        return engine.run_async(route_.operation, std::move(request), std::move(handler), executor, std::move(options),
                                std::move(done));
    shared.hashing->post([engine, operation = route_.operation, request = std::move(request),
                          handler = std::move(handler), &executor, options = std::move(options),
                          done = std::move(done)]() mutable {
        engine.run_async(operation, std::move(request), std::move(handler), executor, std::move(options),
                         std::move(done));
    });
}

Task<std::optional<Answer>> EngineCall::call_once(Request request) {
    if (route_.receipts && !route_.observes) co_await name_receipt(request);
    Mailbox<Events> events(client_.worker.loop, client_.waiter);
    std::stop_source caller_gone(std::nostopstate);
    if (route_.operation.on_duplicate() == OnDuplicate::wait) caller_gone = std::stop_source();
    start(std::move(request), events, caller_gone.get_token());
    while (!events->answer && !client_.worker.aborting) {
        if (const auto grant = std::move(events->grant)) {
            prepare_relay(grant->execution);
            grant->used = true;
            // An attempt without a claim has no stored id, so nothing could close it.
            if (!receipt_id_.empty() && grant->execution.fencing_token() != 0) {
                co_await run_with_receipt(grant->completion);
                continue;
            }
            end_ = co_await relay_->run(std::exchange(slot_, {}));
            complete(grant->completion);
            if (client_.worker.aborting && end_ == Relay::End::broken && grant->execution.fencing_token() != 0)
                client_.worker.cut_off[route_.name].push_back(telemetry::key_hash(grant->execution.trace_id()));
            continue;
        }
        if (client_.socket.ended() && caller_gone.request_stop()) continue;
        co_await client_.wait(Time::max());
    }
    if (!events->answer) caller_gone.request_stop();
    replay_ = std::move(events->replay);
    co_return std::move(events->answer);
}

void EngineCall::prepare_relay(const Execution& execution) {
    const Setup& setup = *client_.setup;
    std::string headers;
    headers.reserve(192);
    const bool enforced = execution.fencing_token() != 0 || (!route_.observes && !execution.key().empty());
    if (enforced) append_accept_encoding(headers, route_, client_.request);
    const Field* const key_field = route_.key_header.empty() ? client_.request.find(nebis::detail::default_key_header)
                                                             : route_.key_field(client_.request);
    const std::string_view as_sent = key_field ? key_field->value : std::string_view();
    // A key from a header keeps its quotes. Observe mode may have found no key.
    const bool from_header = !route_.key_header.empty() || execution.key().empty();
    if (enforced || is_withheld(client_, setup.key_header) || !client_.request.find(setup.key_header))
        append_escaped_field(headers, setup.key_header, from_header ? as_sent : execution.key());
    if (execution.fencing_token() != 0)
        append_field(headers, setup.fencing_header, std::to_string(execution.fencing_token()));
    append_escaped_field(headers, setup.caller_header, identity_.shown);
    append_escaped_field(headers, setup.tenant_header, identity_.tenant);
    for (const Header& header : identity_.headers) append_field(headers, header.name, header.value);
    client_.request_id = execution.request_id().empty() ? http::random_request_id() : execution.request_id();
    recording_.emplace(Relay::Recording{std::move(headers), route_.max_recorded_bytes, execution, enforced});
    client_.has_only_copy = enforced;
    relay_.emplace(client_, route_.upstream, route_.timeout, &*recording_);
}

void EngineCall::complete(const Completion& completion) {
    if (end_ == Relay::End::not_sent)
        return completion.fail(std::make_exception_ptr(NotExecuted("the upstream did not receive the request")));
    if (end_ != Relay::End::complete) return completion.fail(std::make_exception_ptr(OutcomeUnknown(relay_->cause())));
    record(completion, relay_->take_response());
}

void EngineCall::record(const Completion& completion, Response response) {
    const bool states_outcome = http::stated_outcome(response.headers).has_value();
    const std::string again = redirect_digest(response);
    if (!again.empty() && again == target_digest(client_.request.target)) {
        response.headers = http::end_to_end(std::move(response.headers));
        unrecorded_ = std::move(response);
        return completion.fail(
            std::make_exception_ptr(NotExecuted("the upstream redirected the request to its own path")));
    }
    const int status = response.status;
    std::optional<Response> kept;
    try {
        kept = stored_form(exchange_, std::move(response), route_.replays_cookies);
    } catch (const OutcomeUnknown&) {
        return completion.fail(std::make_exception_ptr(
            OutcomeUnknown("the upstream responded with the status " + std::to_string(status) +
                           (states_outcome ? " and an Idempotency-Outcome other than final or not-executed" : ""))));
    } catch (const NotExecuted&) {
        return completion.fail(
            std::make_exception_ptr(NotExecuted("the upstream responded with the status " + std::to_string(status))));
    } catch (const std::exception&) {
        return completion.fail(std::current_exception());
    }
    add_delivery_digests(*kept, client_);
    completion.answer(*std::move(kept));
}

void EngineCall::respond(Answer answer) {
    const Outcome outcome = answer.outcome;
    client_.outcome = answer.unprotected ? "passed" : to_string(outcome);
    if (answer.error && answer.error->code() == "other-credential") client_.outcome = "other_credential";
    if (relay_ && !answer.recorded && !answer.unprotected)
        client_.worker.room_queue.keep_counting(client_.room, recording_->execution.state());
    if (relay_ && answer.recorded && !answer.failure && !relay_->is_too_large()) client_.has_only_copy = false;
    if (unrecorded_ && outcome == Outcome::fresh && !relay_->streaming()) {
        if (end_ == Relay::End::not_sent) client_.outcome = "not_sent";
        return client_.send(*std::move(unrecorded_));
    }
    if (relay_ && end_ != Relay::End::complete && (outcome == Outcome::fresh || relay_->streaming())) {
        client_.outcome = end_ == Relay::End::not_sent ? "not_sent" : answer.unprotected ? "passed" : "outcome_unknown";
        return relay_->report(end_);
    }
    if (relay_ && relay_->streaming()) return outcome == Outcome::fresh ? relay_->finish() : relay_->break_off();
    if (lost_body_ && outcome == Outcome::fresh) {
        answer.outcome = Outcome::replayed;
        answer.response.tombstone = true;
    }
    if (route_.webhook) {
        check_delivery_digests(answer, client_);
        explain_missing_event_id(answer, client_);
        acknowledge_finished_event(answer, *route_.webhook);
    }
    present(std::move(answer));
}

void EngineCall::present(Answer answer) {
    const Outcome outcome = answer.outcome;
    const bool replays = outcome == Outcome::replayed && !answer.response.tombstone && !answer.rejected;
    const bool is_problem = !replays && !(relay_ && outcome == Outcome::fresh) && !answer.produced;
    if (answer.request_id.empty()) answer.request_id = http::random_request_id();
    std::vector<Header> cookies;
    if (replays && route_.replays_cookies)
        cookies = renamed_headers(answer.response.headers, http::stored_cookie_header, "Set-Cookie");
    Response response = exchange_.respond(std::move(answer));
    response.headers.insert(response.headers.end(), cookies.begin(), cookies.end());
    if (replays && route_.accept_encoding != AcceptEncoding::identity)
        decode_if_not_accepted(response, client_.request);
    if (replays && !client_.cors()) repeat_service_cors(response, client_);
    const bool is_undecided = outcome == Outcome::outcome_unknown && (route_.webhook || route_.receipts);
    // The sender must keep such an event until the key rule is corrected.
    const bool postpones_event = route_.webhook && (response.status == 429 || outcome == Outcome::mismatch);
    if (is_problem && (is_undecided || postpones_event)) invite_retry(response);
    if (is_problem) client_.note_reason(response);
    if (route_.stripe && is_problem) to_stripe_error(response);
    if (route_.dtm && is_problem) to_dtm_answer(response);
    if (route_.stripe && replays && response.status >= 400) {
        std::erase_if(response.headers,
                      [](const Header& one) { return http::same_name(one.name, "Stripe-Should-Retry"); });
        response.headers.push_back({"Stripe-Should-Retry", "false"});
    }
    client_.send(std::move(response));
}

}  // namespace nebis::gateway
