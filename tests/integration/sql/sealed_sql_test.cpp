// SPDX-License-Identifier: Apache-2.0
#include "support/resealing_archive_cases.hpp"
#include "support/resealing_cases.hpp"
#include "support/sealed_atomic_cases.hpp"
#include "support/sql_server.hpp"

#include <array>

namespace nebis::test {
namespace {

constexpr std::array server_kinds{"postgres", "mariadb"};

void create_table(Store& store) {
    store.create_schema(std::chrono::steady_clock::now() + std::chrono::seconds(20)).value();
}

OpenStore new_table(const SqlServer& server) {
    static int tables = 0;
    const std::string table = "sealed_" + std::to_string(++tables);
    create_table(*server.store_with({}, table));
    return [&server, table] { return server.store_with({}, table); };
}

std::function<std::shared_ptr<Store>(const ArchiveOptions&)> new_archiving_table(const SqlServer& server) {
    const auto open = [&server](const ArchiveOptions& archive) {
        return server.store_with({.archive = archive}, "sealed_and_moved");
    };
    create_table(*open({.enabled = true}));
    return open;
}

TransactionWorld new_world(const SqlServer& server) {
    static int tables = 0;
    const std::string table = "sealed_inside_" + std::to_string(++tables);
    const SqlDatabase database = server.database();
    return {.store = [database, table] { return database.store(table); },
            .runner = database.runner,
            .finish_in =
                [&server, table](const Execution& execution, const Response& response) {
                    const auto own = server.session();
                    if (!server.is_postgres()) own->run("SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED");
                    own->run("START TRANSACTION");
                    auto done = own->finish_in(execution, response, {.table = table});
                    own->run("COMMIT");
                    return done;
                }};
}

/// One parameter for each server, which calls `make` with it.
template <class Made>
auto on_each_server(Made (*make)(const SqlServer&)) {
    std::vector<std::function<Made()>> all;
    for (const char* kind : server_kinds) all.emplace_back([make, kind] { return make(SqlServer::shared(kind)); });
    return ::testing::ValuesIn(all);
}

constexpr auto name_of_server = [](const auto& chosen) { return server_kinds.at(chosen.index); };

INSTANTIATE_TEST_SUITE_P(On, Sealed, on_each_server(new_table), name_of_server);
INSTANTIATE_TEST_SUITE_P(On, Resealing, on_each_server(new_table), name_of_server);
INSTANTIATE_TEST_SUITE_P(On, ResealingArchive, on_each_server(new_archiving_table), name_of_server);
INSTANTIATE_TEST_SUITE_P(On, SealedAtomic,
                         ::testing::Combine(on_each_server(new_world), ::testing::Values("before", "inside")),
                         [](const auto& chosen) {
                             return name_of_claim(chosen) + "_" + server_kinds.at(chosen.index / 2);
                         });
INSTANTIATE_TEST_SUITE_P(On, SealedFinishIn, on_each_server(new_world), name_of_server);

}  // namespace
}  // namespace nebis::test
