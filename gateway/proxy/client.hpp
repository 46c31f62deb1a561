// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "net/body.hpp"
#include "net/mailbox.hpp"
#include "net/task.hpp"
#include "proxy/worker.hpp"

#include <string>
#include <string_view>

namespace nebis::gateway {

/// A client's connection and the request that it is being served. It lives in its connection's coroutine.
class Client {
public:
    Client(Worker& owner, Descriptor descriptor, const SocketAddress& from);
    ~Client();
    Client(const Client&) = delete;
    Client& operator=(const Client&) = delete;

    /// Forgets the last request and frees its memory.
    void reset() noexcept;
    /// Frees what a request no longer needs once its whole response is in the socket's output.
    void release_body() noexcept;

    /// Counts the connection's buffers, and suspends it until something happens or the deadline passes.
    Waiter::Wait wait(Time deadline) noexcept { return suspend(deadline, false); }
    /// The same, while the client owes more of its request.
    Waiter::Wait wait_for_input(Time deadline) noexcept { return suspend(deadline, true); }
    /// How long the gateway has waited for the client to move one window. Zero if it is not waiting for the client.
    Clock::duration lag(Time now) const noexcept;
    /// Gives up a slow client, to free its memory. A request that has been claimed is still recorded.
    void drop() noexcept;
    std::string_view route_name() const noexcept { return route ? route->name : std::string_view(); }

    /// Whether the connection stays open after this response. Call it when the response's head is written.
    bool decide_keep_alive() noexcept;
    /// Queues a whole response.
    void send(Response response);
    /// Queues a problem; see adapters/http/problems.cpp for the words.
    void refuse(std::string_view word, std::string detail = {});
    Response problem(std::string_view word, std::string detail = {}, int original_status = 0);
    /// If the response is one of the problems of Nebis, keeps its type for the access log.
    void note_reason(const Response& response);
    /// The CORS rules for responses to this request that the gateway controls; null if CORS is off.
    const http::Cors* cors() const noexcept;

    /// Runs `work`, which must own its data, on a thread that may block. Returns nothing if too many requests wait
    /// already, the gateway stops first, or `work` throws. `pool` replaces `Shared::blocking`.
    template <class T>
    Task<std::optional<T>> run_blocking(std::function<T()> work, base::HandlerPool* pool = nullptr) {
        Mailbox<std::optional<std::optional<T>>> result(worker.loop, waiter);
        if (!may_run_blocking()) {
            worker.shared.refusals.add(Limit::blocking_calls, route_name());
            co_return std::nullopt;
        }
        post_blocking(pool ? *pool : *worker.shared.blocking, std::move(work), result.sender());
        ++worker.shared.blocked_requests;
        while (!*result && !worker.aborting) co_await wait(Time::max());
        --worker.shared.blocked_requests;
        co_return std::move(*result).value_or(std::nullopt);
    }
    bool may_run_blocking() const noexcept { return worker.shared.blocked_requests < Shared::most_blocked_requests; }

    Worker& worker;
    Room room;
    std::size_t upstream_bytes = 0;  ///< the buffers of the relay's connection, which `wait` counts too
    Waiter waiter;
    Socket socket;
    const SocketAddress address;
    const std::string peer;  ///< `address` as text

    std::shared_ptr<const Setup> setup;  ///< null between requests
    bool trusted = false;
    Head request;
    BodyReader upload;
    std::string body;  ///< the part of the body that was read before it is forwarded
    Hold body_bytes;   ///< its part of `Shared::buffered_bytes`
    const Route* route = nullptr;
    bool keep_alive = false;
    bool forwarded = false;      ///< bytes of the request may have reached the service
    bool answered = false;       ///< it has had its time-out, and gets nothing more
    bool has_receipt = false;    ///< it was sent with one, so a retry can learn its outcome
    bool has_only_copy = false;  ///< the request has been claimed, and no record has its response
    bool is_dropped = false;
    bool is_unenforced = false;        ///< the engine only counts the request
    std::vector<Header> auth_cookies;  ///< from `forward-auth`, for the response
    std::string content_digest;        ///< of a webhook delivery that is compared; see deliveries.hpp

    // For the access log.
    int status = 0;
    std::string_view outcome, would;
    std::string request_id, instance, reason;

private:
    Waiter::Wait suspend(Time deadline, bool awaits_input) noexcept;
    void note_lag(bool is_lagging) noexcept;

    template <class T>
    static void post_blocking(base::HandlerPool& pool, std::function<T()> work,
                              typename Mailbox<std::optional<std::optional<T>>>::Sender sender) {
        pool.post([work = std::move(work), sender] {
            std::optional<T> value;
            try {
                value.emplace(work());
            } catch (const std::exception&) {  // reported as an empty result
            }
            sender.send([value = std::move(value)](auto& slot) mutable { slot.emplace(std::move(value)); });
        });
    }

    std::optional<Time> lagging_since_;
    Clock::duration earlier_lag_{};
    std::uint64_t moved_before_lag_ = 0;
};

}  // namespace nebis::gateway
