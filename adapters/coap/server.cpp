// SPDX-License-Identifier: Apache-2.0
#include "base/digest.hpp"
#include "base/handler_pool.hpp"
#include "base/number.hpp"
#include "messages.hpp"
#include "nebis/coap.hpp"
#include "transport.hpp"
#include "uploads.hpp"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <list>
#include <map>
#include <mutex>
#include <stop_token>

namespace nebis::coap {
namespace {

using Clock = std::chrono::steady_clock;
using detail::to_reply;
using std::chrono::milliseconds;

/// A request's session and message id.
using MessageKey = std::pair<coap_session_t*, std::int64_t>;

constexpr std::array method_names{"", "GET", "POST", "PUT", "DELETE", "FETCH", "PATCH", "iPATCH"};

/// Takes answers from the engine's threads to the I/O thread. It outlives the server while calls are running.
class Inbox {
public:
    using Answers = std::vector<std::pair<MessageKey, Answer>>;

    explicit Inbox(std::size_t handler_threads) : pool(handler_threads) {
        if (descriptor < 0) throw IdempotentException(Error(ErrorKind::unavailable, "no file descriptor is available"));
    }
    ~Inbox() { close(descriptor); }
    Inbox(const Inbox&) = delete;
    Inbox& operator=(const Inbox&) = delete;

    void wake() const noexcept { eventfd_write(descriptor, 1); }
    void put(MessageKey key, Answer answer) {
        const std::lock_guard lock(mutex_);
        answers_.emplace_back(key, std::move(answer));
        if (answers_.size() == 1) wake();
    }
    Answers take() {
        eventfd_t count = 0;
        eventfd_read(descriptor, &count);
        const std::lock_guard lock(mutex_);
        return std::exchange(answers_, {});
    }

    base::HandlerPool pool;
    const int descriptor = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);

private:
    std::mutex mutex_;
    Answers answers_;
};

/// The blocks of one transfer come from one peer and have the same options.
std::string transfer_id(coap_session_t* session, const Request& request) {
    const coap_address_t* peer = coap_session_get_addr_remote(session);
    std::string id(reinterpret_cast<const char*>(&peer->addr), peer->size);
    id += static_cast<char>(coap_session_get_proto(session));
    for (const auto* part : {&request.principal, &request.tenant, &request.method, &request.path, &request.query})
        base::append_framed(id, *part);
    for (const Header& header : request.headers) base::append_framed(id, header.name + ':' + header.value);
    return id;
}

std::optional<Caller> psk_identity(coap_session_t* session, const coap_pdu_t* /*request*/) {
    const coap_bin_const_t* identity = coap_session_get_psk_identity(session);
    return Caller{identity != nullptr ? std::string(base::as_text({identity->s, identity->length})) : std::string()};
}

}  // namespace

class Server::Impl {
public:
    Impl(Engine engine, ServerOptions options)
        : engine_(std::move(engine)), options_(std::move(options)), context_(detail::make_context(options_)) {
        if (!options_.authenticate) options_.authenticate = psk_identity;
        if (!options_.listen.empty()) port_ = detail::listen_on(context_.get(), options_.listen);
    }
    ~Impl() {
        closing_.request_stop();
        while (!pending_.empty()) serve_round();  // their handlers may use what the program destroys next
    }
    Impl(const Impl&) = delete;
    Impl& operator=(const Impl&) = delete;

    coap_context_t* context() const noexcept { return context_.get(); }
    std::uint16_t port() const noexcept { return port_; }

    Operation protect(coap_request_t method, std::string_view path, Policy policy, Handler handler) {
        while (path.starts_with('/')) path.remove_prefix(1);
        const std::string full_path = '/' + std::string(path);
        const std::string name = std::string(method_names.at(method)) + ' ' + full_path;
        if (policy.operation.empty()) policy.operation = "coap " + name;
        coap_str_const_t uri{path.size(), reinterpret_cast<const std::uint8_t*>(path.data())};
        coap_resource_t* resource = coap_get_resource_from_uri_path(context(), &uri);
        if (routes_.contains({resource, method}) ||
            (resource != nullptr && coap_resource_get_userdata(resource) != this))
            throw IdempotentException(Error(ErrorKind::misconfigured, "the CoAP resource " + name + " exists already",
                                            {}, "protect it once, and add unprotected methods of its path afterwards"));
        Operation operation = remote::register_waiting(engine_, policy, handler);
        if (resource == nullptr) {
            resource = coap_resource_init(&uri, 0);
            coap_resource_set_userdata(resource, this);
            coap_add_resource(context(), resource);
        }
        coap_register_request_handler(resource, method, &Impl::on_request);
        routes_.emplace(std::pair(resource, method), Route{full_path, operation, std::move(handler)});
        return operation;
    }

    void run() {
        while (!stopping_) serve_round();
        const auto limit = base::parse_number<std::int64_t>(engine_.setting("limits.drain-timeout-millis"));
        const auto drained = Clock::now() + milliseconds(limit.value_or(0));
        while (!pending_.empty() && Clock::now() < drained) serve_round();
        // Time for one retransmission of each separate response.
        const auto confirmed = std::min(drained, Clock::now() + std::chrono::seconds(4));
        while (coap_can_exit(context()) == 0 && Clock::now() < confirmed) serve_round();
    }

    void stop() noexcept {
        stopping_ = true;
        inbox_->wake();
    }

private:
    struct Route {
        std::string path;
        Operation operation;
        Handler handler;
    };
    struct Pending {
        detail::Deferred exchange;
        const Route* route;
        std::list<std::pair<Clock::time_point, MessageKey>>::iterator acknowledgement;
    };

    static void on_request(coap_resource_t* resource, coap_session_t* session, const coap_pdu_t* request,
                           const coap_string_t* /*query*/, coap_pdu_t* response) noexcept {
        auto& self = *static_cast<Impl*>(coap_resource_get_userdata(resource));
        try {
            if (auto reply = self.start(resource, session, request, response))
                detail::write_reply(*std::move(reply), resource, session, request, response);
        } catch (...) {  // from `authenticate`, or out of memory
            coap_pdu_set_code(response, COAP_RESPONSE_CODE_INTERNAL_ERROR);
        }
    }

    /// Hands the request to the engine, or returns an immediate reply.
    std::optional<Reply> start(coap_resource_t* resource, coap_session_t* session, const coap_pdu_t* pdu,
                               coap_pdu_t* response) {
        // Messages over TCP have no id.
        const bool reliable = COAP_PROTO_RELIABLE(coap_session_get_proto(session));
        const MessageKey key{session, reliable ? ++reliable_requests_ : coap_pdu_get_mid(pdu)};
        if (const auto found = pending_.find(key); found != pending_.end()) {
            found->second.exchange.repeat(response);
            return std::nullopt;
        }
        if (stopping_ || closing_.stop_requested() || pending_.size() >= options_.max_pending)
            return to_reply({"overloaded", "The server is busy or stopping.", milliseconds(1000)});
        // libcoap serves later blocks of a response while it has them. Such a request has no payload and must not run.
        if (detail::number_option(pdu, COAP_OPTION_BLOCK2).value_or(0) >> 4 != 0)
            return to_reply({"body-incomplete", "The response has expired; repeat the request with the same key."});
        auto caller = options_.authenticate(session, pdu);
        if (!caller) return to_reply({"unauthenticated", "The caller is not authenticated."});

        const auto method = static_cast<coap_request_t>(coap_pdu_get_code(pdu));
        const Route& route = routes_.at({resource, method});
        Request request{.method = method_names.at(method), .path = route.path};
        request.principal = std::move(caller->name);
        request.tenant = std::move(caller->tenant);
        detail::read_options(pdu, options_.key_option, request);
        if (auto reply = read_body(session, pdu, route.operation.max_request_bytes(), request)) return reply;

        detail::Deferred exchange(resource, session, pdu, response);
        const auto due =
            acknowledgements_.emplace(acknowledgements_.end(), Clock::now() + options_.separate_after, key);
        pending_.emplace(key, Pending{std::move(exchange), &route, due});
        engine_.run_async(route.operation, std::move(request), route.handler, inbox_->pool,
                          {.answers = &inline_executor(), .caller_gone = closing_.get_token()},
                          [inbox = inbox_, key](Answer answer) { inbox->put(key, std::move(answer)); });
        return std::nullopt;
    }

    /// Fills the body, or returns the reply to a block that does not complete it.
    std::optional<Reply> read_body(coap_session_t* session, const coap_pdu_t* pdu, std::size_t limit,
                                   Request& request) {
        std::size_t size = 0;
        const std::uint8_t* data = nullptr;
        coap_get_data(pdu, &size, &data);
        coap_block_b_t block{};
        const bool has_block = coap_get_block_b(session, pdu, COAP_OPTION_BLOCK1, &block) != 0;
        if (!has_block && detail::number_option(pdu, COAP_OPTION_BLOCK1))
            return to_reply({"bad-request", "The block size is invalid."});
        const std::size_t offset = std::size_t{block.num} << (block.szx + 4U);
        if (std::max<std::size_t>(offset + size, detail::number_option(pdu, COAP_OPTION_SIZE1).value_or(0)) > limit) {
            Reply reply = to_reply({"body-too-large", "The limit is " + std::to_string(limit) + " bytes."});
            reply.options.push_back(detail::make_option(COAP_OPTION_SIZE1, static_cast<std::uint32_t>(limit)));
            return reply;
        }
        if (offset == 0 && block.m == 0) {
            request.body = base::as_text({data, size});
            return std::nullopt;
        }
        const std::string* body =
            uploads_.add(transfer_id(session, request), offset, base::as_text({data, size}), block.m);
        if (body == nullptr)
            return to_reply({"body-incomplete", "A block is missing; repeat the request with the same key."});
        if (block.m != 0) return Reply{231};  // 2.31 Continue
        request.body = *body;
        return std::nullopt;
    }

    void serve_round() {
        milliseconds wait{100};
        if (!acknowledgements_.empty())
            wait =
                std::clamp(std::chrono::ceil<milliseconds>(acknowledgements_.front().first - Clock::now()), {}, wait);
        std::array<pollfd, 2> sources{
            {{inbox_->descriptor, POLLIN, 0}, {coap_context_get_coap_fd(context()), POLLIN, 0}}};
        poll(sources.data(), sources.size(), static_cast<int>(wait.count()));

        if (sources[0].revents != 0) send_answers();
        for (; !acknowledgements_.empty() && acknowledgements_.front().first <= Clock::now();
             acknowledgements_.pop_front()) {
            Pending& slow = pending_.at(acknowledgements_.front().second);
            slow.exchange.acknowledge();
            slow.acknowledgement = acknowledgements_.end();
        }
        coap_io_process(context(), COAP_IO_NO_WAIT);
    }

    void send_answers() {
        for (const auto& [key, answer] : inbox_->take()) {
            const auto node = pending_.extract(key);
            Pending& pending = node.mapped();
            if (pending.acknowledgement != acknowledgements_.end()) acknowledgements_.erase(pending.acknowledgement);
            pending.exchange.send(to_reply(answer, pending.route->operation, options_));
        }
    }

    Engine engine_;
    ServerOptions options_;
    detail::Context context_;
    std::uint16_t port_ = 0;
    std::shared_ptr<Inbox> inbox_ = std::make_shared<Inbox>(options_.handler_threads);
    detail::Uploads uploads_{options_.max_upload_bytes};
    std::map<std::pair<coap_resource_t*, coap_request_t>, Route> routes_;
    std::map<MessageKey, Pending> pending_;
    std::list<std::pair<Clock::time_point, MessageKey>> acknowledgements_;  ///< of pending requests, the earliest first
    std::int64_t reliable_requests_ = 0;
    std::atomic<bool> stopping_{false};
    std::stop_source closing_;  ///< ends the waits of duplicates
};

Server::Server(Engine engine, ServerOptions options)
    : impl_(std::make_unique<Impl>(std::move(engine), std::move(options))) {}
Server::~Server() = default;

Operation Server::protect(coap_request_t method, std::string_view path, Policy policy, Handler handler) {
    return impl_->protect(method, path, std::move(policy), std::move(handler));
}
coap_context_t* Server::context() const noexcept { return impl_->context(); }
std::uint16_t Server::port() const noexcept { return impl_->port(); }
void Server::run() { impl_->run(); }
void Server::stop() noexcept { impl_->stop(); }

}  // namespace nebis::coap
