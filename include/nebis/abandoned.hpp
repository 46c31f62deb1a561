// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/step.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

/// Finishes or undoes the requests with steps whose clients do not retry. See docs/steps.md.
namespace nebis {

namespace runtime {
class AbandonedRunner;
}

/// A step that the request has started.
struct StepState {
    enum class Status : std::uint8_t { done, refused, failed, unknown };

    std::string name, item;
    Status status = Status::unknown;
    Response response = {};  ///< the value or the refusal

    /// Returns the value of a wrapped step. **Errors**: throws `IdempotentException` if it has none of this type.
    template <class R>
    R value() const {
        if (status != Status::done || response.tombstone)
            throw IdempotentException(Error(ErrorKind::rejected_input, "the step '" + name + "' has no stored value"));
        return Codec<R>::decode(detail::result_bytes(response)).value();
    }
};

/// **Lifetime**: until the callback returns. No retry runs during that time.
struct AbandonedRequest {
    const Request& request;  ///< with its caller, but without credentials
    Execution execution;
    std::vector<StepState> steps;
    std::chrono::milliseconds age;  ///< since its first attempt
    /// False if a part of the request was redacted, its caller was a credential, or it is being undone.
    bool can_resume;

    /// Returns null if that step has not started.
    const StepState* find(std::string_view name, std::string_view item = {}) const noexcept;
    /// Without an item, it is true if the step is done for any item.
    bool is_done(std::string_view name, std::string_view item = {}) const noexcept;
    /// Returns the parent for the steps that undo the request. Once one of them has started, it never resumes.
    const Execution& undo() const;
};

enum class AbandonedAction : std::uint8_t {
    wait,    ///< ask again later; an exception means the same
    resume,  ///< run the handler as a retry would
    end,     ///< end the request as refused, unless a step is unknown
};

using AbandonedCallback = std::function<AbandonedAction(const AbandonedRequest&)>;

/// Keeps a callback registered. The destructor waits for its running calls, so do not destroy it in one of them.
class [[nodiscard]] AbandonedWatch {
public:
    explicit AbandonedWatch(std::shared_ptr<runtime::AbandonedRunner> runner) : runner_(std::move(runner)) {}
    AbandonedWatch(AbandonedWatch&&) noexcept = default;
    AbandonedWatch& operator=(AbandonedWatch other) noexcept {
        runner_.swap(other.runner_);
        return *this;
    }
    ~AbandonedWatch();

private:
    std::shared_ptr<runtime::AbandonedRunner> runner_;
};

/// From now on, the operation's requests are stored, and `callback` is asked about the unfinished ones. It runs on
/// threads of Nebis, and may block. `handler` is the one that serves the operation.
/// **Errors**: throws `IdempotentException` if the operation has no steps, or has a callback already.
AbandonedWatch on_abandoned(const Engine& engine, const Operation& operation, Handler handler,
                            AbandonedCallback callback);

namespace detail {

std::string_view saved_arguments(const Request& request) noexcept;

/// `on_abandoned` with a new handler for each resumed request. `runner` is that of those handlers, or null.
AbandonedWatch on_abandoned_with(const Engine& engine, const Operation& operation,
                                 std::shared_ptr<TransactionRunner> runner,
                                 std::function<Handler(const Request&)> handler_for, AbandonedCallback callback);

template <class T>
using SavedAs = std::conditional_t<std::is_same_v<std::decay_t<T>, std::string_view>, std::string, std::decay_t<T>>;

struct AbandonedAccess {
    template <class T>
    static T take_argument(std::string_view& rest) {
        std::string_view item;
        if (!take_item(rest, item)) throw OutcomeUnknown("the stored request has too few arguments");
        auto value = Codec<T>::decode(item);
        if (!value) throw OutcomeUnknown("a stored argument cannot be read: " + value.error().message());
        return *std::move(value);
    }

    template <class R, class... A>
    static AbandonedWatch watch(const Idempotent<R(A...)>& function, AbandonedCallback callback) {
        static_assert((Encodable<SavedAs<A>> && ...),
                      "nebis: on_abandoned stores the arguments, so each needs a Codec; include nebis/describe.hpp and "
                      "BOOST_DESCRIBE_STRUCT its type, or specialise nebis::Codec");
        *function.save_ = [](const std::decay_t<A>&... args) {
            std::string saved;
            (append_item(saved, Codec<SavedAs<A>>::encode(SavedAs<A>(args))), ...);
            return saved;
        };
        const auto resume = [function](const Request& request) {
            std::string_view rest = saved_arguments(request);
            const std::tuple<SavedAs<A>...> arguments{take_argument<SavedAs<A>>(rest)...};
            if (!rest.empty()) throw OutcomeUnknown("the stored request has too many arguments");
            using Pending = typename Idempotent<R(A...)>::Pending;
            return function.handler_for(std::apply(
                [&](const auto&... args) { return std::make_shared<Pending>(function.body_, args...); }, arguments));
        };
        return on_abandoned_with(function.engine_, function.operation_, function.body_->runner(), resume,
                                 std::move(callback));
    }
};

}  // namespace detail

/// The same for a wrapped function, whose arguments are stored with their `Codec`.
template <class Signature>
AbandonedWatch on_abandoned(const Idempotent<Signature>& function, AbandonedCallback callback) {
    return detail::AbandonedAccess::watch(function, std::move(callback));
}

}  // namespace nebis
