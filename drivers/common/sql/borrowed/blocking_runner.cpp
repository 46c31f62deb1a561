// SPDX-License-Identifier: Apache-2.0
#include "base/digest.hpp"
#include "base/owner_id.hpp"
#include "sql/atomic_reports.hpp"
#include "sql/borrowed/rules.hpp"

namespace nebis::driver::borrowed {
namespace {

/// One attempt on a borrowed connection. Its destructor rolls back what is not committed.
class BlockingAttempt {
public:
    BlockingAttempt(const AtomicClaim& claim, const Execution& execution) : claim_(claim), execution_(execution) {}
    BlockingAttempt(const BlockingAttempt&) = delete;
    BlockingAttempt& operator=(const BlockingAttempt&) = delete;
    ~BlockingAttempt() {
        if (!must_roll_back_) return;
        if (!xa_name_.empty()) succeeds("XA END " + xa_name_);  // fails after a deadlock
        succeeds(xa_name_.empty() ? "ROLLBACK" : "XA ROLLBACK " + xa_name_);
    }

    AtomicReport run(const std::function<std::unique_ptr<SqlConnection>()>& borrow,
                     const TransactionRunner::Body& body) try {
        begin(borrow());
        AtomicReport report = run_body(body, connection_->handle()).report;
        if (report.failure) return unless_escaped(body_failed(claim_, report.failure));
        return finish(std::move(report.response));
    } catch (const std::exception&) {
        AtomicReport report = statement_failed(phase_, std::current_exception());
        return phase_ == Phase::check ? unless_escaped(std::move(report)) : report;
    }

private:
    void begin(std::unique_ptr<SqlConnection> connection) {
        if (!connection) throw std::runtime_error("the pool returned no connection");
        connection_ = std::move(connection);
        library_transaction_ = dynamic_cast<SqlTransaction*>(connection_.get());
        if (!library_transaction_) {
            // In an XA transaction, MariaDB and MySQL refuse the body's BEGIN, COMMIT, ROLLBACK and DDL.
            if (!is_postgres(claim_)) xa_name_ = "'" + base::to_hex(base::new_owner_id().bytes) + "'";
            connection_->execute(xa_name_.empty() ? "BEGIN" : "XA START " + xa_name_);
            must_roll_back_ = true;
        }
        if (is_postgres(claim_)) connection_->execute(forbid_commit);
        connection_->execute("SAVEPOINT nebis_body");
    }

    AtomicReport finish(Response response) {
        phase_ = Phase::check;
        connection_->execute(is_postgres(claim_) ? allow_commit : "RELEASE SAVEPOINT nebis_body");
        phase_ = Phase::finish;
        const auto statement = finish_statement(execution_, response);
        if (!statement) return ended(AtomicReport::Kind::rolled_back, statement.error());
        if (*statement && connection_->execute(sql_text(**statement, claim_, nullptr)) != 1)
            return no_row_changed(execution_);
        if (!xa_name_.empty()) connection_->execute("XA END " + xa_name_);
        phase_ = Phase::commit;
        if (library_transaction_)
            library_transaction_->commit();
        else
            connection_->execute(xa_name_.empty() ? "COMMIT" : "XA COMMIT " + xa_name_ + " ONE PHASE");
        must_roll_back_ = false;
        return committed(std::move(response));
    }

    /// If the connection works but the savepoint is gone, the body has left the transaction. Its later writes may be
    /// committed.
    AtomicReport unless_escaped(AtomicReport report) {
        if (!xa_name_.empty() || succeeds("ROLLBACK TO SAVEPOINT nebis_body") || !succeeds("ROLLBACK")) return report;
        must_roll_back_ = false;
        report = body_failed(
            claim_,
            std::make_exception_ptr(OutcomeUnknown(
                "the `atomic` body ended its transaction, so its later writes may be committed; leave BEGIN, COMMIT "
                "and ROLLBACK to Nebis")));
        report.error = body_ended_it();
        return report;
    }

    bool succeeds(const std::string& sql) try {
        connection_->execute(sql);
        return true;
    } catch (const std::exception&) {
        return false;
    }

    const AtomicClaim& claim_;
    const Execution& execution_;
    std::unique_ptr<SqlConnection> connection_;
    SqlTransaction* library_transaction_ = nullptr;
    std::string xa_name_;
    Phase phase_ = Phase::begin;
    bool must_roll_back_ = false;
};

class BlockingRunner final : public TransactionRunner {
public:
    explicit BlockingRunner(std::function<std::unique_ptr<SqlConnection>()> borrow) : borrow_(std::move(borrow)) {}

    AtomicReport run(const AtomicClaim& claim, Execution& execution, const Body& body, Deadline) override {
        return BlockingAttempt(claim, execution).run(borrow_, body);
    }
    bool serves(const Store& store) const noexcept override { return supports(store); }
    bool can_claim() const noexcept override { return false; }

private:
    std::function<std::unique_ptr<SqlConnection>()> borrow_;
};

}  // namespace
}  // namespace nebis::driver::borrowed

std::shared_ptr<nebis::TransactionRunner> nebis::sql_runner(std::function<std::unique_ptr<SqlConnection>()> borrow) {
    return std::make_shared<driver::borrowed::BlockingRunner>(std::move(borrow));
}
