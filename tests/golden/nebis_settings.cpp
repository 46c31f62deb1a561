// SPDX-License-Identifier: Apache-2.0
// Writes the pages that are made of tables, or compares them with what is committed.
#include "../../drivers/stores/mongodb/keys.hpp"
#include "config/reference_page.hpp"
#include "nebis/coordinators.hpp"
#include "nebis/elasticsearch.hpp"
#include "nebis/etcd.hpp"
#include "nebis/gateway.hpp"
#include "nebis/local.hpp"
#include "nebis/memory.hpp"
#include "nebis/messaging_settings.hpp"
#include "nebis/mysql.hpp"
#include "nebis/plugins.hpp"
#include "nebis/postgres.hpp"
#include "nebis/redis.hpp"
#include "nebis/redis_store.hpp"
#include "nebis/sqlite.hpp"
#include "nebis/zookeeper.hpp"

#include <CLI/CLI.hpp>

#include <filesystem>
#include <fstream>
#include <iostream>
#include <iterator>
#include <map>
#include <string>

namespace {

std::string first_difference(const std::string& committed, const std::string& made) {
    std::size_t line = 1;
    for (std::size_t i = 0; i < std::min(committed.size(), made.size()) && committed[i] == made[i]; ++i)
        line += made[i] == '\n' ? 1 : 0;
    return std::to_string(line);
}

std::string text_of(const std::filesystem::path& path) {
    std::ifstream in(path, std::ios::binary);
    return {std::istreambuf_iterator<char>(in), {}};
}

}  // namespace

int main(int argc, char** argv) {
    CLI::App app{"Pages made of the tables of settings, metrics and messages."};
    std::string check;
    std::string update;
    auto* const one = app.add_option_group("what to do");
    one->add_option("--check", check, "compare with the pages in this folder; exit 1 when one is not current")
        ->check(CLI::ExistingDirectory);
    one->add_option("--update", update, "write the pages to this folder")->check(CLI::ExistingDirectory);
    one->require_option(1);
    CLI11_PARSE(app, argc, argv);

    nebis::Drivers drivers;
    nebis::memory::add_to(drivers);
    nebis::sqlite::add_to(drivers);
    nebis::elasticsearch::add_to(drivers);
    nebis::etcd::add_to(drivers);
    nebis::local::add_to(drivers);
    drivers.store_keys["mongodb"] = nebis::mongodb::keys();  // this build may lack the driver
    nebis::mysql::add_to(drivers);
    nebis::postgres::add_to(drivers);
    nebis::redis::add_to(drivers);
    nebis::redis::add_store_to(drivers);
    nebis::zookeeper::add_to(drivers);
    nebis::gateway::add_to(drivers);
    nebis::messaging::add_to(drivers);
    nebis::coordinators::add_to(drivers);
    nebis::plugins::add_to(drivers);
    const std::filesystem::path docs = update.empty() ? check : update;
    const std::map<std::string, std::string> pages{
        {"reference/configuration.md", nebis::config::reference_page(drivers)},
        {"nebis.schema.json", nebis::config::json_schema(drivers)},
        {"reference/metrics.md", nebis::config::metrics_page()},
    };
    bool current = true;
    for (const auto& [name, made] : pages) {
        if (!update.empty()) {
            std::ofstream(docs / name, std::ios::binary) << made;
            continue;
        }
        const auto path = docs / name;
        const std::string committed = text_of(path);
        if (committed == made) continue;
        current = false;
        std::cerr << path.string() << ":" << first_difference(committed, made)
                  << ": not current; run nebis-settings --update docs\n";
    }
    return current ? 0 : 1;
}
