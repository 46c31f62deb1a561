// SPDX-License-Identifier: Apache-2.0
#include "seata/open.hpp"

#include "base/ascii.hpp"
#include "config/settings.hpp"
#include "nebis/configuration.hpp"
#include "seata/transaction_manager.hpp"

namespace nebis::coordinators::seata {
namespace {

Result<std::vector<Address>> read_addresses(const Section& section) {
    const std::string text = section.text("address");
    const std::string hint = "write the `host:port` of Seata's service port, such as `seata:8091`";
    if (text.empty()) return section.error_at("address", "is not set", hint);
    std::vector<Address> addresses;
    for (std::string_view rest = text; !rest.empty();) {
        auto address = parse_address(base::trim(base::next_piece(rest, ',')));
        if (!address) return section.error_at("address", "is not `host:port`, or several with commas", hint);
        addresses.push_back(*std::move(address));
    }
    return addresses;
}

Result<std::shared_ptr<const driver::PlainSessions>> open_database(const Section& section, const Drivers& drivers,
                                                                   const std::string& name) {
    const auto& sources = section.configuration().settings().data_sources;
    const auto source = sources.find(name);
    if (source == sources.end())
        return section.error_at("witness-datasources", "there is no data source '" + name + "'",
                                "add datasources." + name + " to the configuration");
    const std::string& kind = source->second.driver;
    const auto factory = drivers.stores.find(kind);
    std::shared_ptr<const driver::PlainSessions> database;
    if (factory != drivers.stores.end() && (kind == "mysql" || kind == "postgres")) {
        auto store = factory->second({.data_source = name, .values = source->second.values});
        if (!store) return std::move(store).error();
        database = std::dynamic_pointer_cast<const driver::PlainSessions>(*store);
    }
    if (database) return database;
    return section.error_at("witness-datasources", "data source '" + name + "' uses the driver '" + kind + "'",
                            "name the mysql and postgres databases to which the branches write");
}

Result<WitnessTables> read_witness_tables(const Section& section, const Drivers& drivers) {
    const std::string undo_table = section.text("undo-log-table");
    constexpr std::string_view allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.";
    if (undo_table.empty() || undo_table.find_first_not_of(allowed) != std::string::npos)
        return section.error_at("undo-log-table", "is not a table name", "use letters, digits and `_`");
    WitnessTables tables(undo_table, section.millis("timeout-millis"));
    for (const std::string& name : section.list("witness-datasources")) {
        auto database = open_database(section, drivers, name);
        if (!database) return std::move(database).error();
        tables.add(name, *std::move(database));
    }
    return tables;
}

}  // namespace

Result<std::shared_ptr<TransactionHooks>> open(const Section& section, const Drivers& drivers) {
    auto addresses = read_addresses(section);
    if (!addresses) return std::move(addresses).error();
    auto witnesses = read_witness_tables(section, drivers);
    if (!witnesses) return std::move(witnesses).error();
    const ClientOptions options{*std::move(addresses), section.text("application-id"),
                                section.text("transaction-group"), section.millis("timeout-millis")};
    return std::shared_ptr<TransactionHooks>(
        std::make_shared<TransactionManager>(options, section.millis("transaction-timeout-millis"),
                                             *std::move(witnesses), section.millis("witness-delay-millis")));
}

}  // namespace nebis::coordinators::seata
