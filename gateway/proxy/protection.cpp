// SPDX-License-Identifier: Apache-2.0
#include "proxy/protection.hpp"

#include "base/digest.hpp"
#include "base/input/substring.hpp"
#include "base/rules/route_rules.hpp"
#include "capacity/body_budget.hpp"
#include "headers.hpp"
#include "identify/request_forms.hpp"
#include "proxy/attempt.hpp"
#include "proxy/forwarding.hpp"
#include "proxy/mismatch.hpp"
#include "setup/engine_request.hpp"
#include "telemetry/telemetry.hpp"

#include <algorithm>

namespace nebis::gateway {
namespace {

bool is_above(const Client& client, std::size_t limit) {
    return client.request.content_length.value_or(client.body.size()) > limit;
}

/// Reads the whole body into `client.body`. An empty word means that the client has left.
Task<std::optional<Fault>> read_whole_body(Client& client, std::size_t limit, bool may_wait_for_room) {
    bool owes_continue = client.request.expects_continue;
    std::optional<Time> started;
    for (Time last;;) {
        const bool has_arrived = !client.socket.input().empty();
        auto used = client.upload.read(client.socket.input(), client.body);
        if (auto* fault = std::get_if<Fault>(&used)) co_return std::move(*fault);
        client.socket.consume(std::get<std::size_t>(used));
        if (is_above(client, limit))
            co_return Fault{"body-too-large", "the body is larger than " + std::to_string(limit) + " bytes"};
        if (!take_body_room(client)) {
            const Time since = Clock::now();
            auto refusal = co_await wait_for_body_room(client, may_wait_for_room);
            if (refusal) co_return refusal;
            last = Clock::now();
            started = started ? *started + (last - since) : last;
            if (!client.upload.done()) continue;
        }
        if (client.upload.done()) co_return std::nullopt;
        if (std::exchange(owes_continue, false) && client.body.empty()) {
            client.socket.output() += "HTTP/1.1 100 Continue\r\n\r\n";
            client.socket.flush();
        }
        if (client.socket.ended() || client.worker.aborting) co_return Fault();
        if (client.is_dropped) co_return dropped_fault();
        const Time now = Clock::now();
        if (has_arrived || !started) last = now;
        if (!started) started = now;
        // Each KiB earns a second, so that a trickle cannot hold memory for ever.
        const Time deadline =
            std::min(last, *started + std::chrono::seconds(client.body.size() / 1024)) + client.setup->client_timeout;
        if (now >= deadline) co_return Fault{"request-timeout", "the body arrived too slowly"};
        co_await client.wait_for_input(deadline);
    }
}

Request request_of(const Client& client, const Match& match) {
    return engine_request(client.request, match, client.body,
                          [&](std::string_view name) { return is_withheld(client, name); });
}

std::function<CallerCheck()> identify_job(const Route& route, Request request, Origin origin) {
    const auto check = route.caller_for(request).check;
    if (!route.webhook) std::string().swap(request.body);
    request.method.resize(std::min(request.method.find(' '), request.method.size()));  // without the override
    return [caller = check, request = std::move(request), origin = std::move(origin)] {
        return caller->check_blocking(request, origin);
    };
}

void refuse_caller(Client& client, const Request& request, const std::optional<CallerCheck>& check) {
    if (!check) return client.refuse("unavailable", "the caller could not be checked");
    const Error& error = check->identity.error();
    if (error.code() == "unauthenticated" || error.code() == "forbidden") {
        Response response = client.problem(error.code(), error.message());
        if (check->refusal) {
            response = *check->refusal;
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

void send_token(Client& client, const Request& request) {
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

void warn_once(const Client& client, std::atomic_flag& reported, std::string_view message, std::string_view hint,
               std::string_view names = {}) {
    if (reported.test() || reported.test_and_set()) return;
    std::string detail = std::string(client.request.method).append(" ").append(client.request.path.substr(0, 200));
    if (!names.empty()) detail.append(": ").append(names);
    telemetry::log_of(*client.setup->engine)
        .log.write({.level = telemetry::Level::warn, .message = message, .detail = detail, .hint = hint});
}

void report_binding_gaps(const Client& client, const Request& request, const BindingGaps& gaps) {
    const Route& route = *client.route;
    if (gaps.lacks_credential)
        return warn_once(client, *route.reported_no_credential,
                         "a protected request has no credential that the gateway recognizes as a user's",
                         "another user with the same request and key may get its response; name the caller's `header` "
                         "or `cookie`, or write `caller: public`");
    // For a request with a sender, the engine compares the cookies or reports them.
    if (gaps.ignored_cookies.empty() || request.sender || route.reported_ignored_cookies->test()) return;
    const std::string caller = "gateway.callers." + route.caller_for(request).name;
    warn_once(client, *route.reported_ignored_cookies,
              "cookies are not compared, because the request has a credential header",
              "if one of them tells users apart, set `" + caller + ".cookie` to its name; otherwise set `" + caller +
                  ".header`, such as to Authorization",
              gaps.ignored_cookies);
}

std::string remedy_for_other_credential(const RouteCaller& caller) {
    if (!caller.binding.finds_credentials) return "let the client send the same host name and account with each try";
    if (caller.type == "credential-bound" && caller.binding.header.empty() && caller.binding.cookie.empty())
        return "name the users' credential, such as with `gateway.callers." + caller.name +
               ".header: Authorization` or `.cookie: sid`, so that other credentials and cookies are not compared";
    return "identify the users with a jwt or forward-auth caller, whose credential may change between tries";
}

void log_other_credential(const Client& client, const RouteCaller& caller, const Mismatch& mismatch) {
    telemetry::Event event{.level = telemetry::Level::warn,
                           .message = "a request was refused, because its key belongs to another sender",
                           .operation = client.route->name,
                           .request_id = client.request_id};
    if (!client.worker.shared.other_credential_lines.admit(event)) return;
    const std::string detail = identify::describe_differences(mismatch.differences);
    const std::string hint = identify::hint_for_differences(mismatch.differences, remedy_for_other_credential(caller));
    event.detail = detail.empty() ? std::string_view("the record does not say which field differs") : detail;
    event.hint = hint;
    telemetry::log_of(*client.setup->engine).log.write(event);
}

std::function<bool()> reservation_job(const Client& client, Request request) {
    return [engine = *client.setup->engine, operation = client.route->operation, request = std::move(request)] {
        return is_key_reserved(engine, operation, request);
    };
}

std::function<Mismatch()> mismatch_job(const Client& client, Request request) {
    return [engine = *client.setup->engine, operation = client.route->operation, request = std::move(request),
            may_correct = client.route->allows_corrections]() mutable {
        return explain_mismatch(engine, operation, std::move(request), may_correct);
    };
}

const Field* find_key_like_header(const Head& request) {
    const auto found = std::ranges::find_if(
        request.fields, [](const Field& field) { return base::contains_ignoring_case(field.name, "idempoten"); });
    return found == request.fields.end() ? nullptr : &*found;
}

/// During a roll-out, a request with a key and a credential may be the retry of one that was enforced.
bool may_be_rolled_out(const Client& client, const Request& request) {
    const Route& route = *client.route;
    if (route.enforce_percent == 100 || route.webhook) return true;
    return route.caller_for(request).check->is_presented(request) &&
           (route.key_header.empty() || route.key_field(client.request));
}

std::function<bool()> handshake_job(const Client& client, Request request) {
    return [engine = *client.setup->engine, operation = client.route->operation, request = std::move(request)] {
        const auto id = engine.trace_id(operation, request);
        return id ? id->empty() : id.error().code() == "key-missing";
    };
}

std::function<std::string()> content_job(const Client& client, Request request) {
    return [operation = client.route->operation, request = std::move(request)] {
        return base::content_digest(operation, request);
    };
}

bool has_unquoted_key(const Client& client) {
    const Field* key = client.route->key_field(client.request);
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

/// Why a request does not get to the engine.
struct Refusal {
    std::function<void()> send;
    std::optional<telemetry::Would> would = {};  ///< what observe mode counts in its place; without it, it is sent
    bool is_outside_roll_out = false;            ///< no instance can have enforced a request like this
};

/// The phases of one protected request, in their order.
class Protection {
public:
    Protection(Client& client, const Match& match) : client_(client), match_(match), route_(*client.route) {}

    Task<std::optional<Refusal>> read_body();
    Task<std::optional<Refusal>> identify_caller();
    void issue_token() const { send_token(client_, request_); }
    /// True for a webhook's handshake, and for a key outside the roll-out.
    Task<bool> is_exempt();
    std::optional<Refusal> check_key_form() const;
    /// These two return false if the request is to be forwarded without protection.
    Task<bool> ask_engine();
    bool send_or_count(const Refusal& refusal) const;

private:
    bool never_refuses() const { return route_.observes && !match_.issues_token; }
    Request repeated_request(unsigned redirects = 0) const;
    Task<std::optional<Answer>> call_engine(EngineCall& call, Request request, unsigned redirects = 0);
    Task<std::optional<Answer>> first_answer(EngineCall& call);
    /// Returns true if it has refused the request. Otherwise `answer` is the one to send.
    Task<bool> examine_mismatch(EngineCall& call, std::optional<Answer>& answer);

    Client& client_;
    const Match& match_;
    const Route& route_;
    Request request_;
    const RouteCaller* route_caller_ = nullptr;
    Identity caller_;
    bool compares_bytes_ = false;
};

Task<std::optional<Refusal>> Protection::read_body() {
    using telemetry::Would;
    std::size_t limit = route_.operation.max_request_bytes();
    // Adding a key must not lift the limit that the request has without one.
    if (match_.needs_key && client_.setup->max_upload_bytes > 0)
        limit = std::min(limit, client_.setup->max_upload_bytes);
    const std::optional<Fault> fault = co_await read_whole_body(client_, limit, !never_refuses());
    if (!fault) co_return std::nullopt;
    Refusal refusal;
    refusal.send = [&client = client_, fault = *fault] {
        client.keep_alive = false;
        if (!fault.word.empty()) client.refuse(fault.word, fault.detail);
    };
    if (fault->word == "overloaded") refusal.would = Would::refuse_unavailable;
    if (fault->word == "body-too-large" || fault->word == "request-timeout") refusal.would = Would::refuse_request;
    // An instance with more memory may have enforced a body that is within the route's limit.
    refusal.is_outside_roll_out = is_above(client_, limit) && route_.enforce_percent < 100 && !route_.webhook;
    co_return refusal;
}

Task<std::optional<Refusal>> Protection::identify_caller() {
    request_ = request_of(client_, match_);
    route_caller_ = &route_.caller_for(request_);
    const Origin origin{client_.peer, client_.trusted, client_.socket.secure(), std::string(client_.request.target)};
    std::optional<CallerCheck> check;
    if (auto identity = route_caller_->check->identify(request_, origin)) {
        check = CallerCheck{*std::move(identity)};
    } else {
        // A webhook's check decompresses the body, which only a few threads may do at once.
        base::HandlerPool* const pool = route_.webhook ? client_.worker.shared.hashing.get() : nullptr;
        auto job = client_.run_blocking(identify_job(route_, request_, origin), pool);
        check = co_await job;
    }
    if (!check || !check->identity) {
        Refusal refusal;
        const bool is_unavailable = !check || check->identity.error().code() == "unavailable";
        refusal.would = is_unavailable ? telemetry::Would::refuse_unavailable : telemetry::Would::refuse_caller;
        refusal.is_outside_roll_out = !may_be_rolled_out(client_, request_);
        refusal.send = [this, check] { refuse_caller(client_, request_, check); };
        co_return refusal;
    }
    caller_ = *std::move(check->identity);
    client_.auth_cookies = std::move(check->cookies);
    const BindingGaps gaps = apply_identity(request_, caller_, route_, client_.request.host);
    set_sender(request_, route_, gaps, client_.peer);
    report_binding_gaps(client_, request_, gaps);
    co_return std::nullopt;
}

Task<bool> Protection::is_exempt() {
    if (route_.passes_handshakes) {
        auto job = client_.run_blocking(handshake_job(client_, request_));
        const std::optional<bool> has_no_id = co_await job;
        if (has_no_id.value_or(false)) {
            telemetry::metrics_of(route_.operation).keyless.add();
            client_.worker.shared.handshake_log.write(
                route_.name, request_.request_id,
                "this is normal for a handshake; otherwise correct the route's key rule");
            co_return true;
        }
    }
    if (route_.enforce_percent == 100 || !is_slow_to_hash(client_))
        co_return !is_rolled_out(*client_.setup, route_, request_);
    auto job = client_.run_blocking(roll_out_job(client_, request_));
    const std::optional<bool> rolled_out = co_await job;
    co_return !rolled_out.value_or(true);
}

std::optional<Refusal> Protection::check_key_form() const {
    if (!route_.needs_quoted_key || !has_unquoted_key(client_)) return std::nullopt;
    const auto send = [this] {
        const Error error =
            Error(ErrorKind::rejected_input, "header " + route_.key_header + ": the key must be in double quotes")
                .with_code("key-invalid");
        client_.outcome = "refused";
        client_.send(http::problem_for(error, *route_.presentation, request_.request_id));
    };
    return Refusal{send, telemetry::Would::refuse_key};
}

bool Protection::send_or_count(const Refusal& refusal) const {
    if (refusal.is_outside_roll_out && !match_.issues_token) return false;
    if (refusal.would && never_refuses()) {
        count_would(client_, *refusal.would);
        return false;
    }
    refusal.send();
    return true;
}

/// The engine has consumed the first copy.
Request Protection::repeated_request(unsigned redirects) const {
    Request request = request_of(client_, match_);
    const BindingGaps gaps = apply_identity(request, caller_, route_, client_.request.host);
    set_sender(request, route_, gaps, client_.peer);
    if (compares_bytes_) treat_body_as_bytes(request);
    set_redirects(request, redirects);
    return request;
}

Task<std::optional<Answer>> Protection::call_engine(EngineCall& call, Request request, unsigned redirects) {
    const std::function<Request()> copy = [this, redirects] { return repeated_request(redirects); };
    co_return co_await call.run(std::move(request), copy);
}

Task<std::optional<Answer>> Protection::first_answer(EngineCall& call) {
    const bool has_plain_key = identify::has_endpoint(request_, identify::RequestForms::Proxied::Endpoint::plain);
    std::optional<Answer> answer = co_await call_engine(call, std::move(request_));
    // It is for the service to reject the body.
    compares_bytes_ = answer && has_invalid_body(*answer) && !route_.key_header.empty();
    if (compares_bytes_) answer = co_await call_engine(call, repeated_request());
    if (!has_plain_key || !answer || !answer->error || answer->error->code() != "scheme-unknown") co_return answer;
    // The event has come to an endpoint with a query first, so this copy needs a key of its own too.
    auto lookup = client_.run_blocking(reservation_job(client_, repeated_request()));
    const std::optional<bool> is_reserved = co_await lookup;
    if (!is_reserved.value_or(false)) co_return answer;
    caller_.endpoint = "-";
    answer = co_await call_engine(call, repeated_request());
    co_return answer;
}

/// A mismatch tells the client to use a new key, so it is never a guess.
Task<bool> Protection::examine_mismatch(EngineCall& call, std::optional<Answer>& answer) {
    for (unsigned redirects = 0, round = 0; answer && answer->outcome == Outcome::mismatch; ++round) {
        auto lookup = client_.run_blocking(mismatch_job(client_, repeated_request(redirects)));
        const std::optional<Mismatch> found = co_await lookup;
        if (!found || found->cause == Mismatch::Cause::other_credential) {
            client_.outcome = found ? "other_credential" : "unavailable";
            client_.request_id = answer->request_id;
            if (found) log_other_credential(client_, *route_caller_, *found);
            client_.send(found ? client_.problem("other-credential", {}, found->original_status)
                               : client_.problem("unavailable"));
            co_return true;
        }
        if (found->cause == Mismatch::Cause::other_request) break;
        if (found->cause == Mismatch::Cause::may_run && round < 2) {
            redirects = found->redirects;
            answer = co_await call_engine(call, repeated_request(redirects), redirects);
        } else {
            answer->outcome = Outcome::in_progress;
            answer->message.clear();
        }
    }
    co_return false;
}

Task<bool> Protection::ask_engine() {
    if (route_.compares_deliveries) {
        auto job = client_.run_blocking(content_job(client_, request_), client_.worker.shared.hashing.get());
        const std::optional<std::string> digest = co_await job;
        client_.content_digest = digest.value_or(std::string());
    }
    EngineCall call(client_, caller_);
    std::optional<Answer> answer = co_await first_answer(call);
    if (answer && answer->outcome == Outcome::mismatch) {
        const bool is_refused = co_await examine_mismatch(call, answer);
        if (is_refused) co_return true;
    }
    if (!answer) {
        if (client_.status == 0) client_.keep_alive = false;
        co_return true;
    }
    client_.would = answer->would;
    if (never_refuses() && !call.was_granted()) co_return false;
    call.respond(*std::move(answer));
    co_return true;
}

}  // namespace

void report_unrouted_key(const Client& client) {
    const Head& request = client.request;
    const auto writes = {"POST", "PATCH", "PUT", "DELETE"};
    if (std::find(writes.begin(), writes.end(), request.method) != writes.end() && find_key_like_header(request))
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
    Protection protection(client, match);
    std::optional<Refusal> refusal = co_await protection.read_body();
    if (!refusal) refusal = co_await protection.identify_caller();
    if (refusal) co_return protection.send_or_count(*refusal);
    if (match.issues_token) {
        protection.issue_token();
        co_return true;
    }
    const bool is_exempt = co_await protection.is_exempt();
    if (is_exempt) co_return false;
    refusal = protection.check_key_form();
    if (refusal) co_return protection.send_or_count(*refusal);
    const bool is_answered = co_await protection.ask_engine();
    co_return is_answered;
}

}  // namespace nebis::gateway
