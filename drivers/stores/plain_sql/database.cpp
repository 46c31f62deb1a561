// SPDX-License-Identifier: Apache-2.0
#include "database.hpp"

#include "failures.hpp"

#include <utility>

namespace nebis::plain_sql {
namespace {

using Loan = Result<std::unique_ptr<Connection>>;

bool is_connecting(const Loan& loan) { return !loan && loan.error().code() == still_connecting; }

Loan borrow_until(ConnectionSource& source, Purpose purpose, Deadline deadline) {
    for (;;)
        if (Loan loan = source.borrow(purpose, deadline);
            !is_connecting(loan) || std::chrono::steady_clock::now() >= deadline)
            return loan;
}

}  // namespace

// The store holds no spare connection. It borrows one for each question, so that a small pool can still serve requests.
Database::Database(std::shared_ptr<ConnectionSource> connections, Options its_options, std::string its_table)
    : source(std::move(connections)),
      options(its_options),
      table(std::move(its_table)),
      watch_(
          [this](Deadline) -> Result<driver::SessionWatch::Ask> {
              return driver::ask_for_busy_sessions(dialect().value_or(Dialect{}).family(),
                                                   std::bind_front(&Database::query_activity, this));
          },
          true, driver::SessionWatch::Logins::unseen) {}

Result<std::unique_ptr<Connection>> Database::borrow(Purpose purpose, Deadline deadline) {
    const Deadline asked = std::chrono::steady_clock::now();
    Loan loan = source->borrow(purpose, base::ServerWait::extended(deadline));
    if (!is_connecting(loan)) return loan;
    if (const auto known = dialect(); !known || !known->shows_activity())
        return borrow_until(*source, purpose, deadline);
    watch_.await(asked, deadline, [&](Deadline until) {
        loan = borrow_until(*source, purpose, until);
        return loan || std::chrono::steady_clock::now() < until;
    });
    return loan;
}

Result<driver::ActivityRows> Database::query_activity(const std::string& sql, Deadline deadline) const {
    const auto connection = borrow_until(*source, Purpose::renewal, deadline);
    if (!connection) return connection.error();
    const SqlStatement query{sql, {}};
    const Replies result = (*connection)->run({&query, 1}, deadline);
    if (result.failure) {
        Error error = error_of(dialect().value_or(Dialect{}), *result.failure);
        if (error.kind() == ErrorKind::maybe_applied) (*connection)->discard();
        return error;
    }
    driver::ActivityRows rows;
    for (const Row& row : result.replies.at(0).rows)
        rows.push_back({row.at(0).bytes, row.at(1).bytes, row.at(2).bytes});
    return rows;
}

}  // namespace nebis::plain_sql
