// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/fallible.hpp"

#include <map>

/// `absl::Status`, `absl::StatusOr` and `grpc::Status` for `nebis::fallible`. They are recognized by their members, so
/// this header needs neither library.
/// Nebis's own errors are returned too: "in-progress" as ABORTED, "outcome-unknown" as UNKNOWN, and "mismatch" as
/// INVALID_ARGUMENT.
namespace nebis {
namespace detail {

template <class S>
concept AbseilStatus = requires(const S& status) {
    status.raw_code();
    status.GetPayload("");
};
template <class S>
concept GrpcStatus = requires(const S& status) {
    status.error_code();
    status.error_details();
};

/// Returns the canonical code for an error of Nebis. UNAVAILABLE means that nothing ran.
inline int status_code_of(const Error& error) {
    constexpr int unknown = 2, invalid_argument = 3, already_exists = 6, aborted = 10, internal = 13, unavailable = 14;
    const std::string& code = error.code();
    if (code == "in-progress" || code == "fenced-off" || code == "unfinished") return aborted;
    if (code == "duplicate" || code == "done-not-stored") return already_exists;
    switch (error.kind()) {
        case ErrorKind::unavailable:
        case ErrorKind::overloaded: return unavailable;
        case ErrorKind::maybe_applied: return unknown;
        case ErrorKind::rejected_input: return invalid_argument;
        default: return internal;
    }
}

}  // namespace detail

template <detail::AbseilStatus S>
struct ErrorCodec<S> {
    using Code = decltype(std::declval<S>().code());
    using Payloads = std::map<std::string, std::string>;
    using Fields = Codec<std::tuple<Code, std::string, Payloads>>;

    static std::string encode(const S& status) {
        Payloads payloads;
        status.ForEachPayload(
            [&](auto url, const auto& payload) { payloads[std::string(url)] = std::string(payload); });
        return Fields::encode({status.code(), std::string(status.message()), payloads});
    }
    static std::optional<S> decode(std::string_view bytes) {
        const auto fields = Fields::decode(bytes);
        if (!fields) return std::nullopt;
        S status(std::get<0>(*fields), std::get<1>(*fields));
        using Cord = typename decltype(status.GetPayload(""))::value_type;
        for (const auto& [url, payload] : std::get<2>(*fields)) status.SetPayload(url, Cord(payload));
        return status;
    }
    static S from(const Error& error) { return S(static_cast<Code>(detail::status_code_of(error)), error.message()); }
};

template <detail::GrpcStatus S>
struct ErrorCodec<S> {
    using Code = decltype(std::declval<S>().error_code());
    using Fields = Codec<std::tuple<Code, std::string, std::string>>;

    static std::string encode(const S& status) {
        return Fields::encode({status.error_code(), status.error_message(), status.error_details()});
    }
    static std::optional<S> decode(std::string_view bytes) {
        const auto fields = Fields::decode(bytes);
        return fields ? std::optional(std::make_from_tuple<S>(*fields)) : std::nullopt;
    }
    static S from(const Error& error) { return S(static_cast<Code>(detail::status_code_of(error)), error.message()); }
};

template <class S>
requires detail::AbseilStatus<S> || detail::GrpcStatus<S>
struct ResultTraits<S> {
    using Value = void;
    using Failure = S;

    static bool ok(const S& status) { return status.ok(); }
    static S error(const S& status) { return status; }
    static S make_value() { return S(); }
    static S make_error(S status) { return status; }
};

template <class R>
requires detail::AbseilStatus<decltype(std::declval<R>().status())>
struct ResultTraits<R> {
    using Value = typename R::value_type;
    using Failure = std::decay_t<decltype(std::declval<R>().status())>;

    static bool ok(const R& result) { return result.ok(); }
    static const Value& value(const R& result) { return *result; }
    static Failure error(const R& result) { return result.status(); }
    static R make_value(Value value) { return R(std::move(value)); }
    static R make_error(Failure status) { return R(std::move(status)); }
};

}  // namespace nebis
