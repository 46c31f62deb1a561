// SPDX-License-Identifier: Apache-2.0
#include "cases.hpp"
#include "nebis/memory.hpp"
#include "nebis/sqlite.hpp"
#include "workload.hpp"

#include <vector>

/// What the analysis, the search index and business fields cost a request.
namespace nebis::bench {
namespace {

constexpr const char* without_analysis = "    analysis: {enabled: false}\n";
constexpr const char* without_search = "    search: {enabled: false}\n";
constexpr const char* with_fields = "    business-fields: {item: '#body.item', customer: '#body.customer.id'}\n";

Handler order_handler() {
    return Handler([](const Request&, Execution&) { return order_answer(); });
}

/// Duplicates from memory are the cheapest requests, and the only ones for which the analysis does extra work.
class Duplicates {
public:
    explicit Duplicates(const std::string& configuration)
        : engine_(open_engine(memory::store(), configuration)), operation_(engine_.operation(order_policy()).value()) {
        Keys keys(5);
        for (int i = 0; i < 1'000; ++i)
            expect(engine_.run(operation_, requests_.emplace_back(order_request(keys.next())), handler_),
                   Outcome::fresh);
    }

    double per_second(std::size_t total) const {
        const auto start = Clock::now();
        for (std::size_t n = 0; n < total; ++n)
            expect(engine_.run(operation_, requests_[n % requests_.size()], handler_), Outcome::replayed);
        return static_cast<double>(total) / seconds_since(start);
    }

private:
    const Engine engine_;
    const Operation operation_;
    const Handler handler_ = order_handler();
    std::vector<Request> requests_;
};

/// Runs for several of the reporter's rounds, so that its writes compete with the requests.
double sqlite_per_second(const Context& context, const std::string& configuration) {
    const Folder folder = context.folder();
    const Engine engine =
        open_engine(sqlite::store({.path = folder.file("records.db"), .create_schema = true}), configuration);
    const Operation operation = engine.operation(order_policy()).value();
    const double duration = context.quick() ? 0.3 : 3;
    Keys keys(6);
    std::vector<BatchItem> items(64, {order_request(keys.next())});
    std::size_t total = 0;
    const auto start = Clock::now();
    for (; seconds_since(start) < duration; total += items.size()) {
        for (BatchItem& item : items) keys.next(key_of(item.request));
        for (const Answer& answer : engine.run_batch(operation, items, [](std::size_t) { return order_handler(); }))
            expect(answer, Outcome::fresh);
    }
    return static_cast<double>(total) / seconds_since(start);
}

}  // namespace

void reporting(Context& context) {
    const Duplicates counted(""), uncounted(without_analysis);
    const std::size_t total = context.count(100'000);
    const auto memory =
        context.interleave({{"duplicates with analysis", "req/s", [&] { return counted.per_second(total); }},
                            {"duplicates without", "req/s", [&] { return uncounted.per_second(total); }}},
                           61);
    context.at_least("analysis-duplicates", ratio(memory[0], memory[1]), {.guarded = true, .aim = 0.95});

    const auto disk = context.interleave(
        {{"SQLite with analysis and search", "req/s", [&] { return sqlite_per_second(context, ""); }},
         {"without analysis", "req/s", [&] { return sqlite_per_second(context, without_analysis); }},
         {"without search", "req/s", [&] { return sqlite_per_second(context, without_search); }},
         {"with business fields", "req/s", [&] { return sqlite_per_second(context, with_fields); }}},
        9);
    context.at_least("analysis-sqlite", ratio(disk[0], disk[1]), {.guarded = true, .aim = 0.95});
    context.at_least("search-sqlite", ratio(disk[0], disk[2]), {.guarded = true, .aim = 0.95});
    context.at_least("fields-sqlite", ratio(disk[3], disk[0]), {.guarded = true, .aim = 0.95});
}

}  // namespace nebis::bench
