// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "telemetry/instruments.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

/// Logs events as JSON lines. A line never contains a raw key, token or body; `key_hash` identifies the record.
namespace nebis::telemetry {

enum class Level : std::uint8_t { debug, info, warn, error };

/// A log event. Only `message` is required; empty fields are left out of the line. The views need to be valid only
/// during the call.
struct Event {
    Level level = Level::info;
    std::string_view message = {};  ///< A constant sentence, so that lines can be grouped by it.
    std::string_view operation = {};
    std::string_view outcome = {};
    std::string_view key_hash = {};  ///< The result of `key_hash(trace_id)`.
    std::optional<std::uint32_t> attempt = {};
    std::optional<std::uint64_t> version = {};
    std::optional<std::int64_t> lease_millis = {};
    std::optional<std::chrono::nanoseconds> handler_time = {};
    std::optional<std::chrono::nanoseconds> store_time = {};
    std::optional<int> status = {};
    std::optional<std::uint64_t> count = {};  ///< How many records or requests the event is about.
    std::string_view store = {};
    std::string_view request_id = {};
    std::string_view error_kind = {};  ///< The name of an ErrorKind, or the type of an exception.
    std::string_view detail = {};
    std::string_view hint = {};
    std::optional<std::uint64_t> suppressed = {};  ///< Lines of this kind that a rate limit dropped before this one.
};

/// The destination of events. **Threads**: safe. **Time**: never waits for the receiver. **Errors**: none; a line that
/// cannot be written is dropped and counted.
class Log {
public:
    virtual ~Log() = default;
    virtual bool enabled(Level level) const noexcept = 0;
    virtual void write(const Event& event) noexcept = 0;
};

/// The first 16 hex digits of the SHA-256 of a stored trace id. It identifies a record without showing its key.
std::string key_hash(std::string_view trace_id);

constexpr std::size_t longest_line = 4000;
/// Formats an event as one line of JSON without a line break, in the order `ts level msg operation outcome key_hash
/// attempt version …`. The line is always valid UTF-8 and has at most `longest_line` bytes; long fields are truncated.
std::string json_line(const Event& event, std::chrono::system_clock::time_point time, std::string_view instance);

struct LogOptions {
    Level level = Level::info;
    std::string instance = {};
    std::size_t queue_max = 4096;  ///< Lines that may wait for the receiver. Further lines are dropped.
    /// Called on the log's thread with each line, without its line break. It must not block forever.
    std::function<void(const std::string&)> sink = {};
    std::function<void(Level, const std::string&)> sink_with_level = {};  ///< Replaces `sink`.
    int descriptor = 2;                                                   ///< Used if `sink` is empty.
    Counter* dropped = nullptr;                                       ///< Counts dropped lines. Must outlive the log.
    std::function<std::chrono::system_clock::time_point()> now = {};  ///< Empty: the system clock.
};

/// Returns a log that writes on its own thread. Its destructor flushes the queue, which takes at most one second for a
/// descriptor and has no time limit for a sink.
std::unique_ptr<Log> make_log(LogOptions options);
/// A log that drops everything.
std::unique_ptr<Log> make_silent_log();

}  // namespace nebis::telemetry
