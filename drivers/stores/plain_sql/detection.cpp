// SPDX-License-Identifier: Apache-2.0
#include "dialect.hpp"
#include "failures.hpp"
#include "rows.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace nebis::plain_sql {
namespace {

[[noreturn]] void refuse_server(std::string found) {
    fail(
        Error(ErrorKind::misconfigured, "Nebis cannot store records in this database", std::move(found),
              "use at least MySQL 8.0, MariaDB 10.6, PostgreSQL 12, TiDB 7.5, or H2 2.2 in its regular, MySQL, MariaDB "
              "or PostgreSQL mode")
            .with_code("sql-unsupported-server"));
}

/// Compares the first version number at or after `from`.
void require_version(const std::string& text, std::array<int, 2> oldest, std::size_t from = 0) {
    const char* const end = text.data() + text.size();
    const char* next = text.data() + std::min(text.find_first_of("0123456789", from), text.size());
    std::array<int, 2> found{};
    next = std::from_chars(next, end, found[0]).ptr;
    if (next != end) std::from_chars(next + 1, end, found[1]);
    if (found < oldest) refuse_server("its version is " + text);
}

class Detector {
public:
    Detector(Connection& connection, Deadline deadline) : connection_(connection), deadline_(deadline) {}

    Dialect detect() {
        const Rows rows = ask("SELECT version()");
        if (rows.empty()) return h2();
        const std::string& version = rows[0].at(0).bytes;
        const auto has = [&](const char* word) { return version.find(word) != std::string::npos; };
        if (has(" H2 ")) return h2();
        // These speak the protocol of MySQL or PostgreSQL, but lock differently.
        if (std::ranges::any_of(std::array{"CockroachDB", "-YB-", "Greenplum", "OceanBase", "Vitess"}, has))
            refuse_server("it is " + version);
        if (version.starts_with("PostgreSQL")) {
            require_version(version, {12, 0});
            return {Product::postgres};
        }
        if (has("TiDB")) {
            require_version(version, {7, 5}, version.find("TiDB"));
            return with_variables(Product::tidb);
        }
        Dialect dialect = with_variables(has("MariaDB") ? Product::mariadb : Product::mysql);
        if (dialect.innodb()) require_version(version, has("MariaDB") ? std::array{10, 6} : std::array{8, 0});
        return dialect;
    }

private:
    /// Returns no rows if H2 does not know a function.
    Rows ask(const char* sql) {
        constexpr int h2_unknown_function = 90022;
        const SqlStatement statement{sql, {}};
        Replies result = connection_.run({&statement, 1}, deadline_);
        if (!result.failure) return std::move(result.replies.at(0).rows);
        const Failure& failure = *result.failure;
        if (failure.vendor_code == h2_unknown_function) return {};
        // A server that does not understand the query is unsupported. SQL Server has its own SQLSTATE prefix for that.
        if (failure.sqlstate.starts_with("42") || failure.sqlstate.starts_with("S0")) refuse_server(failure.message);
        connection_.discard();
        fail(Error(ErrorKind::unavailable, "the database did not report its version", failure.message)
                 .with_code("sql-connection"));
    }

    Dialect h2() {
        // A user without admin rights sees no other user.
        const Row facts =
            ask("SELECT H2VERSION(), UPPER(SETTING_VALUE), DATABASE_PATH() IS NOT NULL, EXISTS (SELECT 1 FROM "
                "INFORMATION_SCHEMA.USERS WHERE IS_ADMIN) FROM INFORMATION_SCHEMA.SETTINGS WHERE SETTING_NAME = 'MODE'")
                .at(0);
        require_version(facts.at(0).bytes, {2, 2});
        const bool has_file = number_of(facts.at(2)) != 0, is_admin = number_of(facts.at(3)) != 0;
        Dialect dialect{.product = Product::h2, .persistence = Persistence::none};
        if (has_file) dialect.persistence = is_admin ? Persistence::by_store : Persistence::delayed;
        for (const char* mode : {"REGULAR", "LEGACY", "MYSQL", "MARIADB", "POSTGRESQL"})
            if (facts.at(1).bytes == mode) return dialect;
        refuse_server("it is H2 in the mode " + facts.at(1).bytes);
    }

    Dialect with_variables(Product product) {
        const Rows variables =
            ask("SHOW SESSION VARIABLES WHERE Variable_name IN ('max_allowed_packet', 'tidb_txn_mode', "
                "'transaction_isolation', 'wsrep_on', "
                "'wsrep_provider')");
        // TiDB can be configured to report any version.
        Dialect dialect{
            row_named(variables, "tidb_txn_mode") ? Product::tidb : product,
            value_named(variables, "wsrep_on") == "ON" && value_named(variables, "wsrep_provider") != "none",
            base::parse_number<std::size_t>(value_named(variables, "max_allowed_packet")).value_or(0)};
        const std::string isolation = value_named(variables, "transaction_isolation");
        dialect.reads_without_settings = dialect.is(Product::mysql) && !dialect.galera &&
                                         (isolation == "READ-COMMITTED" || isolation == "REPEATABLE-READ");
        return dialect;
    }

    Connection& connection_;
    const Deadline deadline_;
};

}  // namespace

Result<Dialect> detect_dialect(Connection& connection, Deadline deadline) {
    return catching([&] { return Detector(connection, deadline).detect(); });
}

}  // namespace nebis::plain_sql
