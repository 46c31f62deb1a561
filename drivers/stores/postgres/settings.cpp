// SPDX-License-Identifier: Apache-2.0
#include "client/connect_options.hpp"
#include "nebis/engine.hpp"
#include "nebis/postgres.hpp"
#include "schema/migrations.hpp"
#include "schema/schema.hpp"
#include "schema/shard_table.hpp"
#include "sql/archive_options.hpp"

#include <string>
#include <utility>
#include <vector>

/// The driver's keys in the configuration, `datasources.NAME.*`.
namespace nebis::postgres {
namespace {

constexpr std::size_t most_atomic_connections = 1000;

Result<Options> options_of(const DriverSettings& settings) {
    Options options;
    driver::SettingsReader read(settings, "postgres-setting");
    read.list("address", options.addresses);
    read.text("database", options.database);
    read.text("username", options.username);
    read.text("password", options.password);
    read.text("password-file", options.password_file);
    read.flag("tls", options.tls.enabled);
    read.text("sslmode", options.tls.mode);
    read.text("tls-ca-file", options.tls.ca_file);
    read.text("tls-cert-file", options.tls.cert_file);
    read.text("tls-key-file", options.tls.key_file);
    read.millis("connect-timeout-millis", options.connect_timeout);
    read.millis("statement-timeout-millis", options.statement_timeout);
    read.number("connections", options.connections, 1, most_atomic_connections);
    read.millis("connection-wait-millis", options.connection_wait);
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
    DriverKey ssl_mode = driver_key(
        "sslmode", Kind::choice, "",
        "libpq's TLS mode. `require` encrypts, `verify-ca` also checks the certificate against `tls-ca-file`, and "
        "`verify-full` also checks its host name. Without it: `verify-full` if `tls` is true, else `disable`.");
    ssl_mode.choices.assign(ssl_modes.begin(), ssl_modes.end());
    std::vector<DriverKey> all = {
        driver_key(
            "address", Kind::text, "127.0.0.1:5432",
            "Where PostgreSQL listens: `host:port`, `[v6]:port` or `unix:/folder/.s.PGSQL.5432`; several with commas: "
            "the first that can be written to."),
        driver_key("database", Kind::text, "postgres", "The name of the database."),
        driver_key("username", Kind::text, "", "The role. Without one: PGUSER, or the name of the system user."),
        driver_key("password", Kind::secret, "", "Its password. Without one: PGPASSWORD, if set."),
        driver_key(
            "password-file", Kind::text, "",
            "The same, in a file that only its owner can read; read anew for each connection, so that a new password "
            "needs no restart."),
        driver_key("tls", Kind::flag, "false",
                   "Use TLS. The certificate and its name are verified, unless `sslmode` says otherwise."),
        ssl_mode,
        driver_key("tls-ca-file", Kind::text, "",
                   "PEM file of the authorities to trust; needed to verify the certificate."),
        driver_key("tls-cert-file", Kind::text, "",
                   "PEM file with our own certificate, where PostgreSQL asks for one."),
        driver_key("tls-key-file", Kind::text, "", "PEM file with its key."),
        driver_key(
            "connect-timeout-millis", Kind::integer, "2000",
            "The longest wait for a connection to one address, TLS and login included. Too short: a busy server counts "
            "as down. Too long: nothing but a call's own time ends a try."),
        driver_key(
            "statement-timeout-millis", Kind::integer, "5000",
            "The server's own bound on one statement. Too short: a busy disk fails requests. At or above the lease: an "
            "attempt may begin when its time is already over."),
        driver::driver_number(
            "connections", "8", 1, most_atomic_connections,
            "The most connections for `atomic` handlers of a `Database` that is opened from this data source."),
        driver_key("connection-wait-millis", Kind::integer, "800", "The longest wait for one of these connections."),
        driver_key("create-schema", Kind::flag, "false", "Make the tables when they are missing."),
    };
    driver::add_archive_keys(all);
    return all;
}

}  // namespace

Result<Database> Database::open(const Engine& engine, std::string_view data_source) {
    auto settings = engine.data_source("postgres", data_source);
    if (!settings) return std::move(settings).error();
    auto options = options_of(*settings);
    if (!options) return std::move(options).error();
    return Database(*std::move(options));
}

void add_to(Drivers& drivers) {
    drivers.stores["postgres"] = [](const DriverSettings& settings) -> Result<std::shared_ptr<Store>> {
        auto options = options_of(settings);
        if (!options) return std::move(options).error();
        if (!good_table_name(settings.table)) return bad_table_name();
        return store(*std::move(options), settings.table);
    };
    drivers.migrations["postgres"] = [](const DriverSettings& settings) -> Result<std::shared_ptr<Migrations>> {
        auto options = options_of(settings);
        if (!options) return std::move(options).error();
        if (!good_table_name(settings.table)) return bad_table_name();
        return migrations(*std::move(options), settings.table);
    };
    drivers.shard_tables["postgres"] = [](const DriverSettings& settings) -> Result<std::shared_ptr<ShardTable>> {
        auto options = options_of(settings);
        if (!options) return std::move(options).error();
        if (!good_table_name(settings.table)) return bad_table_name();
        return shard_table(*std::move(options), settings.table);
    };
    drivers.store_keys["postgres"] = keys();
}

}  // namespace nebis::postgres
