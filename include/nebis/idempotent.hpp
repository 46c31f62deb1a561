// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/codec.hpp"
#include "nebis/detail/outputs.hpp"
#include "nebis/detail/step_arguments.hpp"
#include "nebis/detail/wrapped.hpp"
#include "nebis/engine.hpp"
#include "nebis/standard.hpp"

#include <array>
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

struct AbandonedAccess;

}  // namespace detail

/// Throws the exception for an answer that has no value: the handler's own for a fresh failure, `Rejected` for a
/// replayed refusal, `RepeatSubmitException` for a refused duplicate, `OutcomeUnknown`, or `IdempotentException`.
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

template <class Fn, class R, class ArgPack, bool IsStep = false>
class Idempotent;
template <class Fn, class R, class ArgPack>
class Step;

/// A wrapped callable. **Threads**: safe if the callable is. **Lifetime**: keeps its engine alive.
template <class Fn, class R, bool IsStep, class... A>
class Idempotent<Fn, R, detail::Pack<A...>, IsStep> {
    using Kept = std::tuple<detail::KeptArgument<std::decay_t<A>>...>;

public:
    Idempotent(Engine engine, Operation operation, ArgNames names, Fn fn)
        : engine_(std::move(engine)),
          operation_(std::move(operation)),
          names_(std::make_shared<const ArgNames>(std::move(names))),
          fn_(std::make_shared<Fn>(std::move(fn))) {}

    /// Blocks until there is a result. Throws what the callable throws; for duplicates, see `throw_for`.
    R operator()(A... args) const {
        Own own;
        Answer answer = engine_.run(operation_, request(args...), handler(own, args...));
        return unwrap(called(std::move(answer), own, args...));
    }

    /// Like `operator()`, but reports failures in the returned answer instead of throwing.
    Called<R> call(A... args) const {
        Own own;
        Answer answer = engine_.run(operation_, request(args...), handler(own, args...));
        return called(std::move(answer), own, args...);
    }

    /// Returns immediately; the callable and `done(Called<R>)` run on `executor`. Arguments are copied, so what the
    /// callable writes to a parameter `T&` does not reach the caller.
    template <class Done>
    void async(Executor& executor, Done done, A... args) const {
        auto kept = std::make_shared<Kept>(args...);
        Request asked = request(args...);
        auto own = std::make_shared<Own>();
        auto self = *this;
        engine_.run_async(operation_, std::move(asked), self.kept_handler(own, kept), executor,
                          [self, own, kept, done = std::move(done)](Answer answer) mutable {
                              done(self.called(std::move(answer), *own));
                          });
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
    std::vector<Called<R>> batch(const std::vector<std::tuple<std::decay_t<A>...>>& calls) const {
        std::vector<BatchItem> items;
        items.reserve(calls.size());
        for (const auto& call : calls)
            items.push_back({std::apply([this](const auto&... args) { return request(args...); }, call)});
        std::vector<Own> own(calls.size());
        auto answers = engine_.run_batch(operation_, items, [&](std::size_t index) {
            if constexpr (Wrapped::later)
                return std::apply([&](const auto&... args) { return handler(own[index], args...); }, calls[index]);
            else
                return bound([this, &one = own[index], &call = calls[index]](void* transaction, Execution& execution) {
                    return std::apply([&](auto... args) { return invoke(execution, transaction, one, args...); }, call);
                });
        });
        std::vector<Called<R>> all;
        all.reserve(answers.size());
        for (std::size_t i = 0; i < answers.size(); ++i) all.push_back(called(std::move(answers[i]), own[i]));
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
    friend class Step<Fn, R, detail::Pack<A...>>;
    friend struct detail::AbandonedAccess;
    using Wrapped = detail::Wrapped<Fn>;
    using Own = detail::Returned<R>;
    static constexpr bool has_outputs = (detail::OutputParameter<A> || ...);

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
        (detail::write_member(json, names_->names[i++], args), ...);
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
        if constexpr (Wrapped::fallible)
            if (!result.value) Wrapped::Results::restore_error(answer, own.value, result.value);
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
        (void)((error = detail::replay_output<A>(response, names_->names[i++], args)) || ...);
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
            else if (auto decoded = Wrapped::Results::decode(detail::result_bytes(answer.response)))
                result.value.emplace(std::move(*decoded));
            else
                refuse(answer, std::move(decoded).error());
        } else if (give) {
            if constexpr (HasDefaultAnswer<R>) result.value.emplace(DefaultAnswer<R>::make(answer.message));
        }
    }

    /// `args` are used only once, so they are moved into parameters `T&&`.
    template <class... Given>
    Response invoke(Execution& execution, void* transaction, Own& own, Given&... args) const {
        OutputStates before;
        if constexpr (has_outputs) before = {state_before<A>(args)...};
        if constexpr (std::is_void_v<R>) {
            Wrapped::call(*fn_, transaction, execution, passed<A>(args)...);
        } else {
            own.value.reset();  // an atomic body runs again after a deadlock
            own.value.emplace(Wrapped::call(*fn_, transaction, execution, passed<A>(args)...));
        }
        return encode(own, before, args...);
    }

    /// A parameter that is taken by value gets a copy.
    template <class Parameter, class Given>
    static decltype(auto) passed(Given& argument) noexcept {
        return static_cast<std::conditional_t<std::is_rvalue_reference_v<Parameter>, Given&&, Given&>>(argument);
    }

    using OutputStates = std::array<std::string, has_outputs ? sizeof...(A) : 0>;
    /// An output argument may start with a value that its codec refuses; it then counts as changed.
    template <class Parameter, class Given>
    static std::string state_before(const Given& argument) {
        try {
            return detail::output_state<Parameter>(argument);
        } catch (const std::exception&) {
            return "unknown";
        }
    }

    /// A codec that throws after the effect must not look like a handler that failed, which could run again. Inside an
    /// uncommitted transaction it is such a failure, and rolls the effect back.
    template <class... Given>
    Response encode([[maybe_unused]] const Own& own, [[maybe_unused]] const OutputStates& before,
                    [[maybe_unused]] const Given&... args) const {
        if constexpr (Wrapped::fallible) Wrapped::throw_if_error(*fn_, *own.value);
        try {
            Response response{200, {}, {}, false};
            if constexpr (!std::is_void_v<R>) response.body = Wrapped::Results::encode(*own.value);
            if constexpr (has_outputs) {
                std::size_t i = 0;
                ((detail::store_output<A>(response, names_->names[i], before[i], args), ++i), ...);
            }
            return response;
        } catch (...) {
            if (Wrapped::atomic || operation_.mode() == Mode::hooked) throw;
        }
        return Response{has_outputs ? detail::status_with_outputs : 200, {}, {}, true};
    }

    /// Makes a blocking or atomic handler, to match the callable. `run` gets the transaction, or null.
    template <class Run>
    Handler bound(Run run) const {
        if constexpr (Wrapped::atomic)
            return Handler::atomic(Wrapped::runner(*fn_),
                                   [run = std::move(run)](const Request&, void* transaction, Execution& execution) {
                                       return run(transaction, execution);
                                   });
        else
            return Handler(
                [run = std::move(run)](const Request&, Execution& execution) { return run(nullptr, execution); });
    }

    /// For blocking calls. Refers to the caller's arguments, which outlive the call.
    template <class... Given>
    Handler handler(Own& own, Given&... args) const {
        if constexpr (Wrapped::later)
            return kept_handler({std::shared_ptr<void>(), &own}, std::make_shared<Kept>(args...));
        else
            return bound([this, &own, &args...](void* transaction, Execution& execution) {
                return invoke(execution, transaction, own, args...);
            });
    }

    Handler kept_handler(std::shared_ptr<Own> own, std::shared_ptr<Kept> kept) const {
        if constexpr (Wrapped::later)
            return Wrapped::handler(fn_, std::move(kept), [self = *this, own](Own returned) {
                if constexpr (!std::is_void_v<R>) own->value.emplace(*std::move(returned.value));
                return self.encode(*own, {});
            });
        else
            return bound([self = *this, own, kept](void* transaction, Execution& execution) {
                return std::apply(
                    [&](auto&... args) { return self.invoke(execution, transaction, *own, args.get()...); }, *kept);
            });
    }

    Engine engine_;
    Operation operation_;
    std::shared_ptr<const ArgNames> names_;
    std::shared_ptr<Fn> fn_;
    std::shared_ptr<const runtime::StepCall> step_;  ///< null unless `IsStep`

    using Encoder = std::string(const std::decay_t<A>&...);
    std::shared_ptr<const std::function<Encoder>> compared_;  ///< set by `Step::comparing`
    /// Set by `on_abandoned`, for all copies of this object.
    std::shared_ptr<std::atomic<Encoder*>> save_ = std::make_shared<std::atomic<Encoder*>>();
};

/// If `fn` is bound to a database, as by `nebis::sqlite::atomic(db, body)`, the mode is `atomic`.
/// **Errors**: throws `IdempotentException` if the policy is contradictory or does not fit the callable, the names do
/// not match the parameters, the key expression names an unknown argument, or `duplicate-handler: return` has neither a
/// ResponseProducer nor a default answer for the result type.
template <class Names, class Fn>
auto Engine::idempotent(Policy policy, Names names, Fn fn) const {
    using Wrapped = detail::Wrapped<Fn>;
    using R = typename Wrapped::Value;
    detail::check_result_type<Fn>();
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
    return Idempotent<Fn, R, typename Wrapped::Args>(*this, std::move(operation), std::move(names), std::move(fn));
}

}  // namespace nebis
