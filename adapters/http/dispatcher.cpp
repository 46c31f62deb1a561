// SPDX-License-Identifier: Apache-2.0
#include "dispatcher.hpp"

#include "base/exception_info.hpp"
#include "headers.hpp"
#include "problems.hpp"

#include <new>

namespace nebis::http {

namespace {

std::string request_id_of(const Request& request) {
    return request.request_id.empty() ? random_request_id() : request.request_id;
}

std::string route_label(const RouteEntry& route) {
    return route.operation ? route.operation.name() : route.method + ' ' + route.pattern;
}

std::string duration_text(std::chrono::milliseconds time) {
    if (time.count() % 3'600'000 == 0) return std::to_string(time.count() / 3'600'000) + " h";
    if (time.count() % 1'000 == 0) return std::to_string(time.count() / 1'000) + " s";
    return std::to_string(time.count()) + " ms";
}

std::string duplicates_get(OnDuplicate what, const Presentation& presentation) {
    std::string refusal = std::to_string(presentation.in_progress_status) + " with Retry-After";
    switch (what) {
        case OnDuplicate::refuse: return refusal;
        case OnDuplicate::give: return "the value of the response producer";
        case OnDuplicate::wait: return "the response if it is ready in time, otherwise " + refusal;
    }
    return {};
}

/// Returns `make()`, or an empty 503 if it runs out of memory. The wait for a response has no timeout, so the client
/// must always get one.
template <class Make>
Response made(const Make& make) {
    try {
        return make();
    } catch (const std::bad_alloc&) {
        return {503, {}, {}, false};
    }
}

}  // namespace

Dispatcher::Dispatcher(Engine engine, ServerOptions options, std::shared_ptr<const Presentation> presentation)
    : engine_(std::move(engine)),
      options_(std::move(options)),
      presentation_(std::move(presentation)),
      cors_(engine_, *presentation_),
      pool_(options_.handler_threads) {}

Response Dispatcher::refuse(std::string_view word, std::string_view detail) {
    const std::string request_id = random_request_id();
    if (word == "overloaded")
        connection_failures_.write({}, request_id, "there are more connections than http.max-connections");
    return problem_response({.word = word, .detail = std::string(detail), .request_id = request_id}, *presentation_);
}

Response Dispatcher::refused(std::string_view word, std::string_view detail, const Request& request) const {
    return problem_response({.word = word, .detail = std::string(detail), .request_id = request_id_of(request)},
                            *presentation_);
}

void Dispatcher::log(std::string_view line) {
    if (options_.log) return options_.log(std::string(line));
    connection_failures_.write({}, {}, line);
}

std::optional<Response> Dispatcher::admit(Incoming& incoming) {
    auto& request = incoming.request;
    if (const auto* id = find_header(request.headers, "X-Request-Id")) request.request_id = sane_request_id(id->value);
    if (request.path == "*") return Response{204, {{"X-Request-Id", request_id_of(request)}}, {}, false};  // OPTIONS *
    if (const auto method = cors_.preflight_method(request); !method.empty()) {
        // A preflight request succeeds without a route too, so that the page can read the actual request's 404 or 405.
        const RouteEntry* route = router_.find(method, request.path).route;
        incoming.preflight = true;
        auto response = cors_.preflight(request, route && route->operation ? route->operation.key_header() : "");
        response.headers.push_back({"X-Request-Id", request_id_of(request)});
        return response;
    }
    auto found = router_.find(request.method, request.path);
    if (found.route == nullptr) {
        if (found.allowed.empty()) return refused("not-found", {}, request);
        if (request.method == "OPTIONS") {
            // Preflight requests carry no key and change nothing.
            Response allowed{
                204, {{"Allow", std::move(found.allowed)}, {"X-Request-Id", request_id_of(request)}}, {}, false};
            return allowed;
        }
        auto response = refused("method-not-allowed", {}, request);
        response.headers.push_back({"Allow", std::move(found.allowed)});
        return response;
    }
    const auto& route = *found.route;
    // If a proxy or service honored a method override, a write could bypass its protection.
    for (const std::string_view name : {"X-HTTP-Method-Override", "X-HTTP-Method", "X-Method-Override"})
        if (find_header(request.headers, name) != nullptr)
            return refused("bad-request",
                           std::string(name) + " is not accepted: send the request with the actual method", request);
    request.parameters = std::move(found.parameters);
    incoming.route = found.route;
    incoming.body_limit = route.body_limit;
    return std::nullopt;
}

std::optional<Response> Dispatcher::identify_caller(const RouteEntry& route, Request& request) const {
    if (!options_.principal) return std::nullopt;
    std::exception_ptr thrown;
    auto found = [&]() -> Result<std::optional<Principal>> {
        try {
            return options_.principal(request);
        } catch (...) {
            thrown = std::current_exception();
            return Error(ErrorKind::internal, "the caller could not be authenticated because of an internal error");
        }
    }();
    if (!found) {
        const auto& error = found.error();
        if (error.code() == "forbidden") return refused("forbidden", error.message(), request);
        const bool internal = error.kind() == ErrorKind::internal;
        if (!internal && error.kind() != ErrorKind::unavailable && error.kind() != ErrorKind::overloaded)
            return refused("unauthenticated", error.message(), request);
        request.request_id = request_id_of(request);  // the same in the log and in the response
        if (thrown)
            principal_failures_.write(route_label(route), request.request_id, request, thrown);
        else
            principal_failures_.write(route_label(route), request.request_id, error.message());
        if (internal) return refused("internal", error.message(), request);
        return problem_response(
            {.word = "unavailable", .detail = error.message(), .request_id = request_id_of(request), .retry_after = 1},
            *presentation_);
    }
    if (*found) {
        request.principal = std::move((*found)->name);
        request.tenant = std::move((*found)->tenant);
    }
    return std::nullopt;
}

void Dispatcher::serve(Incoming incoming, Answered answered) {
    const auto& route = *incoming.route;
    if (auto refusal = identify_caller(route, incoming.request)) return answered(std::move(*refusal));
    if (!route.operation) return serve_unprotected(std::move(incoming), std::move(answered));
    route.protection->answer_async(
        std::move(incoming.request), route.handler, pool_,
        [self = shared_from_this(), answered = std::move(answered)](Served served) {
            answered(std::move(served.response));
        },
        std::move(incoming.gone));
}

void Dispatcher::serve_unprotected(Incoming incoming, Answered answered) {
    const auto* route = incoming.route;
    if (route->at_once) return answered(made([&] { return passed(*route, incoming.request); }));
    pool_.post([self = shared_from_this(), route, request = std::move(incoming.request),
                answered = std::move(answered)] { answered(made([&] { return self->passed(*route, request); })); });
}

Response Dispatcher::passed(const RouteEntry& route, const Request& request) const {
    Response response;
    try {
        Reply reply = route.pass(request);
        if (reply.status < 200 || reply.status > 599)
            throw base::Own<std::logic_error>("the handler returned the invalid status " +
                                              std::to_string(reply.status));
        response = {reply.status, end_to_end(std::move(reply.headers)), std::move(reply.body), false};
        remove_reserved_headers(response.headers, presentation_->replayed_header);
    } catch (const Rejected& refusal) {
        return problem_response({.word = "rejected",
                                 .detail = refusal.what(),
                                 .status = refusal.status(),
                                 .request_id = request_id_of(request)},
                                *presentation_);
    } catch (...) {
        const std::string request_id = request_id_of(request);
        handler_failures_.write(route_label(route), request_id, request, std::current_exception());
        return problem_response({.word = "handler-failed",
                                 .detail = "The application failed while handling the request.",
                                 .request_id = request_id},
                                *presentation_);
    }
    if (find_header(response.headers, "X-Request-Id") == nullptr)
        response.headers.push_back({"X-Request-Id", request_id_of(request)});
    return response;
}

/// The Idempotency-Key draft asks a server to publish its rules: key format, retention and handling of duplicates.
Reply Dispatcher::documentation() const {
    std::string table =
        "<h2>Operations</h2>\n<table><tr><th>Request<th>Operation<th>Key from<th>Retention<th>Response to a duplicate "
        "in progress</tr>\n";
    for (const auto& route : router_.routes()) {
        if (!route->operation) continue;
        const auto header = route->operation.key_header();
        table += "<tr><td>" + html_escaped(route->method + ' ' + route->pattern) + "<td>" +
                 html_escaped(route->operation.name()) + "<td>" +
                 (header.empty() ? std::string("the request itself") : "header " + html_escaped(header)) + "<td>" +
                 duration_text(route->operation.retention()) + "<td>" +
                 duplicates_get(route->operation.on_duplicate(), *presentation_) + "</tr>\n";
    }
    table += "</table>\n<p>A repeated request receives the first response again, with <code>" +
             html_escaped(presentation_->replayed_header) +
             ": true</code>. A key is a quoted string of up to 255 printable ASCII characters. Unquoted text is also "
             "accepted, unless the operation is strict. A key belongs to one request: method, path, query, "
             "Content-Type and body.</p>\n";
    return {200, problems_html(table), {{"Content-Type", "text/html; charset=utf-8"}}};
}

}  // namespace nebis::http
