// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "chunks.hpp"
#include "message.hpp"
#include "net/listener.hpp"
#include "net/request_sink.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

#include <atomic>
#include <chrono>
#include <exception>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace nebis::http {

using Io = boost::asio::io_context::executor_type;
template <class T = void>
using Task = boost::asio::awaitable<T, Io>;
using Socket = boost::asio::basic_stream_socket<boost::asio::ip::tcp, Io>;
using Timer = boost::asio::basic_waitable_timer<std::chrono::steady_clock,
                                                boost::asio::wait_traits<std::chrono::steady_clock>, Io>;

class Connection;

/// State that all connections of a server share across threads.
struct Common {
    std::atomic<std::size_t> open = 0;   ///< Number of open connections.
    std::atomic<bool> stopping = false;  ///< Disables keep-alive. Set before any call of `last_request`.
};

/// A background coroutine of a worker, such as the accept loop. It is restarted if it ends early.
struct Duty {
    enum class State { due, under_way, done };
    std::function<Task<>()> perform;
    State state = State::due;
};

/// One I/O thread and its connections. No other thread uses the connections, so there is no lock.
struct Worker {
    std::vector<Duty> duties;
    std::atomic<bool> over = false;  ///< Set before `io` is stopped for the last time.
    boost::asio::io_context io{1};
    std::set<Connection*> connections;
    std::thread thread;
};

/// Passes a response from another thread to its connection. The worker also polls it, so the response is not lost if
/// there is no memory to notify the worker.
class Letterbox {
public:
    void leave(Response response) {
        const std::lock_guard lock(mutex_);
        response_ = std::move(response);
    }
    std::optional<Response> take() {
        const std::lock_guard lock(mutex_);
        return std::exchange(response_, std::nullopt);
    }

private:
    std::mutex mutex_;
    std::optional<Response> response_;
};

/// One client connection. A coroutine on the worker's thread reads a request, waits for the response, writes it and
/// repeats.
class Connection : public std::enable_shared_from_this<Connection> {
public:
    Connection(std::shared_ptr<Worker> worker, std::shared_ptr<Common> common, Socket socket,
               std::shared_ptr<RequestSink> site, const WireOptions& options);
    ~Connection();
    Connection(const Connection&) = delete;
    Connection& operator=(const Connection&) = delete;

    /// Serves requests until either side closes the connection. If `turned_away` is set, only reports that there are
    /// too many connections.
    static Task<> run(std::shared_ptr<Connection> self, bool turned_away);
    /// Enforces the deadline and polls the letterbox. The worker calls this periodically, which is cheaper than a timer
    /// for each step.
    void look_at_clock(std::chrono::steady_clock::time_point now);
    /// Accepts no further request. An idle connection closes now, a busy one after its response. A new connection gets
    /// a short time to send its first request.
    void last_request();

private:
    using Parser = boost::beast::http::request_parser<boost::beast::http::string_body>;
    /// What to do after reading: serve the request, send the refusal in `outgoing_`, or close.
    enum class Verdict { go_on, refuse, end };
    enum class Progress { done, more, failed };
    enum class Waiting { for_request, for_bytes, for_answer, for_room, for_end };

    Task<> serve();
    Task<Verdict> read_head();
    Task<Verdict> read_body();
    Task<bool> read_more();
    Task<> await_answer();
    Task<bool> write_rest();
    Task<> linger(std::chrono::milliseconds longest);

    Verdict take_head(std::size_t size);
    Progress parse_body();
    Progress fail_body(const Fault& fault);
    void end_exchange();
    Verdict refuse(std::string_view word, std::string_view detail);
    Verdict too_slow();
    void ask();
    void answered(Response response);
    void look_into_letterbox();
    void watch_for_hang_up();
    Progress write(bool keep_alive);
    void wait(Waiting what);
    void say(const std::exception& failure) const noexcept;

    Worker& worker_;  ///< Owns this object through its coroutine, so a strong reference would be a cycle.
    std::weak_ptr<Worker> worker_alive_;
    std::shared_ptr<Common> common_;
    Socket socket_;
    std::shared_ptr<RequestSink> site_;
    const WireOptions options_;

    boost::beast::flat_buffer received_;
    std::optional<Parser> parser_;
    std::optional<ChunkScanner> chunks_;  ///< Set if the body is chunked.
    std::size_t scanned_ = 0;             ///< Bytes at the front of `received_` that `chunks_` has checked.
    Incoming incoming_;
    std::shared_ptr<const identify::Sender> sender_;  ///< Shared by the connection's requests.
    std::string origin_;                              ///< The request's `Origin` header.
    unsigned version_ = 11;
    bool to_head_ = false;           ///< The request's method is HEAD.
    bool expects_continue_ = false;  ///< The client expects "100 Continue" before it sends the body.
    bool keep_alive_ = false;

    Timer wake_;  ///< Canceled when the response is ready.
    bool answered_ = false;
    std::shared_ptr<Letterbox> letterbox_;
    std::stop_source gone_;

    Response outgoing_;
    std::string head_;         ///< The serialized head of `outgoing_`.
    std::size_t written_ = 0;  ///< Bytes of head and body that the first write sent.

    Waiting waiting_ = Waiting::for_request;
    std::chrono::steady_clock::time_point deadline_ = std::chrono::steady_clock::time_point::max();
    bool too_late_ = false;
    bool last_ = false;
    bool served_ = false;  ///< At least one response was sent.
    bool known_ = false;   ///< Registered in `Worker::connections`.
};

}  // namespace nebis::http
