// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

/// The participant's side of a TCC transaction or a saga, for any coordinator. See docs/coordinators.md.
namespace nebis {

/// A saga's action is its `try_`, and its compensation is its `cancel`.
enum class BranchPhase : std::uint8_t { try_, confirm, cancel };

struct BranchCall {
    BranchPhase phase = BranchPhase::try_;
    std::string transaction;  ///< the global transaction's id
    std::string branch;       ///< the branch's id in that transaction
    std::string payload = {};
};

struct BranchAnswer {
    enum class Kind : std::uint8_t {
        done,         ///< the phase has taken effect, now or earlier
        refused,      ///< it will not take effect
        in_progress,  ///< another call is running, or its outcome is unknown; call again
        unavailable,  ///< the body or the store failed; call again
    };
    Kind kind = Kind::unavailable;
    /// For `done`: what the body returned. Otherwise the reason, which is safe to show.
    std::string text = {};
    /// For `refused`: "rejected" by the body, "cancelled", "confirmed", "not-tried" or "invalid".
    std::string code = {};
};

/// The code of one phase: a callable `(const Request&[, Execution&])`, or `atomic(db, body)` with the connection as the
/// second argument. It returns a `std::string` or nothing. The request's body is the payload, and its parameters are
/// "transaction" and "branch". `Execution::key()` is the same in all phases of a branch.
class BranchBody {
public:
    BranchBody() = default;

    template <class Fn>
    requires std::is_invocable_v<Fn&, const Request&> || std::is_invocable_v<Fn&, const Request&, Execution&>
    BranchBody(Fn fn)  // NOLINT: implicit on purpose
        : handler_(Handler([body = std::make_shared<Fn>(std::move(fn))](const Request& request, Execution& execution) {
              return call(*body, execution, request);
          })) {}

    template <class Tx, class Fn>
    BranchBody(Atomic<Tx, Fn> atomic)  // NOLINT: implicit on purpose
        : handler_(Handler::atomic(std::move(atomic.runner),
                                   [body = std::make_shared<Fn>(std::move(atomic.body))](
                                       const Request& request, void* transaction, Execution& execution) {
                                       return call(*body, execution, request, transaction_cast<Tx>(transaction));
                                   })) {}

    const std::optional<Handler>& handler() const noexcept { return handler_; }

private:
    template <class Fn, class... Arguments>
    static Response call(Fn& body, Execution& execution, Arguments&&... arguments) {
        const auto run = [&] {
            if constexpr (std::is_invocable_v<Fn&, Arguments&..., Execution&>)
                return body(arguments..., execution);
            else
                return body(arguments...);
        };
        Response response{200, {}, {}};
        if constexpr (std::is_void_v<decltype(run())>)
            run();
        else
            response.body = run();
        return response;
    }

    std::optional<Handler> handler_;
};

struct BranchDefinition {
    /// For all phases. `operation` names the branch, and the key rule is ignored. The retention is 7 days unless set.
    Policy policy;
    /// JSON pointers into the payload, such as "/orderId". Their values replace the branch id, for coordinators that
    /// give each retry a new one. All phases must then have these fields.
    std::vector<std::string> business_key = {};
    BranchBody on_try = {};  ///< throw `Rejected` to refuse
    BranchBody on_confirm = {};
    BranchBody on_cancel = {};  ///< runs only after a try that succeeded
};

/// Runs each phase of a branch once, in any order of calls and on any number of instances. It registers the operations
/// `<name>.try`, `<name>.confirm`, `<name>.cancel` and `<name>.decision`.
///
/// **Threads**: safe. It is a cheap, copyable handle.
class Branch {
public:
    /// **Errors**: those of `Engine::operation`, and `misconfigured` for settings that would let a phase run out of
    /// order.
    static Result<Branch> open(const Engine& engine, const BranchDefinition& definition);

    BranchAnswer call(const BranchCall& call) const;

private:
    class Impl;
    explicit Branch(std::shared_ptr<const Impl> impl) : impl_(std::move(impl)) {}

    std::shared_ptr<const Impl> impl_;
};

}  // namespace nebis
