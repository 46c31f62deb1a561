// SPDX-License-Identifier: Apache-2.0
#include "nebis/sqlite.hpp"
#include "support/take_over_race.hpp"
#include "support/temporary_folder.hpp"

#include <sqlite3.h>

// Many clients of one file, each with its own handle, with both claims.
namespace {

using namespace nebis;
using namespace nebis::test;

class SqliteAtomicRace : public testing::Test {
protected:
    SqliteAtomicRace() { run("CREATE TABLE orders (id TEXT, answer TEXT)"); }

    RaceDatabase database() {
        sqlite::Options options;
        options.path = path();
        options.create_schema = true;
        RaceDatabase made;
        made.store = [options] { return sqlite::store(options); };
        made.runner = [options] { return sqlite::runner(sqlite::Database(options)); };
        made.place = [](void* tx, const std::string& id, const std::string& answer) {
            const std::string sql = "INSERT INTO orders VALUES ('" + id + "','" + answer + "')";
            if (sqlite3_exec(static_cast<sqlite3*>(tx), sql.c_str(), nullptr, nullptr, nullptr) != SQLITE_OK)
                throw std::runtime_error(sqlite3_errmsg(static_cast<sqlite3*>(tx)));
        };
        made.orders = [this] { return run("SELECT id, answer FROM orders"); };
        return made;
    }

    std::vector<std::pair<std::string, std::string>> run(const char* sql) const {
        std::vector<std::pair<std::string, std::string>> rows;
        const auto add = [](void* all, int, char** row, char**) {
            static_cast<decltype(rows)*>(all)->emplace_back(row[0], row[1]);
            return 0;
        };
        sqlite3* file = nullptr;
        EXPECT_EQ(sqlite3_open(path().c_str(), &file), SQLITE_OK);
        sqlite3_busy_timeout(file, 20'000);  // the engines write their reports in the background
        EXPECT_EQ(sqlite3_exec(file, sql, add, &rows, nullptr), SQLITE_OK) << sqlite3_errmsg(file);
        sqlite3_close_v2(file);
        return rows;
    }

private:
    std::string path() const { return folder_.file("orders.db"); }

    TemporaryFolder folder_;
};

TEST_F(SqliteAtomicRace, one_effect_and_one_answer_for_each_key) {
    for (const Claim claim : {Claim::before, Claim::inside}) {
        AtomicRace race(database(), claim);
        race.run([](const auto&) {});
        race.expect_one_effect_and_one_answer_each();
        race.expect_replays();
        run("DELETE FROM orders");
        run("DELETE FROM idempotent_record");
    }
}

TEST_F(SqliteAtomicRace, owners_that_take_over_from_one_another_leave_one_end) {
    TakeOverRace race(database());
    race.run();
    race.expect_one_end_for_each_key();
}

}  // namespace
