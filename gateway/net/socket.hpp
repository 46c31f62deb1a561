// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "net/address.hpp"
#include "net/loop.hpp"
#include "net/tls.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace nebis::gateway {

/// Owns a file descriptor.
class Descriptor {
public:
    explicit Descriptor(int number = -1) noexcept : number_(number) {}
    Descriptor(Descriptor&& other) noexcept : number_(std::exchange(other.number_, -1)) {}
    Descriptor& operator=(Descriptor&& other) noexcept {
        std::swap(number_, other.number_);
        return *this;
    }
    ~Descriptor();
    int get() const noexcept { return number_; }

private:
    int number_;
};

/// A new descriptor has the lowest free number, so that number shows how close the process is to this limit.
std::size_t open_file_limit() noexcept;
/// Keeps the kernel from taking megabytes for a peer that does not read. They would count against a container's memory
/// limit. Accepted connections inherit this from their listener.
void limit_unsent_bytes(const Descriptor& socket) noexcept;

/// A connection with optional TLS. It reads whenever its input has room, writes its output in the background after
/// `flush`, and wakes its waiter at each change. It never blocks.
class Socket {
public:
    /// What OpenSSL keeps for an idle connection.
    static constexpr std::size_t tls_session_bytes = 20 * 1024;

    /// `connecting` is true for a descriptor whose `connect` is in progress.
    Socket(Loop& loop, Descriptor descriptor, TlsSession tls, bool connecting);
    /// **Errors**: `unavailable`. A failure that comes later is reported by `ended` and `error`.
    static Result<std::unique_ptr<Socket>> connect(Loop& loop, const SocketAddress& address, TlsSession tls);

    void set_waiter(Waiter* waiter) noexcept { waiter_ = waiter; }
    /// Lets the input grow beyond `Loop::window`, for a message head that must be seen whole.
    void allow_input(std::size_t bytes) noexcept;

    int descriptor() const noexcept { return descriptor_.get(); }
    bool established() const noexcept { return phase_ == Phase::open; }
    bool secure() const noexcept { return tls_ != nullptr; }
    /// No more input will arrive.
    bool ended() const noexcept { return ended_; }
    /// The input ended with an error, such as a reset.
    bool broken() const noexcept { return ended_ && !clean_end_; }
    /// Output is discarded, because the peer cannot receive it.
    bool cannot_write() const noexcept { return cannot_write_; }
    /// The input is full, so nothing more is read before `consume` or `allow_input`.
    bool is_paused() const noexcept { return paused_; }
    /// There is output for which the kernel has no room.
    bool is_blocked() const noexcept { return is_blocked_; }
    /// An estimate of the memory that it holds, including what waits in the kernel.
    std::size_t memory_bytes() const noexcept;
    /// The TLS input ended without a close_notify, so it may be incomplete.
    bool may_be_truncated() const noexcept;
    bool certificate_refused() const noexcept { return certificate_refused_; }
    Time opened_at() const noexcept { return opened_at_; }
    Time ended_at() const noexcept { return ended_at_; }
    const std::string& error() const noexcept { return error_; }
    std::uint64_t bytes_read() const noexcept { return bytes_read_; }
    std::uint64_t bytes_written() const noexcept { return bytes_written_; }

    /// Valid until `consume`, `poll` or the next suspension.
    std::string_view input() const noexcept { return std::string_view(input_).substr(consumed_); }
    void consume(std::size_t bytes) noexcept;
    /// Reads what has arrived since the loop last looked.
    void poll() noexcept;

    /// Append to it, then call `flush`.
    std::string& output() noexcept { return output_; }
    std::size_t unsent() const noexcept { return output_.size() - sent_; }
    /// Whether writers may append.
    bool has_output_room() const noexcept { return unsent() < loop_.window(); }
    void flush() noexcept;
    /// Flushes after the loop has served its other ready sockets. Running the engine for all of them and then writing
    /// for all of them is faster than alternating.
    void flush_soon() noexcept;

    /// Sends the end of the stream. Call it when nothing is unsent.
    void close_output() noexcept;
    /// Discards all further output, and makes the close a reset, so that the peer does not see a complete message.
    void abandon() noexcept;
    /// Frees large buffers that are empty.
    void shrink() noexcept;

private:
    enum class Phase : std::uint8_t { connecting, handshake, open };

    void on_event(bool writable) noexcept;
    void handshake() noexcept;
    std::size_t input_room() const noexcept;
    void read_plain();
    void read_tls();
    /// Handles a TLS call that returned `result` ≤ 0. Returns false if the connection is unusable.
    bool tls_can_continue(int result) noexcept;
    void end_input(bool clean) noexcept;
    void note_error(const char* text) noexcept;

    Loop& loop_;
    Descriptor descriptor_;
    TlsSession tls_;
    Event readable_, writable_;
    Waiter* waiter_ = nullptr;
    std::string input_, output_, error_;
    std::size_t consumed_ = 0, sent_ = 0, allowed_input_ = 0;
    std::uint64_t bytes_read_ = 0, bytes_written_ = 0;
    Time opened_at_ = Clock::now(), ended_at_;
    Phase phase_;
    bool paused_ = false, awaits_writable_ = false, read_when_writable_ = false, ended_ = false, clean_end_ = false,
         cannot_write_ = false, certificate_refused_ = false, is_blocked_ = false;
};

}  // namespace nebis::gateway
