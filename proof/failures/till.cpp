// SPDX-License-Identifier: Apache-2.0
#include "till.hpp"

#include "scarce_memory.hpp"
#include "sql/atomic_reports.hpp"

#include <stdexcept>
#include <utility>

namespace nebis::proof {
namespace {

using Kind = AtomicReport::Kind;

std::string id_of(const Execution& execution) { return "tx-" + std::to_string(execution.fencing_token()); }

}  // namespace

int Till::payments(const std::string& key) const {
    const std::lock_guard lock(mutex_);
    const auto place = payments_.find(key);
    return place == payments_.end() ? 0 : place->second;
}

void Till::pay(const Basket& keys) {
    const std::lock_guard lock(mutex_);
    for (const auto& key : keys) ++payments_[key];
}

// ---- record and payment in one transaction

/// The memory store has no transactions: what was claimed in one that is rolled back is marked as failed, which is as
/// good as not being there.
class Till::Runner final : public TransactionRunner {
public:
    Runner(std::shared_ptr<Till> till, std::shared_ptr<Trouble> trouble)
        : till_(std::move(till)), trouble_(std::move(trouble)) {}

    AtomicReport run(const AtomicClaim& claim, Execution& execution, const Body& body, Deadline deadline) override {
        std::uint64_t version = claim.version;
        if (auto refused = open(claim, execution, version, deadline)) return *std::move(refused);
        Basket keys;
        auto [report, threw] = driver::run_body(body, &keys);
        const Plenty plenty;
        if (threw) {
            report.kind = Kind::rolled_back;
            if (claim.inside) (void)end(claim, version, RecordStatus::fail, {}, deadline);
            return report;
        }
        const auto lost = trouble_->next("commit");
        if (lost && lost != Trouble::Kind::lost_reply) {
            if (claim.inside) (void)end(claim, version, RecordStatus::fail, {}, deadline);
        } else if (!end(claim, version, report.status, report.response, deadline)) {
            return driver::ended(Kind::fenced_off);
        } else if (report.status == RecordStatus::success) {
            till_->pay(keys);
        }
        if (lost == Trouble::Kind::refused) return driver::not_committed(std::move(report), error_of(*lost));
        if (lost) return driver::ended(Kind::ambiguous, error_of(*lost));
        report.kind = Kind::committed;
        return report;
    }

    bool serves(const Store&) const noexcept override { return true; }

private:
    /// An answer: the body must not run.
    std::optional<AtomicReport> open(const AtomicClaim& claim, Execution& execution, std::uint64_t& version,
                                     Deadline deadline) {
        const Plenty plenty;
        if (const auto lost = trouble_->next("transaction")) return driver::ended(Kind::rolled_back, error_of(*lost));
        if (!claim.inside) return {};
        Result<BeginOutcome> begun = Error(ErrorKind::internal, "not set");
        till_->records_->open(deadline).value()->begin({&claim.begin, 1}, {&begun, 1}, deadline);
        if (begun.value().kind != BeginOutcome::Kind::acquired) return driver::found(*begun);
        driver::set_fencing_token(execution, *begun);
        version = begun->version;
        return {};
    }

    /// False: the record isn't this attempt's.
    bool end(const AtomicClaim& claim, std::uint64_t version, RecordStatus status, const Response& response,
             Deadline deadline) {
        const FinishRequest request = driver::end_of(claim, version, status, response);
        Result<FinishOutcome> finished = Error(ErrorKind::internal, "not set");
        till_->records_->open(deadline).value()->finish({&request, 1}, {&finished, 1}, deadline);
        return finished.value().applied;
    }

    const std::shared_ptr<Till> till_;
    const std::shared_ptr<Trouble> trouble_;
};

std::shared_ptr<TransactionRunner> Till::runner(std::shared_ptr<Trouble> trouble) {
    return std::make_shared<Runner>(shared_from_this(), std::move(trouble));
}

// ---- a coordinator's transaction

class Till::Coordinator final : public TransactionHooks {
public:
    Coordinator(std::shared_ptr<Till> till, std::shared_ptr<Trouble> trouble)
        : till_(std::move(till)), trouble_(std::move(trouble)) {}

    Result<std::string> before_transaction(const Execution& execution) override {
        return call(*trouble_, "before", [&]() -> Result<std::string> {
            const std::lock_guard lock(till_->mutex_);
            till_->transactions_[id_of(execution)];
            return id_of(execution);
        });
    }
    Result<void> commit(const std::string& id) override {
        return call(*trouble_, "commit", [&] { return end(id, Transaction::State::committed); });
    }
    Result<void> rollback(const std::string& id) override {
        return call(*trouble_, "rollback", [&] { return end(id, Transaction::State::rolled_back); });
    }
    /// Nobody asks before the attempt's time is over: what is open then never commits.
    Result<Decision> decision(const std::string& id) override {
        return call(*trouble_, "decision", [&]() -> Result<Decision> {
            return end(id, Transaction::State::rolled_back) ? Decision::rolled_back : Decision::committed;
        });
    }

private:
    Result<void> end(const std::string& id, Transaction::State how) {
        const std::lock_guard lock(till_->mutex_);
        Transaction& transaction = till_->transactions_.at(id);
        if (transaction.state == Transaction::State::open) {
            transaction.state = how;
            if (how == Transaction::State::committed)
                for (const auto& key : transaction.keys) ++till_->payments_[key];
        }
        if (transaction.state == how) return {};
        return Error(ErrorKind::rejected_input, "it has ended otherwise");
    }

    const std::shared_ptr<Till> till_;
    const std::shared_ptr<Trouble> trouble_;
};

std::shared_ptr<TransactionHooks> Till::coordinator(std::shared_ptr<Trouble> trouble) {
    return std::make_shared<Coordinator>(shared_from_this(), std::move(trouble));
}

// ---- what came of it

class Till::Resolver final : public OutcomeResolver {
public:
    Resolver(std::shared_ptr<Till> till, std::shared_ptr<Trouble> trouble)
        : till_(std::move(till)), trouble_(std::move(trouble)) {}

    Resolution resolve(const Record&, Deadline) override {
        const Plenty plenty;
        if (trouble_->next("resolve")) throw std::runtime_error("the till doesn't answer");
        if (till_->payments("a") == 0) return {Resolution::Kind::did_not_happen, {}};
        return {Resolution::Kind::happened, receipt_of("a")};
    }

private:
    const std::shared_ptr<Till> till_;
    const std::shared_ptr<Trouble> trouble_;
};

std::shared_ptr<OutcomeResolver> Till::resolver(std::shared_ptr<Trouble> trouble) {
    return std::make_shared<Resolver>(shared_from_this(), std::move(trouble));
}

Handler Till::handler(Mode mode, std::shared_ptr<Trouble> trouble) {
    if (mode == Mode::atomic)
        return Handler::atomic(runner(std::move(trouble)), [](const Request&, void* transaction, Execution& execution) {
            const Plenty plenty;
            static_cast<Basket*>(transaction)->push_back(execution.key());
            return receipt_of(execution.key());
        });
    return Handler([till = shared_from_this(), mode](const Request&, Execution& execution) {
        const Plenty plenty;
        if (mode == Mode::hooked) {
            const std::lock_guard lock(till->mutex_);
            till->transactions_.at(id_of(execution)).keys.push_back(execution.key());
        } else {
            till->pay({execution.key()});
        }
        return receipt_of(execution.key());
    });
}

}  // namespace nebis::proof
