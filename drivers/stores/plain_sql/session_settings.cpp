// SPDX-License-Identifier: Apache-2.0
#include "session_settings.hpp"

#include "rows.hpp"

namespace nebis::plain_sql {
namespace {

struct SessionSetting {
    std::string name, value;
};

/// `wait_timeout` makes the server release the locks of a frozen or unreachable client.
std::vector<SessionSetting> mysql_settings(const Dialect& dialect) {
    std::vector<SessionSetting> all{{"sql_mode", strict_mode},
                                    {"character_set_results", "'utf8mb4'"},
                                    {"innodb_lock_wait_timeout", "1"},
                                    {"wait_timeout", "10"}};
    if (dialect.innodb()) all.insert(all.end(), {{"lock_wait_timeout", "1"}, {"unique_checks", "1"}});
    if (dialect.is(Product::mysql)) all.push_back({"transaction_isolation", "'READ-COMMITTED'"});
    // Only at this level does TiDB lock a key that has no row.
    if (dialect.is(Product::tidb)) all.push_back({"transaction_isolation", "'REPEATABLE-READ'"});
    if (dialect.galera) all.push_back({"wsrep_sync_wait", "1"});
    return all;
}

/// Auto-commit comes first: turning it on ends the transaction of an earlier read, so the isolation applies at once.
std::vector<SessionSetting> auto_commit_settings(const Dialect& dialect) {
    std::vector<SessionSetting> all = mysql_settings(dialect);
    all.insert(all.begin(), {"autocommit", "1"});
    return all;
}

std::string apply_settings(const std::vector<SessionSetting>& settings, const std::string& locks) {
    std::string set;
    for (const SessionSetting& setting : settings)
        append_item(set, "@nebis_" + setting.name + " = @@session." + setting.name + ", SESSION " + setting.name +
                             " = " + setting.value);
    if (!locks.empty()) append_item(set, std::string(locks_variable) + " = " + locks);
    return "SET " + set;
}

std::string restore_settings(const std::vector<SessionSetting>& settings, std::span<const std::string> lock_names) {
    // RELEASE_ALL_LOCKS would also release locks that the application has left on this connection.
    std::string set, releases;
    for (const std::string& name : lock_names) append_item(releases, "RELEASE_LOCK(" + name + ")");
    if (!releases.empty()) set = std::string(locks_variable) + " = CONCAT_WS('-', " + releases + ")";
    for (const SessionSetting& setting : settings)
        append_item(set, "SESSION " + setting.name + " = @nebis_" + setting.name);
    // If a later transaction fails before it has saved the settings, the NULL keeps it from restoring these.
    return "SET " + set + ", @nebis_sql_mode = NULL";
}

Statements open_mysql(const Dialect& dialect, const std::string& locks) {
    const std::string set = apply_settings(mysql_settings(dialect), locks);
    if (dialect.is(Product::mariadb))
        return {set, "SET TRANSACTION ISOLATION LEVEL READ COMMITTED", "START TRANSACTION"};
    return {set, dialect.is(Product::tidb) ? "BEGIN PESSIMISTIC" : "START TRANSACTION"};
}

/// Without the planner settings, a plan that was made for a small table would scan it on each request.
Statements open_postgres(Purpose purpose, Deadline deadline, Parameters& parameters) {
    const bool maintenance = purpose == Purpose::maintenance;
    if (!maintenance) deadline = base::ServerWait::for_server(deadline);
    const SessionSetting settings[] = {
        {"synchronous_commit",
         "CASE current_setting('synchronous_commit') WHEN 'remote_apply' THEN 'remote_apply' ELSE 'on' END"},
        {"statement_timeout", parameters.text(std::to_string(driver::server_timeout(deadline).count()))},
        {"lock_timeout", maintenance ? "'1000'" : "'200'"},
        {"idle_in_transaction_session_timeout", "'10000'"},
        {"plan_cache_mode", maintenance ? "'force_custom_plan'" : "'force_generic_plan'"},
        {"enable_seqscan", "'off'"},
        {"enable_hashjoin", "'off'"},
        {"enable_mergejoin", "'off'"},
        {"jit", "'off'"}};
    std::string calls;
    for (const SessionSetting& setting : settings)
        append_item(calls, "set_config('" + setting.name + "', " + setting.value + ", true)");
    return {"BEGIN ISOLATION LEVEL READ COMMITTED", "SELECT num_nulls(" + calls + ")"};
}

constexpr const char* h2_set_isolation = "SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL ";

Statements open_h2(Purpose purpose) {
    const std::string isolation =
        "(SELECT ISOLATION_LEVEL FROM INFORMATION_SCHEMA.SESSIONS WHERE SESSION_ID = SESSION_ID())";
    return {"SET @nebis_isolation = " + isolation, "SET @nebis_lock_timeout = LOCK_TIMEOUT()",
            purpose == Purpose::maintenance ? "SET LOCK_TIMEOUT 2000" : "SET LOCK_TIMEOUT 50",
            std::string(h2_set_isolation) + "READ COMMITTED", "BEGIN"};
}

}  // namespace

Statements opening_statements(const Dialect& dialect, Purpose purpose, Deadline deadline, const std::string& locks,
                              Parameters& parameters) {
    if (dialect.mysql_family()) return open_mysql(dialect, locks);
    return dialect.is(Product::postgres) ? open_postgres(purpose, deadline, parameters) : open_h2(purpose);
}

// Only INFORMATION_SCHEMA.SESSIONS has the isolation level. H2 fills it from all sessions without a lock, and fails
// with a general error if one of them ends its transaction meanwhile.
bool should_open_again(const Dialect& dialect, const Replies& opening) {
    constexpr int h2_general_error = 50000;
    return dialect.is(Product::h2) && opening.replies.empty() && opening.failure &&
           opening.failure->vendor_code == h2_general_error;
}

// CHECKPOINT does not wait for changes that H2's background writer has already taken. SET stops that writer and waits
// for it. It is repeated because H2 resets the delay when it opens the file, and for each connection whose URL has one.
Statements sync_statements() { return {"CHECKPOINT", "SET WRITE_DELAY 0", "CHECKPOINT SYNC"}; }

std::string same_session_check(const Dialect& dialect) {
    if (dialect.is(Product::mariadb) && !dialect.galera)
        return "IF @nebis_sql_mode IS NULL THEN SIGNAL SQLSTATE '25000' SET MYSQL_ERRNO = 30903; END IF";
    return "SELECT (SELECT 1 UNION ALL SELECT 2 FROM DUAL WHERE @nebis_sql_mode IS NULL)";
}

Statements closing_statements(const Dialect& dialect, const std::string& end, std::span<const std::string> lock_names) {
    if (dialect.is(Product::postgres)) return {end};
    if (dialect.is(Product::h2))
        return {end, "SET LOCK_TIMEOUT @nebis_lock_timeout",
                "EXECUTE IMMEDIATE '" + std::string(h2_set_isolation) + "' || @nebis_isolation",
                "SET @nebis_lock_timeout = NULL", "SET @nebis_isolation = NULL"};
    return {end + " AND NO CHAIN NO RELEASE", restore_settings(mysql_settings(dialect), lock_names)};
}

Statements around_single_write(const Dialect& dialect, const std::string& locks, std::string write,
                               std::span<const std::string> lock_names) {
    const std::vector<SessionSetting> settings = auto_commit_settings(dialect);
    return {apply_settings(settings, locks), std::move(write), restore_settings(settings, lock_names)};
}

}  // namespace nebis::plain_sql
