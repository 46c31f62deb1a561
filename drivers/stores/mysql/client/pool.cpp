// SPDX-License-Identifier: Apache-2.0
#include "pool.hpp"

#include "errors.hpp"
#include "tidb.hpp"

namespace nebis::mysql {
namespace detail {
namespace {

std::string quoted_name(std::string_view name) {
    std::string quoted = "`";
    for (const char c : name) quoted.append(c == '`' ? 2 : 1, c);
    return quoted + "`";
}

Result<void> prepare_for_bodies(Connection& connection, const Options& options, Deadline deadline) {
    if (connection.is_tidb()) return unsupported_on_tidb("`mysql::atomic`", "use `mode: execute`");
    if (connection.is_galera())
        return Error(ErrorKind::unsupported, "`atomic` needs XA transactions, which a Galera cluster does not support",
                     {}, "use `mode: execute`, or `finish_in` in a transaction of your own")
            .with_code("mysql-galera-atomic");
    Script script;
    // With autocommit off, anything that a body writes outside its transaction is never committed.
    script.statement("SET autocommit=0,time_zone=@@global.time_zone");
    const auto current_role = script.statement("SELECT CURRENT_ROLE()");
    auto answers = connection.run(script, deadline);
    if (!answers) return std::move(answers).error();
    // MySQL returns a quoted list or NONE, MariaDB a bare name or NULL.
    std::string role((*answers)[current_role].bytes(0, 0));
    if (role.empty())
        role = "NONE";
    else if (connection.is_mariadb())
        role = quoted_name(role);
    connection.set_resets({"SET ROLE " + role, "USE " + quoted_name(options.database)});
    if (connection.is_mariadb()) return {};
    // With this setting on, MySQL refuses temporary tables in XA transactions. Nothing else depends on it, so it stays
    // on for a user without SESSION_VARIABLES_ADMIN.
    auto set = connection.query("SET @nebis=0/*!80029 ,xa_detach_on_prepare=OFF*/", deadline);
    if (!set && set.error().code() != "mysql-permission") return std::move(set).error();
    return {};
}

Result<std::unique_ptr<Connection>> open_for_bodies(const Options& options, const driver::Watched& watched,
                                                    const std::string&, Deadline deadline) {
    auto opened = Connection::open(options, deadline, watched);
    if (!opened) return opened;
    if (auto ready = prepare_for_bodies(**opened, options, deadline); !ready)
        return surely_not_applied(std::move(ready).error());
    return opened;
}

}  // namespace

Pool::Pool(Options options) : ServerPool(std::move(options), "MySQL", "mysql-pool", open_for_bodies) {}

}  // namespace detail

Database::Database(Options options) : pool_(std::make_shared<detail::Pool>(std::move(options))) {}

const Options& Database::options() const noexcept { return pool_->options(); }

}  // namespace nebis::mysql
