// SPDX-License-Identifier: Apache-2.0
#include "cases.hpp"
#include "filled.hpp"
#include "nebis/sqlite.hpp"

#include <fstream>
#include <memory>
#include <string>
#include <vector>

/// Large SQLite files.
namespace nebis::bench {
namespace {

/// Straight with SQL, in the order of the keys, without a flush: only what is there afterwards matters.
void fill(const std::string& path, std::size_t rows, bool over) {
    sqlite3* raw = nullptr;
    if (sqlite3_open(path.c_str(), &raw) != SQLITE_OK) give_up(sqlite3_errmsg(raw));
    const std::unique_ptr<sqlite3, int (*)(sqlite3*)> db(raw, sqlite3_close);
    const std::string sql =
        "PRAGMA journal_mode=OFF; PRAGMA synchronous=OFF; PRAGMA locking_mode=EXCLUSIVE; PRAGMA cache_size=-65536; "
        "BEGIN;"
        "WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n LIMIT " +
        std::to_string(rows) +
        ") "
        "INSERT INTO idempotent_record (trace_id, biz_type, status, version, owner, attempts, request_hash, "
        "lease_expire_time,"
        " expire_time, create_time, update_time, instance, response_body)"
        " SELECT CAST(printf('shop-7/createOrder/%016x', i * " +
        std::to_string(distance(rows)) +
        ") AS BLOB),"
        " 'createOrder', 1, 1764600000000000 + i, randomblob(16), 1, randomblob(33), 1764600000000 + i / 100,"
        " " +
        (over ? "1764600000001" : "4102444800000") +
        " + i / 100, 1764600000000 + i / 100, 1764600000000 + i / 100, 'bench-host-1-4242', "
        "zeroblob(220) FROM n;"
        "COMMIT; PRAGMA locking_mode=NORMAL; PRAGMA journal_mode=WAL";
    if (sqlite3_exec(db.get(), sql.c_str(), nullptr, nullptr, nullptr) != SQLITE_OK) give_up(sqlite3_errmsg(db.get()));
}

void read(const std::string& path) {
    std::ifstream in(path, std::ios::binary);
    std::vector<char> some(1 << 20);
    while (in.read(some.data(), static_cast<std::streamsize>(some.size()))) {}
}

Fill in_files(const Context& context) {
    return [&context](std::size_t rows, bool over) {
        const auto folder = std::shared_ptr<Folder>(new Folder(context.folder()));
        const std::string path = folder->file("records.db");
        auto store = sqlite::store(sqlite::Options{.path = path, .create_schema = true});
        store->create_schema(in_a_while()).value();
        fill(path, rows, over);
        return std::make_unique<Filled>(std::move(store), rows, [folder, path] { read(path); });
    };
}

}  // namespace

void growth(Context& context) {
    const std::vector<std::size_t> sizes = context.quick() ? std::vector<std::size_t>{10'000, 100'000, 1'000'000}
                                                           : std::vector<std::size_t>{10'000, 1'000'000, 10'000'000};
    begins_that_grow(context, "begin-growth", sizes, in_files(context));
}

void clean_up(Context& context) {
    begins_beside_clean_up(context, "begin-during-clean-up", context.count(1'000'000), in_files(context));
}

}  // namespace nebis::bench
