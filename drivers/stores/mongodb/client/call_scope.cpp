// SPDX-License-Identifier: Apache-2.0
#include "client/call_scope.hpp"

#include "client/connect.hpp"

#include <algorithm>
#include <limits>
#include <new>
#include <utility>

namespace nebis::mongodb {
namespace {

thread_local const Deadline* thread_deadline = nullptr;

std::int32_t time_left() noexcept { return millis_until(thread_deadline ? *thread_deadline : Deadline{}); }

/// Passes each call on to another stream, with the time that is left.
struct DeadlineStream : mongoc_stream_t {
    using Stream = mongoc_stream_t;

    explicit DeadlineStream(Stream* stream) : mongoc_stream_t{}, wrapped(stream) {
        get_base_stream = &inner;
        destroy = [](Stream* s) {
            lib().mongoc_stream_destroy(inner(s));
            delete static_cast<DeadlineStream*>(s);
        };
        writev = [](Stream* s, mongoc_iovec_t* parts, std::size_t count, std::int32_t) {
            return lib().mongoc_stream_writev(inner(s), parts, count, time_left());
        };
        readv = [](Stream* s, mongoc_iovec_t* parts, std::size_t count, std::size_t min_bytes, std::int32_t) {
            return lib().mongoc_stream_readv(inner(s), parts, count, min_bytes, time_left());
        };
        close = [](Stream* s) { return lib().mongoc_stream_close(inner(s)); };
        flush = [](Stream* s) { return lib().mongoc_stream_flush(inner(s)); };
        check_closed = [](Stream* s) { return lib().mongoc_stream_check_closed(inner(s)); };
        timed_out = [](Stream* s) { return lib().mongoc_stream_timed_out(inner(s)); };
    }
    static Stream* inner(Stream* s) { return static_cast<DeadlineStream*>(s)->wrapped; }

    Stream* wrapped;
};

mongoc_stream_t* open_stream(const mongoc_uri_t* uri, const mongoc_host_list_t* host, void*, bson_error_t* error) {
    const auto configured = lib().mongoc_uri_get_option_as_int32(uri, MONGOC_URI_CONNECTTIMEOUTMS, time_left());
    const std::chrono::milliseconds limit(std::min(configured, time_left()));
    mongoc_stream_t* const plain = connect_stream(uri, *host, std::chrono::steady_clock::now() + limit, error);
    if (!plain) return nullptr;
    auto* const stream = new (std::nothrow) DeadlineStream(plain);
    if (!stream) lib().mongoc_stream_destroy(plain);
    return stream;
}

}  // namespace

CallScope::CallScope(Deadline deadline) noexcept
    : deadline_(deadline), outer_(std::exchange(thread_deadline, &deadline_)) {}

CallScope::~CallScope() { thread_deadline = outer_; }

bool CallScope::active() noexcept { return thread_deadline != nullptr; }

void CallScope::apply_to(mongoc_client_t* client) {
    lib().mongoc_client_set_stream_initiator(client, &open_stream, nullptr);
}

std::int32_t millis_until(Deadline deadline) noexcept {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    return static_cast<std::int32_t>(
        std::clamp<std::int64_t>(left.count(), 1, std::numeric_limits<std::int32_t>::max()));
}

}  // namespace nebis::mongodb
