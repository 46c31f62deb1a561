// SPDX-License-Identifier: Apache-2.0
#include "base/failpoint.hpp"
#include "runtime/attempt/host_transaction.hpp"
#include "sql/atomic_reports.hpp"
#include "sql/borrowed/rules.hpp"

namespace nebis::driver::borrowed {
namespace {

using MakeTransaction = std::function<std::unique_ptr<AsyncSqlTransaction>()>;

/// One attempt in a non-blocking transaction. The pending callback keeps it alive.
class AsyncAttempt : public std::enable_shared_from_this<AsyncAttempt> {
public:
    explicit AsyncAttempt(std::shared_ptr<runtime::HostTransaction> attempt) : attempt_(std::move(attempt)) {}
    ~AsyncAttempt() {
        if (attempt_)
            end(statement_failed(phase_, std::make_exception_ptr(std::runtime_error("the library did not call back"))));
    }

    void start(const MakeTransaction& make) {
        guarded([&] {
            transaction_ = make();
            transaction()->begin(then(&AsyncAttempt::guard));
        });
    }

private:
    using Next = void (AsyncAttempt::*)();

    void guard() { execute_on_postgres(forbid_commit, &AsyncAttempt::run_body); }

    void run_body() {
        attempt_->start_handler(transaction_->handle(), [self = shared_from_this()](std::optional<Response> response,
                                                                                    const std::exception_ptr& failure) {
            self->attempt_->handler_ended();
            if (failure) return self->end(body_failed(self->attempt_->claim(), failure));
            self->response_ = *std::move(response);
            self->guarded([&] { self->check(); });
        });
    }

    void check() {
        base::failpoint("before-finish");
        phase_ = Phase::check;
        execute_on_postgres(allow_commit, &AsyncAttempt::finish);
    }

    void finish() {
        phase_ = Phase::finish;
        const auto statement = finish_statement(attempt_->execution(), response_);
        if (!statement) return end(ended(AtomicReport::Kind::rolled_back, statement.error()));
        if (!*statement) return commit();
        std::vector<std::string> parameters;
        std::string sql = sql_text(**statement, attempt_->claim(), &parameters);
        transaction()->execute(std::move(sql), std::move(parameters), then(&AsyncAttempt::commit_if_finished));
    }

    void commit_if_finished() { changed_rows_ == 1 ? commit() : end(no_row_changed(attempt_->execution())); }

    void commit() {
        phase_ = Phase::commit;
        transaction()->commit(then(&AsyncAttempt::succeed));
    }

    void succeed() { end(committed(std::move(response_))); }

    void end(AtomicReport report) {
        transaction_.reset();
        if (attempt_) std::exchange(attempt_, nullptr)->end(std::move(report));
    }

    void execute_on_postgres(const char* sql, Next next) {
        is_postgres(attempt_->claim()) ? transaction()->execute(sql, {}, then(next)) : (this->*next)();
    }

    AsyncSqlTransaction::Done then(Next next) {
        return [self = shared_from_this(), next](const std::exception_ptr& failure, std::int64_t changed_rows) {
            if (failure) return self->end(statement_failed(self->phase_, failure));
            self->changed_rows_ = changed_rows;
            self->guarded([&] { ((*self).*next)(); });
        };
    }

    template <class Work>
    void guarded(const Work& work) try {
        work();
    } catch (const std::exception&) {
        end(statement_failed(phase_, std::current_exception()));
    }

    /// A copy, because the attempt may end before a call of the transaction has returned.
    std::shared_ptr<AsyncSqlTransaction> transaction() const { return transaction_; }

    std::shared_ptr<runtime::HostTransaction> attempt_;
    std::shared_ptr<AsyncSqlTransaction> transaction_;
    Response response_;
    std::int64_t changed_rows_ = 0;
    Phase phase_ = Phase::begin;
};

class AsyncRunner final : public runtime::HostRunner {
public:
    explicit AsyncRunner(MakeTransaction make) : make_(std::move(make)) {}

    void adopt(std::shared_ptr<runtime::HostTransaction> attempt) noexcept override {
        std::shared_ptr<AsyncAttempt> made;
        try {
            made = std::make_shared<AsyncAttempt>(attempt);
        } catch (const std::bad_alloc&) {
            return attempt->end(ended(AtomicReport::Kind::rolled_back, Error(ErrorKind::overloaded, "out of memory")));
        }
        made->start(make_);
    }
    bool serves(const Store& store) const noexcept override { return supports(store); }
    bool can_claim() const noexcept override { return false; }

private:
    MakeTransaction make_;
};

}  // namespace
}  // namespace nebis::driver::borrowed

std::shared_ptr<nebis::TransactionRunner> nebis::async_sql_runner(
    std::function<std::unique_ptr<AsyncSqlTransaction>()> make) {
    return std::make_shared<driver::borrowed::AsyncRunner>(std::move(make));
}
