// SPDX-License-Identifier: Apache-2.0
#include "cases.hpp"
#include "sqlite_ours.hpp"

#include <chrono>
#include <cstdint>
#include <exception>
#include <string>

/// `atomic` with one business insert, one blocking caller: what the record adds to a transaction that happens anyway.
namespace nebis::bench {
namespace {

constexpr const char* table = "CREATE TABLE orders (id INTEGER PRIMARY KEY, customer INTEGER, amount TEXT, note TEXT)";

/// The business: one prepared insert per connection.
class Insert {
public:
    void run(sqlite3* db) {
        if (db_ != db) {
            sqlite3_finalize(statement_);
            statement_ = nullptr;
            if (sqlite3_prepare_v3(db, "INSERT INTO orders (customer, amount, note) VALUES (?1, '129.90', ?2)", -1,
                                   SQLITE_PREPARE_PERSISTENT, &statement_, nullptr) != SQLITE_OK)
                give_up(sqlite3_errmsg(db));
            db_ = db;
        }
        sqlite3_bind_int64(statement_, 1, ++customer_);
        sqlite3_bind_text(statement_, 2, order_body().data(), static_cast<int>(order_body().size()), SQLITE_STATIC);
        if (sqlite3_step(statement_) != SQLITE_DONE) give_up(sqlite3_errmsg(db));
        sqlite3_reset(statement_);
    }
    ~Insert() { sqlite3_finalize(statement_); }

private:
    sqlite3* db_ = nullptr;
    sqlite3_stmt* statement_ = nullptr;
    std::int64_t customer_ = 0;
};

/// Contestants keep their files through all rounds, so that after the first one their logs need not grow any more.
class Business {
public:
    /// `recorded`: and the row that the record is, by bare SQLite. No key is looked for, no request read or hashed.
    Business(const Context& context, bool recorded) : recorded_(recorded), file_(context) {
        file_.floor.execute(table);
    }
    double rate(std::size_t total) {
        SqliteFloor& floor = file_.floor;
        const auto start = Clock::now();
        for (std::size_t n = 0; n < total; ++n) {
            floor.begin_transaction();
            insert_.run(floor.connection());
            if (recorded_) {
                keys_.next(key_);
                floor.insert_finished(key_);
            }
            floor.commit();
        }
        return static_cast<double>(total) / seconds_since(start);
    }

private:
    const bool recorded_;
    SqliteFloorFile file_;
    Insert insert_;
    Keys keys_{7};
    std::string key_;
};

class Claimed {
public:
    Claimed(const Context& context, Claim claim) : ours_(context, policy(claim)) {
        auto db = ours_.database.borrow(Clock::now() + std::chrono::seconds(10)).value();
        if (sqlite3_exec(db.get(), table, nullptr, nullptr, nullptr) != SQLITE_OK) give_up(sqlite3_errmsg(db.get()));
    }
    double rate(std::size_t total) {
        const Handler handler =
            Handler::atomic(sqlite::runner(ours_.database), [&](const Request&, void* transaction, Execution&) {
                insert_.run(static_cast<sqlite3*>(transaction));
                return order_answer();
            });
        Request request = order_request(keys_.next());
        const auto start = Clock::now();
        for (std::size_t n = 0; n < total; ++n) {
            keys_.next(key_of(request));
            const Answer answer = ours_.engine.run(ours_.operation, request, handler);
            expect(answer, Outcome::fresh);
            if (answer.failure) std::rethrow_exception(answer.failure);
        }
        return static_cast<double>(total) / seconds_since(start);
    }

private:
    static Policy policy(Claim claim) {
        Policy policy = order_policy();
        policy.mode = Mode::atomic;
        policy.claim = claim;
        return policy;
    }

    SqliteOurs ours_;
    Keys keys_{6};
    Insert insert_;
};

}  // namespace

void claims(Context& context) {
    // Many short rounds: the disk's speed changes from one second to the next, and a ratio wants both under the same.
    constexpr std::size_t rounds = 15;
    const std::size_t total = context.count(1'000);
    Business business(context, false);
    Business recorded(context, true);
    Claimed inside(context, Claim::inside);
    Claimed before(context, Claim::before);
    const auto figures = context.interleave(
        {
            {"the business transaction alone", "tx/s", [&] { return business.rate(total); }},
            {"the same and the bare record row", "tx/s", [&] { return recorded.rate(total); }},
            {"claim: inside", "req/s", [&] { return inside.rate(total); }},
            {"claim: before", "req/s", [&] { return before.rate(total); }},
        },
        rounds);
    context.at_least("claim-inside-to-before", ratio(figures[2], figures[3]), {.guarded = true, .aim = 1.6});
    // Adding the record's row makes SQLite flush five pages instead of one, in any design. So the bound compares with
    // the transaction that has that row.
    context.figure({"claim: inside, to the business alone", "x", ratios(figures[2], figures[0])});
    context.figure({"  of which bare SQLite could reach", "x", ratios(figures[1], figures[0])});
    context.at_least("claim-inside-to-bare-record", ratio(figures[2], figures[1]), {.guarded = true, .aim = 0.80});
}

}  // namespace nebis::bench
