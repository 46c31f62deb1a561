// SPDX-License-Identifier: Apache-2.0
#include "net/socket.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <netinet/tcp.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace nebis::gateway {
namespace {

constexpr std::size_t kept_buffer_bytes = 2048;
constexpr std::size_t largest_write = 1 << 20;
constexpr int kernel_unsent_bytes = 32 * 1024;
/// The usual size of the kernel's full queues. The one for output takes a last write above its limit.
constexpr std::size_t kernel_input_bytes = 128 * 1024, kernel_output_bytes = 64 * 1024;
/// OpenSSL has one for each direction while it is in use, and both during the handshake.
constexpr std::size_t tls_buffer_bytes = 18 * 1024;

bool must_retry(int error) { return error == EAGAIN || error == EINTR; }

}  // namespace

Descriptor::~Descriptor() {
    if (number_ >= 0) ::close(number_);
}

std::size_t open_file_limit() noexcept {
    rlimit limit{};
    return ::getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : SIZE_MAX;
}

void limit_unsent_bytes(const Descriptor& socket) noexcept {
    ::setsockopt(socket.get(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &kernel_unsent_bytes, sizeof kernel_unsent_bytes);
}

Socket::Socket(Loop& loop, Descriptor descriptor, TlsSession tls, bool connecting)
    : loop_(loop),
      descriptor_(std::move(descriptor)),
      tls_(std::move(tls)),
      readable_(
          loop, Event::Kind::readable, descriptor_.get(),
          [](int, short, void* self) { static_cast<Socket*>(self)->on_event(false); }, this),
      writable_(
          loop, Event::Kind::writable, descriptor_.get(),
          [](int, short, void* self) { static_cast<Socket*>(self)->on_event(true); }, this),
      phase_(connecting ? Phase::connecting
             : tls_     ? Phase::handshake
                        : Phase::open) {
    const int on = 1;
    ::setsockopt(descriptor_.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    if (tls_ && SSL_set_fd(tls_.get(), descriptor_.get()) != 1) throw std::bad_alloc();
    (connecting ? writable_ : readable_).enable();
}

Result<std::unique_ptr<Socket>> Socket::connect(Loop& loop, const SocketAddress& address, TlsSession tls) {
    Descriptor descriptor(::socket(address.any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (descriptor.get() < 0 ||
        (::connect(descriptor.get(), &address.any, address.size()) != 0 && errno != EINPROGRESS))
        return Error(ErrorKind::unavailable, std::strerror(errno));
    limit_unsent_bytes(descriptor);
    return std::make_unique<Socket>(loop, std::move(descriptor), std::move(tls), true);
}

void Socket::on_event(bool writable) noexcept {
    if (writable) awaits_writable_ = false;
    if (phase_ == Phase::connecting) {
        int error = 0;
        socklen_t size = sizeof error;
        ::getsockopt(descriptor_.get(), SOL_SOCKET, SO_ERROR, &error, &size);
        if (error != 0) {
            note_error(std::strerror(error));
            end_input(false);
        } else {
            phase_ = tls_ ? Phase::handshake : Phase::open;
            readable_.enable();
        }
    }
    if (phase_ == Phase::handshake && !ended_) handshake();
    if (phase_ == Phase::open) {
        if (!writable || std::exchange(read_when_writable_, false)) poll();
        if (writable) flush();
    }
    if (waiter_) waiter_->wake();
}

void Socket::handshake() noexcept {
    ERR_clear_error();
    const int result = SSL_do_handshake(tls_.get());
    if (result == 1) {
        phase_ = Phase::open;
        read_when_writable_ = true;  // OpenSSL may have read ahead
    } else if (!tls_can_continue(result)) {
        end_input(false);
    }
}

/// The error queue must be empty before the call that gave the result, or an old error makes a wait look like a
/// failure.
bool Socket::tls_can_continue(int result) noexcept {
    const int kind = SSL_get_error(tls_.get(), result);
    if (kind == SSL_ERROR_WANT_WRITE) {
        awaits_writable_ = true;
        writable_.enable();
    }
    if (kind == SSL_ERROR_WANT_WRITE || kind == SSL_ERROR_WANT_READ) return true;
    if (bytes_read_ == 0 && is_certificate_refusal(tls_.get())) certificate_refused_ = true;
    try {
        error_ = kind == SSL_ERROR_SYSCALL && errno != 0 ? std::strerror(errno) : take_tls_error(tls_.get());
    } catch (const std::bad_alloc&) {  // the text is only for the log
    }
    ERR_clear_error();
    return false;
}

bool Socket::may_be_truncated() const noexcept { return tls_ && BIO_eof(SSL_get_rbio(tls_.get())) != 0; }

std::size_t Socket::memory_bytes() const noexcept {
    const std::size_t plain = input_.capacity() + output_.capacity() + (paused_ ? kernel_input_bytes : 0) +
                              (is_blocked_ ? kernel_output_bytes : 0);
    if (!tls_) return plain;
    const std::size_t buffers = established() ? (SSL_has_pending(tls_.get()) == 1 ? 1 : 0) + (is_blocked_ ? 1 : 0) : 2;
    return plain + tls_session_bytes + buffers * tls_buffer_bytes;
}

std::size_t Socket::input_room() const noexcept {
    const std::size_t limit = std::max(allowed_input_, loop_.window());
    return std::min(limit - std::min(limit, input().size()), loop_.scratch().size());
}

void Socket::poll() noexcept {
    if (ended_ || paused_) return;
    try {
        input_.erase(0, std::exchange(consumed_, 0));
        if (input_room() > 0 && tls_)
            read_tls();
        else if (input_room() > 0)
            read_plain();
    } catch (const std::bad_alloc&) {
        end_input(false);
    }
    if (ended_ || input_room() > 0) return;
    paused_ = true;
    readable_.disable();
}

void Socket::read_plain() {
    const auto buffer = loop_.scratch();
    const auto size = ::recv(descriptor_.get(), buffer.data(), input_room(), 0);
    if (size > 0) {
        input_.append(buffer.data(), static_cast<std::size_t>(size));
        bytes_read_ += static_cast<std::size_t>(size);
    } else if (size == 0) {
        end_input(true);
    } else if (!must_retry(errno)) {
        note_error(std::strerror(errno));
        end_input(false);
    }
}

/// Empties OpenSSL's own buffer, for which the descriptor would not become readable again.
void Socket::read_tls() {
    const auto buffer = loop_.scratch();
    ERR_clear_error();
    do {
        const int size = SSL_read(tls_.get(), buffer.data(), static_cast<int>(input_room()));
        if (size <= 0) {
            if (SSL_get_error(tls_.get(), size) == SSL_ERROR_ZERO_RETURN) return end_input(true);
            read_when_writable_ = SSL_want_write(tls_.get());
            if (!tls_can_continue(size)) end_input(false);
            return;
        }
        input_.append(buffer.data(), static_cast<std::size_t>(size));
        bytes_read_ += static_cast<std::size_t>(size);
    } while (SSL_has_pending(tls_.get()) == 1 && input_room() > 0);
}

void Socket::allow_input(std::size_t bytes) noexcept {
    allowed_input_ = bytes;
    consume(0);  // resumes reading if the old limit had paused it
}

void Socket::consume(std::size_t bytes) noexcept {
    consumed_ += bytes;
    if (!paused_ || input_room() == 0) return;
    paused_ = false;
    readable_.enable();
    if (tls_ && SSL_has_pending(tls_.get()) == 1) readable_.trigger();
}

void Socket::flush() noexcept {
    while (unsent() > 0 && !cannot_write_ && !awaits_writable_ && phase_ == Phase::open) {
        const std::size_t wanted = std::min(unsent(), largest_write);
        const char* const bytes = output_.data() + sent_;
        if (tls_) ERR_clear_error();
        const auto size = tls_ ? SSL_write(tls_.get(), bytes, static_cast<int>(wanted))
                               : ::send(descriptor_.get(), bytes, wanted, MSG_NOSIGNAL);
        if (size > 0) {
            sent_ += static_cast<std::size_t>(size);
            bytes_written_ += static_cast<std::size_t>(size);
        } else if (tls_ ? tls_can_continue(static_cast<int>(size)) : must_retry(errno)) {
            awaits_writable_ = is_blocked_ = true;
            writable_.enable();
        } else {
            if (!tls_) note_error(std::strerror(errno));
            cannot_write_ = true;  // the input may still hold an early response
        }
    }
    if (cannot_write_) sent_ = output_.size();
    if (unsent() == 0) is_blocked_ = false;
    if (sent_ >= unsent()) output_.erase(0, std::exchange(sent_, 0));
}

void Socket::flush_soon() noexcept {
    if (cannot_write_) return flush();
    if (unsent() > 0 && !std::exchange(awaits_writable_, true)) writable_.trigger();
}

void Socket::close_output() noexcept {
    if (std::exchange(cannot_write_, true)) return;
    if (tls_ && established() && !broken()) {
        SSL_shutdown(tls_.get());
        ERR_clear_error();
    }
    ::shutdown(descriptor_.get(), SHUT_WR);
}

void Socket::abandon() noexcept {
    const linger reset{1, 0};
    ::setsockopt(descriptor_.get(), SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
    cannot_write_ = true;
    flush();
}

void Socket::shrink() noexcept {
    if (input().empty() && input_.capacity() > kept_buffer_bytes) {
        std::string().swap(input_);
        consumed_ = 0;
    }
    if (output_.empty() && output_.capacity() > kept_buffer_bytes) std::string().swap(output_);
}

void Socket::end_input(bool clean) noexcept {
    ended_ = true;
    clean_end_ = clean;
    cannot_write_ = cannot_write_ || !clean;
    ended_at_ = Clock::now();
    readable_.disable();
    if (!clean) flush();
}

void Socket::note_error(const char* text) noexcept {
    try {
        error_ = text;
    } catch (const std::bad_alloc&) {  // the text is only for the log
    }
}

}  // namespace nebis::gateway
