// SPDX-License-Identifier: Apache-2.0
#include "schema/checks.hpp"

#include "schema/catalogue.hpp"
#include "sql/archive_options.hpp"

#include <algorithm>

namespace nebis::plain_sql {
namespace {

using Warnings = std::vector<std::string>;

constexpr const char* failover_warning =
    "records may be acknowledged before a replica has them: a failover can lose the latest records, and their requests "
    "then run again; ";

void check_innodb_commits(Transaction& transaction) {
    const Row settings = transaction
                             .query(
                                 "SELECT @@innodb_flush_log_at_trx_commit, IF(@@log_bin, @@sync_binlog, 1), "
                                 "@@log_bin AND @@binlog_format = 'STATEMENT'")
                             .at(0);
    const auto require_one = [&](const std::string& name, const Value& value) {
        if (number_of(value) != 1 && transaction.database().options.require_durable_commits)
            fail(driver::schema_error(
                "the server can lose committed transactions in a crash",
                name + " is " + std::to_string(number_of(value)), "mysql-not-durable",
                "set it to 1, or set `require-durable-commits: false` if requests may run twice after a crash"));
    };
    require_one("innodb_flush_log_at_trx_commit", settings.at(0));
    require_one("sync_binlog", settings.at(1));
    constexpr int statement_based_replication = 1665;
    if (number_of(settings.at(2)) != 0) fail(error_of(transaction.dialect(), {{}, statement_based_replication, {}}));
}

struct Replication {
    bool follows = false, has_replicas = false;
};

/// MySQL shows this only to users with the replication privileges. Without them, the server counts as a primary.
Replication read_replication(Transaction& transaction) {
    if (transaction.dialect().is(Product::mariadb)) {
        const Rows status =
            transaction.query("SHOW GLOBAL STATUS WHERE Variable_name IN ('Slave_running', 'Slaves_connected')");
        return {value_named(status, "Slave_running") == "ON", value_named(status, "Slaves_connected") != "0"};
    }
    constexpr std::size_t receiver_running = 10, applier_running = 11;
    const auto runs = [](const Row& row) {
        return row.at(receiver_running).bytes == "Yes" && row.at(applier_running).bytes == "Yes";
    };
    const auto shown = catching([&] {
        return Replication{std::ranges::any_of(transaction.query("SHOW REPLICA STATUS"), runs),
                           !transaction.query("SHOW REPLICAS").empty()};
    });
    return !shown && shown.error().kind() == ErrorKind::misconfigured ? Replication{} : shown.value();
}

bool waits_for_replica(const Rows& variables, const std::string& source, const std::string& replica) {
    constexpr std::uint64_t day_millis = 86'400'000;
    const auto setting = [&](const std::string& name) {
        return value_named(variables, "rpl_semi_sync_" + source + "_" + name);
    };
    return setting("enabled") == "ON" && setting("wait_point") == "AFTER_SYNC" &&
           setting("wait_no_" + replica) != "OFF" &&
           base::parse_number<std::uint64_t>(setting("timeout")).value_or(0) >= day_millis;
}

Warnings check_innodb(Transaction& transaction) {
    check_innodb_commits(transaction);
    const Replication replication = read_replication(transaction);
    // Two servers that follow each other both count as primaries.
    if (replication.follows && !replication.has_replicas && !transaction.dialect().galera &&
        !transaction.database().options.allow_writable_replica)
        fail(
            driver::schema_error("the server is a replica of another server", {}, "mysql-readonly",
                                 "connect to the primary; if this server is the primary for the record tables and only "
                                 "replicates other data, set `allow-writable-replica: true`"));
    const Rows variables = transaction.query("SHOW GLOBAL VARIABLES LIKE 'rpl_semi_sync%'");
    const bool has_plugin = transaction.dialect().is(Product::mysql) && !variables.empty();
    if (!(replication.has_replicas || has_plugin) || waits_for_replica(variables, "master", "slave") ||
        waits_for_replica(variables, "source", "replica"))
        return {};
    return {
        failover_warning +
        std::string("use semi-synchronous replication with the wait point AFTER_SYNC and a timeout of a day or more")};
}

Warnings check_postgres(Transaction& transaction) {
    const Row facts = transaction
                          .query(
                              "SELECT (current_setting('synchronous_standby_names') = '' AND EXISTS (SELECT FROM "
                              "pg_stat_replication))::int4, current_setting('fsync')")
                          .at(0);
    Warnings warnings;
    if (number_of(facts.at(0)) != 0)
        warnings.push_back(failover_warning + std::string("set `synchronous_standby_names`"));
    if (facts.at(1).bytes == "off")
        warnings.emplace_back(
            "the PostgreSQL server runs with `fsync=off`: a power failure or a crash of its host can lose records, and "
            "their requests then run again; set `fsync=on`");
    return warnings;
}

Warnings check_h2(Transaction& transaction) {
    const Dialect& dialect = transaction.dialect();
    if (dialect.persistence == Persistence::none)
        return {
            "the H2 database is in memory: a restart loses all records, and their requests then run again; outside "
            "tests, use a file, such as `jdbc:h2:./data`"};
    if (dialect.persistence == Persistence::delayed && transaction.database().options.require_durable_commits)
        fail(driver::schema_error("H2 can lose committed transactions in a crash", "this user may not sync its file",
                                  "h2-not-durable",
                                  "run `ALTER USER <name> ADMIN TRUE`, or set `require-durable-commits: false` if "
                                  "requests may run twice after a crash"));
    return {};
}

/// Runs statements that need each privilege and change no row.
void check_privileges(Transaction& transaction) {
    const Dialect& dialect = transaction.dialect();
    const auto probe = [&](const std::string& name, const std::string& columns, const std::string& updated,
                           bool deletes) {
        const std::string table = dialect.quoted(name);
        transaction.prepare("INSERT INTO " + table + " (" + columns + ") SELECT " + columns + " FROM " + table +
                            " WHERE 1 = 0");
        if (!updated.empty())
            transaction.prepare("UPDATE " + table + " SET " + updated + " = " + updated + " WHERE 1 = 0");
        if (deletes) transaction.prepare("DELETE FROM " + table + " WHERE 1 = 0");
    };
    const Database& database = transaction.database();
    probe(database.table, record_columns, "version", true);
    if (database.options.archive.enabled)
        probe(driver::archive_of(database.table), record_columns, dialect.is(Product::postgres) ? "" : "version", true);
    probe("idempotent_key_rule", "operation, digest, update_time", "digest", false);
    probe("idempotent_meta", "name, " + dialect.quoted("value"), dialect.quoted("value"), false);
    // A lock that a backup or an ALTER TABLE holds says nothing about privileges.
    if (const auto probed = catching([&] { transaction.flush(); }); !probed && !is_locked(probed.error()))
        fail(probed.error());
}

}  // namespace

std::vector<std::string> check_server(Transaction& transaction) {
    constexpr StoreMillis year_2020 = 1'577'836'800'000;
    const Dialect& dialect = transaction.dialect();
    if (clock_of_primary(transaction) < year_2020)
        fail(driver::clock_not_set("the " + dialect.title() + " server's", dialect.code("clock").c_str()));
    if (dialect.innodb()) return check_innodb(transaction);
    if (dialect.is(Product::postgres)) return check_postgres(transaction);
    return dialect.is(Product::h2) ? check_h2(transaction) : Warnings{};
}

void check_tables(Transaction& transaction) {
    const Dialect& dialect = transaction.dialect();
    const Catalogue catalogue = read_catalogue(transaction);
    // The server's own error tells a missing table from a missing privilege.
    for (const std::string& table : {transaction.database().table, std::string("idempotent_meta")})
        if (!catalogue.tables.contains(table))
            transaction.query("SELECT 1 FROM " + dialect.quoted(table) + " WHERE 1 = 0");
    driver::check_versions(catalogue.versions, dialect.code("schema-version").c_str()).value();
    if (auto difference = first_difference(transaction)) fail(*std::move(difference));
    check_privileges(transaction);
}

}  // namespace nebis::plain_sql
