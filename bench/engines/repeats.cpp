// SPDX-License-Identifier: Apache-2.0
// Traffic with repeats that reach the database: there is no Redis, and no local cache.
#include "cases.hpp"
#include "engines.hpp"
#include "in_flight.hpp"

#include <thread>

namespace nebis::bench {
namespace {

class Service {
public:
    explicit Service(std::shared_ptr<Store> store)
        : engine_(open_engine(std::move(store), "    local-cache-millis: 0\n")),
          operation_(engine_.operation(order_policy()).value()) {
        for (std::size_t i = 0; i < in_flight; ++i) {
            Caller& caller = callers_.emplace_back(Caller{Keys(i + 1), {}});
            caller.finished = caller.keys.next();
            expect(engine_.run(operation_, order_request(caller.finished), at_once()), Outcome::fresh);
        }
    }

    /// Requests per second from 64 threads. A repeat sends its caller's latest request again.
    double rate(std::size_t total, std::uint64_t percent_of_repeats) {
        Watch fresh(Outcome::fresh), replayed(Outcome::replayed);
        const std::size_t each = total / in_flight;
        const auto start = Clock::now();
        {
            std::vector<std::jthread> threads;
            threads.reserve(callers_.size());
            for (Caller& caller : callers_)
                threads.emplace_back([&] {
                    for (std::size_t n = 0; n < each; ++n) {
                        const bool repeats = caller.keys.number() % 100 < percent_of_repeats;
                        if (!repeats) caller.keys.next(caller.finished);
                        (repeats ? replayed : fresh)
                            .look(engine_.run(operation_, order_request(caller.finished), at_once()));
                    }
                });
        }
        const double rate = static_cast<double>(each * in_flight) / seconds_since(start);
        fresh.check();
        replayed.check();
        return rate;
    }

private:
    struct Caller {
        Keys keys;
        std::string finished;
    };

    Engine engine_;
    Operation operation_;
    std::vector<Caller> callers_;
};

}  // namespace

void repeats(Context& context) {
    Service postgres(postgres_table("repeat_record")), mariadb(mariadb_table("repeat_record"));
    const std::size_t total = context.count(6'400);
    const auto figures = context.interleave({
        {"PostgreSQL, fresh requests", "req/s", [&] { return postgres.rate(total, 0); }},
        {"PostgreSQL, 10 % duplicates", "req/s", [&] { return postgres.rate(total, 10); }},
        {"PostgreSQL, only duplicates", "req/s", [&] { return postgres.rate(2 * total, 100); }},
        {"MariaDB, fresh requests", "req/s", [&] { return mariadb.rate(total, 0); }},
        {"MariaDB, 10 % duplicates", "req/s", [&] { return mariadb.rate(total, 10); }},
        {"MariaDB, only duplicates", "req/s", [&] { return mariadb.rate(2 * total, 100); }},
    });
    context.at_least("postgres-mixed-to-fresh", ratio(figures[1], figures[0]), {.guarded = true, .aim = 1});
    context.at_least("mariadb-mixed-to-fresh", ratio(figures[4], figures[3]), {.guarded = true, .aim = 1});
    context.at_least("mariadb-duplicates-to-postgres", ratio(figures[5], figures[2]), {.guarded = true, .aim = 0.7});
}

}  // namespace nebis::bench
