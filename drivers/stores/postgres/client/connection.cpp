// SPDX-License-Identifier: Apache-2.0
#include "connection.hpp"

#include "errors.hpp"

#include <poll.h>

#include <algorithm>
#include <bit>
#include <optional>
#include <utility>

namespace nebis::postgres {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

namespace {

std::string pinned() {
    return "SET default_transaction_isolation = 'read committed'; SET default_transaction_deferrable = off; SET "
           "TimeZone = 'UTC'; SELECT " +
           pinned_settings(Scope::session);
}

/// Pgpool-II sends a statement with this prefix only to the primary. A standby may not have the latest records. Every
/// statement has it, because a client cannot reliably tell Pgpool-II from a server.
std::string for_primary(const std::string& sql) { return "/*NO LOAD BALANCE*/ " + sql; }

std::int64_t millis_until(Deadline deadline) {
    return std::chrono::ceil<milliseconds>(deadline - steady_clock::now()).count();
}

bool has_passed(Deadline deadline) { return steady_clock::now() >= base::ServerWait::extended(deadline); }

Error too_late() {
    return Error(ErrorKind::unavailable, "PostgreSQL did not reply before the caller's deadline")
        .with_code("postgres-slow");
}

/// The server ended the session: the outcome of the statement is unknown.
bool is_fatal(PGresult* result) {
    const char* const severity = PQresultErrorField(result, PG_DIAG_SEVERITY_NONLOCALIZED);
    const char* const state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
    // Class 08 is also how a pooler reports that it lost its server.
    return !severity || std::string_view(severity) != "ERROR" || (state && std::string_view(state).starts_with("08"));
}

/// Messages about invalid values, and errors raised by triggers, may contain a statement's parameters.
bool may_show_values(std::string_view state, std::string_view raised_by) {
    return state.starts_with("22") || state.starts_with("38") || state.starts_with("P0") ||
           raised_by == "exec_stmt_raise";  // PL/pgSQL's RAISE, under any SQLSTATE
}

/// Parameters in the array form that libpq expects. The pointers refer to `params`.
struct BinaryParams {
    explicit BinaryParams(const Params& params) {
        for (const auto& value : params.values()) {
            values.push_back(value.data());
            lengths.push_back(static_cast<int>(value.size()));
            formats.push_back(1);
        }
    }
    std::vector<const char*> values;
    std::vector<int> lengths, formats;
};

}  // namespace

Error answered(PGresult* result) {
    const char* const state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
    const char* const text = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);
    const char* const raised_by = PQresultErrorField(result, PG_DIAG_SOURCE_FUNCTION);
    if (state && may_show_values(state, raised_by ? raised_by : ""))
        return error_of(state, "SQLSTATE " + std::string(state));
    return error_of(state ? state : "08000", text ? text : "");
}

bool Connection::wait(short events, Deadline deadline) const {
    pollfd one{PQsocket(connection_), events, 0};
    for (;;) {
        const auto left = std::clamp<std::int64_t>(millis_until(deadline), 0, 60'000);
        const int ready = ::poll(&one, 1, static_cast<int>(left));
        if (ready > 0) return true;
        if (ready < 0 && errno != EINTR) return true;  // the next call on the socket reports the error
        if (steady_clock::now() >= deadline) return false;
    }
}

bool Connection::await_reply(Deadline deadline) {
    using End = driver::SessionWatch::End;
    if (!watched_.watch) return wait(POLLIN, deadline);
    const Deadline sent = steady_clock::now();
    const End end = watched_.watch->await(sent, deadline, [this](Deadline until) { return wait(POLLIN, until); });
    if (end == End::answered) return true;
    spent_ = true;
    if (end == End::dead) return false;
    std::unique_ptr<Connection> kept(new Connection(owner_, milliseconds(statement_timeout_)));
    kept->polling_ = PGRES_POLLING_OK;
    kept->pooled_ = pooled_;
    kept->user_ = user_;
    connection_ = nullptr;  // libpq treats that as a broken connection
    watched_.watch->keep(watched_.use, sent, std::move(kept));
    return false;
}

bool Connection::recover(Deadline deadline) {
    if (pooled_) return false;  // a pooler has room for clients, and its sessions must not be reset
    while (PQexitPipelineMode(connection_) != 1 || PQtransactionStatus(connection_) == PQTRANS_ACTIVE) {
        const auto result = next(deadline);
        if (!result) return false;
        PQclear(*result);
        if (PQstatus(connection_) != CONNECTION_OK || has_passed(deadline)) return false;
    }
    return (!in_transaction() || query_alone("ROLLBACK", deadline)) && query_alone("DISCARD ALL", deadline);
}

Connection::Connection(std::shared_ptr<PGconn> connection, milliseconds statement_timeout)
    : connection_(connection.get()), owner_(std::move(connection)), statement_timeout_(statement_timeout.count()) {
    PQsetNoticeReceiver(connection_, on_notice, this);
}

void Connection::on_notice(void* self, const PGresult* notice) {
    // The warning has no SQLSTATE of its own, and its text is translated.
    const char* const raised_by = PQresultErrorField(notice, PG_DIAG_SOURCE_FUNCTION);
    if (raised_by && std::string_view(raised_by) == "SyncRepWaitForLSN")
        static_cast<Connection*>(self)->unreplicated_ = true;
}

Result<void> Connection::pin_settings(Deadline deadline) {
    if (pooled_) {
        query_settings_ =
            "SET TRANSACTION ISOLATION LEVEL READ COMMITTED; SELECT " + pinned_settings(Scope::transaction) + "; ";
        return {};
    }
    if (auto set = query(pinned(), deadline); !set) return surely_not_applied(std::move(set).error());
    return {};
}

Result<void> Connection::configure(std::initializer_list<std::string> settings, Deadline deadline) {
    std::string sql;
    for (const std::string& setting : settings) sql += (pooled_ ? "SET LOCAL " : "SET ") + setting + "; ";
    if (pooled_) {
        query_settings_ += sql;
        return {};
    }
    if (auto set = query(sql, deadline); !set) return surely_not_applied(std::move(set).error());
    return {};
}

Error Connection::broken() {
    spent_ = true;
    return lost(PQerrorMessage(connection_));
}

Result<void> Connection::flush(Deadline deadline) {
    for (;;) {
        const int left = PQflush(connection_);
        if (left == 0) return {};
        if (left < 0) return broken();
        if (!wait(POLLIN | POLLOUT, base::ServerWait::extended(deadline))) {
            spent_ = true;
            return lost("timed out while sending");
        }
        // Read what the server sends while we are still sending, or both sides could block.
        if (PQconsumeInput(connection_) != 1) return broken();
    }
}

Result<PGresult*> Connection::next(Deadline deadline) {
    while (PQisBusy(connection_) == 1) {
        if (!await_reply(deadline)) {
            spent_ = true;
            return lost("timed out while waiting for the answer");
        }
        if (PQconsumeInput(connection_) != 1) return broken();
    }
    return PQgetResult(connection_);
}

Result<Rows> Connection::query(const std::string& sql, Deadline deadline) {
    // Statements that are sent together are one transaction, and a BEGIN among them continues it.
    return query_alone(pooled_ && !in_transaction() ? query_settings_ + sql : sql, deadline);
}

Result<Rows> Connection::query_alone(const std::string& sql, Deadline deadline) {
    if (has_passed(deadline)) return too_late();
    unreplicated_ = false;
    if (PQsendQuery(connection_, for_primary(sql).c_str()) != 1) return surely_not_applied(broken());
    return last_result(deadline);
}

Result<Rows> Connection::transact(const std::string& settings, const std::string& sql, const Params& params,
                                  std::span<const Oid> types, Deadline deadline) {
    if (has_passed(deadline)) return too_late();
    unreplicated_ = false;
    const BinaryParams binary(params);
    const auto queue = [&](const std::string& text, std::size_t count = 0) {
        return PQsendQueryParams(connection_, for_primary(text).c_str(), static_cast<int>(count), types.data(),
                                 binary.values.data(), binary.lengths.data(), binary.formats.data(), 1) == 1;
    };
    if (PQenterPipelineMode(connection_) != 1 || !queue("BEGIN ISOLATION LEVEL READ COMMITTED") ||
        (pooled_ && !queue("SELECT " + pinned_settings(Scope::transaction))) || !queue(settings) ||
        !queue(sql, types.size()))
        return surely_not_applied(broken());
    if (!queue("COMMIT") || PQpipelineSync(connection_) != 1) return broken();
    auto rows = replies({}, 1, deadline);
    if (!spent_ && (PQexitPipelineMode(connection_) != 1 || (in_transaction() && !query_alone("ROLLBACK", deadline))))
        spent_ = true;
    if (!rows) return std::move(rows).error();
    rows->pop_back();  // of the COMMIT
    return std::move(rows->back());
}

Result<Rows> Connection::last_result(Deadline deadline) {
    if (auto sent = flush(deadline); !sent) return std::move(sent).error();
    std::optional<Rows> rows;
    std::optional<Error> fault;
    for (;;) {
        auto result = next(deadline);
        if (!result) return fault ? *std::move(fault) : std::move(result).error();
        if (!*result) break;
        Rows held(*result);
        const auto status = PQresultStatus(*result);
        if (status != PGRES_TUPLES_OK && status != PGRES_COMMAND_OK && !fault) fault = answered(*result);
        rows = std::move(held);
    }
    if (fault) return *std::move(fault);
    if (!rows) return broken();
    if (unreplicated_) return unreplicated();
    return *std::move(rows);
}

Result<void> Connection::prepare(const std::string& table, Deadline deadline, Use use) {
    if (PQenterPipelineMode(connection_) != 1) return broken();
    for (auto& [sql, text] : statements_of(table, use, pooled_)) {
        text = for_primary(text);
        // Behind a pooler this only checks that the statement fits the tables.
        if (PQsendPrepare(connection_, pooled_ ? "" : name_of(sql), text.c_str(), 0, nullptr) != 1) return broken();
        if (!pooled_) continue;
        const auto index = static_cast<std::size_t>(sql);
        texts_.resize(std::max(texts_.size(), index + 1));
        texts_[index] = std::move(text);
    }
    if (PQpipelineSync(connection_) != 1) return broken();
    if (auto sent = flush(deadline); !sent) return surely_not_applied(std::move(sent).error());
    for (;;) {
        auto result = next(deadline);
        if (!result) return surely_not_applied(std::move(result).error());
        if (!*result) {
            if (PQstatus(connection_) == CONNECTION_BAD) return surely_not_applied(broken());
            continue;
        }
        const Rows held(*result);
        const auto status = PQresultStatus(*result);
        if (status == PGRES_PIPELINE_SYNC) {
            base::ServerWait::login_was_answered();
            return {};
        }
        if (status == PGRES_COMMAND_OK) continue;
        spent_ = true;
        return answered(*result);
    }
}

Result<std::vector<Rows>> Connection::run(std::initializer_list<Step> steps, Deadline deadline) {
    refused_.reset();
    if (has_passed(deadline)) return too_late();
    const auto left = std::max<std::int64_t>(1, millis_until(base::ServerWait::for_server(deadline)));
    // The server must time out no later than the client would. A commit is exempt. Rounding down to a power of two
    // avoids frequent updates.
    const auto timeout = left >= statement_timeout_
                             ? statement_timeout_
                             : static_cast<std::int64_t>(std::bit_floor(static_cast<std::uint64_t>(left)));
    if (pooled_ ? in_transaction() : timeout == server_timeout_) return exchange(steps, nullptr, deadline);
    Params limits;
    limits.add(timeout);
    limits.add(std::min(timeout, lock_timeout));
    if (pooled_) return exchange_pooled(steps, &limits, deadline);
    auto rows = exchange(steps, &limits, deadline);
    if (rows || !spent_) server_timeout_ = timeout;
    return rows;
}

Result<std::vector<Rows>> Connection::go_on(std::initializer_list<Step> steps, Deadline deadline) {
    refused_.reset();
    if (has_passed(deadline)) return too_late();
    if (pooled_ && !in_transaction()) return exchange_pooled(steps, nullptr, deadline);
    return exchange(steps, nullptr, deadline);
}

Result<std::vector<Rows>> Connection::exchange_pooled(std::initializer_list<Step> steps, const Params* timeouts,
                                                      Deadline deadline) {
    const Sql first = steps.begin()->sql;
    if (first == Sql::roll_back) return std::vector<Rows>();
    const bool callers = first == Sql::open_transaction || first == Sql::open_atomic;  // the caller also ends it
    std::vector<Step> all{{callers ? first : Sql::open_transaction},
                          {timeouts ? Sql::pin_batch : Sql::pin_atomic, timeouts}};
    all.insert(all.end(), steps.begin() + (callers ? 1 : 0), steps.end());
    if (!callers) all.push_back({Sql::commit});
    auto rows = exchange(all, nullptr, deadline);
    if (rows) {
        rows->erase(rows->begin() + (callers ? 1 : 0), rows->begin() + 2);
        if (!callers) rows->pop_back();
    } else if (!callers && !spent_ && in_transaction()) {
        const Step roll_back{Sql::roll_back};
        if (!exchange(std::span(&roll_back, 1), nullptr, deadline)) spent_ = true;
    }
    return rows;
}

bool Connection::send(const Step& step) {
    static const Params none;
    const auto [values, lengths, formats] = BinaryParams(step.params ? *step.params : none);
    const int count = static_cast<int>(values.size());
    if (pooled_)
        return PQsendQueryParams(connection_, texts_.at(static_cast<std::size_t>(step.sql)).c_str(), count, nullptr,
                                 values.data(), lengths.data(), formats.data(), 1) == 1;
    return PQsendQueryPrepared(connection_, name_of(step.sql), count, values.data(), lengths.data(), formats.data(),
                               1) == 1;
}

Result<std::vector<Rows>> Connection::exchange(std::span<const Step> steps, const Params* timeouts, Deadline deadline) {
    unreplicated_ = false;
    int syncs = 1;
    if (timeouts) {
        if (!send({Sql::timeouts, timeouts}) || PQpipelineSync(connection_) != 1) return surely_not_applied(broken());
        ++syncs;
    }
    for (const Step& step : steps)
        if (!send(step)) return surely_not_applied(broken());  // no sync was sent, so the server commits nothing
    if (PQpipelineSync(connection_) != 1)
        return steps.back().sql == Sql::commit ? broken() : surely_not_applied(broken());  // a COMMIT needs no sync
    return replies(steps, syncs, deadline);
}

Result<std::vector<Rows>> Connection::replies(std::span<const Step> steps, int syncs, Deadline deadline) {
    if (auto sent = flush(deadline); !sent) return std::move(sent).error();
    std::vector<Rows> rows;
    std::optional<Error> fault;
    while (syncs > 0) {
        auto result = next(deadline);
        if (!result) return fault ? *std::move(fault) : std::move(result).error();
        if (!*result) {
            if (PQstatus(connection_) == CONNECTION_BAD) return broken();
            continue;
        }
        Rows held(*result);
        switch (PQresultStatus(*result)) {
            case PGRES_PIPELINE_SYNC:
                // Discard the result of the statement that set the timeouts.
                if (--syncs == 1) rows.clear();
                break;
            case PGRES_TUPLES_OK:
            case PGRES_COMMAND_OK: rows.push_back(std::move(held)); break;
            case PGRES_PIPELINE_ABORTED: break;
            default:
                if (is_fatal(*result)) {
                    spent_ = true;
                    const Error said = answered(*result);
                    return lost(said.message() + ": " + said.detail());
                }
                if (fault) break;
                fault = answered(*result);
                if (syncs == 1 && rows.size() < steps.size()) refused_ = steps[rows.size()].sql;
        }
    }
    if (unreplicated_) return unreplicated();
    if (!fault) return rows;
    if (connection_is_spent(*fault)) spent_ = true;
    return *std::move(fault);
}

PGconn* Connection::lend() noexcept {
    if (PQexitPipelineMode(connection_) == 1 && PQsetnonblocking(connection_, 0) == 0) return connection_;
    spent_ = true;
    return nullptr;
}

Connection::Left Connection::take_back() noexcept {
    PQsetNoticeReceiver(connection_, on_notice, this);  // the body may have installed its own
    const auto state = PQtransactionStatus(connection_);
    // The connection cannot be reused if the body left a pipeline or a result partly unread.
    if (state == PQTRANS_UNKNOWN || state == PQTRANS_ACTIVE || PQexitPipelineMode(connection_) != 1 ||
        PQsetnonblocking(connection_, 1) != 0 || PQenterPipelineMode(connection_) != 1) {
        spent_ = true;
        return Left::unusable;
    }
    if (state == PQTRANS_IDLE) return Left::ended;
    return state == PQTRANS_INERROR ? Left::aborted : Left::open;
}

bool Connection::usable() noexcept {
    if (spent_ || inherited() || PQstatus(connection_) != CONNECTION_OK) return false;
    // On an idle connection the server sends only parameter changes, a final error, or the end of the stream.
    constexpr int most_reads = 8;
    for (int i = 0; i < most_reads; ++i) {
        pollfd one{PQsocket(connection_), POLLIN, 0};
        if (::poll(&one, 1, 0) <= 0) return true;
        if (PQconsumeInput(connection_) != 1) return false;
    }
    return false;
}

}  // namespace nebis::postgres
