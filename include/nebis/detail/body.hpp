// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/detail/outputs.hpp"
#include "nebis/detail/wrapped.hpp"
#include "nebis/handler.hpp"
#include "nebis/policy.hpp"

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

/// Runs a wrapped callable and encodes its result, behind an interface that names only its signature.
namespace nebis::detail {

/// An argument of a call that runs later. A view of text gets its own copy of that text.
template <class T>
struct KeptArgument {
    explicit KeptArgument(const T& given) : value(given) {}
    T& get() noexcept { return value; }
    T value;
};
template <class T>
requires std::is_same_v<T, std::string_view> || std::is_same_v<T, const char*>
struct KeptArgument<T> {
    explicit KeptArgument(T given) {
        if constexpr (std::is_pointer_v<T>)
            if (given == nullptr) return;
        text.emplace(given);
    }
    T& get() noexcept {
        if constexpr (std::is_pointer_v<T>)
            return view = text ? text->c_str() : nullptr;
        else
            return view = *text;
    }
    std::optional<std::string> text;
    T view{};
};

/// The callable's return value. The first caller gets this object; duplicates get a decoded copy.
template <class R>
struct Returned {
    std::optional<R> value;
};
template <>
struct Returned<void> {};

template <class R>
using Slot = std::optional<std::conditional_t<std::is_void_v<R>, bool, R>>;

template <class R, class... A>
class Body {
public:
    explicit Body(std::vector<std::string> parameters) : names(std::move(parameters)) {}
    Body(const Body&) = delete;
    Body& operator=(const Body&) = delete;
    virtual ~Body() = default;

    /// `own` and `args` must live as long as the call does. If its caller does not wait, `keeper` owns them and this.
    virtual Handler handler(std::shared_ptr<const void> keeper, Returned<R>& own, A&... args) = 0;
    virtual std::shared_ptr<TransactionRunner> runner() const = 0;
    virtual std::optional<Error> decode(std::string_view bytes, Slot<R>& into) const = 0;
    /// For a callable that returns its errors.
    virtual void restore_error(const Answer& answer, Returned<R>& own, Slot<R>& into) const = 0;

    const std::vector<std::string> names;
};

template <class Fn, class R, class... A>
class BodyOf final : public Body<R, A...>, public std::enable_shared_from_this<BodyOf<Fn, R, A...>> {
    using Callable = Wrapped<Fn>;
    using Own = Returned<R>;
    static constexpr bool has_outputs = (OutputParameter<A> || ...);

public:
    BodyOf(std::vector<std::string> parameters, Fn fn, Mode mode)
        : Body<R, A...>(std::move(parameters)),
          fn_(std::move(fn)),
          rolls_back_(Callable::atomic || mode == Mode::hooked) {}

    Handler handler(std::shared_ptr<const void> keeper, Own& own, A&... args) override {
        if constexpr (Callable::later) {
            const auto self = this->shared_from_this();
            return Callable::handler(std::shared_ptr<Fn>(self, &fn_),
                                     std::make_shared<std::tuple<KeptArgument<std::decay_t<A>>...>>(args...),
                                     [self, keeper, &own]([[maybe_unused]] Own returned) {
                                         if constexpr (!std::is_void_v<R>)
                                             own.value.emplace(*std::move(returned.value));
                                         return self->encode(own, {});
                                     });
        } else if constexpr (Callable::atomic) {
            return Handler::atomic(Callable::runner(fn_), [this, keeper = std::move(keeper), &own, &args...](
                                                              const Request&, void* transaction, Execution& execution) {
                return invoke(execution, transaction, own, args...);
            });
        } else {
            return Handler([this, keeper = std::move(keeper), &own, &args...](const Request&, Execution& execution) {
                return invoke(execution, nullptr, own, args...);
            });
        }
    }

    std::shared_ptr<TransactionRunner> runner() const override { return Callable::runner(fn_); }

    std::optional<Error> decode([[maybe_unused]] std::string_view bytes,
                                [[maybe_unused]] Slot<R>& into) const override {
        if constexpr (!std::is_void_v<R>) {
            auto decoded = Callable::Results::decode(bytes);
            if (!decoded) return std::move(decoded).error();
            into.emplace(std::move(*decoded));
        }
        return std::nullopt;
    }

    void restore_error([[maybe_unused]] const Answer& answer, [[maybe_unused]] Own& own,
                       [[maybe_unused]] Slot<R>& into) const override {
        if constexpr (Callable::fallible) Callable::Results::restore_error(answer, own.value, into);
    }

private:
    using OutputStates = std::array<std::string, has_outputs ? sizeof...(A) : 0>;

    Response invoke(Execution& execution, void* transaction, Own& own, A&... args) {
        OutputStates before;
        if constexpr (has_outputs) before = {state_before<A>(args)...};
        if constexpr (std::is_void_v<R>) {
            Callable::call(fn_, transaction, execution, passed<A>(args)...);
        } else {
            own.value.reset();  // an atomic body runs again after a deadlock
            own.value.emplace(Callable::call(fn_, transaction, execution, passed<A>(args)...));
        }
        return encode(own, before, args...);
    }

    /// A parameter that is taken by value gets a copy. So does the `T&&` of an atomic body, which may run again.
    template <class Parameter, class Given>
    static decltype(auto) passed(Given& argument) {
        if constexpr (!std::is_rvalue_reference_v<Parameter>)
            return static_cast<Given&>(argument);
        else if constexpr (Callable::atomic && std::is_copy_constructible_v<Given>)
            return Given(argument);
        else
            return static_cast<Given&&>(argument);
    }

    /// An output argument may start with a value that its codec refuses; it then counts as changed.
    template <class Parameter, class Given>
    static std::string state_before(const Given& argument) {
        try {
            return output_state<Parameter>(argument);
        } catch (const std::exception&) {
            return "unknown";
        }
    }

    /// A codec that throws after the effect must not look like a handler that failed, which could run again. Inside an
    /// uncommitted transaction it is such a failure, and rolls the effect back.
    template <class... Given>
    Response encode([[maybe_unused]] const Own& own, [[maybe_unused]] const OutputStates& before,
                    [[maybe_unused]] const Given&... args) const {
        if constexpr (Callable::fallible) Callable::throw_if_error(fn_, *own.value);
        try {
            Response response{200, {}, {}, false};
            if constexpr (!std::is_void_v<R>) response.body = Callable::Results::encode(*own.value);
            if constexpr (has_outputs) {
                std::size_t i = 0;
                ((store_output<A>(response, this->names[i], before[i], args), ++i), ...);
            }
            return response;
        } catch (...) {
            if (rolls_back_) throw;
        }
        return Response{has_outputs ? status_with_outputs : 200, {}, {}, true};
    }

    Fn fn_;
    bool rolls_back_;
};

}  // namespace nebis::detail
