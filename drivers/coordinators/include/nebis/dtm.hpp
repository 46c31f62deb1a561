// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"
#include "nebis/execution.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace nebis {
class Engine;
}

/// Branches of a global transaction in dtm. See docs/coordinators.md.
namespace nebis::dtm {

class Coordinator;

struct TccBranch {
    /// Identifies the branch in its transaction: 1 to 64 of [A-Za-z0-9._-]. A repeated name means the same branch.
    std::string name;
    std::string url;               ///< called with dtm's query parameters `gid`, `branch_id` and `op`
    std::string payload = "{}";    ///< the JSON body of try, confirm and cancel
    std::string confirm_url = {};  ///< empty: `url`
    std::string cancel_url = {};   ///< empty: `url`
};

struct SagaStep {
    std::string url;
    std::string payload = "{}";
    std::string compensate_url = {};  ///< empty: `url`
};

/// Adds branches to the transaction of a `hooked` handler. A transaction has either TCC branches or one saga.
///
/// **Errors**: a branch's refusal throws `Rejected`, an invalid argument `IdempotentException`, and any other failure
/// `NotExecuted`. The transaction is then aborted, even if the handler catches the exception.
/// **Threads**: safe. It is a cheap, copyable handle.
class Client {
public:
    /// Uses the settings under `coordinators.<name>`, and does not connect. **Errors**: `misconfigured`.
    static Result<Client> open(const Engine& engine, std::string_view name);

    /// Registers the branch, calls its try, and returns the response body. dtm calls its confirm or cancel when the
    /// handler has ended. A try that does not answer, or is still running, is repeated within `timeout-millis`.
    std::string try_branch(const Execution& execution, const TccBranch& branch) const;

    /// Sets the saga that dtm runs after the handler has returned and its response is stored. If a step refuses, the
    /// record becomes FAIL.
    void add_saga(const Execution& execution, const std::vector<SagaStep>& steps) const;

    /// Runs the saga now, so that a step's refusal throws `Rejected` here. Throws `OutcomeUnknown` if the saga is still
    /// running. If the handler does not return and the saga succeeds, the record becomes SUCCESS without a response.
    void run_saga(const Execution& execution, const std::vector<SagaStep>& steps) const;

private:
    explicit Client(std::shared_ptr<Coordinator> coordinator) : coordinator_(std::move(coordinator)) {}

    std::shared_ptr<Coordinator> coordinator_;
};

}  // namespace nebis::dtm
