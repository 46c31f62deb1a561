// SPDX-License-Identifier: Apache-2.0
#include "config/settings.hpp"
#include "filled.hpp"
#include "runtime/maintenance/cleanup_schedule.hpp"

#include <atomic>
#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <thread>
#include <vector>

namespace nebis::bench {
namespace {

constexpr std::size_t batch = 64;

/// That many begins or batches of them in a row, in microseconds each.
double quantile_of(Filled& table, double share, std::size_t size, std::size_t times) {
    std::vector<double> samples;
    table.warm_up();
    for (std::size_t n = 0; n < times; ++n) samples.push_back(table.begin(size));
    return quantile(samples, share);
}

std::string text_of(std::size_t rows) {
    return rows >= 1'000'000 ? std::to_string(rows / 1'000'000) + " M rows" : std::to_string(rows / 1'000) + " k rows";
}

std::unique_ptr<Filled> filled(const Context& context, const Fill& fill, std::size_t rows, bool over) {
    const auto start = Clock::now();
    auto table = fill(rows, over);
    context.say("filled " + text_of(rows) + " in " + std::to_string(static_cast<int>(seconds_since(start))) + " s");
    return table;
}

}  // namespace

void begins_that_grow(Context& context, const std::string& name, const std::vector<std::size_t>& sizes,
                      const Fill& fill, Limits limits) {
    std::vector<std::unique_ptr<Filled>> tables;
    for (const std::size_t rows : sizes) tables.push_back(filled(context, fill, rows, false));
    std::vector<Contestant> contestants;
    for (std::size_t i = 0; i < sizes.size(); ++i) {
        contestants.push_back({text_of(sizes[i]) + ", one begin", "us",
                               [&, i] { return quantile_of(*tables[i], 0.5, 1, context.count(2'000)); }});
        contestants.push_back({text_of(sizes[i]) + ", 64 begins in one commit", "us",
                               [&, i] { return quantile_of(*tables[i], 0.5, batch, context.count(200)); }});
    }
    const auto figures = context.interleave(contestants);
    const std::size_t last = 2 * (sizes.size() - 1);
    context.at_most(name, ratio(figures[last], figures[0]), limits);
    context.at_most(name + "-batches", ratio(figures[last + 1], figures[1]), limits);
}

void begins_beside_clean_up(Context& context, const std::string& name, std::size_t rows, const Fill& fill) {
    const auto table = filled(context, fill, rows, true);
    const std::size_t times = context.count(5'000);
    const auto p99 = [&] { return quantile_of(*table, 0.99, 1, times); };
    std::vector<double> cleaned;
    const auto during_clean_up = [&] {
        const std::size_t rows_at_once = config::SchedulerSettings().cleanup_batch;
        std::atomic<bool> done{false};
        std::size_t gone = 0;
        std::string fault;
        const auto start = Clock::now();
        std::thread cleaner([&] {
            const auto session = table->store().open(in_a_while()).value();
            while (!done) {
                const auto begun = Clock::now();
                const auto some = session->clean({rows_at_once}, in_a_while());
                if (!some || *some < rows_at_once) {
                    fault = some ? "nothing is left to clean" : "clean-up failed: " + some.error().text();
                    return;
                }
                gone += *some;
                const auto took = std::chrono::ceil<std::chrono::milliseconds>(Clock::now() - begun);
                std::this_thread::sleep_for(
                    std::chrono::milliseconds(runtime::Cleanup::Rules().pause_after(took.count())));
            }
        });
        const double micros = p99();
        done = true;
        cleaner.join();
        if (!fault.empty()) give_up(fault);
        cleaned.push_back(static_cast<double>(gone) / seconds_since(start));
        return micros;
    };
    const auto figures = context.interleave({
        {"begin p99", "us", p99},
        {"begin p99 during clean-up", "us", during_clean_up},
    });
    const Figure deleted{"cleaned meanwhile", "rows/s", cleaned};
    context.figure(deleted);
    context.report_median(name + "-deleted", deleted);
    context.at_most(name, ratio(figures[1], figures[0]), {.guarded = true, .aim = 2});
}

}  // namespace nebis::bench
