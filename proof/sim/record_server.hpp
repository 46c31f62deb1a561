// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "evidence.hpp"
#include "nebis/backlog.hpp"
#include "nebis/store.hpp"
#include "protocol/record_rules.hpp"

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::sim {

/// The database behind the model store: one table, row locks, transactions that outlive whoever began them, a clock of
/// its own. Each call is one step. It keeps the trail that the checker reads.
class RecordServer {
public:
    using Transaction = std::uint64_t;  ///< 0: none

    /// With `writes_journals`, it applies `BeginRequest::journal`.
    explicit RecordServer(Evidence& evidence, bool writes_journals = false)
        : evidence_(evidence), writes_journals_(writes_journals) {}

    protocol::StoreTime time() const;
    StoreMillis now() const { return time().millis; }
    void jump(Nanos by);

    /// `node`: who asks.
    Result<BeginOutcome> begin(const BeginRequest& request, Node node);
    Result<FinishOutcome> finish(const FinishRequest& request);
    RenewOutcome renew(const RenewRequest& request);
    Result<FindOutcome> find(std::string_view trace_id);
    Result<std::vector<Record>> recover(const RecoverRequest& request);
    std::size_t clean(const CleanRequest& request);
    /// Empty: the row is locked.
    std::optional<bool> purge(std::string_view trace_id, std::uint64_t version);
    Backlog backlog() const;
    std::string key_rule(std::string_view operation, std::string_view digest, bool accept);

    std::size_t count(RecordStatus status) const;
    /// When an open record came, went, or became something else.
    Nanos last_change() const noexcept { return last_change_; }
    bool locked(std::string_view trace_id) const { return locks_.contains(trace_id); }
    bool has_steps(std::string_view trace_id) const { return !evidence_.of(trace_id).steps.empty(); }

    // ---- slow commits

    void slow_down_commits(Nanos each, Nanos until);
    void stall_commits(Nanos until);
    /// Completes the commits that are waiting.
    void end_slow_commits();
    /// Commits what `begin`, `finish` and `renew` have written since the last call, and then calls `done`. While the
    /// commit waits, its rows are locked and look unchanged. A restart drops it without calling `done`.
    void commit_batch(Node node, std::function<void()> done);
    /// When each waiting commit began.
    std::vector<Nanos> waiting_commits() const;
    /// Counts as a session of that node until the last copy is destroyed.
    std::shared_ptr<const void> open_session(Node node);

    // ---- transactions of `atomic`

    /// Ends by itself after `idle`: the client may be gone.
    Transaction open(Nanos idle);
    bool is_open(Transaction transaction) const { return open_.contains(transaction); }
    /// Takes the row by compare-and-set. Empty: somebody holds it. False: it isn't that attempt's any more.
    std::optional<bool> lock_mine(Transaction transaction, std::string_view trace_id, std::uint64_t version,
                                  const Owner& owner);
    /// `claim: inside`: judges, and keeps the claimed row for the commit. Empty: somebody holds the key.
    std::optional<Result<BeginOutcome>> claim(Transaction transaction, const BeginRequest& request);
    /// The key is held: what others have committed says what to tell.
    Result<BeginOutcome> seen(const BeginRequest& request);
    /// Record and effect, or neither: false when the transaction had ended, or the record is somebody else's.
    bool commit(Transaction transaction, const FinishRequest& finish, const std::function<void()>& effects);
    /// The effect alone. False: the transaction had ended.
    bool commit(Transaction transaction, const std::function<void()>& effects);
    void roll_back(Transaction transaction);
    /// Its client has ended it, or heard that it had ended. `node`: where that one is.
    void left(Transaction transaction, Node node);
    /// A restart: none of them is left.
    void roll_back_all();
    /// A failover to a replica that hasn't heard of the last moments: what was confirmed meanwhile has never been.
    void forget(Nanos last);

private:
    struct Row {
        protocol::RowHead head;
        std::string operation, instance, request_body, outcome_ref, response;
        StoreMillis create_time = 0;
        Node node = world;  ///< that runs the attempt
    };
    struct Open {
        std::vector<std::string> locked;
        std::optional<Row> claimed;  ///< not committed yet
        Nanos since = 0;             ///< it holds the row of an attempt that had begun before
    };
    using Rows = std::map<std::string, Row, std::less<>>;
    struct Write {
        Nanos at = 0;
        std::string trace_id;
        std::optional<Row> before;
    };

    struct WaitingCommit {
        Nanos since = 0;
        Rows rows;
        std::function<void()> done;
    };

    Nanos end_of_commit() const;
    /// `keep` for a row of a batch, whose commit may be slow.
    void write(std::string_view trace_id, const Row* before, Row row);
    void complete(Transaction transaction);
    Result<Record> record_of(std::string_view trace_id, const Row& row) const;
    Result<BeginOutcome> judge(const BeginRequest& request, Row* row, Row& claimed, bool& acquired);
    void changed(std::string_view trace_id, const Row* before, const Row* after, bool by_operator = false);
    void keep(std::string_view trace_id, const Row* before, Row row, bool by_operator = false);
    /// By the server itself.
    void end(Transaction transaction);
    static proof::RowState state_of(const Row& row);

    Evidence& evidence_;
    const bool writes_journals_;
    Nanos ahead_ = 0;
    Nanos last_change_ = 0;
    Rows rows_;
    std::deque<Write> writes_;  ///< the last ones, as long as a replica may not have them
    std::map<std::string, Transaction, std::less<>> locks_;
    std::map<Transaction, Open> open_;
    struct Ended {
        std::string trace_id;
        Nanos at = 0;
    };
    std::map<Transaction, Ended> ended_;  ///< claims that went with their transactions, unheard by their owners
    Transaction last_ = 0;
    Nanos commit_time_ = 0, slow_until_ = 0, stalled_until_ = 0;
    Rows uncommitted_;  ///< of the current batch
    std::map<Transaction, WaitingCommit> waiting_;
    std::map<Node, std::uint64_t> sessions_;
    std::map<std::string, std::string, std::less<>> rules_;
};

}  // namespace nebis::sim
