// SPDX-License-Identifier: Apache-2.0
#include "client/pool.hpp"
#include "nebis/engine.hpp"
#include "nebis/mysql.hpp"
#include "schema/migrations.hpp"
#include "schema/schema.hpp"
#include "schema/shard_table.hpp"
#include "sql/archive_options.hpp"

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
    read.list("address", options.addresses);
    read.text("database", options.database);
    read.text("username", options.username);
    read.text("password", options.password);
    read.text("password-file", options.password_file);
    read.flag("tls", options.tls.enabled);
    read.text("tls-ca-file", options.tls.ca_file);
    read.text("tls-cert-file", options.tls.cert_file);
    read.text("tls-key-file", options.tls.key_file);
    read_ssl_mode(read, options.tls);
    read.text("tls-server-name", options.tls.server_name);
    read.number("connections", options.connections, 1, most_connections);
    read.millis("connection-wait-millis", options.connection_wait);
    read.flag("allow-writable-replica", options.allow_writable_replica);
    read.millis("connect-timeout-millis", options.connect_timeout);
    read.millis("statement-timeout-millis", options.statement_timeout);
    read.flag("require-durable-commits", options.require_durable_commits);
    read.flag("create-schema", options.create_schema);
    driver::read_archive(read, options.archive);
    if (!options.password.empty() && !options.password_file.empty())
        read.refuse("password-file", "left out where `password` is given");
    if (read.fault()) return *read.fault();
    return options;
}

std::vector<DriverKey> keys() {
    using Kind = DriverKey::Kind;
    using driver::driver_key;
    auto database = driver_key("database", Kind::text, "", "The name of the database.");
    database.required = true;
    auto ssl_mode =
        driver_key("ssl-mode", Kind::choice, "",
                   "`preferred` uses TLS if the server offers it. `required` demands TLS, and checks the certificate's "
                   "authority only if `tls-ca-file` is set. `verify-ca` always checks the authority, `verify-identity` "
                   "also the name. Unset: `verify-identity` with `tls: true`, otherwise `disabled`.");
    ssl_mode.choices.assign(ssl_modes.begin(), ssl_modes.end());
    std::vector<DriverKey> all = {
        driver_key("address", Kind::text, "127.0.0.1:3306",
                   "Where MariaDB or MySQL listens: `host:port`, `[v6]:port` or `unix:/path`; several with commas: the "
                   "first that can be written to."),
        std::move(database),
        driver_key("username", Kind::text, "", "The user."),
        driver_key("password", Kind::secret, "", "Its password."),
        driver_key("password-file", Kind::text, "",
                   "The same, in a file that only its owner can read; read anew for each connection, so that a new "
                   "password needs no restart."),
        driver_key("tls", Kind::flag, "false",
                   "Use TLS. Certificate and name are verified, unless `ssl-mode` asks for less."),
        std::move(ssl_mode),
        driver_key("tls-server-name", Kind::text, "",
                   "The name that the server's certificate must hold, if it is not the host of `address`."),
        driver_key("tls-ca-file", Kind::text, "",
                   "PEM file of the authorities to trust; needed to verify a certificate."),
        driver_key("tls-cert-file", Kind::text, "",
                   "PEM file with our own certificate, where the server asks for one."),
        driver_key("tls-key-file", Kind::text, "", "PEM file with its key."),
        driver_key(
            "connect-timeout-millis", Kind::integer, "2000",
            "The longest wait for one connection, TLS and login included; several addresses share it. Too short: "
            "a busy server counts as down. Too long: nothing but a call's own time ends a try."),
        driver_key(
            "statement-timeout-millis", Kind::integer, "5000",
            "MariaDB's own bound on one statement, in whole seconds; MySQL has none for writes. Too short: a busy "
            "disk fails requests. At or above the lease: an attempt may begin when its time is already over."),
        driver_key("require-durable-commits", Kind::flag, "true",
                   "Refuse a server whose `innodb_flush_log_at_trx_commit` isn't 1, or with a binary log its "
                   "`sync_binlog`. Switched off: a server that crashes "
                   "may forget the last second of records, and their effects may happen twice."),
        driver_key("create-schema", Kind::flag, "false", "Make the tables when they are missing."),
        driver_key("allow-writable-replica", Kind::flag, "false",
                   "Accept a server that replicates from another one and is not read-only. Set it only if the record "
                   "tables are written on this server alone."),
        driver::driver_number(
            "connections", "8", 1, most_connections,
            "The most connections for `atomic` handlers of a `Database` that is opened from this data source."),
        driver_key("connection-wait-millis", Kind::integer, "800",
                   "The longest wait of an `atomic` handler for one of these connections."),
    };
    driver::add_archive_keys(all);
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
    drivers.stores["mysql"] = [](const DriverSettings& settings) -> Result<std::shared_ptr<Store>> {
        auto options = options_of(settings);
        if (!options) return std::move(options).error();
        if (!good_table_name(settings.table)) return bad_table_name();
        return store(*std::move(options), settings.table);
    };
    drivers.migrations["mysql"] = [](const DriverSettings& settings) -> Result<std::shared_ptr<Migrations>> {
        auto options = options_of(settings);
        if (!options) return std::move(options).error();
        if (!good_table_name(settings.table)) return bad_table_name();
        return migrations(*std::move(options), settings.table);
    };
    drivers.shard_tables["mysql"] = [](const DriverSettings& settings) -> Result<std::shared_ptr<ShardTable>> {
        auto options = options_of(settings);
        if (!options) return std::move(options).error();
        if (!good_table_name(settings.table)) return bad_table_name();
        return shard_table(*std::move(options), settings.table);
    };
    drivers.store_keys["mysql"] = keys();
}

}  // namespace nebis::mysql
