// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

/// A request with several effects gives each one to a step, which has its own record. A retry runs the handler again,
/// gets the stored results of the finished steps, and continues. See docs/steps.md.
namespace nebis {

/// Returns the request with which the handler that has `parent` calls a step through `Engine::run`. In a loop, `item`
/// tells the calls apart; it must be the same in every attempt. A body that you add counts as the step's arguments.
Request step_request(const Execution& parent, std::string item = {});

/// A wrapped step. A retry must call it with the same arguments, as far as they have a Codec. Only their digest is
/// stored. **Threads** and **lifetime**: as for `Idempotent`.
template <class R, class... A>
class Step<R(A...)> {
public:
    using Call = Idempotent<R(A...), true>;

    /// Internal; call `Engine::step`.
    Step(Engine engine, Operation operation, std::shared_ptr<detail::Body<R, A...>> body)
        : unbound_(std::move(engine), std::move(operation), std::move(body)) {}

    /// Runs the step, or returns its stored result. Throws like `Idempotent::operator()`.
    R operator()(const Execution& parent, A... args) const { return of(parent)(std::forward<A>(args)...); }

    /// Returns the step as a callable for one item of a loop, or to use its `call`, `async` or `awaitable`.
    Call of(const Execution& parent, std::string item = {}) const {
        Call bound = unbound_;
        bound.step_ = step_request(parent, std::move(item)).step;
        return bound;
    }

    /// Returns a step that compares only what `select(arguments…)` returns, such as a tuple of an id and an amount.
    template <class Select>
    [[nodiscard]] Step comparing(Select select) const {
        using Selected = std::decay_t<std::invoke_result_t<const Select&, const std::decay_t<A>&...>>;
        static_assert(Encodable<Selected>, "nebis: the function of `comparing` must return a value that has a Codec");
        Step narrowed = *this;
        narrowed.unbound_.compared_ = std::make_shared<const std::function<typename Call::Encoder>>(
            [select = std::move(select)](const std::decay_t<A>&... args) {
                return Codec<Selected>::encode(select(args...));
            });
        return narrowed;
    }

    const Operation& operation() const noexcept { return unbound_.operation(); }

private:
    Call unbound_;
};

/// The step has the retention, the tables and the defaults of `parent`, unless it sets its own.
/// **Errors**: throws `IdempotentException` if `parent` does not list the step, or a policy is contradictory.
template <class Fn>
auto Engine::step(const Policy& parent, Policy policy, Fn fn) const {
    using Wrapped = detail::Wrapped<Fn>;
    detail::check_result_type<Fn>();
    const TransactionRunner* const runner = Wrapped::runner(fn).get();
    Operation registered = step_operation(parent, std::move(policy), runner).value();
    const typename Wrapped::Args parameters{};
    std::vector<std::string> names;  // under which output parameters are stored
    while (names.size() < detail::count_of(parameters)) names.push_back("p" + std::to_string(names.size()));
    return detail::wrap<Step>(*this, std::move(registered), std::move(names), std::move(fn), parameters);
}

namespace fakes {

/// Where a test interrupts a request.
enum class StepFault : std::uint8_t {
    before = 1,  ///< the step does not start
    in,          ///< its handler runs, but the result is lost: a transaction rolls back, any other step is UNKNOWN
    after,       ///< its result is recorded, but does not reach the request's handler
};

/// Fails the next call of a step, such as "checkout.charge", that gets this far.
/// **Errors**: `misconfigured` if no such step is registered.
Result<void> fail_step(const Engine& engine, std::string_view step, StepFault fault);

}  // namespace fakes
}  // namespace nebis
