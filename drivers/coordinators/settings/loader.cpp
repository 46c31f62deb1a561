// SPDX-License-Identifier: Apache-2.0
// The keys under `coordinators`, and the choice of a driver for each entry.
#include "nebis/configuration.hpp"
#include "nebis/coordinators.hpp"
#include "nebis/extend.hpp"
#include "settings/section.hpp"

#ifdef NEBIS_WITH_DTM
#include "dtm/open.hpp"
#endif
#ifdef NEBIS_WITH_SEATA
#include "seata/open.hpp"
#endif

namespace nebis::coordinators {
namespace {

using Kind = DriverKey::Kind;

/// A key and the driver that reads it. An empty `driver` means all of them.
struct OwnedKey {
    std::string_view driver;
    DriverKey key;
};

std::vector<OwnedKey> coordinator_keys() {
    constexpr std::int64_t ten_minutes = 600'000;
    constexpr std::int64_t day = 86'400'000;
    const auto text = [](std::string name, std::string about, Kind kind = Kind::text) {
        return DriverKey{std::move(name), kind, "", 1, 4096, {}, std::move(about)};
    };
    const auto millis = [](std::string name, std::string fallback, std::int64_t min, std::int64_t max,
                           std::string about) {
        return DriverKey{std::move(name), Kind::integer, std::move(fallback), min, max, {}, std::move(about)};
    };
    const auto word = [](std::string key, std::string fallback, std::string about) {
        return DriverKey{std::move(key), Kind::text, std::move(fallback), 1, 128, {}, std::move(about)};
    };
    DriverKey driver = text("driver",
                            "The kind of coordinator. An operation with `mode: hooked` chooses this entry with "
                            "`transaction-hooks: <name>`.",
                            Kind::choice);
    driver.choices = {"dtm", "seata"};
    DriverKey witnesses =
        text("witness-datasources",
             "Seata only: the data sources of all databases to which AT branches write. Recovery reads "
             "their tables `nebis_witness` and `undo_log`. Without them, an outcome that Seata has "
             "forgotten stays UNKNOWN.",
             Kind::list);
    witnesses.min = 0;
    return {
        {"", driver},
        {"", millis("timeout-millis", "5000", 100, ten_minutes, "The time limit for each call to the coordinator.")},
        {"", millis("transaction-timeout-millis", "60000", 1000, day,
                    "The coordinator rolls back a transaction that stays open for longer.")},
        {"dtm", text("url", "dtm only: the server's HTTP address, such as `http://dtm:36789`.")},
        {"dtm",
         text("ca-file",
              "dtm only: PEM file with the certificates to trust for dtm and the branches, instead of the system's.")},
        {"dtm",
         text("authorization", "dtm only: the `Authorization` header for a proxy in front of dtm.", Kind::secret)},
        {"dtm",
         text("branch-authorization",
              "dtm only: the `Authorization` header of every call to a branch. dtm stores it with the transaction.",
              Kind::secret)},
        {"seata", text("address",
                       "Seata only: the server's `host:port`. Separate the nodes of one cluster with commas; Nebis "
                       "uses the first that answers.")},
        {"seata", word("application-id", "nebis", "Seata only: the application's name in Seata's log and console.")},
        {"seata", word("transaction-group", "default_tx_group", "Seata only: the transaction service group.")},
        {"seata", witnesses},
        {"seata", word("undo-log-table", "undo_log", "Seata only: the name of Seata's undo table in those databases.")},
        {"seata", millis("witness-delay-millis", "60000", 0, day,
                         "Seata only: how long a witness is kept after its record has become SUCCESS.")},
    };
}

Result<std::shared_ptr<TransactionHooks>> open_coordinator(const Section& section,
                                                           [[maybe_unused]] const Drivers& drivers) {
    const std::string driver = section.text("driver");
    if (driver.empty()) return section.error_at("driver", "is not set", "write `driver: dtm` or `driver: seata`");
    for (const auto& [owner, key] : coordinator_keys())
        if (!owner.empty() && owner != driver && section.has(key.name))
            return section.error_at(key.name, "is not a setting of " + driver,
                                    "remove it, or write `driver: " + std::string(owner) + "`");
#ifdef NEBIS_WITH_DTM
    if (driver == "dtm") return dtm::open(section);
#endif
#ifdef NEBIS_WITH_SEATA
    if (driver == "seata") return seata::open(section, drivers);
#endif
#ifdef NEBIS_PORTABLE
    return section.error_at("driver", "the portable library has no coordinator driver '" + driver + "'",
                            "let your application run the global transaction, or use the full library for Linux");
#else
    return section.error_at("driver", "this build of Nebis does not include " + driver,
                            "install its client library, and build Nebis again");
#endif
}

Result<void> load_coordinators(const Configuration& configuration, Drivers& drivers) {
    for (const std::string& name : configuration.names("coordinators")) {
        if (drivers.transaction_hooks.contains(name))
            return configuration.error_at("coordinators." + name,
                                          "the program registers transaction hooks with the same name",
                                          "rename one of them");
        auto hooks = open_coordinator(Section(configuration, name), drivers);
        if (!hooks) return std::move(hooks).error();
        drivers.transaction_hooks[name] = *std::move(hooks);
    }
    return {};
}

}  // namespace

void add_to(Drivers& drivers) {
    if (drivers.adapter_keys.contains("coordinators")) return;
    auto& keys = drivers.adapter_keys["coordinators"];
    for (auto& [owner, key] : coordinator_keys()) {
        key.name.insert(0, "<name>.");
        keys.push_back(std::move(key));
    }
    drivers.loaders.emplace_back(load_coordinators);
}

}  // namespace nebis::coordinators
