// SPDX-License-Identifier: Apache-2.0
// The part of RecordServer that delays commits, as a synchronous standby does.
#include "record_server.hpp"

#include <algorithm>
#include <utility>

namespace nebis::sim {

void RecordServer::slow_down_commits(Nanos each, Nanos until) {
    commit_time_ = each;
    slow_until_ = until;
}

void RecordServer::stall_commits(Nanos until) { stalled_until_ = std::max(stalled_until_, until); }

void RecordServer::end_slow_commits() {
    slow_until_ = stalled_until_ = 0;
    while (!waiting_.empty()) complete(waiting_.begin()->first);
}

Nanos RecordServer::end_of_commit() const {
    const Nanos now = Schedule::the().now();
    return std::max(stalled_until_, now < slow_until_ ? now + commit_time_ : now);
}

void RecordServer::write(std::string_view trace_id, const Row* before, Row row) {
    if (end_of_commit() == Schedule::the().now()) return keep(trace_id, before, std::move(row));
    uncommitted_.emplace(trace_id, std::move(row));
}

void RecordServer::commit_batch(Node node, std::function<void()> done) {
    if (uncommitted_.empty()) return done();
    const Nanos now = Schedule::the().now();
    const Transaction transaction = ++last_;
    for (const auto& [trace_id, row] : uncommitted_) {
        locks_.emplace(trace_id, transaction);
        evidence_.befell(trace_id, now, end_of_commit());
    }
    evidence_.befell(node, now, end_of_commit());
    waiting_[transaction] = {now, std::exchange(uncommitted_, {}), std::move(done)};
    Schedule::the().at(end_of_commit(), [this, transaction] { complete(transaction); });
}

void RecordServer::complete(Transaction transaction) {
    auto commit = waiting_.extract(transaction);
    if (!commit) return;
    for (auto& [trace_id, row] : commit.mapped().rows) {
        locks_.erase(trace_id);
        const auto before = rows_.find(trace_id);
        keep(trace_id, before == rows_.end() ? nullptr : &before->second, std::move(row));
    }
    commit.mapped().done();
}

std::vector<Nanos> RecordServer::waiting_commits() const {
    std::vector<Nanos> starts;
    starts.reserve(waiting_.size());
    for (const auto& [transaction, commit] : waiting_) starts.push_back(commit.since);
    return starts;
}

std::shared_ptr<const void> RecordServer::open_session(Node node) {
    evidence_.most_sessions = std::max(evidence_.most_sessions, ++sessions_[node]);
    return {this, [node](RecordServer* server) { --server->sessions_[node]; }};
}

}  // namespace nebis::sim
