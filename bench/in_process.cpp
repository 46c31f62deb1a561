// SPDX-License-Identifier: Apache-2.0
#include "base/digest.hpp"
#include "cases.hpp"
#include "filled.hpp"
#include "identify/body/canonical.hpp"
#include "identify/noise.hpp"
#include "identify/trace_id.hpp"
#include "nebis/memory.hpp"
#include "nebis/store.hpp"
#include "workload.hpp"

#include <boost/json.hpp>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

/// What Nebis itself costs, with no disk behind it: one thread, each request hashed.
namespace nebis::bench {
namespace {

/// The one part of a request's cost that nobody can save: SHA-256 over the body.
double hashes_per_second(std::size_t total) {
    const std::string& body = order_body();
    std::array<unsigned char, EVP_MAX_MD_SIZE> digest;
    EVP_MD_CTX* context = EVP_MD_CTX_new();
    const auto start = Clock::now();
    for (std::size_t n = 0; n < total; ++n) {
        unsigned size = 0;
        EVP_DigestInit_ex(context, EVP_sha256(), nullptr);
        EVP_DigestUpdate(context, body.data(), body.size());
        EVP_DigestFinal_ex(context, digest.data(), &size);
    }
    const double rate = static_cast<double>(total) / seconds_since(start);
    EVP_MD_CTX_free(context);
    return rate;
}

/// How fast this machine is at what a memory store does: insert, find and erase in a hash map of 100 000 rows, each
/// under a mutex, by texts of 32 bytes.
class Yardstick {
public:
    Yardstick() {
        for (std::size_t n = 0; n < resident; ++n) rows_.emplace(key(keys_), Row{1, 0, body_});
        for (std::string& one : ring_) one = key(keys_);
    }
    double operations_per_second(std::size_t rounds) {
        const auto start = Clock::now();
        for (std::size_t round = 0; round < rounds; ++round)
            for (const std::string& one : ring_) {
                {
                    const std::lock_guard lock(mutex_);
                    rows_.emplace(one, Row{});
                }
                {
                    const std::lock_guard lock(mutex_);
                    Row& row = rows_.find(one)->second;
                    row.status = 1;
                    row.body = body_;
                }
                const std::lock_guard lock(mutex_);
                rows_.erase(one);
            }
        return static_cast<double>(3 * rounds * ring_.size()) / seconds_since(start);
    }

private:
    struct Row {
        int status = 0;
        std::int64_t expires = 0;
        std::shared_ptr<const std::string> body;
    };
    static constexpr std::size_t resident = 100'000;
    static std::string key(Keys& keys) { return keys.next().substr(0, 32); }

    Keys keys_{8};
    const std::shared_ptr<const std::string> body_ = std::make_shared<const std::string>(200, 'b');
    std::mutex mutex_;
    std::unordered_map<std::string, Row> rows_;
    std::array<std::string, 1024> ring_;
};

/// The least that somebody must write by hand for a request to run once in this process: read its JSON, take SHA-256 of
/// it, keep a row for its key, and the answer in that row. No two spellings are one request, nobody waits for anybody,
/// there is no lease, no owner, no limit, no metric and no end of a row.
class ByHand {
public:
    double requests_per_second(std::size_t total) {
        rows_.clear();
        Keys keys(4);
        Request request = order_request(keys.next());
        const auto start = Clock::now();
        for (std::size_t n = 0; n < total; ++n) {
            keys.next(key_of(request));
            if (run(request).status != order_answer().status) give_up("a wrong answer");
        }
        return static_cast<double>(total) / seconds_since(start);
    }

private:
    struct Row {
        base::Digest hash{};
        Response answer;
    };
    Response run(const Request& request) {
        boost::json::monotonic_resource room(room_.data(), room_.size());
        if (!boost::json::parse(request.body, &room).is_object()) give_up("the body is no object");
        const std::string& key = request.headers.front().value;
        const base::Digest hash = base::sha256(request.body);
        {
            const std::lock_guard lock(mutex_);
            if (!rows_.emplace(key, Row{hash, {}}).second) give_up("a key came twice");
        }
        Response answer = order_answer();
        const std::lock_guard lock(mutex_);
        rows_.find(key)->second.answer = answer;
        return answer;
    }

    std::array<unsigned char, 4096> room_;
    std::mutex mutex_;
    std::unordered_map<std::string, Row> rows_;
};

/// What the protocol can't do without, one after the other and nothing between: the canonical hash, the trace id,
/// begin, the handler's answer, finish. Nobody joins or renews, nothing is bounded, counted or looked at twice.
class BareProtocol {
public:
    double requests_per_second(std::size_t total) {
        const auto store = memory::store();
        const Deadline until = in_a_while();
        const auto session = store->open(until).value();
        Keys keys(4);
        Request request = order_request(keys.next());
        const auto start = Clock::now();
        for (std::size_t n = 0; n < total; ++n) {
            keys.next(key_of(request));
            if (run(*session, request, until).status != order_answer().status) give_up("a wrong answer");
        }
        return static_cast<double>(total) / seconds_since(start);
    }

private:
    Response run(StoreSession& session, const Request& request, Deadline until) {
        const std::string trace_id =
            identify::make_trace_id({}, request.principal, "createOrder", request.headers.front().value);
        BeginRequest begin;
        begin.trace_id = trace_id;
        begin.operation = "createOrder";
        begin.owner.bytes[0] = 1;
        begin.request_hash = identify::hash_request(request, noise_, limits_).value();
        begin.lease_millis = 30'000;
        begin.retention_millis = 86'400'000;
        Result<BeginOutcome> begun = BeginOutcome{};
        session.begin({&begin, 1}, {&begun, 1}, until);
        if (begun.value().kind != BeginOutcome::Kind::acquired) give_up("a key came twice");
        Response answer = order_answer();
        FinishRequest finish;
        finish.trace_id = trace_id;
        finish.version = begun->version;
        finish.owner = begin.owner;
        finish.response = &answer;
        finish.retention_millis = begin.retention_millis;
        Result<FinishOutcome> finished = FinishOutcome{};
        session.finish({&finish, 1}, {&finished, 1}, until);
        if (!finished.value().applied) give_up("a row was somebody else's");
        return answer;
    }

    const identify::NoiseFilter noise_ = identify::NoiseFilter::make(identify::default_noise()).value();
    const identify::HashLimits limits_{};
};

}  // namespace

void memory_fresh(Context& context) {
    // Many short rounds: the machine's speed changes from one second to the next, and a ratio wants both under the
    // same.
    constexpr std::size_t rounds = 31;
    const std::size_t total = context.count(100'000);
    const Handler handler([](const Request&, Execution&) { return order_answer(); });
    Yardstick yardstick;
    ByHand by_hand;
    BareProtocol bare;
    const auto figures = context.interleave(
        {
            {"SHA-256 of 300 bytes alone", "/s", [&] { return hashes_per_second(total); }},
            {"hash map operations under a mutex", "/s",
             [&] { return yardstick.operations_per_second(context.count(2'000)); }},
            {"the same by hand, without any guarantee", "req/s", [&] { return by_hand.requests_per_second(total); }},
            {"the steps of the protocol alone", "req/s", [&] { return bare.requests_per_second(total); }},
            {"fresh requests on the memory store", "req/s",
             [&] {
                 const Engine engine = open_engine(memory::store());
                 const Operation operation = engine.operation(order_policy()).value();
                 Keys keys(4);
                 Request request = order_request(keys.next());
                 const auto start = Clock::now();
                 for (std::size_t n = 0; n < total; ++n) {
                     keys.next(key_of(request));
                     const Answer answer = engine.run(operation, request, handler);
                     if (answer.outcome != Outcome::fresh) expect(answer, Outcome::fresh);
                 }
                 return static_cast<double>(total) / seconds_since(start);
             }},
        },
        rounds);
    context.figure({"ours to that by hand", "x", ratios(figures[4], figures[2])});
    context.report_median("memory-fresh", figures[4]);
    context.at_least("memory-fresh-to-by-hand", ratio(figures[4], figures[2]), {.guarded = true, .aim = 0.50});
}

void duplicates(Context& context) {
    constexpr std::size_t distinct = 1'000;
    const std::size_t total = context.count(500'000);
    const Handler handler([](const Request&, Execution&) { return order_answer(); });
    const Engine engine = open_engine(memory::store());
    const Operation operation = engine.operation(order_policy()).value();
    std::vector<Request> requests;
    Keys keys(5);
    for (std::size_t i = 0; i < distinct; ++i) {
        requests.push_back(order_request(keys.next()));
        expect(engine.run(operation, requests.back(), handler), Outcome::fresh);
    }
    const auto figures = context.interleave({
        {"SHA-256 of 300 bytes alone", "/s", [&] { return hashes_per_second(total); }},
        {"duplicates of 1000 keys", "req/s",
         [&] {
             const auto start = Clock::now();
             for (std::size_t n = 0; n < total; ++n) {
                 const Answer answer = engine.run(operation, requests[n % distinct], handler);
                 if (answer.outcome != Outcome::replayed) expect(answer, Outcome::replayed);
             }
             return static_cast<double>(total) / seconds_since(start);
         }},
        // Clients repeat the same bytes, and those are known again by their digest. One that writes its body anew each
        // time pays for the canonical form.
        {"the same, each repeat spelled differently", "req/s",
         [&] {
             const auto start = Clock::now();
             for (std::size_t n = 0; n < total; ++n) {
                 Request& request = requests[n % distinct];
                 request.body.push_back(' ');
                 if (request.body.size() > order_body().size() + 8) request.body.resize(order_body().size() + 1);
                 const Answer answer = engine.run(operation, request, handler);
                 if (answer.outcome != Outcome::replayed) expect(answer, Outcome::replayed);
             }
             for (Request& request : requests) request.body = order_body();
             return static_cast<double>(total) / seconds_since(start);
         }},
    });
    context.report_median("duplicates", figures[1]);
    context.report_median("duplicates-respelled", figures[2]);
}

}  // namespace nebis::bench
