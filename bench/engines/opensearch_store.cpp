// SPDX-License-Identifier: Apache-2.0
#include "cases.hpp"
#include "elasticsearch/record_index.hpp"
#include "engines.hpp"
#include "in_flight.hpp"

#include <string>
#include <vector>

/// OpenSearch as the only store: fresh requests, 64 in flight, each record on the disk before it counts.
namespace nebis::bench {
namespace {

/// The store's two bulk requests, sent over one connection without the engine.
class OpenSearchFloor {
public:
    explicit OpenSearchFloor(const std::string& url) : url_(url + "/nebis-floor_record/_bulk?require_alias=true") {}

    void run_batch() {
        const elasticsearch::Change change;
        std::vector<std::string> trace_ids(in_flight);
        for (std::string& trace_id : trace_ids) {
            keys_.next(trace_id);
            trace_id.insert(0, "shop-7|createOrder|");
            BeginRequest request;
            request.trace_id = trace_id;
            request.operation = "createOrder";
            request.lease_millis = 10'000;
            request.retention_millis = 86'400'000;
            request.instance = "bench-host-1-4242";
            add(change.claim(request, 0));
        }
        const auto versions = send("\"version\":");
        for (std::size_t i = 0; i < in_flight; ++i) {
            FinishRequest request;
            request.trace_id = trace_ids[i];
            request.version = versions[i];
            request.response = &order_answer();
            request.retention_millis = 86'400'000;
            add(change.finish(request));
        }
        send("\"response\":");
    }

private:
    void add(const elasticsearch::Action& action) {
        body_ += R"({"update":{"_id":")" + action.id + "\"}}\n" + action.body + "\n";
    }

    /// Every returned document must have the field. Returns its values, if they are numbers.
    std::vector<std::uint64_t> send(std::string_view field) {
        const std::string reply = client_
                                      .send({.url = url_,
                                             .headers = {{"Content-Type", "application/x-ndjson"}},
                                             .body = body_,
                                             .timeout = std::chrono::minutes(1)})
                                      .value()
                                      .body;
        body_.clear();
        std::vector<std::uint64_t> values;
        for (auto at = reply.find(field); at != std::string::npos; at = reply.find(field, at + 1))
            values.push_back(std::strtoull(reply.c_str() + at + field.size(), nullptr, 10));
        if (values.size() != in_flight) give_up("floor: a document was not written: " + reply.substr(0, 500));
        return values;
    }

    const std::string url_;
    http_client::Client client_;
    Keys keys_{1100};
    std::string body_;
};

}  // namespace

void opensearch_store_fresh(Context& context) {
    const std::size_t total = context.count(12'800) / in_flight * in_flight;
    const test::Server server("opensearch-optimized");
    const std::string url = "http://" + server.address();
    const auto create = [&](const char* table) {
        auto store = elasticsearch::store({.url = url, .table = table}).value();
        store->create_schema(std::chrono::steady_clock::now() + std::chrono::minutes(2)).value();
        return store;
    };
    create("floor_record");
    OpenSearchFloor floor(url);
    const auto floor_rate = [&] {
        const auto start = Clock::now();
        for (std::size_t n = 0; n < total; n += in_flight) floor.run_batch();
        return static_cast<double>(total) / seconds_since(start);
    };
    for (int round = 0; round < 4; ++round) floor_rate();  // lets the JVM compile

    const Engine engine = open_engine(create("idempotent_record"));
    const Operation operation = engine.operation(order_policy()).value();
    std::vector<Keys> keys;
    keys.reserve(in_flight);
    for (std::size_t i = 0; i < in_flight; ++i) keys.emplace_back(1000 + i);
    const auto figures = context.interleave({
        {"floor: the same bulk requests, 64 in lock-step", "req/s", floor_rate},
        {"OpenSearch as the store, 64 in flight", "req/s",
         [&] { return callback_rate(engine, operation, keys, total); }},
    });
    context.at_least("opensearch-store", ratio(figures[1], figures[0]), {.aim = 0.70});
}

}  // namespace nebis::bench
