// SPDX-License-Identifier: Apache-2.0
#include "client/connect_options.hpp"
#include "client/pool.hpp"
#include "client/tls.hpp"
#include "nebis/engine.hpp"
#include "nebis/mysql.hpp"
#include "schema/schema.hpp"
#include "schema/table_tools.hpp"
#include "sql/server_settings.hpp"

#include <algorithm>
#include <array>
#include <utility>

/// The driver's keys in the configuration, `datasources.NAME.*`.
namespace nebis::mysql {
namespace {

/// In the order of `SslMode`.
constexpr std::array<const char*, 5> ssl_modes{"disabled", "preferred", "required", "verify-ca", "verify-identity"};
constexpr std::int64_t most_connections = 1024;

void read_ssl_mode(driver::SettingsReader& read, Tls& tls) {
    std::string word;
    read.text("ssl-mode", word);
    if (word.empty()) return;
    const auto* const found = std::find(ssl_modes.begin(), ssl_modes.end(), word);
    if (found == ssl_modes.end())
        return read.refuse("ssl-mode", "disabled, preferred, required, verify-ca or verify-identity");
    tls.mode = static_cast<SslMode>(found - ssl_modes.begin());
}

Result<Options> options_of(const DriverSettings& settings) {
    Options options;
    driver::SettingsReader read(settings, "mysql-setting");
    read_ssl_mode(read, options.tls);
    driver::read_server_options(read, options, most_connections);
    read.text("tls-server-name", options.tls.server_name);
    read.flag("require-durable-commits", options.require_durable_commits);
    read.flag("allow-writable-replica", options.allow_writable_replica);
    if (read.fault()) return *read.fault();
    if (auto places = places_of(options); !places) return std::move(places).error();
    if (auto checked = check_tls(options.tls); !checked) return std::move(checked).error();
    return options;
}

std::vector<DriverKey> keys() {
    using Kind = DriverKey::Kind;
    using driver::driver_key;
    auto database = driver_key("database", Kind::text, "", "The name of the database.");
    database.required = true;
    auto ssl_mode = driver_key(
        "ssl-mode", Kind::choice, "",
        "`preferred` uses TLS if the server offers it. `required` requires TLS, and checks the certificate's "
        "authority only if `tls-ca-file` is set. `verify-ca` always checks the authority, `verify-identity` "
        "also the name. Unset: `verify-identity` with `tls: true`, otherwise `preferred`.");
    ssl_mode.choices.assign(ssl_modes.begin(), ssl_modes.end());
    std::vector<DriverKey> all = {
        driver_key("address", Kind::text, "127.0.0.1:3306",
                   "The MariaDB or MySQL server: `host:port`, `[v6]:port` or `unix:/path`. If you list several, "
                   "separated by commas, Nebis uses the first writable one."),
        std::move(database),
        driver_key("username", Kind::text, "", "The user to log in as."),
        driver_key("password", Kind::secret, "", "The user's password."),
    };
    driver::add_server_keys(
        all, {std::move(ssl_mode), "The time limit for connecting, including TLS and login. All addresses share it.",
              "MariaDB's time limit for one statement, in whole seconds. MySQL has no such limit for writes.",
              most_connections});
    all.push_back(
        driver_key("tls-server-name", Kind::text, "",
                   "The name that the server's certificate must contain, if it differs from the host in `address`."));
    all.push_back(
        driver_key("require-durable-commits", Kind::flag, "true",
                   "Refuse a server unless `innodb_flush_log_at_trx_commit` is 1 and, with a binary log, `sync_binlog` "
                   "is 1. If false, a server crash can lose the last second of records, and their requests can run "
                   "twice."));
    all.push_back(
        driver_key("allow-writable-replica", Kind::flag, "false",
                   "Accept a server that replicates from another one and is not read-only. Set it only if the record "
                   "tables are written on this server alone."));
    return all;
}

}  // namespace

Result<Database> Database::open(const Engine& engine, std::string_view data_source) {
    auto settings = engine.data_source("mysql", data_source);
    if (!settings) return std::move(settings).error();
    auto options = options_of(*settings);
    if (!options) return std::move(options).error();
    Database database(*std::move(options));
    // A server that can never run `atomic` is reported at start-up instead of at the first request.
    auto first = database.pool()->lend(std::chrono::steady_clock::now() + database.options().connect_timeout);
    if (!first && first.error().kind() == ErrorKind::unsupported) return std::move(first).error();
    return database;
}

void add_to(Drivers& drivers) {
    drivers.stores["mysql"] = driver::table_factory<Store, Options>(options_of, table_names, store);
    drivers.migrations["mysql"] = driver::table_factory(options_of, table_names, migrations);
    drivers.shard_tables["mysql"] = driver::table_factory(options_of, table_names, shard_table);
    drivers.store_keys["mysql"] = keys();
}

}  // namespace nebis::mysql
