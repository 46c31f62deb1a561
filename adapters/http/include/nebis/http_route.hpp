// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/http.hpp"

#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

/// A protected route for any HTTP server. An adapter only converts requests and responses; see adapters/README.md.
namespace nebis::http {

struct Served {
    Response response;  ///< the server adds Content-Length, Connection and Date
    /// True if it is the reply that the handler made for this caller. Only then may an adapter add what it has kept
    /// back, such as cookies or a streamed body.
    bool is_own = false;
    /// The handler's exception, if the server's own exception handler should respond in place of `response`.
    std::exception_ptr failure = nullptr;
};

/// A cheap handle; create it once for each route. **Threads**: safe. **Lifetime**: keeps its engine alive.
///
/// Nebis's own exceptions become problem responses. So do those in `final-exceptions`, and those that leave a request
/// with steps unfinished. Any other holds the key, and gets a problem response too, unless the route is `atomic` or
/// lists it in `retryable-exceptions`. It then goes to the server's exception handler. In a request with steps, a 5xx
/// response counts as an exception, so a retry continues the request.
///
/// If a request is identified only by its content, a double click waits for the first request, unless
/// `duplicate-handler` is set. It gets that response for five seconds. A later repeat of a success gets 409 "duplicate"
/// until the record expires, because a replay could report a change that has been undone since. If users may order the
/// same thing again, set `record-expire-millis: 5000` for the operation. A repeat is also refused if its caller has
/// sent a different request in between. Nebis needs the admin tables to see that; without them, it replays for one
/// second only. `Server` and Beast have the same rules, but a double click waits only with `duplicate-handler: wait`.
class Route {
public:
    /// Registers the operation, and reads the `http.*` settings. The route has `Presentation::rolls_back_errors`.
    /// `runner` is that of an `atomic` handler.
    /// **Errors**: throws the error of `Engine::operation`.
    Route(const Engine& engine, Policy policy, std::shared_ptr<TransactionRunner> runner = {});

    /// For an operation that is registered already.
    struct Parts {
        Engine engine;
        Operation operation;
        Presentation presentation;
        bool handles_cors = true;
        /// Refuses an empty body with a Content-Length above 0, because different uploads would look the same.
        bool requires_body = false;
        /// Applies the rules for the repeat of a request without a key.
        bool checks_keyless_repeats = false;
        bool has_steps = false;
    };
    explicit Route(Parts parts);

    /// Blocks until there is a response. `request` comes from `request_from`. A handler whose body is streamed sets
    /// `Response::tombstone`; duplicates then get "done-not-stored".
    Served answer(const Result<Request>& request, Handler handler) const;
    /// The same for a body in a transaction, which is called as `body(request, transaction)`, and may take `Execution&`
    /// last. The route must have been made with its runner.
    template <class Tx, class Body>
    Served answer(const Result<Request>& request, Atomic<Tx, Body> handler) const {
        return answer(request, detail::handler_of(std::move(handler)));
    }
    /// Holds no thread. The handler runs on `handlers`. `send` is called once, on any thread, and must not block.
    /// Signal `gone` when the client disconnects, so that a waiting duplicate stops waiting.
    void answer_async(Result<Request> request, std::shared_ptr<const Handler> handler, Executor& handlers,
                      std::function<void(Served)> send, std::stop_token gone = {}) const;

    /// `nebis::on_abandoned` for this route. `resume` runs the request in place of the server's handler.
    AbandonedWatch on_abandoned(Handler resume, AbandonedCallback callback) const;

    /// Marks a response whose status does not show that it reports a failure. An `atomic` handler is then rolled back,
    /// and a request with steps counts as failed. Any other handler may have had its effect, so its response is stored.
    void mark_as_failure(Response& response) const;

    const Operation& operation() const noexcept;
    const Presentation& presentation() const noexcept;
    const Cors& cors() const noexcept;

private:
    struct State;
    Engine engine_;
    std::shared_ptr<const State> state_;
};

/// `nebis::on_abandoned` for the route with this policy, in any server. The server's own request no longer exists, so
/// `resume(request, execution)` does the handler's work from the stored one, and returns the `Reply` that retries get.
/// If the handler is `atomic(…)`, so is `resume`. **Errors**: throws those of `Route` and `nebis::on_abandoned`.
template <class Resume>
AbandonedWatch on_abandoned(const Engine& engine, Policy policy, Resume resume, AbandonedCallback callback) {
    Handler handler = detail::handler_of(std::move(resume));
    const Route route(engine, std::move(policy), handler.runner());
    return route.on_abandoned(std::move(handler), std::move(callback));
}

/// A mistake in the set-up of a route. Unless it is an error, the application should start with a warning.
struct RouteProblem {
    std::string text;
    bool is_error = false;
};

struct RouteShape {
    std::optional<std::vector<std::string>> parameters = {};  ///< all their names, if those are known
    bool has_several_spellings = false;                       ///< `Request::path` can differ between two retries
};

/// Checks a route's key expression against what its requests will have.
std::optional<RouteProblem> check_key(const Route& route, const RouteShape& shape);
/// Looks for a section under `operations` that was meant for one of these routes. Call it when all are registered.
std::optional<RouteProblem> check_sections(const Engine& engine, const std::vector<const Route*>& routes);

struct FormPart {
    std::string_view name, file_name, content_type, content;
};

/// For a server that takes a multipart body apart: puts it together again, for the request hash and key expressions.
void set_form(Request& request, const std::vector<FormPart>& parts);

/// Sets the authenticated caller. A text is the user's name; an empty one means that there is none.
/// The users 0 and -1 usually mean a guest, so Nebis compares their senders too.
void set_caller(Request& request, Principal caller);
void set_caller(Request& request, std::string name);
void set_caller(Request& request, std::integral auto id) { set_caller(request, std::to_string(id)); }
template <class Caller>
void set_caller(Request& request, std::optional<Caller> caller) {
    if (caller) set_caller(request, *std::move(caller));
}

/// Compares two header names without regard to case.
bool same_name(std::string_view left, std::string_view right) noexcept;

}  // namespace nebis::http
