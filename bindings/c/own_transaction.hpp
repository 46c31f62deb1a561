// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/commit_observer.hpp"
#include "nebis/extend.hpp"
#include "nebis/nebis.h"
#include "runtime/attempt/host_transaction.hpp"

#include <condition_variable>
#include <deque>
#include <list>
#include <mutex>
#include <optional>

/// The engine's two interfaces for transactions, for those that the program begins and ends itself.
namespace nebis::c {

class BlockingCall;

/// `atomic`: passes the engine's attempts to the steps of one call.
class OwnRunner final : public runtime::HostRunner {
public:
    /// `steps` is null while an operation is registered.
    explicit OwnRunner(std::shared_ptr<BlockingCall> blocking) : blocking_(std::move(blocking)) {}

    void adopt(std::shared_ptr<runtime::HostTransaction> transaction) noexcept override;
    bool serves(const Store& store) const noexcept override;

private:
    std::shared_ptr<BlockingCall> blocking_;
};

/// `hooked`: each hook waits for the program's next step. Recovery's questions wait until the program replies.
class OwnCoordinator final : public TransactionHooks, public CommitObserver {
public:
    Result<std::string> before_transaction(const Execution& execution) override;
    Result<void> commit(const std::string& transaction) override;
    Result<void> rollback(const std::string& transaction) override;
    Result<Decision> decision(const std::string& transaction) override;
    void recorded(std::string_view transaction) noexcept override;

    /// Returns a transaction that was reported by `recorded`; empty if none waits.
    std::string next_recorded();
    /// Returns a transaction that recovery asks about; empty after the timeout.
    std::string next_question(std::chrono::milliseconds timeout);
    void reply(std::string_view transaction, nebis_ending ending);
    /// Leaves all current and later questions undecided.
    void close();

private:
    struct Question {
        std::string transaction;
        bool taken = false;
        std::optional<Decision> decision = {};
    };

    std::mutex mutex_;
    std::condition_variable changed_;
    std::list<Question> questions_;  ///< one for each waiting thread
    std::deque<std::string> recorded_;
    bool closed_ = false;
};

}  // namespace nebis::c
