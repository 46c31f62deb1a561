// SPDX-License-Identifier: Apache-2.0
#include "transaction.hpp"

#include "late_connection.hpp"
#include "sql/key_index.hpp"
#include "sql/store_errors.hpp"

#include <algorithm>
#include <utility>

namespace nebis::plain_sql {
namespace {

/// A rollback may run this long past the deadline. Closing connections instead would add load to a slow server.
constexpr std::chrono::milliseconds rollback_grace{100};
constexpr std::size_t packet_overhead = 64;
constexpr int opening_tries = 5;

void check_deadline(Deadline deadline) {
    if (std::chrono::steady_clock::now() >= base::ServerWait::extended(deadline))
        fail(Error(ErrorKind::unavailable, "the database did not reply before the caller's deadline")
                 .with_code("sql-slow"));
}

driver::SessionWatch::Use use_of(Purpose purpose) {
    return purpose == Purpose::maintenance ? driver::SessionWatch::Use::other : driver::SessionWatch::Use::requests;
}

std::unique_ptr<Connection> borrow_from(Database& database, Purpose purpose, Deadline deadline) {
    if (!table_names.allows(database.table)) fail(table_names.error());
    check_deadline(deadline);
    if (auto admitted = database.watch().admit(use_of(purpose), deadline); !admitted) fail(std::move(admitted).error());
    return database.borrow(purpose, deadline).value();
}

void find_key_index(Dialect& dialect, const std::string& table, Connection& connection, Deadline deadline) {
    const SqlStatement query{driver::key_index_query(table), {}};
    const Replies result = connection.run({&query, 1}, deadline);
    if (result.failure) {
        connection.discard();
        fail(driver::surely_not_applied(error_of(dialect, *result.failure)));
    }
    if (const Rows& rows = result.replies.at(0).rows; !rows.empty()) dialect.key_index = rows[0].at(0).bytes;
}

Dialect dialect_of(Database& database, Connection& connection, Deadline deadline) {
    if (auto known = database.dialect()) return *std::move(known);
    Dialect detected = detect_dialect(connection, deadline).value();
    if (detected.innodb()) find_key_index(detected, database.table, connection, deadline);
    database.set_dialect(detected);
    return detected;
}

}  // namespace

Transaction::Transaction(Database& database, Purpose purpose, Deadline deadline)
    : database_(database),
      purpose_(purpose),
      deadline_(deadline),
      connection_(borrow_from(database, purpose, deadline)),
      dialect_(dialect_of(database, *connection_, deadline)),
      parameters_(dialect_) {}

Transaction::~Transaction() {
    if (!connection_) return;
    if ((state_ == State::open || state_ == State::peeked) && !tidy(rollback_statements())) state_ = State::broken;
    if (state_ == State::broken && connection_) connection_->discard();
}

Statements Transaction::rollback_statements() const {
    // With auto-commit off, the read has begun a transaction.
    if (state_ == State::peeked) return {"ROLLBACK AND NO CHAIN NO RELEASE"};
    return closing_statements(dialect_, "ROLLBACK", lock_names_);
}

bool Transaction::tidy(Statements statements) {
    const Deadline until = std::max<Deadline>(deadline_, std::chrono::steady_clock::now() + rollback_grace);
    return !run(encode(std::move(statements)), true, until).failure;
}

void Transaction::write(std::string sql) {
    wrote_ = true;
    prepare(std::move(sql));
}

void Transaction::flush() {
    if (state_ == State::unopened || !queue_.empty()) send(false);
}

Rows Transaction::query(std::string sql) {
    prepare(std::move(sql));
    return send(false).rows;
}

void Transaction::commit() { send(true); }

// A read syncs too, because it may have seen a commit whose own sync has failed or is still running.
void Transaction::sync_file() {
    const Replies result = run(encode(sync_statements()), true, deadline_);
    if (!result.failure) return;
    state_ = State::broken;
    Error error = unsynced_commit(dialect_, *result.failure);
    fail(wrote_ ? std::move(error) : driver::surely_not_applied(std::move(error)));
}

Rows Transaction::query_and_commit(std::string sql) {
    prepare(std::move(sql));
    return send(true).rows;
}

Rows Transaction::write_returning(std::string sql) {
    write(std::move(sql));
    return send(true).rows;
}

std::size_t Transaction::write_and_commit(const std::string& sql) {
    const bool postgres = dialect_.is(Product::postgres);
    write(postgres ? "WITH written AS (" + sql + " RETURNING 1) SELECT count(*) FROM written" : sql);
    if (joins() && !postgres) prepare("SELECT ROW_COUNT()");
    const Reply reply = send(true);
    return static_cast<std::size_t>(joins() ? number_of(reply.rows.at(0).at(0)) : reply.changed);
}

Rows Transaction::peek(std::string sql) {
    check_deadline(deadline_);
    const std::vector<SqlStatement> encoded = encode({std::move(sql)});
    check_sizes(encoded);
    state_ = State::peeked;
    Replies result = run(encoded, false, deadline_);
    // ProxySQL would send this read to a replica, but ties a session that has set a variable to its present server.
    constexpr int proxy_cannot_route = 9006;
    if (result.failure && result.failure->vendor_code == proxy_cannot_route) {
        Dialect behind_proxy = dialect_;
        behind_proxy.reads_without_settings = false;
        database_.set_dialect(behind_proxy);
    }
    if (result.failure) fail_with(*result.failure, false);
    return std::move(result.replies.at(0).rows);
}

std::size_t Transaction::write_alone(std::string sql) {
    check_deadline(deadline_);
    const Statements statements = around_single_write(dialect_, first_locks_, std::move(sql), lock_names_);
    const std::vector<SqlStatement> encoded = encode(statements);
    check_sizes(encoded);
    const Replies result = run(encoded, true, deadline_);
    state_ = result.failure ? State::broken : State::closed;
    if (!result.failure) return static_cast<std::size_t>(result.replies.at(1).changed);
    // A driver may have repeated the write in a new session, where it changed nothing.
    if (result.replies.size() == 2) fail(unproven_commit(dialect_));
    const bool write_failed = result.replies.size() == 1;
    if (write_failed && error_of(dialect_, *result.failure).kind() != ErrorKind::maybe_applied) {
        if (!tidy({statements.back()})) fail(unproven_commit(dialect_));
        state_ = State::closed;
    }
    fail_with(*result.failure, result.running || (write_failed && result.failure->sent));
}

std::string Transaction::named_lock(const std::string& name, int wait_seconds) {
    lock_names_.push_back(name);
    return "GET_LOCK(" + name + ", " + std::to_string(wait_seconds) + ") <=> 1";
}

std::string Transaction::lock_at_start(std::string locks) {
    first_locks_ = std::move(locks);
    return locks_variable;
}

void Transaction::refuse_read_only() {
    state_ = State::broken;
    fail(read_only_server(dialect_));
}

void Transaction::refuse_changed_session() {
    state_ = State::broken;
    fail(Error(ErrorKind::unavailable, "the connection to " + dialect_.title() + " changed during a transaction")
             .with_code(dialect_.code("lost")));
}

// Galera can acknowledge a COMMIT that lost certification, unless it is a statement of its own.
bool Transaction::joins() const noexcept {
    return dialect_.is(Product::postgres) || (dialect_.is(Product::mariadb) && !dialect_.galera);
}

std::vector<SqlStatement> Transaction::encode(Statements statements) const {
    std::vector<SqlStatement> encoded;
    if (!joins()) {
        for (std::string& sql : statements) encoded.push_back(parameters_.bind(std::move(sql)));
        return encoded;
    }
    std::string joined;
    // MariaDB restores sql_mode at the end of each block.
    if (dialect_.is(Product::mariadb) && state_ == State::open)
        joined = same_session_check(dialect_) + "; SET SESSION sql_mode = " + strict_mode;
    for (const std::string& sql : statements) append_item(joined, sql, "; ");
    if (dialect_.is(Product::mariadb)) joined = "BEGIN NOT ATOMIC " + joined + "; END";
    encoded.push_back(parameters_.bind(std::move(joined)));
    return encoded;
}

void Transaction::check_sizes(std::span<const SqlStatement> statements) const {
    for (const SqlStatement& statement : statements)
        if (dialect_.max_packet != 0 && statement.text.size() + packet_overhead > dialect_.max_packet)
            fail(too_big(dialect_));
}

Replies Transaction::run(std::span<const SqlStatement> statements, bool ends, Deadline deadline) {
    using End = driver::SessionWatch::End;
    if (!connection_) return {{}, Failure{"08003", 0, "an earlier statement is unanswered", false}};
    const auto start = [&](Deadline until) {
        return dialect_.mysql_family() ? connection_->run_in_transaction(statements, ends, until)
                                       : connection_->run(statements, until);
    };
    if (!connection_->can_resume()) return start(deadline);
    if (!dialect_.shows_activity()) {
        Replies result = start(deadline);
        return result.running ? connection_->resume(std::nullopt) : result;
    }
    Replies result;
    const Deadline sent = std::chrono::steady_clock::now();
    const End end = database_.watch().await(sent, deadline, [&](Deadline until) {
        result = result.running ? connection_->resume(until) : start(until);
        return !result.running;
    });
    if (!result.failure) database_.watch().server_has_replied();
    if (end == End::answered) return result;
    if (end == End::dead) return connection_->resume(std::nullopt);
    auto rollback = ends ? std::vector<SqlStatement>() : encode(rollback_statements());
    database_.watch().keep(
        use_of(purpose_), sent,
        std::make_unique<LateConnection>(std::move(connection_), std::move(rollback), dialect_.mysql_family()));
    return result;
}

Reply Transaction::send(bool then_commit) {
    check_deadline(deadline_);
    Statements statements;
    if (state_ == State::unopened)
        statements = opening_statements(dialect_, purpose_, deadline_, first_locks_, parameters_);
    for (std::string& sql : std::exchange(queue_, {})) statements.push_back(std::move(sql));
    const std::size_t queued = statements.size();
    const bool needs_proof = then_commit && wrote_ && dialect_.mysql_family();
    if (needs_proof && !joins()) statements.push_back(same_session_check(dialect_));
    const std::size_t before_commit = statements.size();
    if (then_commit)
        for (std::string& sql : closing_statements(dialect_, "COMMIT", lock_names_))
            statements.push_back(std::move(sql));
    const std::vector<SqlStatement> encoded = encode(std::move(statements));
    check_sizes(encoded);

    Replies result = run(encoded, then_commit, deadline_);
    for (int tries = 1; tries < opening_tries && state_ == State::unopened && should_open_again(dialect_, result);
         ++tries)
        result = run(encoded, then_commit, deadline_);
    const bool committed = then_commit && result.replies.size() > (joins() ? 0 : before_commit);
    if (result.failure && !committed) {
        state_ = State::open;
        fail_with(*result.failure, then_commit && wrote_ && result.failure->sent);
    }
    // A COMMIT also succeeds in a session that has no transaction. The settings can be restored only in the right one.
    if (result.failure && needs_proof) {
        state_ = State::broken;
        fail(unproven_commit(dialect_));
    }
    state_ = result.failure ? State::broken : committed ? State::closed : State::open;
    if (committed && dialect_.persistence == Persistence::by_store) sync_file();
    return queued == 0 ? Reply{} : std::move(result.replies.at(joins() ? 0 : queued - 1));
}

void Transaction::fail_with(const Failure& failure, bool may_have_committed) {
    Error error = error_of(dialect_, failure);
    if (error.kind() == ErrorKind::maybe_applied || error.code().ends_with("-readonly")) state_ = State::broken;
    fail(may_have_committed ? std::move(error) : driver::surely_not_applied(std::move(error)));
}

StoreMillis clock_of_primary(Transaction& transaction) {
    const Row row =
        transaction.query("SELECT " + transaction.dialect().millis() + ", " + transaction.dialect().read_only()).at(0);
    if (number_of(row.at(1)) != 0) transaction.refuse_read_only();
    return number_of(row[0]);
}

}  // namespace nebis::plain_sql
