// SPDX-License-Identifier: Apache-2.0
#include "host/sql_host.hpp"

#include "errors.hpp"
#include "nebis/plain_sql.hpp"
#include "sql/server_errors.hpp"

#include <cstddef>
#include <utility>

struct nebis_sql_reply {
    nebis::plain_sql::Replies result;
    std::vector<nebis::plain_sql::Row> rows;  ///< of the current statement
    bool damaged = false;                     ///< a part could not be kept, so none is trusted
    nebis_sql_phase phase = NEBIS_SQL_AUTO_COMMIT;
};

namespace nebis::c {
namespace {

using SqlKind = plain_sql::Value::Kind;
static_assert(static_cast<int>(SqlKind::text) == NEBIS_TEXT && static_cast<int>(SqlKind::bytes) == NEBIS_BYTES);
static_assert(static_cast<int>(plain_sql::Purpose::renewal) == NEBIS_SQL_RENEWAL &&
              static_cast<int>(plain_sql::Purpose::maintenance) == NEBIS_SQL_MAINTENANCE);

std::int64_t sql_timeout_millis(Deadline deadline) {
    const auto now = std::chrono::steady_clock::now();
    if (deadline <= now) return 0;
    return std::min<std::int64_t>(std::chrono::ceil<std::chrono::milliseconds>(deadline - now).count(), INT32_MAX);
}

class HostSqlConnection final : public plain_sql::Connection {
public:
    HostSqlConnection(std::shared_ptr<Host> host, void* handle) : host_(std::move(host)), handle_(handle) {}
    ~HostSqlConnection() override { host_->sql()->give_back(host_->context(), handle_, discard_ ? 1 : 0); }
    HostSqlConnection(const HostSqlConnection&) = delete;
    HostSqlConnection& operator=(const HostSqlConnection&) = delete;

    plain_sql::Replies run(std::span<const SqlStatement> statements, Deadline deadline) override {
        return send(statements, NEBIS_SQL_AUTO_COMMIT, deadline);
    }

    plain_sql::Replies run_in_transaction(std::span<const SqlStatement> statements, bool ends,
                                          Deadline deadline) override {
        return send(statements, ends ? NEBIS_SQL_ENDS_TRANSACTION : NEBIS_SQL_IN_TRANSACTION, deadline);
    }

    bool can_resume() const noexcept override { return host_->sql()->resume != nullptr; }

    plain_sql::Replies resume(std::optional<Deadline> deadline) override {
        nebis_sql_reply reply;
        const std::int64_t timeout = deadline ? std::max<std::int64_t>(1, sql_timeout_millis(*deadline)) : 0;
        host_->sql()->resume(host_->context(), handle_, timeout, &reply);
        return checked(reply);
    }

    void discard() noexcept override { discard_ = true; }

private:
    plain_sql::Replies send(std::span<const SqlStatement> statements, nebis_sql_phase phase, Deadline deadline) {
        const std::int64_t timeout = sql_timeout_millis(deadline);
        if (timeout == 0) return {{}, plain_sql::Failure{{}, 0, "the time limit passed", false}};
        std::vector<std::vector<nebis_parameter>> parameters(statements.size());
        std::vector<nebis_statement> views(statements.size());
        std::vector<const nebis_statement*> list(statements.size());
        for (std::size_t i = 0; i < statements.size(); ++i) {
            parameters[i].reserve(statements[i].parameters.size());
            for (const plain_sql::Value& one : statements[i].parameters)
                parameters[i].push_back(
                    {static_cast<nebis_parameter_type>(one.kind), one.integer, bytes_of(one.bytes)});
            views[i] = {bytes_of(statements[i].text), parameters[i].data(), parameters[i].size(), 0};
            list[i] = &views[i];
        }
        nebis_sql_reply reply;
        reply.phase = phase;
        host_->sql()->run(host_->context(), handle_, list.data(), list.size(), timeout, &reply);
        count_ = list.size();
        return checked(reply);
    }

    plain_sql::Replies checked(nebis_sql_reply& reply) {
        const std::size_t done = reply.result.replies.size();
        if (!reply.damaged && (reply.result.failure ? done < count_ : done == count_)) return std::move(reply.result);
        discard();
        return {{}, plain_sql::Failure{"08006", 0, "the program did not report one result for each statement", true}};
    }

    std::shared_ptr<Host> host_;
    void* handle_;
    std::size_t count_ = 0;  ///< the statements of the last `send`
    bool discard_ = false;
};

Error borrowing_error(const std::optional<plain_sql::Failure>& failure) {
    if (!failure)
        return Error(ErrorKind::overloaded, "the application has no free database connection", {},
                     "raise the size of its connection pool")
            .with_code("host-pool-full");
    const std::string& state = failure->sqlstate;
    for (const auto* rule : {driver::find_error_by_number(driver::ErrorReader::native_mysql, failure->vendor_code),
                             driver::find_error_by_state(driver::ErrorReader::native_postgres, state)})
        if (rule && rule->code == "connections")
            return Error(rule->kind, "the application's database has no free connection", failure->message, rule->hint)
                .with_code("host-connections");
    // MySQL's 42000 also stands for "too many connections", so its codes for a wrong database are listed.
    const bool wrong_database = state == "3D000" || failure->vendor_code == 1044 || failure->vendor_code == 1049;
    if (state.starts_with("28") || wrong_database)
        return Error(ErrorKind::misconfigured, "the database refused the application's login", failure->message,
                     "check the user, the password and the database name")
            .with_code("host-login");
    return Error(ErrorKind::unavailable, "the application's database cannot be reached", failure->message)
        .with_code("host-connect");
}

class HostSqlSource final : public plain_sql::ConnectionSource {
public:
    explicit HostSqlSource(std::shared_ptr<Host> host) : host_(std::move(host)) {}

    Result<std::unique_ptr<plain_sql::Connection>> borrow(plain_sql::Purpose purpose, Deadline deadline) override {
        nebis_sql_reply reply;
        void* const handle = host_->sql()->borrow(host_->context(), static_cast<nebis_sql_purpose>(purpose),
                                                  sql_timeout_millis(deadline), &reply);
        if (handle == nullptr && reply.result.running)
            return Error(ErrorKind::unavailable, "the application's database has not given a connection in time")
                .with_code(std::string(plain_sql::still_connecting));
        if (handle == nullptr) return borrowing_error(reply.result.failure);
        return std::unique_ptr<plain_sql::Connection>(std::make_unique<HostSqlConnection>(host_, handle));
    }

private:
    std::shared_ptr<Host> host_;
};

/// Nothing is added after a failure.
template <class Change>
void change_sql_reply(nebis_sql_reply* reply, const Change& change) {
    if (reply != nullptr && (reply->result.failure || guarded(change) != NEBIS_OK)) reply->damaged = true;
}

}  // namespace

void add_host_sql(Drivers& drivers, const Hosts& hosts) {
    drivers.store_keys["host-sql"] = plain_sql::keys();
    drivers.stores["host-sql"] = [hosts](const DriverSettings& settings) -> Result<std::shared_ptr<Store>> {
        const std::string section = "datasources." + settings.data_source;
        auto host = find_host(hosts, section);
        if (!host || !host->sql())
            return Error(ErrorKind::misconfigured, "the program supplies no SQL connections for " + section, {},
                         "pass them to nebis_open_with_hosts, or change " + section + ".driver");
        auto options = plain_sql::options_of(settings);
        if (!options) return std::move(options).error();
        return plain_sql::store(std::make_shared<HostSqlSource>(std::move(host)), *std::move(options), settings.table);
    };
}

}  // namespace nebis::c

nebis_sql_phase nebis_sql_phase_of(const nebis_sql_reply* reply) {
    return reply ? reply->phase : NEBIS_SQL_AUTO_COMMIT;
}

void nebis_sql_add_row(nebis_sql_reply* reply, const nebis_parameter* values, size_t count) {
    nebis::c::change_sql_reply(reply, [&] {
        if (values == nullptr) return NEBIS_MISUSE;
        nebis::plain_sql::Row& row = reply->rows.emplace_back(count);
        for (std::size_t i = 0; i < count; ++i) {
            const nebis_parameter& value = values[i];
            row[i].kind = static_cast<nebis::c::SqlKind>(value.type);
            if (value.type == NEBIS_INTEGER) row[i].integer = value.integer;
            if (value.type == NEBIS_TEXT || value.type == NEBIS_BYTES) row[i].bytes = nebis::c::view(value.bytes);
        }
        return NEBIS_OK;
    });
}

void nebis_sql_done(nebis_sql_reply* reply, int64_t changed) {
    nebis::c::change_sql_reply(reply, [&] {
        reply->result.replies.push_back({std::exchange(reply->rows, {}), changed});
        return NEBIS_OK;
    });
}

void nebis_sql_fail(nebis_sql_reply* reply, const char* sqlstate, int vendor_code, const char* message, int sent) {
    nebis::c::change_sql_reply(reply, [&] {
        reply->result.failure = {sqlstate ? sqlstate : "", vendor_code, message ? message : "", sent != 0};
        return NEBIS_OK;
    });
}

void nebis_sql_running(nebis_sql_reply* reply) {
    nebis::c::change_sql_reply(reply, [&] {
        reply->result.failure = {"08006", 0, "no reply in time", true};
        reply->result.running = true;
        return NEBIS_OK;
    });
}
