// SPDX-License-Identifier: Apache-2.0
#include "base/digest.hpp"
#include "base/exception_info.hpp"
#include "base/owner_id.hpp"
#include "sql/atomic_reports.hpp"
#include "sql/borrowed/rules.hpp"

namespace nebis::driver::borrowed {
namespace {

/// The server's own message blames a query that the body has not sent.
std::exception_ptr explained(const std::exception_ptr& failure) {
    const std::string text = base::describe(failure).text;
    if (text.find("SET TRANSACTION ISOLATION LEVEL must") == std::string::npos &&
        text.find("Transaction characteristics can't be changed") == std::string::npos)
        return failure;
    return std::make_exception_ptr(IdempotentException(Error(
        ErrorKind::misconfigured, "an `atomic` body cannot set its isolation level, because its transaction has begun",
        {}, "pass the level as the third argument of `atomic`, such as nebis::Isolation::serializable")));
}

/// From its snapshot, PostgreSQL refuses to update a record that a step has changed since.
constexpr const char* require_read_committed =
    "DO $$ BEGIN IF current_setting('transaction_isolation') NOT LIKE 'read %' THEN RAISE EXCEPTION "
    "'a body that calls steps needs READ COMMITTED; pass nebis::Isolation::read_committed to `atomic`'; END IF; END $$";

/// One attempt on a borrowed connection. Its destructor rolls back what is not committed.
class BlockingAttempt {
public:
    BlockingAttempt(const AtomicClaim& claim, const Execution& execution) : claim_(claim), execution_(execution) {}
    BlockingAttempt(const BlockingAttempt&) = delete;
    BlockingAttempt& operator=(const BlockingAttempt&) = delete;
    ~BlockingAttempt() {
        if (must_roll_back_) roll_back();
    }

    AtomicReport run(const std::function<std::unique_ptr<SqlConnection>()>& borrow, Isolation isolation,
                     const TransactionRunner::Body& body) try {
        begin(borrow(), isolation);
        AtomicReport report = run_body(body, connection_->handle()).report;
        if (!report.failure) return finish(std::move(report.response));
        return undo_body() == TransactionState::left ? body_left(claim_)
                                                     : body_failed(claim_, explained(report.failure));
    } catch (const std::exception&) {
        const TransactionState state = phase_ == Phase::check ? undo_body() : TransactionState::unknown;
        if (state == TransactionState::left) return body_left(claim_);
        if (state == TransactionState::rolled_back) return body_ignored_rollback(claim_);
        return statement_failed(phase_, std::current_exception());
    }

private:
    void begin(std::unique_ptr<SqlConnection> connection, Isolation isolation) {
        if (!connection) throw std::runtime_error("the pool returned no connection");
        connection_ = std::move(connection);
        library_transaction_ = dynamic_cast<SqlTransaction*>(connection_.get());
        if (!is_postgres(claim_)) set_isolation(isolation);  // there it applies to the next transaction
        if (!library_transaction_) {
            // In an XA transaction, MariaDB and MySQL refuse the body's BEGIN, COMMIT, ROLLBACK and DDL.
            if (!is_postgres(claim_)) xa_name_ = "'" + base::to_hex(base::new_owner_id().bytes) + "'";
            connection_->execute(xa_name_.empty() ? "BEGIN" : "XA START " + xa_name_);
            must_roll_back_ = true;
        }
        if (is_postgres(claim_)) set_isolation(isolation);
        if (is_postgres(claim_) && claim_.has_steps && !claim_.unprotected && isolation == Isolation::session)
            connection_->execute(require_read_committed);
        if (is_postgres(claim_)) connection_->execute(forbid_commit);
        connection_->execute("SAVEPOINT nebis_body");
    }

    void set_isolation(Isolation isolation) {
        if (isolation == Isolation::session) return;
        const std::string level = isolation == Isolation::read_committed    ? "READ COMMITTED"
                                  : isolation == Isolation::repeatable_read ? "REPEATABLE READ"
                                                                            : "SERIALIZABLE";
        connection_->execute("SET TRANSACTION ISOLATION LEVEL " + level);
    }

    AtomicReport finish(Response response) {
        phase_ = Phase::check;
        if (connection_->state() != TransactionState::unknown) throw std::runtime_error("the transaction has ended");
        connection_->execute(is_postgres(claim_) ? allow_commit : "RELEASE SAVEPOINT nebis_body");
        phase_ = Phase::finish;
        const auto statement = finish_statement(execution_, response);
        if (!statement) return ended(AtomicReport::Kind::rolled_back, statement.error());
        if (*statement && connection_->execute(sql_text(**statement, claim_, nullptr)) != 1)
            return no_row_changed(execution_);
        if (is_postgres(claim_)) connection_->execute(restore_body_settings);
        if (!xa_name_.empty()) connection_->execute("XA END " + xa_name_);
        phase_ = Phase::commit;
        if (library_transaction_)
            library_transaction_->commit();
        else
            connection_->execute(xa_name_.empty() ? "COMMIT" : "XA COMMIT " + xa_name_ + " ONE PHASE");
        must_roll_back_ = false;
        return committed(std::move(response));
    }

    /// If the connection works but has neither the savepoint nor the XA transaction, the body has left the transaction.
    TransactionState undo_body() {
        if (connection_->state() == TransactionState::left) return TransactionState::left;
        // A deadlock removes the savepoint, but the session keeps its XA transaction.
        if (succeeds("ROLLBACK TO SAVEPOINT nebis_body") || (!xa_name_.empty() && roll_back()))
            return TransactionState::rolled_back;
        if (!succeeds("ROLLBACK")) return connection_->state();
        must_roll_back_ = false;
        return TransactionState::left;
    }

    bool roll_back() {
        must_roll_back_ = false;
        if (!xa_name_.empty()) succeeds("XA END " + xa_name_);  // fails after a deadlock
        return succeeds(xa_name_.empty() ? "ROLLBACK" : "XA ROLLBACK " + xa_name_);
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
    BlockingRunner(std::function<std::unique_ptr<SqlConnection>()> borrow, Isolation isolation)
        : borrow_(std::move(borrow)), isolation_(isolation) {}

    AtomicReport run(const AtomicClaim& claim, Execution& execution, const Body& body, Deadline) override {
        return BlockingAttempt(claim, execution).run(borrow_, isolation_, body);
    }
    bool serves(const Store& store) const noexcept override { return supports(store); }
    bool can_claim() const noexcept override { return false; }
    Result<void> check_steps(const Store& store) const override {
        if (store.name() != "postgres" || isolation_ <= Isolation::read_committed) return {};
        return Error(ErrorKind::misconfigured, "above READ COMMITTED, PostgreSQL cannot then finish the record", {},
                     "pass nebis::Isolation::read_committed, and lock what the body reads with FOR UPDATE");
    }

private:
    std::function<std::unique_ptr<SqlConnection>()> borrow_;
    Isolation isolation_;
};

}  // namespace
}  // namespace nebis::driver::borrowed

std::shared_ptr<nebis::TransactionRunner> nebis::sql_runner(std::function<std::unique_ptr<SqlConnection>()> borrow) {
    return sql_runner(std::move(borrow), Isolation::session);
}

std::shared_ptr<nebis::TransactionRunner> nebis::sql_runner(std::function<std::unique_ptr<SqlConnection>()> borrow,
                                                            Isolation isolation) {
    return std::make_shared<driver::borrowed::BlockingRunner>(std::move(borrow), isolation);
}
