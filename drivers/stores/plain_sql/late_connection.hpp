// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/plain_sql.hpp"
#include "toolkit/session_watch.hpp"

#include <utility>

namespace nebis::plain_sql {

/// A connection whose statements go on after their caller has stopped waiting. If they succeed after all, the host gets
/// it back in working order, because a full server would give no other.
class LateConnection final : public driver::SessionWatch::Unanswered {
public:
    /// `rollback` ends the transaction that the statements leave open, if they do.
    LateConnection(std::unique_ptr<Connection>&& connection, std::vector<SqlStatement> rollback,
                   bool marks_transactions)
        : connection_(std::move(connection)), rollback_(std::move(rollback)), marks_transactions_(marks_transactions) {}
    ~LateConnection() override {
        const Replies result = connection_->resume(std::nullopt);
        if (result.running ? has_ended_ : (result.failure || !roll_back())) connection_->discard();
    }
    LateConnection(const LateConnection&) = delete;
    LateConnection& operator=(const LateConnection&) = delete;

    bool has_reply() noexcept override { return !connection_->resume(std::chrono::steady_clock::now()).running; }
    void has_ended() noexcept override { has_ended_ = true; }

private:
    bool roll_back() {
        if (rollback_.empty()) return true;
        const Deadline deadline = std::chrono::steady_clock::now() + std::chrono::seconds(1);
        const Replies result = marks_transactions_ ? connection_->run_in_transaction(rollback_, true, deadline)
                                                   : connection_->run(rollback_, deadline);
        return !result.failure;
    }

    std::unique_ptr<Connection> connection_;
    std::vector<SqlStatement> rollback_;
    bool marks_transactions_;
    bool has_ended_ = false;
};

}  // namespace nebis::plain_sql
