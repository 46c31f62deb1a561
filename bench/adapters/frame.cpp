// SPDX-License-Identifier: Apache-2.0
#include "frame.hpp"

#include "base/number.hpp"
#include "nebis/starter.hpp"
#include "support/servers.hpp"
#include "support/temporary_folder.hpp"

#include <algorithm>
#include <atomic>
#include <cstdio>
#include <iostream>

namespace nebis::bench {
namespace {

double engine_rate(const Engine& engine, std::size_t count) {
    constexpr std::size_t batch_size = 64;  // the consumers' default
    const auto operation = engine.operation({.operation = "batch", .key = header("Idempotency-Key")}).value();
    std::vector<BatchItem> items(count);
    for (BatchItem& item : items) {
        const std::string key = new_key();
        item.request = {
            .content_type = "application/json", .body = body_for(key), .headers = {{"Idempotency-Key", key}}};
    }
    const auto nothing = [](std::size_t, const Request&, Execution&) { return Response{200, {}, {}, false}; };
    const auto start = std::chrono::steady_clock::now();
    for (std::size_t at = 0; at < count; at += batch_size) {
        const auto batch = std::span(items).subspan(at, std::min(batch_size, count - at));
        for (const Answer& answer : engine.run_batch(operation, batch, nothing))
            if (answer.outcome != Outcome::fresh)
                throw std::runtime_error("a request of the engine's batch did not run");
    }
    return per_second(count, start);
}

/// The three alternate, so that they see the same load and the same size of the table.
void print_row(const Adapter& adapter, const char* store, std::string settings, Sizes sizes) {
    if (adapter.settings) settings += ", " + adapter.settings();
    std::vector<double> ours, plain, batch;
    adapter.plain(sizes.count);  // warms the broker up
    for (std::size_t round = 0; round < sizes.rounds; ++round) {
        plain.push_back(adapter.plain(sizes.count));
        batch.push_back(engine_rate(engine_with(settings), sizes.count));
        ours.push_back(adapter.with_nebis(engine_with(settings), sizes.count));
    }
    const double ratio = median(ours) / std::min(median(plain), median(batch));
    std::printf("| %s | %s | %.0f | %.0f | %.0f | %.2f | %.1f, %s |\n", adapter.name.c_str(), store, median(ours),
                median(plain), median(batch), ratio, adapter.aim, ratio >= adapter.aim ? "met" : "open");
    (void)std::fflush(stdout);
}

}  // namespace

Engine engine_with(const std::string& settings) {
    const auto problems = [](const std::string& line) {
        if (line.find(R"("level":"info")") == std::string::npos) std::cerr << line << '\n';
    };
    return Engine::make({.drivers = standard_drivers(),
                         .configuration = "nebis: {idempotent: {" + settings + "}}",
                         .log = problems})
        .value();
}

double median(std::vector<double> rates) {
    std::sort(rates.begin(), rates.end());
    return rates[rates.size() / 2];
}

Sizes read_sizes(int argc, char** argv) {
    Sizes sizes;
    for (int i = 1; i < argc; i += 2) {
        const std::string_view flag = argv[i];
        const auto value = base::parse_number<std::size_t>(i + 1 < argc ? argv[i + 1] : "");
        if (!value || *value == 0 || (flag != "--count" && flag != "--rounds"))
            throw std::runtime_error("the options are --count N and --rounds N");
        (flag == "--count" ? sizes.count : sizes.rounds) = *value;
    }
    return sizes;
}

std::string new_key() {
    static std::atomic<std::uint64_t> next{0};
    return "order-" + std::to_string(++next * 0x9E3779B97F4A7C15);  // scattered, as real ids are
}

std::string body_for(const std::string& key) {
    return R"({"order": ")" + key + R"(", "customer": "c-1042", "points": 120, "currency": "EUR"})";
}

double per_second(std::size_t count, std::chrono::steady_clock::time_point start) {
    return static_cast<double>(count) / std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count();
}

int measure(int argc, char** argv, const Adapter& adapter) try {
    const Sizes sizes = read_sizes(argc, argv);
    const test::TemporaryFolder folder;
    print_row(adapter, "SQLite",
              "datasources: {primary: {driver: sqlite, create-schema: true, path: " + folder.file("nebis.db") + "}}",
              sizes);
    const test::Server redis("redis"), postgres("postgres");
    print_row(adapter, "Redis, PostgreSQL",
              "lock: {driver: redis, username: nebis-lock, password: lock-secret, address: '" + redis.address() +
                  "'}, datasources: {primary: {driver: postgres, create-schema: true, database: postgres, username: "
                  "app, password: app-secret, address: '" +
                  postgres.address() + "'}}",
              sizes);
    return 0;
} catch (const std::exception& failure) {
    std::cerr << adapter.name << ": " << failure.what() << '\n';
    return 2;
}

}  // namespace nebis::bench
