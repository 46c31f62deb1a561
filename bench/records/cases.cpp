// SPDX-License-Identifier: Apache-2.0
// Times the lists and searches of `Admin` among 500,000 and among 5 million records.
#include "bulk.hpp"
#include "dataset.hpp"
#include "runtime/reporting/record_notes.hpp"
#include "support/servers.hpp"
#include "telemetry/log.hpp"

#include <algorithm>
#include <array>
#include <random>

namespace nebis::bench {
namespace {

constexpr std::size_t query_rounds = 101;
constexpr Limits time_limits{.guarded = true, .aim = 200}, growth_limits{.guarded = true, .aim = 2};

/// `number` is a record in the middle half of the table, another one in each round. Returns the number of records
/// found.
struct Query {
    std::string name;
    std::size_t expected;
    std::function<std::size_t(const Admin&, const Dataset&, std::int64_t number)> run;
};

std::string record_id(const Dataset& data, std::int64_t number) { return telemetry::key_hash(data.trace_id(number)); }

Query list_query(std::string name, const std::function<RecordFilter(const Dataset&, std::int64_t)>& filter) {
    return {std::move(name), RecordFilter().limit,
            [filter](const Admin& admin, const Dataset& data, std::int64_t number) {
                return admin.list(filter(data, number)).value().records.size();
            }};
}

Query list_query(std::string name, const RecordFilter& filter) {
    return list_query(std::move(name), [filter](const Dataset&, std::int64_t) { return filter; });
}

std::vector<Query> list_queries() {
    using enum RecordStatus;
    return {
        list_query("newest", RecordFilter{}),
        list_query("rare status", RecordFilter{.statuses = {rejected}}),
        list_query("rare operation", RecordFilter{.operation = "refund"}),
        list_query("processing", RecordFilter{.statuses = {processing}}),
        list_query("unknown, oldest first", RecordFilter{.statuses = {unknown}, .oldest_first = true}),
        list_query("one hour",
                   [](const Dataset& data, std::int64_t number) {
                       return RecordFilter{.from = data.create_time(number),
                                           .to = data.create_time(number) + 3'600'000};
                   }),
        list_query("deep cursor",
                   [](const Dataset& data, std::int64_t number) {
                       return RecordFilter{.cursor = std::to_string(data.create_time(number)) + "." +
                                                     record_id(data, number)};
                   }),
        {"status", 250,
         [](const Admin& admin, const Dataset&, std::int64_t) {
             std::size_t open = 0;
             for (const auto& group : admin.status().open) open += static_cast<std::size_t>(group.records);
             return open;
         }},
    };
}

std::vector<Query> search_queries() {
    std::vector<Query> all;
    const auto add = [&](const std::string& name,
                         const std::function<std::string(const Dataset&, std::int64_t)>& text) {
        for (const bool hit : {true, false})
            all.push_back(
                {name + (hit ? ", hit" : ", miss"), hit ? 1U : 0U,
                 [=](const Admin& admin, const Dataset& data, std::int64_t number) {
                     return admin.search(text(data, hit ? number : number + data.size)).value().records.size();
                 }});
    };
    add("search by id", record_id);
    add("search by key", [](const Dataset&, std::int64_t number) { return Dataset::key(number); });
    add("search by request id", [](const Dataset&, std::int64_t number) { return Dataset::request_id(number); });
    for (const bool hit : {true, false})
        all.push_back({hit ? "show, hit" : "show, miss", hit ? 1U : 0U,
                       [=](const Admin& admin, const Dataset& data, std::int64_t number) {
                           return admin.show(record_id(data, hit ? number : number + data.size)) ? 1U : 0U;
                       }});
    all.push_back({"search, next part of a miss", 0, [](const Admin& admin, const Dataset& data, std::int64_t number) {
                       const std::string cursor =
                           std::to_string(data.create_time(number)) + "." + record_id(data, number);
                       return admin.search("no such key", cursor).value().records.size();
                   }});
    return all;
}

Contestant timed(const Query& query, const FilledDatabase& database, std::mt19937_64& random) {
    return {query.name + ", " + std::to_string(database.data.size), "ms", [&] {
                const std::int64_t number =
                    std::uniform_int_distribution(database.data.size / 4, database.data.size * 3 / 4)(random);
                const auto start = Clock::now();
                const std::size_t found = query.run(database.admin, database.data, number);
                if (found != query.expected) give_up(query.name + " found " + std::to_string(found) + " records");
                return 1000 * seconds_since(start);
            }};
}

/// What an instance does in the background for 1,000 requests.
Contestant indexing(AdminSession& session, std::mt19937_64& random) {
    return {"adding 1,000 search entries", "ms", [&] {
                std::vector<SearchEntry> entries;
                for (int i = 0; i < 1000; ++i) {
                    const std::string key = std::to_string(random());
                    entries.push_back(runtime::search_entry({"|shop|pay0|" + key, key, "request-" + key, 0}));
                }
                const auto start = Clock::now();
                session.add_entries(entries, start + std::chrono::minutes(1)).value();
                return 1000 * seconds_since(start);
            }};
}

void compare_sizes(Context& context, const std::string& name, const std::function<FilledDatabase(std::int64_t)>& fill) {
    const FilledDatabase small = fill(static_cast<std::int64_t>(context.count(500'000)));
    const FilledDatabase large = fill(static_cast<std::int64_t>(context.count(5'000'000)));
    std::mt19937_64 random(std::random_device{}());
    double growth = 0;
    for (const auto& [kind, queries] :
         {std::pair("-slowest-list", list_queries()), {"-slowest-search", search_queries()}}) {
        double slowest = 0;
        for (const Query& query : queries) {
            const auto figures =
                context.interleave({timed(query, small, random), timed(query, large, random)}, query_rounds);
            slowest = std::max(slowest, figures[1].median());
            growth = std::max(growth, ratio(figures[1], figures[0]));
        }
        context.at_most(name + kind, slowest, time_limits);
    }
    context.at_most(name + "-query-growth", growth, growth_limits);
    context.report_median(name + "-list-index", {{}, "s", {large.index_seconds}});
    const auto session =
        dynamic_cast<AdminStore&>(*large.store).open_admin(Clock::now() + std::chrono::minutes(1)).value();
    context.report_median(name + "-search-entries",
                          context.interleave({indexing(*session, random)}, query_rounds).front());
}

void records_in_sqlite(Context& context) {
    const Folder folder = context.folder();
    compare_sizes(context, "sqlite", [&](std::int64_t size) { return fill_sqlite(context, folder, size); });
}

void records_in_postgres(Context& context) {
    test::Server server("postgres", true);
    compare_sizes(context, "postgres", [&](std::int64_t size) { return fill_postgres(context, server, size); });
}

}  // namespace

std::span<const Case> cases() {
    test::use_lenient_servers("the peers and the floors send no password");
    static constexpr std::array all{
        Case{"sqlite", "lists and searches in SQLite, 500,000 and 5 million records", records_in_sqlite},
        Case{"postgres", "the same in PostgreSQL", records_in_postgres},
        Case{"bulk", "settling and purging 10,000 records, in SQLite and PostgreSQL", bulk_actions},
    };
    return all;
}

}  // namespace nebis::bench
