// SPDX-License-Identifier: Apache-2.0
#include "client/connect_options.hpp"
#include "nebis/engine.hpp"
#include "nebis/postgres.hpp"
#include "schema/schema.hpp"
#include "schema/table_tools.hpp"
#include "sql/server_settings.hpp"

#include <utility>
#include <vector>

/// The driver's keys in the configuration, `datasources.NAME.*`.
namespace nebis::postgres {
namespace {

constexpr std::size_t most_atomic_connections = 1000;

Result<Options> options_of(const DriverSettings& settings) {
    Options options;
    driver::SettingsReader read(settings, "postgres-setting");
    driver::read_server_options(read, options, most_atomic_connections);
    read.text("sslmode", options.tls.mode);
    if (read.fault()) return *read.fault();
    if (auto checked = check_options(options); !checked) return std::move(checked).error();
    return options;
}

std::vector<DriverKey> keys() {
    using Kind = DriverKey::Kind;
    using driver::driver_key;
    DriverKey ssl_mode = driver_key(
        "sslmode", Kind::choice, "",
        "libpq's TLS mode. `require` encrypts, `verify-ca` also checks the certificate against `tls-ca-file`, and "
        "`verify-full` also checks its host name. Unset: `verify-full` with `tls: true`, otherwise "
        "PGSSLMODE or `prefer`, which uses TLS if the server offers it.");
    ssl_mode.choices.assign(ssl_modes.begin(), ssl_modes.end());
    std::vector<DriverKey> all = {
        driver_key(
            "address", Kind::text, "127.0.0.1:5432",
            "The PostgreSQL server: `host:port`, `[v6]:port` or `unix:/folder/.s.PGSQL.5432`. If you list several, "
            "separated by commas, Nebis uses the first writable one."),
        driver_key("database", Kind::text, "postgres", "The name of the database."),
        driver_key("username", Kind::text, "", "The role to log in as. Unset: PGUSER, or the name of the system user."),
        driver_key("password", Kind::secret, "", "The role's password. Unset: PGPASSWORD, if it is set."),
    };
    driver::add_server_keys(
        all, {std::move(ssl_mode), "The time limit for connecting to one address, including TLS and login.",
              "The server's time limit for one statement.", most_atomic_connections});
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
    drivers.stores["postgres"] = driver::table_factory<Store, Options>(options_of, table_names, store);
    drivers.migrations["postgres"] = driver::table_factory(options_of, table_names, migrations);
    drivers.shard_tables["postgres"] = driver::table_factory(options_of, table_names, shard_table);
    drivers.store_keys["postgres"] = keys();
}

}  // namespace nebis::postgres
