// SPDX-License-Identifier: Apache-2.0
#include "transaction.hpp"

#include "base/digest.hpp"
#include "client/errors.hpp"
#include "idle_timeout.hpp"
#include "requests.hpp"
#include "sql/atomic_reports.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace nebis::mysql {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr std::size_t savepoint_digits = 16;

/// Reads the session's counters of statements that would have ended the transaction. The runner sends none of them, so
/// a count reveals the body's statement even if the body ignored the refusal. CREATE and DROP TABLE are checked only on
/// MariaDB, because MySQL's counters include temporary tables. The query scans all counters and takes about 0.3 ms,
/// which can be longer than a commit.
constexpr std::string_view attempts_to_end =
    "SHOW SESSION STATUS WHERE Variable_name IN ('Com_begin','Com_commit','Com_rollback','Com_truncate',"
    "'Com_alter_table','Com_create_index','Com_drop_index','Com_rename_table','Com_lock_tables'/*M!,'Com_create_table',"
    "'Com_drop_table'*/)";

bool has_code(const Error& error, std::string_view code) { return error.code() == code; }

/// True if this server error proves that the COMMIT did not happen.
bool surely_failed(const Error& error) {
    constexpr std::array<std::string_view, 5> codes{"mysql-certification", "mysql-deadlock", "mysql-rolled-back",
                                                    "mysql-lock-timeout", "mysql-1399"};
    return std::find(codes.begin(), codes.end(), error.code()) != codes.end();
}

}  // namespace

Transaction::Transaction(Connection& connection, const Options& options, const Owner& owner)
    : connection_(connection), options_(options) {
    const std::string digits = base::to_hex(owner.bytes);
    // The connection id keeps the name unique while the server still has an earlier transaction of the same owner.
    name_ = "'nebis-" + digits + "','" + std::to_string(connection.number()) + "'";
    savepoint_ = "nebis_" + digits.substr(0, savepoint_digits);
}

void Transaction::write_named(Script& script, std::string_view verb, std::string_view rest) const {
    script.open(verb).sql(name_).sql(rest).close();
}

void Transaction::write_ours(Script& script, bool for_writing, const CommitLocks& locks) const {
    if (!connection_.lent_for_rows_only())
        for (const std::string& reset : connection_.resets()) script.statement(reset);
    script.open(
        "SET sql_mode='STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION',innodb_lock_wait_timeout=1,lock_wait_timeout=1"
        "/*!80000 ,max_execution_time=0*//*M!,max_statement_time=");
    script.seconds(options_.statement_timeout).sql("*/,@ms=").sql(server_micros).sql(" DIV 1000");
    if (for_writing) script.sql(",").sql(only_if_writable);
    locks.write_assignment(script);
    script.close();
}

void Transaction::write_start(Script& script) const { write_named(script, "XA START "); }

void Transaction::write_body(Script& script, milliseconds left) const {
    const milliseconds longest = std::max(left, milliseconds(1));
    const auto whole = std::chrono::ceil<seconds>(longest).count();
    script.open("SET sql_mode=@@global.sql_mode,innodb_lock_wait_timeout=").number(whole);
    script.sql(",lock_wait_timeout=").number(whole).sql(",").sql(while_holding).sql(",").sql(only_if_writable);
    // Each server executes only its own comment. MySQL limits only the time of a SELECT.
    script.sql("/*!80000 ,max_execution_time=").number(longest.count());
    script.sql("*//*M!,max_statement_time=").seconds(longest).sql("*/").close();
    script.open("SAVEPOINT ").sql(savepoint_).close();
}

void Transaction::write_after_body(Script& script, const CommitLocks& locks) const {
    script.open("RELEASE SAVEPOINT ").sql(savepoint_).close();
    write_ours(script, true, locks);
}

void Transaction::write_question(Script& script) {
    question_.reset();
    if (!connection_.lent_for_rows_only()) question_ = script.statement(attempts_to_end);
}

bool Transaction::body_tried_to_end_it(const Answers& answers) const {
    if (!question_) return false;
    const Answer& counters = answers[*question_];
    for (std::size_t row = 0; row < counters.size(); ++row)
        if (counters.number(row, 1) != 0) return true;
    return false;
}

void Transaction::write_end(Script& script) {
    write_question(script);
    if (question_) script.open("SELECT '").sql(savepoint_).sql("'").close();  // the marker for `answers_match`
    write_named(script, "XA END ");
}

// If the body left an answer unread, that answer is read instead of the script's. A statement on rows has a single
// result, so the count reveals it. Any other may have as many results as the script, which the marker reveals.
bool Transaction::answers_match(const Answers& answers, const Script& script) const {
    if (answers.size() != script.statements()) return false;
    if (!question_) return true;
    const Answer& marker = answers[*question_ + 1];
    return marker.size() == 1 && marker.bytes(0, 0) == savepoint_;
}

std::optional<Error> Transaction::fault_in(const Result<Answers>& answers, const Script& script, Deadline deadline) {
    if (!answers) {
        // Error 1305 means that the savepoint is gone, because the transaction was rolled back or ended.
        if (!has_code(answers.error(), "mysql-1305")) return surely_not_applied(answers.error());
        state_ = State::idle;
        return why_it_ended(deadline);
    }
    if (!answers_match(*answers, script)) {
        connection_.spend();
        return driver::body_left_it_unusable();
    }
    state_ = State::idle;
    if (body_tried_to_end_it(*answers)) return driver::body_ended_it();
    return {};
}

Result<void> Transaction::commit(Deadline deadline) {
    state_ = State::over;
    Script script;
    write_named(script, "XA COMMIT ", " ONE PHASE");
    script.decided();
    write_release(script);
    auto done = connection_.run(script, deadline);
    if (done) return {};
    Error error = std::move(done).error();
    if (has_code(error, "mysql-slow") || surely_failed(error)) {
        // The commit was not sent because the deadline had passed, or the server refused it. The caller rolls back.
        state_ = State::idle;
        reusable_ = false;
        check_last_statement(deadline);
        return error;
    }
    connection_.spend();
    if (error.kind() == ErrorKind::maybe_applied) return error;
    return Error(ErrorKind::maybe_applied, error.message(), error.detail(), error.hint()).with_code(error.code());
}

void Transaction::roll_back(Deadline deadline) {
    if (!connection_.usable()) return connection_.spend();
    Script script;
    if (state_ == State::active) write_named(script, "XA END ");
    if (state_ != State::over) write_named(script, "XA ROLLBACK ");
    write_release(script);
    write_ours(script, false);
    write_question(script);
    auto done = connection_.run(script, deadline);
    if (!done && state_ == State::active) {
        // After a deadlock XA END fails, because the transaction has already ended. Retry with XA ROLLBACK alone.
        state_ = State::idle;
        return roll_back(deadline);
    }
    if (!reusable_ || !done || done->size() != script.statements() || body_tried_to_end_it(*done)) connection_.spend();
}

void Transaction::note_warnings(const Answer& warnings) noexcept {
    constexpr std::int64_t not_complete_rollback = 1196;
    for (std::size_t row = 0; row < warnings.size(); ++row)
        if (warnings.columns() > 1 && warnings.number(row, 1) == not_complete_rollback) incomplete_ = true;
}

void Transaction::check_last_statement(Deadline deadline) {
    if (!connection_.last_statement_failed() || !connection_.usable()) return;
    if (const auto warnings = connection_.query("SHOW WARNINGS", deadline)) note_warnings(*warnings);
}

bool Transaction::run_rollback(Script& script, Deadline deadline) {
    if (!connection_.usable()) return false;
    const auto warnings = script.statement("SHOW WARNINGS");
    write_ours(script, false);
    const auto answers = connection_.run(script, deadline);
    if (!answers) return false;
    if (answers->size() != script.statements()) {  // the body left an answer unread
        connection_.spend();
        return false;
    }
    note_warnings((*answers)[warnings]);
    return true;
}

bool Transaction::undo_body(Deadline deadline) {
    if (state_ != State::active) return false;
    Script script;
    script.open("ROLLBACK TO SAVEPOINT ").sql(savepoint_).close();
    return run_rollback(script, deadline);
}

Error Transaction::why_it_ended(Deadline deadline) {
    if (abandon(deadline)) return driver::body_ignored_an_error();
    if (connection_.body_may_have_named_transaction()) return driver::body_ended_it();
    // Group Replication aborts a transaction that conflicts with one from another member.
    return rolled_back_by_server();
}

bool Transaction::abandon(Deadline deadline) {
    if (state_ == State::over) return true;
    // This fails after a deadlock, which has ended the transaction already.
    if (state_ == State::active && connection_.usable()) (void)connection_.query("XA END " + name_, deadline);
    state_ = State::over;
    Script script;
    write_named(script, "XA ROLLBACK ");
    if (run_rollback(script, deadline)) return true;
    reusable_ = false;
    return false;
}

}  // namespace nebis::mysql
