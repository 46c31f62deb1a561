// SPDX-License-Identifier: Apache-2.0
#include "errors.hpp"

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <new>

namespace nebis::c {
namespace {

thread_local std::string last_message;
thread_local std::string last_code;

nebis_status status_of(ErrorKind kind) noexcept {
    switch (kind) {
        case ErrorKind::unavailable:
        case ErrorKind::overloaded:
        case ErrorKind::maybe_applied: return NEBIS_UNAVAILABLE;
        case ErrorKind::rejected_input: return NEBIS_INVALID;
        case ErrorKind::misconfigured:
        case ErrorKind::unsupported: return NEBIS_MISCONFIGURED;
        case ErrorKind::corrupt:
        case ErrorKind::internal: break;
    }
    return NEBIS_INTERNAL;
}

}  // namespace

nebis_status fail(nebis_status status, std::string_view message, std::string_view code) noexcept {
    try {
        last_message = message;
        last_code = code;
    } catch (const std::bad_alloc&) {
        last_message.clear();
        last_code.clear();
    }
    return status;
}

nebis_status fail(const Error& error) { return fail(status_of(error.kind()), error.text(), error.code()); }

nebis_status fail_with_exception() noexcept {
    try {
        throw;
    } catch (const IdempotentException& failure) {
        return fail(status_of(failure.error().kind()), failure.what(), failure.error().code());
    } catch (const std::bad_alloc&) {
        return fail(NEBIS_UNAVAILABLE, "out of memory");
    } catch (const std::exception& failure) {
        return fail(NEBIS_INTERNAL, failure.what());
    } catch (...) {
        return fail(NEBIS_INTERNAL, "an unknown exception");
    }
}

nebis_status give(std::string_view text, char** out) noexcept {
    *out = static_cast<char*>(std::calloc(text.size() + 1, 1));
    if (*out == nullptr) return fail(NEBIS_UNAVAILABLE, "out of memory");
    text.copy(*out, text.size());
    return NEBIS_OK;
}

std::chrono::milliseconds timeout_of(std::int64_t millis) noexcept {
    constexpr std::int64_t one_year = 365LL * 24 * 3600 * 1000;
    return std::chrono::milliseconds(std::clamp<std::int64_t>(millis, 0, one_year));
}

}  // namespace nebis::c

const char* nebis_last_error() { return nebis::c::last_message.c_str(); }
const char* nebis_last_error_code() { return nebis::c::last_code.c_str(); }
void nebis_free(char* text) { std::free(text); }
