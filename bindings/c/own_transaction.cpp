// SPDX-License-Identifier: Apache-2.0
#include "own_transaction.hpp"

#include "blocking_call.hpp"

#include <algorithm>
#include <utility>

namespace nebis::c {
namespace {

using Stage = BlockingCall::Stage;

constexpr std::chrono::seconds reply_timeout(5);
constexpr std::size_t max_recorded = 16'384;
/// Stored for a transaction that may have committed although the program never gave its id.
constexpr std::string_view never_joined = "(no transaction id)";

Error undecided() { return {ErrorKind::maybe_applied, "it is not known whether the transaction committed"}; }
Error rolled_back() { return {ErrorKind::unavailable, "the transaction was rolled back"}; }
bool is_rollback(nebis_ending ending) { return ending == NEBIS_ROLLED_BACK || ending == NEBIS_NO_ROW_CHANGED; }

}  // namespace

// ---- atomic

void OwnRunner::adopt(std::shared_ptr<runtime::HostTransaction> transaction) noexcept {
    blocking_->begin_atomic(std::move(transaction));
}

bool OwnRunner::serves(const Store& store) const noexcept {
    if (blocking_) return true;  // checked at registration
    try {
        return store.finish_statement({}).has_value();
    } catch (const std::bad_alloc&) {
        return false;
    }
}

// ---- hooked

Result<std::string> OwnCoordinator::before_transaction(const Execution& execution) {
    BlockingCall& blocking = BlockingCall::current();
    if (std::string transaction = blocking.await_transaction(execution); !transaction.empty()) return transaction;
    if (is_rollback(blocking.await_end(Stage::must_roll_back).ending)) return rolled_back();
    return std::string(never_joined);
}

Result<void> OwnCoordinator::commit(const std::string& /*transaction*/) {
    const nebis_ending ending = BlockingCall::current().await_end(Stage::may_commit).ending;
    if (ending == NEBIS_COMMITTED) return {};
    return is_rollback(ending) ? rolled_back() : undecided();
}

Result<void> OwnCoordinator::rollback(const std::string& /*transaction*/) {
    if (is_rollback(BlockingCall::current().await_end(Stage::must_roll_back).ending)) return {};
    return undecided();
}

Result<TransactionHooks::Decision> OwnCoordinator::decision(const std::string& transaction) {
    if (transaction == never_joined) return Decision::undecided;
    std::unique_lock lock(mutex_);
    const auto question = questions_.insert(questions_.end(), {transaction});
    changed_.notify_all();
    changed_.wait_for(lock, reply_timeout, [&] { return question->decision || closed_; });
    const Decision decided = question->decision.value_or(Decision::undecided);
    questions_.erase(question);
    return decided;
}

void OwnCoordinator::recorded(std::string_view transaction) noexcept {
    try {
        const std::lock_guard lock(mutex_);
        if (recorded_.size() == max_recorded) recorded_.pop_front();
        recorded_.emplace_back(transaction);
    } catch (const std::bad_alloc&) {  // the program keeps its evidence, which is harmless
    }
}

std::string OwnCoordinator::next_recorded() {
    const std::lock_guard lock(mutex_);
    if (recorded_.empty()) return {};
    std::string transaction = std::move(recorded_.front());
    recorded_.pop_front();
    return transaction;
}

std::string OwnCoordinator::next_question(std::chrono::milliseconds timeout) {
    std::unique_lock lock(mutex_);
    const auto first_open = [this] {
        return std::find_if(questions_.begin(), questions_.end(),
                            [](const Question& one) { return !one.taken && !one.decision; });
    };
    if (!changed_.wait_for(lock, timeout, [&] { return first_open() != questions_.end(); })) return {};
    const auto question = first_open();
    question->taken = true;
    return question->transaction;
}

void OwnCoordinator::reply(std::string_view transaction, nebis_ending ending) {
    const Decision decided = ending == NEBIS_COMMITTED ? Decision::committed
                             : is_rollback(ending)     ? Decision::rolled_back
                                                       : Decision::undecided;
    const std::lock_guard lock(mutex_);
    for (Question& question : questions_)
        if (question.transaction == transaction) question.decision = decided;
    changed_.notify_all();
}

void OwnCoordinator::close() {
    const std::lock_guard lock(mutex_);
    closed_ = true;
    changed_.notify_all();
}

}  // namespace nebis::c
