// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "sql/archive_options.hpp"
#include "sql/schema_checks.hpp"
#include "toolkit/settings_reader.hpp"

#include <utility>
#include <vector>

/// The keys under `datasources.NAME` that MySQL and PostgreSQL have in common.
namespace nebis::driver {

template <class Options>
void read_server_options(SettingsReader& read, Options& options, std::size_t most_connections) {
    read.list("address", options.addresses);
    read.text("database", options.database);
    read.credentials("", options);
    read.tls(options.tls);
    read.millis("connect-timeout-millis", options.connect_timeout);
    read.millis("statement-timeout-millis", options.statement_timeout);
    read.number("connections", options.connections, 1, most_connections);
    read.millis("connection-wait-millis", options.connection_wait);
    read.flag("create-schema", options.create_schema);
    read_archive(read, options.archive);
}

/// The parts of the common keys that differ between the servers.
struct ServerKeys {
    DriverKey ssl_mode;
    const char* connect_timeout;    ///< the first sentence of the description
    const char* statement_timeout;  ///< likewise
    std::int64_t most_connections;
};

/// Appends the common keys that follow `address`, `database`, `username` and `password`.
void add_server_keys(std::vector<DriverKey>& keys, ServerKeys server);

/// Returns a factory for `Drivers` that reads the options, checks the table name and calls `make(options, table)`.
template <class Product, class Options>
auto table_factory(Result<Options> (*options_of)(const DriverSettings&), TableNameRule names,
                   std::shared_ptr<Product> (*make)(Options, std::string)) {
    return [=](const DriverSettings& settings) -> Result<std::shared_ptr<Product>> {
        auto options = options_of(settings);
        if (!options) return std::move(options).error();
        if (!names.allows(settings.table)) return names.error();
        return make(*std::move(options), settings.table);
    };
}

}  // namespace nebis::driver
