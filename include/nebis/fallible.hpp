// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"

#include <concepts>
#include <optional>
#include <string>
#include <system_error>
#include <type_traits>
#include <utility>
#include <variant>

/// Wraps functions that return their errors: `engine.idempotent(policy, names, nebis::fallible(function, meaning))`.
namespace nebis {

/// How an error is stored: by its `Codec`, unless you specialise this. If it also has `static E from(const Error&)`,
/// Nebis returns its own errors as an `E` instead of throwing them. Their code is the name of the `Outcome`, such as
/// "in-progress", unless the error has a more exact one.
template <class E>
struct ErrorCodec : Codec<E> {};

template <>
struct ErrorCodec<Error> {
    static std::string encode(const Error& error);
    static std::optional<Error> decode(std::string_view bytes);
    static Error from(const Error& error) { return error; }
};

/// Only the generic and the system category can be read back. A duplicate of any other refusal gets `Rejected`.
template <>
struct ErrorCodec<std::error_code> {
    static std::string encode(const std::error_code& error);
    static std::optional<std::error_code> decode(std::string_view bytes);
};

/// Describes a type that holds a `Value`, which may be void, or a `Failure`. This one serves `std::expected`,
/// `nebis::Result` and types with the same members.
template <class R>
struct ResultTraits {
    static_assert(
        requires(const R& result) { result.error(); },
        "nebis: `fallible` does not know this return type; include nebis/status.hpp for Abseil and gRPC, or "
        "specialise nebis::ResultTraits");
    using Value = typename R::value_type;
    using Failure = std::decay_t<decltype(std::declval<const R&>().error())>;

    static bool ok(const R& result) { return result.has_value(); }
    static decltype(auto) value(const R& result) { return result.value(); }
    static Failure error(const R& result) { return result.error(); }
    static R make_value(auto... value) { return R(std::move(value)...); }
    static R make_error(Failure error) {
        if constexpr (requires { typename R::unexpected_type; })
            return typename R::unexpected_type(std::move(error));
        else
            return R(std::move(error));
    }
};

/// The second alternative is the error.
template <class T, class E>
struct ResultTraits<std::variant<T, E>> {
    using R = std::variant<T, E>;
    using Value = std::conditional_t<std::is_same_v<T, std::monostate>, void, T>;
    using Failure = E;

    static bool ok(const R& result) { return result.index() == 0; }
    static const T& value(const R& result) { return std::get<0>(result); }
    static E error(const R& result) { return std::get<1>(result); }
    static R make_value(auto... value) { return R(std::in_place_index<0>, std::move(value)...); }
    static R make_error(E error) { return R(std::in_place_index<1>, std::move(error)); }
};

namespace detail {

/// Inside the engine, a returned error is the standard exception for its meaning, with its bytes in the text. So every
/// rule for exceptions applies to it, also in steps.
[[noreturn]] void throw_returned_error(Certainty meaning, std::string_view bytes);
/// Returns those bytes, if the answer has such an exception or refusal.
std::optional<std::string> returned_error_in(const Answer& answer);
/// Returns why Nebis gave no result; empty if the function has thrown an exception of its own.
std::optional<Error> engine_error_in(const Answer& answer);

struct NoMeaning {
    Certainty operator()(const auto& /*error*/) const noexcept { return Certainty::unlisted; }
};

template <class R>
struct FallibleResults {
    using Traits = ResultTraits<R>;
    using Value = typename Traits::Value;
    using Errors = ErrorCodec<typename Traits::Failure>;
    static constexpr bool storable = PlainResults<Value>::storable;
    static_assert(
        requires { Errors::decode(std::string_view()); },
        "nebis: no Codec for the error type of this function; BOOST_DESCRIBE_STRUCT it, or specialise nebis::Codec");

    // A type with a Codec keeps it, so the records from before `fallible` was added stay readable.
    static std::string encode([[maybe_unused]] const R& result) {
        if constexpr (Encodable<R>)
            return Codec<R>::encode(result);
        else if constexpr (std::is_void_v<Value>)
            return {};
        else
            return PlainResults<Value>::encode(Traits::value(result));
    }
    static Result<R> decode([[maybe_unused]] std::string_view bytes) {
        if constexpr (Encodable<R>)
            return Codec<R>::decode(bytes);
        else if constexpr (std::is_void_v<Value>)
            return Result<R>(Traits::make_value());
        else if (auto value = PlainResults<Value>::decode(bytes))
            return Result<R>(Traits::make_value(*std::move(value)));
        else
            return Result<R>(std::move(value).error());
    }

    /// If `result` stays empty, the caller gets the answer's exception.
    static void restore_error(const Answer& answer, std::optional<R>& own, std::optional<R>& result) noexcept try {
        if (const auto bytes = returned_error_in(answer)) {
            if (answer.outcome == Outcome::fresh && own && !Traits::ok(*own))
                result.emplace(*std::move(own));
            else if (auto error = Errors::decode(*bytes))
                result.emplace(Traits::make_error(*std::move(error)));
        } else if constexpr (requires(const Error& error) { Errors::from(error); }) {
            if (const auto error = engine_error_in(answer)) result.emplace(Traits::make_error(Errors::from(*error)));
        }
    } catch (const std::exception&) {
        result.reset();
    }
};

}  // namespace detail

template <class Fn, class Meaning>
struct Fallible {
    Fn function;
    Meaning meaning;
};

/// `meaning(error)` says what an error means: `rejected` is final and is replayed, `not_executed` lets a retry run,
/// `unknown` blocks the key, and `unlisted` counts like an unlisted exception. Each error rolls an `atomic` body back.
/// `function` may be `atomic(…)` or `later(…)`.
/// Without `meaning`, every error is `unlisted`. Steps take `fallible` too. The error needs a `Codec`, and is logged
/// like the text of an exception.
///
/// Nebis's own errors, such as "in-progress", are returned in a `nebis::Result` and in the types of `nebis/status.hpp`.
/// With other types they are thrown, unless `ErrorCodec` has `from`.
template <class Fn, class Meaning = detail::NoMeaning>
Fallible<Fn, Meaning> fallible(Fn function, Meaning meaning = {}) {
    return {std::move(function), std::move(meaning)};
}

template <class Fn, class Meaning>
struct detail::Wrapped<Fallible<Fn, Meaning>> : Wrapped<Fn> {
    using Self = Fallible<Fn, Meaning>;
    using Value = typename Wrapped<Fn>::Value;
    using Results = FallibleResults<Value>;
    static constexpr bool fallible = true;

    static std::shared_ptr<TransactionRunner> runner(const Self& fn) { return Wrapped<Fn>::runner(fn.function); }
    template <class... Given>
    static decltype(auto) call(Self& fn, Given&&... args) {
        return Wrapped<Fn>::call(fn.function, std::forward<Given>(args)...);
    }
    static Handler handler(const std::shared_ptr<Self>& fn, auto kept, auto encode) {
        return Wrapped<Fn>::handler(std::shared_ptr<Fn>(fn, &fn->function), std::move(kept), std::move(encode));
    }

    static void throw_if_error(const Self& fn, const Value& result) {
        if (Results::Traits::ok(result)) return;
        const auto error = Results::Traits::error(result);
        throw_returned_error(fn.meaning(error), Results::Errors::encode(error));
    }
};

}  // namespace nebis
