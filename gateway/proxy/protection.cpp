// SPDX-License-Identifier: Apache-2.0
#include "proxy/protection.hpp"

#include "base/digest.hpp"
#include "headers.hpp"
#include "identify/request_forms.hpp"
#include "net/text.hpp"
#include "proxy/attempt.hpp"
#include "proxy/body_budget.hpp"
#include "proxy/forwarding.hpp"
#include "proxy/mismatch.hpp"
#include "setup/engine_request.hpp"
#include "telemetry/telemetry.hpp"

#include <algorithm>

namespace nebis::gateway {
namespace {

/// Reads the whole body into `client.body`, as far as it has arrived.
std::optional<Fault> take_body(Client& client, std::size_t limit) {
    auto used = client.upload.read(client.socket.input(), client.body);
    if (auto* fault = std::get_if<Fault>(&used)) return std::move(*fault);
    client.socket.consume(std::get<std::size_t>(used));
    if (client.request.content_length.value_or(client.body.size()) > limit)
        return Fault{"body-too-large", "the body is larger than " + std::to_string(limit) + " bytes"};
    if (!count_body(client)) return Fault{"overloaded", "too many large requests are in progress"};
    return std::nullopt;
}

/// An empty word means that the client has left.
Task<std::optional<Fault>> read_rest_of_body(Client& client, std::size_t limit) {
    if (client.request.expects_continue && client.body.empty()) {
        client.socket.output() += "HTTP/1.1 100 Continue\r\n\r\n";
        client.socket.flush();
    }
    const Time started = Clock::now();
    for (Time last = started; !client.upload.done();) {
        if (client.socket.ended() || client.worker.aborting) co_return Fault();
        // Each KiB earns a second, so that a trickle cannot hold memory for ever.
        const Time deadline =
            std::min(last, started + std::chrono::seconds(client.body.size() / 1024)) + client.setup->client_timeout;
        if (Clock::now() >= deadline) co_return Fault{"request-timeout", "the body arrived too slowly"};
        co_await client.waiter.until(deadline);
        if (!client.socket.input().empty()) last = Clock::now();
        if (auto fault = take_body(client, limit)) co_return fault;
    }
    co_return std::nullopt;
}

Request request_of(const Client& client, const Match& match) {
    return engine_request(client.request, match, client.body,
                          [&](std::string_view name) { return is_withheld(client, name); });
}

std::function<CallerCheck()> identify_job(const Route& route, Request request, Origin origin) {
    const auto check = route.caller_for(request).check;
    std::string().swap(request.body);
    request.method.resize(std::min(request.method.find(' '), request.method.size()));  // without the override
    return [caller = check, request = std::move(request), origin = std::move(origin)] {
        return caller->check_blocking(request, origin);
    };
}

void refuse_caller(Client& client, const Request& request, std::optional<CallerCheck> check) {
    if (!check) return client.refuse("unavailable", "the caller could not be checked");
    const Error& error = check->identity.error();
    if (error.code() == "unauthenticated" || error.code() == "forbidden") {
        Response response = client.problem(error.code(), error.message());
        if (check->refusal) {
            response = *std::move(check->refusal);
            response.headers = http::end_to_end(std::move(response.headers));
        } else if (error.code() == "unauthenticated") {
            response.headers.push_back(
                {"WWW-Authenticate", client.route->caller_for(request).check->challenge(request)});
        }
        if (client.route->webhook)
            client.worker.shared.webhook_log.write(client.route->name, client.request_id, error.message());
        client.outcome = "refused";
        return client.send(std::move(response));
    }
    client.request_id = http::sane_request_id(client.request.value("X-Request-Id"));
    if (client.request_id.empty()) client.request_id = http::random_request_id();
    client.worker.shared.caller_log.write(client.route->name, client.request_id, error.text());
    client.refuse("unavailable", error.message());
}

void issue_token(Client& client, const Request& request) {
    const Operation& operation = client.route->operation;
    const auto token = client.setup->engine->create_token(operation, request.principal, request.tenant);
    if (!token) return client.refuse("unavailable", token.error().message());
    client.outcome = "token";
    // Tokens and header names have no character that JSON must escape.
    client.send({200,
                 {{"Content-Type", "application/json"}, {"Cache-Control", "no-store"}},
                 R"({"token":")" + *token + R"(","header":")" + std::string(operation.key_header()) +
                     R"(","expires_in":)" + std::to_string(client.setup->token_lifetime.count() / 1000) + "}"});
}

/// Depends only on the record's id, so all instances agree, and raising the percentage keeps every key that was in.
bool is_rolled_out(const Setup& setup, const Route& route, const Request& request) {
    if (route.enforce_percent == 100) return true;
    // A webhook's subscription is left out, so that the events that release 0.3.0 has recorded stay in the share.
    std::optional<Request> event;
    if (request.forms && request.forms->previous_caller)
        event.emplace(request).principal = request.forms->previous_caller->principal;
    const auto id = setup.engine->trace_id(route.operation, event ? *event : request);
    if (!id) return false;
    const base::Digest digest = base::sha256(*id);
    return (digest[0] * 256U + digest[1]) * 100 / 65536 < route.enforce_percent;
}

std::function<bool()> roll_out_job(const Client& client, Request request) {
    return [setup = client.setup, route = client.route, request = std::move(request)] {
        return is_rolled_out(*setup, *route, request);
    };
}

void warn_once(const Client& client, std::atomic_flag& reported, std::string_view message, std::string_view hint) {
    if (reported.test() || reported.test_and_set()) return;
    const std::string detail =
        std::string(client.request.method).append(" ").append(client.request.path.substr(0, 200));
    telemetry::log_of(*client.setup->engine)
        .log.write({.level = telemetry::Level::warn, .message = message, .detail = detail, .hint = hint});
}

std::function<Mismatch()> mismatch_job(const Client& client, Request request) {
    return [engine = *client.setup->engine, operation = client.route->operation, request = std::move(request),
            may_correct = client.route->allows_corrections]() mutable {
        return explain_mismatch(engine, operation, std::move(request), may_correct);
    };
}

const Field* find_key_like_header(const Head& request) {
    const auto found = std::ranges::find_if(
        request.fields, [](const Field& field) { return contains_ignoring_case(field.name, "idempoten"); });
    return found == request.fields.end() ? nullptr : &*found;
}

/// During a roll-out, a request with a key and a credential may be the retry of one that was enforced.
bool may_be_rolled_out(const Client& client, const Request& request) {
    const Route& route = *client.route;
    if (route.enforce_percent == 100 || route.webhook) return true;
    return route.caller_for(request).check->is_presented(request) &&
           (route.key_header.empty() || client.request.find(route.key_header));
}

std::function<bool()> handshake_job(const Client& client, Request request) {
    return [engine = *client.setup->engine, operation = client.route->operation, request = std::move(request)] {
        const auto id = engine.trace_id(operation, request);
        return id ? id->empty() : id.error().code() == "key-missing";
    };
}

bool has_unquoted_key(const Client& client) {
    const Field* key = client.request.find(client.route->key_header);
    return key && !key->value.starts_with('"');
}

bool has_invalid_body(const Answer& answer) {
    return answer.outcome == Outcome::refused && answer.error && answer.error->code() == "body-invalid";
}

/// Makes the engine compare the body byte for byte.
void treat_body_as_bytes(Request& request) {
    request.content_type = "application/octet-stream";
    std::erase_if(request.headers,
                  [](const Header& header) { return http::same_name(header.name, "Content-Encoding"); });
}

/// The engine has consumed the first copy.
Request repeated_request(const Client& client, const Match& match, const Identity& caller, bool as_bytes,
                         unsigned redirects) {
    Request request = request_of(client, match);
    const bool has_credential = apply_identity(request, caller, *client.route, client.request.host);
    set_sender(request, *client.route, has_credential, client.peer);
    if (as_bytes) treat_body_as_bytes(request);
    set_redirects(request, redirects);
    return request;
}

}  // namespace

void report_unrouted_key(const Client& client) {
    const Head& request = client.request;
    if ((request.method == "POST" || request.method == "PATCH") && find_key_like_header(request))
        warn_once(client, client.setup->reported_unrouted_key, "a request with an idempotency key matched no route",
                  "its retries run again; add a route for it, with `protect: false` if that is intended");
}

void report_keyless(const Client& client) {
    telemetry::metrics_of(client.route->operation).keyless.add();
    if (const Field* other = find_key_like_header(client.request))
        warn_once(client, *client.route->reported_other_header,
                  "a request has an idempotency key in a header that its route does not read",
                  "its retries run again; set `key-from-header: " + std::string(other->name.substr(0, 64)) +
                      "` on the route '" + client.route->name + "'");
}

void count_would(Client& client, telemetry::Would would) {
    telemetry::OperationMetrics& metrics = telemetry::metrics_of(client.route->operation);
    metrics.observed[would].add();
    metrics.observed_elsewhere.add();
    client.would = telemetry::word_of(would);
}

Task<bool> protect(Client& client, const Match& match) {
    using telemetry::Would;
    const Route& route = *client.route;
    const bool never_refuses = route.observes && !match.issues_token;
    auto fault = take_body(client, route.operation.max_request_bytes());
    if (!fault && !client.upload.done())
        fault = co_await read_rest_of_body(client, route.operation.max_request_bytes());
    if (fault) {
        // Such a body has never had a record, so it is outside any roll-out.
        if (fault->word == "body-too-large" && route.enforce_percent < 100 && !route.webhook && !match.issues_token)
            co_return false;
        if (never_refuses &&
            (fault->word == "body-too-large" || fault->word == "overloaded" || fault->word == "request-timeout")) {
            count_would(client, fault->word == "overloaded" ? Would::refuse_unavailable : Would::refuse_request);
            co_return false;
        }
        client.keep_alive = false;
        if (!fault->word.empty()) client.refuse(fault->word, std::move(fault->detail));
        co_return true;
    }

    Request request = request_of(client, match);
    const Origin origin{client.peer, client.trusted, client.socket.secure(), std::string(client.request.target)};
    std::optional<CallerCheck> check;
    if (auto identity = route.caller_for(request).check->identify(request, origin)) {
        check = CallerCheck{*std::move(identity)};
    } else {
        auto job = client.run_blocking(identify_job(route, request, origin));
        check = co_await job;
    }
    if (!check || !check->identity) {
        if (!match.issues_token && !may_be_rolled_out(client, request)) co_return false;
        if (never_refuses)
            count_would(client, !check || check->identity.error().code() == "unavailable" ? Would::refuse_unavailable
                                                                                          : Would::refuse_caller);
        else
            refuse_caller(client, request, std::move(check));
        co_return !never_refuses;
    }
    const Identity& caller = *check->identity;
    client.auth_cookies = std::move(check->cookies);
    const bool has_credential = apply_identity(request, caller, route, client.request.host);
    set_sender(request, route, has_credential, client.peer);
    if (!has_credential)
        warn_once(client, *route.reported_no_credential,
                  "a protected request has no credential that the gateway recognizes as a user's",
                  "another user with the same request and key may get its response; name the caller's `header` or "
                  "`cookie`, or write `caller: public`");
    if (match.issues_token) {
        issue_token(client, request);
        co_return true;
    }
    if (route.passes_handshakes) {
        auto job = client.run_blocking(handshake_job(client, request));
        const std::optional<bool> has_no_id = co_await job;
        if (has_no_id.value_or(false)) {
            telemetry::metrics_of(route.operation).keyless.add();
            client.worker.shared.handshake_log.write(
                route.name, request.request_id,
                "this is normal for a handshake; otherwise correct the route's key rule");
            co_return false;
        }
    }
    if (route.enforce_percent < 100 && is_slow_to_hash(client)) {
        auto job = client.run_blocking(roll_out_job(client, request));
        const std::optional<bool> rolled_out = co_await job;
        if (!rolled_out.value_or(true)) co_return false;
    } else if (!is_rolled_out(*client.setup, route, request)) {
        co_return false;
    }
    if (route.needs_quoted_key && has_unquoted_key(client)) {
        if (never_refuses) {
            count_would(client, Would::refuse_key);
            co_return false;
        }
        const Error error =
            Error(ErrorKind::rejected_input, "header " + route.key_header + ": the key must be in double quotes")
                .with_code("key-invalid");
        client.outcome = "refused";
        client.send(http::problem_for(error, *route.presentation, request.request_id));
        co_return true;
    }

    EngineCall call(client, caller);
    std::optional<Answer> answer = co_await call.run(std::move(request));
    // It is for the service to reject the body.
    const bool as_bytes = answer && has_invalid_body(*answer) && !route.key_header.empty();
    if (as_bytes) answer = co_await call.run(repeated_request(client, match, caller, as_bytes, 0));
    // A mismatch tells the client to use a new key, so it is never a guess.
    for (unsigned redirects = 0, round = 0; answer && answer->outcome == Outcome::mismatch; ++round) {
        auto lookup =
            client.run_blocking(mismatch_job(client, repeated_request(client, match, caller, as_bytes, redirects)));
        const std::optional<Mismatch> found = co_await lookup;
        if (!found || found->cause == Mismatch::Cause::other_credential) {
            client.outcome = found ? "other_credential" : "unavailable";
            client.request_id = answer->request_id;
            client.send(found ? client.problem("other-credential", {}, found->original_status)
                              : client.problem("unavailable"));
            co_return true;
        }
        if (found->cause == Mismatch::Cause::other_request) break;
        if (found->cause == Mismatch::Cause::may_run && round < 2) {
            redirects = found->redirects;
            answer = co_await call.run(repeated_request(client, match, caller, as_bytes, redirects));
        } else {
            answer->outcome = Outcome::in_progress;
            answer->message.clear();
        }
    }
    if (!answer) {
        client.keep_alive = false;
        co_return true;
    }
    client.would = answer->would;
    if (never_refuses && !call.was_granted()) co_return false;
    call.respond(*std::move(answer));
    co_return true;
}

}  // namespace nebis::gateway
