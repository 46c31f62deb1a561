// SPDX-License-Identifier: Apache-2.0
#include "client/connection.hpp"
#include "client/errors.hpp"
#include "postgres_store.hpp"
#include "requests.hpp"
#include "schema/schema.hpp"
#include "sql/atomic_reports.hpp"
#include "sql/finish_statement.hpp"

#include <array>
#include <vector>

namespace nebis::postgres {
namespace {

// Whether the current role may finish records in the table $1 of the current search path.
constexpr std::string_view may_write =
    "(has_any_column_privilege(to_regclass($1), 'SELECT') AND has_any_column_privilege(to_regclass($1), "
    "'UPDATE'))::int";
// Reads the isolation level and the settings to restore afterwards, then limits the wait for the record's row.
constexpr std::string_view look_around =
    "SELECT current_setting('transaction_isolation'), current_setting('lock_timeout'), current_setting('role'), "
    "current_setting('search_path'), set_config('lock_timeout', '1000', true), ";
constexpr const char* put_back =
    "SELECT set_config('lock_timeout', $1, true), set_config('role', $2, true), set_config('search_path', $3, true)";
// The caller may have changed these for its own statements. They are reset in this order until the record is found.
constexpr std::array resets{"SELECT set_config('role', NULL, true)", "SELECT set_config('search_path', NULL, true)"};

enum class Format : int { text = 0, binary = 1 };

Result<Rows> ask(PGconn* connection, const char* sql, const Params& params, Format format) {
    std::vector<const char*> values;
    std::vector<int> lengths;
    const std::vector<int> formats(params.values().size(), static_cast<int>(format));
    for (const auto& value : params.values()) {
        values.push_back(value.data());
        lengths.push_back(static_cast<int>(value.size()));
    }
    PGresult* const result = PQexecParams(connection, sql, static_cast<int>(values.size()), nullptr, values.data(),
                                          lengths.data(), formats.data(), static_cast<int>(format));
    if (!result)
        return Error(ErrorKind::unavailable, "the PostgreSQL client library ran out of memory")
            .with_code("postgres-memory");
    Rows rows(result);
    if (PQresultStatus(result) != PGRES_TUPLES_OK) return answered(result);
    return rows;
}

/// Returns whether the record was finished. The match includes its random owner, so no other table's row can match.
Result<bool> write_end(PGconn* transaction, const std::string& table, const Params& name, const Params& row,
                       bool writable) {
    const std::string finish = text_of(Sql::finish_waiting, table);
    bool tried = false;
    for (std::size_t next = 0;; ++next) {
        const bool last = next == resets.size();
        // If no table is writable, write anyway: the server's error gives the reason and aborts the transaction.
        if (writable || (last && !tried)) {
            auto written = ask(transaction, finish.c_str(), row, Format::binary);
            if (!written) return std::move(written).error();
            if (written->size() > 0) return true;
            tried = true;
        }
        if (last) return false;
        if (auto reset = ask(transaction, resets.at(next), Params(), Format::text); !reset)
            return std::move(reset).error();
        auto rights = ask(transaction, ("SELECT " + std::string(may_write)).c_str(), name, Format::text);
        if (!rights) return std::move(rights).error();
        writable = rights->bytes(0, 0) == "1";
    }
}

}  // namespace

std::string_view PostgresStore::hold_mark() const noexcept { return escaped_mark; }

std::optional<SqlStatement> PostgresStore::finish_statement(const FinishRequest& request) const {
    return driver::finish_update(request, '"' + table() + '"',
                                 "CAST(floor(date_part('epoch', statement_timestamp()) * 1000) AS int8)");
}

Result<void> finish_in(const Execution& execution, pg_conn* transaction, const Response& response,
                       const FinishIn& options) {
    const auto how = driver::resolve(options, execution);
    if (!how) return how.error();
    const std::string table(how->table);
    if (!good_table_name(table)) return bad_table_name();
    if (PQtransactionStatus(transaction) != PQTRANS_INTRANS || PQpipelineStatus(transaction) != PQ_PIPELINE_OFF)
        return driver::no_transaction("BEGIN");
    Params name;
    name.add('"' + table + '"');
    auto around = ask(transaction, std::string(look_around).append(may_write).c_str(), name, Format::text);
    if (!around) return std::move(around).error();
    if (around->bytes(0, 0) != "read committed") return driver::not_read_committed();

    const auto stored = driver::response_to_store(execution, *how, response);
    if (!stored) return stored.error();
    const FinishRequest request = driver::end_of(execution, *how, *stored);
    auto written =
        write_end(transaction, table, name, finished_rows(std::span(&request, 1)), around->bytes(0, 5) == "1");
    if (!written) return std::move(written).error();
    Params before;
    for (const int column : {1, 2, 3}) before.add(std::string(around->bytes(0, column)));
    if (auto restored = ask(transaction, put_back, before, Format::text); !restored) return std::move(restored).error();
    if (!*written) return driver::taken_over();
    return {};
}

}  // namespace nebis::postgres
