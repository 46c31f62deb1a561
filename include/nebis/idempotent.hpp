// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/codec.hpp"
#include "nebis/detail/body.hpp"
#include "nebis/detail/step_arguments.hpp"
#include "nebis/engine.hpp"
#include "nebis/standard.hpp"

#include <atomic>
#include <coroutine>
#include <cstddef>
#include <exception>
#include <new>
#include <optional>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

/// Wraps a callable. `engine.idempotent(policy, args("request"), &charge)` returns an object that is called like
/// `charge` and runs it once for each key. The object can also be called with a callback (`async`) or from a coroutine
/// (`awaitable`).
///
/// The policy or the configuration must name the key. If equal arguments always mean a repeat, it is
/// `all_parameters()`. Leave a last parameter `Execution&` out of `args`.
///
/// If the callable writes to a parameter `T&`, the new value is stored with the result, and a duplicate gets it in its
/// own argument. The value before the call is part of the request. If `T` has no `Codec` and the callable has changed
/// it, the duplicate gets "done-not-stored". `async`, `awaitable` and `batch` copy their arguments, so they return no
/// outputs.
namespace nebis {

/// The names by which key expressions and the request hash refer to the arguments.
struct ArgNames {
    std::vector<std::string> names;
    std::vector<detail::ListMembers> members = {};  ///< set by `Engine::idempotent`
};
template <class... Text>
ArgNames args(Text&&... names) {
    return ArgNames{{std::string(std::forward<Text>(names))...}};
}

namespace detail {

template <class T>
void write_member(std::string& out, const std::string& name, const T& value) {
    if (out.size() > 1) out.push_back(',');
    JsonOf<std::string_view>::write(out, name);
    out.push_back(':');
    write_json(out, value);
}

struct AbandonedAccess;

}  // namespace detail

/// Throws the exception for an answer that has no value: the handler's own for a fresh failure, `Rejected` for a
/// replayed refusal, `RepeatSubmitException` for a refused duplicate, `OutcomeUnknown`, or `IdempotentException`.
/// The last has the code "mismatch" for a used key with other arguments, the code "done-not-stored" for a result above
/// `max-response-bytes`, and the kind `unavailable` if the store is down.
[[noreturn]] void throw_for(const Answer& answer);

/// The result of a call, if there is one, and the full answer.
template <class R>
struct Called {
    std::optional<R> value;
    Answer answer;
};
template <>
struct Called<void> {
    bool done = false;
    Answer answer;
};

template <class Signature, bool IsStep = false>
class Idempotent;
template <class Signature>
class Step;

/// A wrapped callable. Its signature is that of the callable, without the parameters that Nebis passes.
/// **Threads**: safe if the callable is. **Lifetime**: keeps its engine alive.
template <class R, bool IsStep, class... A>
class Idempotent<R(A...), IsStep> {
    using Kept = std::tuple<detail::KeptArgument<std::decay_t<A>>...>;

public:
    /// Internal; call `Engine::idempotent`.
    Idempotent(Engine engine, Operation operation, std::shared_ptr<detail::Body<R, A...>> body)
        : engine_(std::move(engine)), operation_(std::move(operation)), body_(std::move(body)) {}

    /// Blocks until there is a result. Throws what the callable throws; for duplicates, see `throw_for`.
    R operator()(A... args) const { return unwrap(run(args...)); }

    /// Like `operator()`, but reports failures in the returned answer instead of throwing.
    Called<R> call(A... args) const { return run(args...); }

    /// Returns immediately; the callable and `done(Called<R>)` run on `executor`. Arguments are copied, so what the
    /// callable writes to a parameter `T&` does not reach the caller.
    template <class Done>
    void async(Executor& executor, Done done, A... args) const {
        run_async(executor, std::move(done), request(args...), std::make_shared<Pending>(body_, args...));
    }

    /// For `R result = co_await pay.awaitable(executor, …)` in any coroutine, which resumes on `executor`.
    class Awaitable {
    public:
        bool await_ready() const noexcept { return false; }
        void await_suspend(std::coroutine_handle<> waiting) {
            std::apply(
                [&](auto&... args) {
                    self_.async(
                        *executor_,
                        [this, waiting](Called<R> called) {
                            called_.emplace(std::move(called));
                            waiting.resume();
                        },
                        static_cast<A>(args.get())...);
                },
                args_);
        }
        R await_resume() { return Idempotent::unwrap(std::move(*called_)); }

    private:
        friend class Idempotent;
        Awaitable(Idempotent self, Executor& executor, Kept args)
            : self_(std::move(self)), executor_(&executor), args_(std::move(args)) {}
        Idempotent self_;
        Executor* executor_;
        Kept args_;
        std::optional<Called<R>> called_;
    };
    Awaitable awaitable(Executor& executor, A... args) const { return Awaitable(*this, executor, Kept(args...)); }

    /// Begins and finishes many calls together, and returns their results in order.
    /// Equal keys run once.
    /// A batch waits for attempts on its keys in the same process. If batches and callback handlers share a thread
    /// pool, keep one thread free of batches, or they can block until `lock-renew.max-expire-millis`.
    std::vector<Called<R>> batch(const std::vector<std::tuple<std::decay_t<A>...>>& calls) const {
        std::vector<BatchItem> items;
        items.reserve(calls.size());
        for (const auto& call : calls)
            items.push_back({std::apply([this](const auto&... args) { return request(args...); }, call)});
        std::vector<std::shared_ptr<Pending>> pending;
        pending.reserve(calls.size());
        for (const auto& call : calls)
            pending.push_back(
                std::apply([this](const auto&... args) { return std::make_shared<Pending>(body_, args...); }, call));
        auto answers =
            engine_.run_batch(operation_, items, [&](std::size_t index) { return handler_for(pending[index]); });
        std::vector<Called<R>> all;
        all.reserve(answers.size());
        for (std::size_t i = 0; i < answers.size(); ++i) all.push_back(called(std::move(answers[i]), pending[i]->own));
        return all;
    }

    /// Returns the value of a `Called`, or throws what `operator()` would throw.
    static R unwrap(Called<R> called) {
        if constexpr (std::is_void_v<R>) {
            if (!called.done) throw_for(called.answer);
        } else {
            if (!called.value) throw_for(called.answer);
            return std::move(*called.value);
        }
    }

    const Operation& operation() const noexcept { return operation_; }
    /// Returns the request for these arguments, for `Engine::settle`, `inspect` and `purge`.
    Request request([[maybe_unused]] const std::decay_t<A>&... args) const {
        if constexpr (IsStep)
            return detail::step_request_with(*step_, compared_arguments(args...));
        else
            return request_of(args...);
    }

private:
    friend class Step<R(A...)>;
    friend struct detail::AbandonedAccess;
    using Own = detail::Returned<R>;
    static constexpr bool has_outputs = (detail::OutputParameter<A> || ...);

    /// What a call needs after its caller's arguments are gone.
    struct Pending {
        explicit Pending(std::shared_ptr<const void> kept_body, const std::decay_t<A>&... args)
            : body(std::move(kept_body)), arguments(args...) {}
        std::shared_ptr<const void> body;
        Kept arguments;
        Own own;
    };

    static bool must_run_again(const Answer& answer) {
        return IsStep && answer.error && answer.error->code() == detail::second_run_code;
    }

    Called<R> run(A&... args) const {
        for (;;) {
            Own own;
            Answer answer = engine_.run(operation_, request(args...), body_->handler(nullptr, own, args...));
            Called<R> result = called(std::move(answer), own, args...);
            if (!must_run_again(result.answer)) return result;
        }
    }

    template <class Done>
    void run_async(Executor& executor, Done done, Request asked, const std::shared_ptr<Pending>& pending) const {
        auto again = IsStep ? std::make_shared<const Request>(asked) : nullptr;
        engine_.run_async(operation_, std::move(asked), handler_for(pending), executor,
                          [self = *this, &executor, again, pending, done = std::move(done)](Answer answer) mutable {
                              Called<R> result = self.called(std::move(answer), pending->own);
                              if (must_run_again(result.answer))
                                  self.run_async(executor, std::move(done), *again, pending);
                              else
                                  done(std::move(result));
                          });
    }

    detail::StepArguments compared_arguments(const std::decay_t<A>&... args) const {
        if (compared_) return {(*compared_)(args...)};
        detail::StepArguments all;
        (all.add<A>(args), ...);
        return all;
    }

    Request request_of(const std::decay_t<A>&... args) const {
        Request made;
        made.arguments = true;
        detail::JsonState& state = detail::json_state();
        state = {};
        made.body = json_of(args...);
        made.partial_arguments = state.partial;
        if (state.forms_differ) {
            struct Reset {
                ~Reset() { detail::json_state() = {}; }
            } const reset;
            state.previous_form = true;
            made.previous_body = json_of(args...);
        }
        if (const auto save = save_->load(std::memory_order_relaxed)) detail::save_arguments(made, save(args...));
        return made;
    }

    std::string json_of(const std::decay_t<A>&... args) const {
        std::string json = "{";
        [[maybe_unused]] std::size_t i = 0;
        (detail::write_member(json, body_->names[i++], args), ...);
        json.push_back('}');
        return json;
    }

    static bool has_value(const Answer& answer) {
        return !answer.rejected && !answer.failure &&
               (answer.outcome == Outcome::fresh || answer.outcome == Outcome::replayed);
    }
    static bool refused_duplicate(const Answer& answer) {
        return answer.outcome == Outcome::in_progress || answer.outcome == Outcome::duplicate ||
               answer.outcome == Outcome::outcome_unknown;
    }

    /// A codec's exception or a failed allocation becomes an answer, because an asynchronous caller would otherwise get
    /// none. The messages are short enough to need no allocation. `args` are the caller's own arguments, which receive
    /// stored outputs; there are none if the arguments were copied.
    template <class... Given>
    Called<R> called(Answer answer, Own& own, Given&... args) const {
        Called<R> result;
        [[maybe_unused]] const Outcome received = answer.outcome;
        const auto unreadable = [&answer](Outcome outcome, ErrorKind kind, const char* why) {
            answer.outcome = outcome;
            answer.error = Error(kind, why);
        };
        try {
            if constexpr (has_outputs && sizeof...(Given) > 0) replay_outputs(answer, args...);
            read(answer, own, result);
        } catch (const std::bad_alloc&) {
            unreadable(Outcome::unavailable, ErrorKind::overloaded, "out of memory");
        } catch (const std::exception&) {
            unreadable(Outcome::refused, ErrorKind::corrupt, "the codec threw");
        }
        if constexpr (IsStep)
            if (answer.outcome != received) detail::report_unreadable_value(*step_, answer);
        if constexpr (!std::is_void_v<R>)
            if (!result.value) body_->restore_error(answer, own, result.value);
        result.answer = std::move(answer);
        return result;
    }

    static void refuse(Answer& answer, Error error) {
        answer.outcome = Outcome::refused;
        answer.error = std::move(error);
    }
    static Error not_stored() {
        return Error(ErrorKind::unsupported, "the request is already done, but its result was not stored")
            .with_code("done-not-stored");
    }

    template <class... Given>
    void replay_outputs(Answer& answer, Given&... args) const {
        const Response& response = answer.response;
        if (answer.outcome != Outcome::replayed || answer.rejected || response.status != detail::status_with_outputs)
            return;
        if (response.tombstone) return refuse(answer, not_stored());
        std::size_t i = 0;
        std::optional<Error> error;
        (void)((error = detail::replay_output<A>(response, body_->names[i++], args)) || ...);
        if (error) refuse(answer, *std::move(error));
    }

    void read(Answer& answer, [[maybe_unused]] Own& own, Called<R>& result) const {
        // A request whose steps have kept it from ending is no duplicate.
        const bool overruled = answer.handler_ran && answer.error;
        const bool give = refused_duplicate(answer) && !overruled && operation_.on_duplicate() == OnDuplicate::give;
        if constexpr (std::is_void_v<R>) {
            result.done = has_value(answer) || give;
        } else if (has_value(answer) || (give && answer.produced)) {
            if (answer.outcome == Outcome::fresh && own.value)
                result.value.emplace(std::move(*own.value));
            else if (answer.response.tombstone)
                refuse(answer, not_stored());
            else if (auto error = body_->decode(detail::result_bytes(answer.response), result.value))
                refuse(answer, *std::move(error));
        } else if (give) {
            if constexpr (HasDefaultAnswer<R>) result.value.emplace(DefaultAnswer<R>::make(answer.message));
        }
    }

    /// Returns the handler of a call whose copied arguments must outlive this function.
    Handler handler_for(std::shared_ptr<Pending> pending) const {
        Pending& kept = *pending;
        return std::apply([&](auto&... args) { return body_->handler(std::move(pending), kept.own, args.get()...); },
                          kept.arguments);
    }

    Engine engine_;
    Operation operation_;
    std::shared_ptr<detail::Body<R, A...>> body_;
    std::shared_ptr<const runtime::StepCall> step_;  ///< null unless `IsStep`

    using Encoder = std::string(const std::decay_t<A>&...);
    std::shared_ptr<const std::function<Encoder>> compared_;  ///< set by `Step::comparing`
    /// Set by `on_abandoned`, for all copies of this object.
    std::shared_ptr<std::atomic<Encoder*>> save_ = std::make_shared<std::atomic<Encoder*>>();
};

namespace detail {

template <class Signature>
using Function = Idempotent<Signature>;

/// Returns `Made<R(A...)>`, which is an `Idempotent` or a `Step`.
template <template <class> class Made, class Fn, class... A>
auto wrap(const Engine& engine, Operation operation, std::vector<std::string> names, Fn fn, Pack<A...>) {
    using R = typename Wrapped<Fn>::Value;
    auto body = std::make_shared<BodyOf<Fn, R, A...>>(std::move(names), std::move(fn), operation.mode());
    return Made<R(A...)>(engine, std::move(operation), std::move(body));
}

}  // namespace detail

/// If `fn` is bound to a database, as by `nebis::sqlite::atomic(db, body)`, the mode is `atomic`.
/// **Errors**: throws `IdempotentException` if the policy is contradictory or does not fit the callable, the names do
/// not match the parameters, the key is unset, is in a header or names an unknown argument, or
/// `duplicate-handler: return` has neither a ResponseProducer nor a default answer for the result type.
template <class Names, class Fn>
auto Engine::idempotent(Policy policy, Names names, Fn fn) const {
    using Wrapped = detail::Wrapped<Fn>;
    using R = typename Wrapped::Value;
    detail::check_result_type<Fn>();
    detail::check_last_parameter<Fn>();
    names.members = []<class... A>(detail::Pack<A...>) {
        return std::vector<detail::ListMembers>{detail::members_of<std::decay_t<A>>()...};
    }(typename Wrapped::Args{});
    const std::size_t count = names.members.size();
    if (names.names.size() != count)
        throw IdempotentException(
            Error(ErrorKind::misconfigured, "nebis::args names " + std::to_string(names.names.size()) +
                                                " arguments, but the wrapped function of operation '" +
                                                policy.operation + "' takes " + std::to_string(count)));
    for (std::size_t i = 0; i < count; ++i)
        for (std::size_t j = 0; j < i; ++j)
            if (names.names[i] == names.names[j])
                throw IdempotentException(Error(
                    ErrorKind::misconfigured,
                    "nebis::args has the name '" + names.names[i] + "' twice in operation '" + policy.operation + "'"));
    const TransactionRunner* const runner = Wrapped::runner(fn).get();
    Operation operation = this->operation(policy, runner, names).value();
    if (operation.on_duplicate() == OnDuplicate::give && !operation.has_response_producer() && !HasDefaultAnswer<R>)
        throw IdempotentException(Error(
            ErrorKind::misconfigured,
            "duplicate-handler: return needs an answer for the return type of operation '" + policy.operation + "'", {},
            "set a ResponseProducer, or specialise nebis::DefaultAnswer"));
    return detail::wrap<detail::Function>(*this, std::move(operation), std::move(names.names), std::move(fn),
                                          typename Wrapped::Args{});
}

}  // namespace nebis
