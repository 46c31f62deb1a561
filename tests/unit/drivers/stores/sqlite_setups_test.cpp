// SPDX-License-Identifier: Apache-2.0
#include "drivers/stores/sqlite/checkpointer.hpp"
#include "nebis/engine.hpp"
#include "nebis/sqlite.hpp"
#include "support/temporary_folder.hpp"

#include <gmock/gmock.h>

#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

namespace {

using namespace nebis;
using testing::AllOf;
using testing::HasSubstr;
namespace fs = std::filesystem;

Deadline soon() { return std::chrono::steady_clock::now() + std::chrono::seconds(20); }

/// Runs in a temporary working directory.
class SqliteSetup : public testing::Test {
protected:
    SqliteSetup() { fs::current_path(folder_.path()); }
    ~SqliteSetup() override { fs::current_path(previous_); }

    static Result<Engine> engine_with(const std::string& data_sources) {
        Engine::Parts parts;
        sqlite::add_to(parts.drivers);
        parts.configuration = "nebis: {idempotent: {lock: {driver: none}, datasources: {" + data_sources + "}}}";
        parts.options.use_environment = false;
        parts.log = [](const std::string&) {};
        return Engine::make(std::move(parts));
    }
    /// Start-up retries other kinds of error, so only `misconfigured` fails at once.
    static std::string refusal_of(const std::string& settings) {
        const auto engine = engine_with("primary: {driver: sqlite, " + settings + "}");
        if (engine) return "accepted";
        EXPECT_EQ(engine.error().kind(), ErrorKind::misconfigured) << engine.error().text();
        return engine.error().text();
    }
    static std::string absolute(const std::string& name) { return fs::absolute(name).string(); }

private:
    fs::path previous_ = fs::current_path();
    test::TemporaryFolder folder_;
};

TEST_F(SqliteSetup, a_path_without_a_table_is_refused_with_its_absolute_form_and_the_remedy) {
    const auto explains =
        AllOf(HasSubstr(absolute("shop.db")), HasSubstr("nebis migrate up"), HasSubstr("create-schema: true"));
    EXPECT_THAT(refusal_of("path: shop.db"), explains);
    EXPECT_FALSE(fs::exists("shop.db"));
    std::ofstream("shop.db").close();
    EXPECT_THAT(refusal_of("path: shop.db"), explains);
}

TEST_F(SqliteSetup, a_missing_folder_and_a_path_that_is_a_folder_are_refused) {
    EXPECT_THAT(refusal_of("path: data/shop.db, create-schema: true"),
                AllOf(HasSubstr(absolute("data/shop.db")), HasSubstr("create the folder")));
    fs::create_directory("data");
    EXPECT_THAT(refusal_of("path: data, create-schema: true"), HasSubstr("is a folder"));
}

TEST_F(SqliteSetup, a_read_only_file_or_folder_is_refused) {
    ASSERT_EQ(refusal_of("path: shop.db, create-schema: true"), "accepted");
    const auto refusal_with = [](mode_t folder, mode_t file, const std::string& settings) {
        ::chmod("shop.db", file);
        ::chmod(".", folder);
        const bool root = ::geteuid() == 0;  // permissions do not bind root
        EXPECT_EQ(root ? ::seteuid(65534) : 0, 0);
        std::string refusal = refusal_of(settings);
        EXPECT_EQ(root ? ::seteuid(0) : 0, 0);
        ::chmod(".", 0700);
        return refusal;
    };
    EXPECT_THAT(refusal_with(0777, 0444, "path: shop.db"), HasSubstr("may not write to " + absolute("shop.db")));
    EXPECT_THAT(refusal_with(0555, 0666, "path: shop.db"), HasSubstr("may not write to the folder"));
    EXPECT_THAT(refusal_with(0555, 0666, "path: new.db, create-schema: true"),
                HasSubstr("may not write to the folder"));
}

TEST_F(SqliteSetup, a_relative_path_stays_with_its_file_when_the_working_directory_changes) {
    const sqlite::Database database(sqlite::Options{.path = "shop.db", .create_schema = true});
    const auto store = sqlite::store(database);
    ASSERT_TRUE(store->verify(soon()));
    fs::create_directory("elsewhere");
    fs::current_path("elsewhere");
    EXPECT_TRUE(store->open(soon()));
    EXPECT_TRUE(database.borrow(soon()));
    EXPECT_TRUE(fs::is_empty("."));
    EXPECT_EQ(database.path(), "shop.db");
}

TEST_F(SqliteSetup, a_database_opened_from_the_engine_runs_atomic_handlers) {
    const Engine engine = engine_with(
                              "primary: {driver: sqlite, path: shop.db, create-schema: true}, "
                              "audit: {driver: sqlite, path: audit.db, create-schema: true}")
                              .value();
    EXPECT_EQ(sqlite::Database::open(engine, "audit").value().path(), "audit.db");
    EXPECT_EQ(sqlite::Database::open(engine, "missing").error().kind(), ErrorKind::misconfigured);

    const auto database = sqlite::Database::open(engine).value();
    const auto handler = Handler::atomic(sqlite::runner(database), [](const Request&, void* transaction, Execution&) {
        // A second run would fail.
        const int code =
            sqlite3_exec(static_cast<sqlite3*>(transaction), "CREATE TABLE orders (id)", nullptr, nullptr, nullptr);
        return Response{201, {}, std::to_string(code), false};
    });
    Policy policy;
    policy.operation = "order";
    policy.key = header("Idempotency-Key");
    const auto operation = engine.operation(policy, handler).value();
    Request request;
    request.headers = {{"Idempotency-Key", "k"}};
    EXPECT_EQ(engine.run(operation, request, handler).outcome, Outcome::fresh);
    const Answer second = engine.run(operation, request, handler);
    EXPECT_EQ(second.outcome, Outcome::replayed);
    EXPECT_EQ(second.response.body, std::to_string(SQLITE_OK));
}

TEST(SqliteCheckpoint, the_versions_with_the_WAL_reset_bug_are_known) {
    for (const int version : {3'037'000, 3'040'001, 3'044'005, 3'045'000, 3'050'006, 3'051'002})
        EXPECT_TRUE(sqlite::has_wal_reset_bug(version)) << version;
    for (const int version : {3'044'006, 3'050'007, 3'051'003, 3'053'000})
        EXPECT_FALSE(sqlite::has_wal_reset_bug(version)) << version;
}

sqlite3* rival_writer = nullptr;
std::vector<int> rival_results;

/// A complete checkpoint ends by truncating the database file. At that moment another connection tries to write.
int truncate_after_rival_tried(int file, off_t size) {
    rival_results.push_back(sqlite3_exec(rival_writer, "BEGIN IMMEDIATE; ROLLBACK", nullptr, nullptr, nullptr) & 0xFF);
    return ::ftruncate(file, size);
}

TEST_F(SqliteSetup, no_connection_can_write_during_a_checkpoint_if_SQLite_has_the_WAL_reset_bug) {
    const sqlite::Database database(sqlite::Options{.path = "shop.db", .create_schema = true});
    const auto writer = database.borrow(soon()).value();
    const auto run = [](sqlite3* on, const char* sql) { return sqlite3_exec(on, sql, nullptr, nullptr, nullptr); };
    ASSERT_EQ(run(writer.get(), "CREATE TABLE blobs (data)"), SQLITE_OK);
    ASSERT_EQ(sqlite3_open("shop.db", &rival_writer), SQLITE_OK);
    ASSERT_EQ(run(rival_writer, "SELECT * FROM blobs"), SQLITE_OK);

    sqlite3_vfs* const vfs = sqlite3_vfs_find(nullptr);
    vfs->xSetSystemCall(vfs, "ftruncate", reinterpret_cast<sqlite3_syscall_ptr>(truncate_after_rival_tried));
    constexpr std::uintmax_t blob_bytes = 9'000'000;  // over 2000 pages
    for (int i = 0; i < 3; ++i) EXPECT_EQ(run(writer.get(), "INSERT INTO blobs VALUES (zeroblob(9000000))"), SQLITE_OK);
    vfs->xSetSystemCall(vfs, "ftruncate", nullptr);

    const int expected = sqlite::has_wal_reset_bug(sqlite3_libversion_number()) ? SQLITE_BUSY : SQLITE_OK;
    EXPECT_THAT(rival_results, testing::ElementsAre(expected, expected, expected));
    EXPECT_GT(fs::file_size("shop.db"), 3 * blob_bytes) << "the checkpoints copied everything";
    EXPECT_LT(fs::file_size("shop.db-wal"), 2 * blob_bytes) << "the log restarted after each";
    EXPECT_EQ(run(rival_writer, "BEGIN IMMEDIATE; ROLLBACK"), SQLITE_OK);
    sqlite3_close(rival_writer);
}

}  // namespace
