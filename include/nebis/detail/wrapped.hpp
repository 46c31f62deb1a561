// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/codec.hpp"
#include "nebis/extend.hpp"

#include <optional>
#include <string>
#include <type_traits>

/// What `Engine::idempotent` and `Engine::step` need to know of a callable.
namespace nebis::detail {

/// The parameters and result of a call operator.
template <class F>
struct Method;
template <class C, class R, class... A>
struct Method<R (C::*)(A...)> {
    using Result = R;
    using Args = Pack<A...>;
};
template <class C, class R, class... A>
struct Method<R (C::*)(A...) const> : Method<R (C::*)(A...)> {};
template <class C, class R, class... A>
struct Method<R (C::*)(A...) noexcept> : Method<R (C::*)(A...)> {};
template <class C, class R, class... A>
struct Method<R (C::*)(A...) const noexcept> : Method<R (C::*)(A...)> {};
template <class C, class R, class... A, bool Noexcept>
struct Method<R (C::*)(A...)& noexcept(Noexcept)> : Method<R (C::*)(A...)> {};
template <class C, class R, class... A, bool Noexcept>
struct Method<R (C::*)(A...) const& noexcept(Noexcept)> : Method<R (C::*)(A...)> {};

template <class F>
struct Signature {
    static_assert(std::is_void_v<F>,
                  "nebis: cannot deduce the parameters of this callable, because it is generic, overloaded or a member "
                  "of a class. Wrap it in a lambda that names them");
    using Result = void;
    using Args = Pack<>;
};
template <class F>
requires requires { &F::operator(); }
struct Signature<F> : Method<decltype(&F::operator())> {};
template <class R, class... A>
struct Signature<R (*)(A...)> {
    using Result = R;
    using Args = Pack<A...>;
};
template <class R, class... A>
struct Signature<R (*)(A...) noexcept> : Signature<R (*)(A...)> {};
template <class R, class... A>
struct Signature<R(A...)> : Signature<R (*)(A...)> {};

/// Separates the caller's parameters from those that Nebis passes: a transaction and a final Execution&.
template <class Done, class Rest>
struct CallerArgs;
template <class... Done>
struct CallerArgs<Pack<Done...>, Pack<>> {
    using Args = Pack<Done...>;
    static constexpr bool wants_execution = false;
};
template <class... Done>
struct CallerArgs<Pack<Done...>, Pack<Execution&>> {
    using Args = Pack<Done...>;
    static constexpr bool wants_execution = true;
};
template <class... Done, class First, class... Rest>
struct CallerArgs<Pack<Done...>, Pack<First, Rest...>> : CallerArgs<Pack<Done..., First>, Pack<Rest...>> {};
template <class... Done, class... Rest>
requires(sizeof...(Rest) > 0) struct CallerArgs<Pack<Done...>, Pack<Execution&, Rest...>> {
    static_assert(sizeof...(Rest) == 0, "nebis: Execution& must be the last parameter");
};

/// Splits off the last parameter. `Last` is void if there is none.
template <class Rest, class... Done>
struct SplitLast {
    using Args = Pack<>;
    using Last = void;
};
template <class Only, class... Done>
struct SplitLast<Pack<Only>, Done...> {
    using Args = Pack<Done...>;
    using Last = Only;
};
template <class First, class Second, class... Rest, class... Done>
struct SplitLast<Pack<First, Second, Rest...>, Done...> : SplitLast<Pack<Second, Rest...>, Done..., First> {};

template <class... P>
constexpr std::size_t count_of(Pack<P...>) {
    return sizeof...(P);
}

template <class R>
concept CoroutineResult = requires {
    typename R::promise_type;
}
|| requires(R& result) { result.await_ready(); };
template <class R>
concept FutureResult = requires(R& result) {
    result.wait();
    result.get();
};
template <class R>
concept MayHoldError = requires(const R& result) {
    result.ok();
}
|| requires(const R& result) {
    result.error();
    result.has_value();
};

/// The rules for a callable whose every result is a success. nebis/fallible.hpp has the other rules.
template <class R>
struct PlainResults {
    static constexpr bool storable = std::is_void_v<R> || Encodable<R>;

    // `check_result_type` reports a result without a Codec; these two add no further errors.
    static std::string encode([[maybe_unused]] const auto& value) {
        if constexpr (storable)
            return Codec<R>::encode(value);
        else
            return {};
    }
    static Result<R> decode([[maybe_unused]] std::string_view bytes) {
        if constexpr (storable)
            return Codec<R>::decode(bytes);
        else
            return Error(ErrorKind::unsupported, "no Codec");
    }
};

/// A plain callable. `Atomic`, `Later` and `Fallible` each change a part of this, and nest in that order.
template <class Fn>
struct Wrapped {
    using Sig = Signature<Fn>;
    using Split = CallerArgs<Pack<>, typename Sig::Args>;
    using Args = typename Split::Args;
    using Value = std::decay_t<typename Sig::Result>;
    using Results = PlainResults<Value>;
    static constexpr bool atomic = false, later = false, fallible = false;

    static std::shared_ptr<TransactionRunner> runner(const Fn&) { return nullptr; }
    template <class... Given>
    static typename Sig::Result call(Fn& fn, void* /*transaction*/, [[maybe_unused]] Execution& execution,
                                     Given&&... args) {
        if constexpr (Split::wants_execution)
            return fn(std::forward<Given>(args)..., execution);
        else
            return fn(std::forward<Given>(args)...);
    }
};

template <class Tx, class Fn>
struct Wrapped<Atomic<Tx, Fn>> : Wrapped<Fn> {
    using Parameters = SplitLast<typename Wrapped<Fn>::Args>;
    using Args = typename Parameters::Args;
    static constexpr bool atomic = true;
    // A pointer also converts to bool, which would hide a forgotten parameter.
    static constexpr bool takes_transaction = std::is_convertible_v<Tx, typename Parameters::Last> &&
                                              !std::is_fundamental_v<std::decay_t<typename Parameters::Last>>;
    static_assert(takes_transaction,
                  "nebis: after its own parameters, an atomic body takes the connection of its `atomic`: sqlite3*, "
                  "PGconn*, MYSQL*, pqxx::work&, soci::session& or std::shared_ptr<drogon::orm::Transaction>");

    static std::shared_ptr<TransactionRunner> runner(const Atomic<Tx, Fn>& fn) { return fn.runner; }
    template <class... Given>
    static typename Signature<Fn>::Result call(Atomic<Tx, Fn>& fn, void* transaction, Execution& execution,
                                               Given&&... args) {
        if constexpr (takes_transaction)
            return Wrapped<Fn>::call(fn.body, nullptr, execution, std::forward<Given>(args)...,
                                     transaction_cast<Tx>(transaction));
        else
            std::terminate();
    }
};

template <class Fn>
constexpr void check_result_type() {
    using R = typename Wrapped<Fn>::Value;
    constexpr bool storable = Wrapped<Fn>::Results::storable;
    if constexpr (CoroutineResult<R>)
        static_assert(storable,
                      "nebis: this function is a coroutine; pass nebis::later(function) from nebis/later.hpp, or "
                      "nebis::later(executor, function) from nebis/asio.hpp, so that its record ends with its work");
    else if constexpr (FutureResult<R>)
        static_assert(storable,
                      "nebis: this function returns a future; wrap one that returns the result of get(), or give it a "
                      "callback and pass nebis::later(function), so that its record ends with its work");
    else if constexpr (MayHoldError<R> && !Wrapped<Fn>::fallible)
        static_assert(storable,
                      "nebis: this function returns its errors; include nebis/fallible.hpp and pass "
                      "nebis::fallible(function, meaning). With a Codec alone, an error would count as a success");
    else if constexpr (std::is_convertible_v<R, std::string_view>)
        static_assert(storable, "nebis: this function returns text that it does not own; return std::string");
    else
        static_assert(
            storable,
            "nebis: no Codec for the return type of this function; include nebis/describe.hpp and "
            "BOOST_DESCRIBE_STRUCT it and the types inside it (each needs a default constructor and assignable "
            "members that own their data), include nebis/nlohmann.hpp or nebis/protobuf.hpp for their types, "
            "or specialise nebis::Codec");
}

/// A connection is passed by a pointer, or cannot be copied.
template <class Fn>
constexpr void check_last_parameter() {
    using Last = std::decay_t<typename SplitLast<typename Wrapped<Fn>::Args>::Last>;
    if constexpr (!Wrapped<Fn>::atomic && !std::is_void_v<Last>)
        static_assert(JsonWritable<Last> || (!std::is_pointer_v<Last> && std::is_copy_constructible_v<Last>),
                      "nebis: the last parameter of this function cannot be written as JSON. If it is a transaction, "
                      "remove it, or pass nebis::sqlite::atomic(database, function) or your database's `atomic`; "
                      "otherwise specialise nebis::JsonOf");
}

}  // namespace nebis::detail
