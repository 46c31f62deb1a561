// SPDX-License-Identifier: Apache-2.0
#include "on_servers.hpp"

#include <libpq-fe.h>

#include <stdexcept>
#include <vector>

namespace nebis::strawman {
namespace {

constexpr std::string_view unique_violation = "23505";

class PostgresTable final : public RecordTable {
public:
    explicit PostgresTable(const std::string& address) : connection_(nullptr, PQfinish) {
        const auto colon = address.rfind(':');
        connection_.reset(PQconnectdb(("host=" + address.substr(0, colon) + " port=" + address.substr(colon + 1) +
                                       " user=app password=app-secret dbname=postgres connect_timeout=5")
                                          .c_str()));
        if (PQstatus(connection_.get()) != CONNECTION_OK) throw std::runtime_error(PQerrorMessage(connection_.get()));
        run("SET client_min_messages = warning");
        run("CREATE TABLE IF NOT EXISTS article_record (id BIGSERIAL PRIMARY KEY, trace_id VARCHAR(128) NOT NULL "
            "UNIQUE, biz_type VARCHAR(64) NOT NULL, status SMALLINT NOT NULL DEFAULT 0, version INT NOT NULL DEFAULT "
            "1, request_body TEXT, "
            "response_body TEXT, expire_time TIMESTAMPTZ NOT NULL, create_time TIMESTAMPTZ NOT NULL DEFAULT now(), "
            "update_time TIMESTAMPTZ NOT NULL DEFAULT now())");
    }

    bool try_record(const std::string& trace_id, const std::string& biz_type,
                    const std::string& request_body) override {
        return run("INSERT INTO article_record (trace_id, biz_type, request_body, expire_time) VALUES ($1, $2, $3, "
                   "now() + interval '24 hours')",
                   {trace_id, biz_type, request_body}, unique_violation) != nullptr;
    }
    std::optional<Record> select_by_trace_id(const std::string& trace_id) override {
        const Rows rows =
            run("SELECT status, version, biz_type, coalesce(request_body, ''), coalesce(response_body, ''), "
                "floor(extract(epoch "
                "FROM update_time) * 1000)::int8, floor(extract(epoch FROM expire_time) * 1000)::int8 FROM "
                "article_record WHERE trace_id = $1",
                {trace_id});
        if (PQntuples(rows.get()) == 0) return {};
        const auto text = [&](int column) { return std::string(PQgetvalue(rows.get(), 0, column)); };
        return Record{.status = static_cast<Status>(std::stoi(text(0))),
                      .version = std::stoi(text(1)),
                      .biz_type = text(2),
                      .request_body = text(3),
                      .response_body = text(4),
                      .update_time = std::stoll(text(5)),
                      .expire_time = std::stoll(text(6))};
    }
    void update_status(const std::string& trace_id, Status status) override {
        run("UPDATE article_record SET status = $2, update_time = now() WHERE trace_id = $1",
            {trace_id, number(status)});
    }
    bool compare_and_set(const std::string& trace_id, const Record& seen, Status status, int version) override {
        const Rows rows =
            run("UPDATE article_record SET status = $2, version = $3, update_time = now() WHERE trace_id = $1 AND "
                "status = $4 AND version = $5",
                {trace_id, number(status), std::to_string(version), number(seen.status), std::to_string(seen.version)});
        return changed(rows) == 1;
    }
    std::size_t recover_timeout_records(Millis threshold, Status status,
                                        const std::function<void(const std::string&)>& each) override {
        const Rows rows =
            run("UPDATE article_record SET status = $2, update_time = now() WHERE status = 0 AND update_time < now() - "
                "$1::int8 * interval '1 millisecond' RETURNING trace_id",
                {std::to_string(threshold), number(status)});
        for (int row = 0; row < PQntuples(rows.get()); ++row) each(PQgetvalue(rows.get(), row, 0));
        return static_cast<std::size_t>(PQntuples(rows.get()));
    }
    std::size_t delete_expired_records() override {
        return changed(run("DELETE FROM article_record WHERE expire_time < now() AND status = 1"));
    }

private:
    using Rows = std::unique_ptr<PGresult, void (*)(PGresult*)>;

    static std::string number(Status status) { return std::to_string(static_cast<int>(status)); }
    static std::size_t changed(const Rows& rows) { return std::stoul(PQcmdTuples(rows.get())); }

    /// Null: refused with the code that was expected.
    Rows run(const char* sql, const std::vector<std::string>& values = {}, std::string_view expected = {}) {
        std::vector<const char*> texts;
        for (const auto& value : values) texts.push_back(value.c_str());
        const std::lock_guard guard(mutex_);
        Rows rows(PQexecParams(connection_.get(), sql, static_cast<int>(texts.size()), nullptr, texts.data(), nullptr,
                               nullptr, 0),
                  PQclear);
        const auto status = PQresultStatus(rows.get());
        if (status == PGRES_COMMAND_OK || status == PGRES_TUPLES_OK) return rows;
        const char* const code = PQresultErrorField(rows.get(), PG_DIAG_SQLSTATE);
        if (code && code == expected) return {nullptr, PQclear};
        throw std::runtime_error(PQresultErrorMessage(rows.get()));
    }

    std::mutex mutex_;
    std::unique_ptr<PGconn, void (*)(PGconn*)> connection_;
};

}  // namespace

std::unique_ptr<RecordTable> postgres_table(const std::string& address) {
    return std::make_unique<PostgresTable>(address);
}

}  // namespace nebis::strawman
