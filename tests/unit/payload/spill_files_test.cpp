// SPDX-License-Identifier: Apache-2.0
#include "payload/spill_files.hpp"

#include "admin/reseal.hpp"
#include "base/failpoint.hpp"
#include "nebis/sqlite.hpp"
#include "support/planted.hpp"
#include "support/temporary_folder.hpp"
#include "unit/runtime/support.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <fstream>
#include <sstream>
#include <thread>
#include <vector>

/// S53: several instances, one database, one folder for what is too large for it.
namespace nebis::test {
namespace {

using std::chrono::hours;
using std::chrono::system_clock;
using testkit::policy_of;
using testkit::request_with;

const std::string large(50'000, 'x');

class SpillFiles : public ::testing::Test {
protected:
    /// Another instance at each call: nothing is remembered but the database and the folder.
    Engine engine(const std::string& more = {}, const std::string& mode = {}) const {
        return testkit::engine_on(store(), "nebis: {idempotent: {spill: {folder: " + answers_.path().string() + more +
                                               "}, max-response-bytes: 1000, max-spilled-bytes: 100000" + mode + "}}");
    }
    std::shared_ptr<Store> store() const {
        sqlite::Options options;
        options.path = folder_.file("records.db");
        options.create_schema = true;
        return sqlite::store(options);
    }
    Answer run(const Engine& engine, const std::string& key, const std::string& body = large) {
        return engine.run(order(engine), request_with(key), Handler([&](const Request&, Execution&) {
                              ++runs_;
                              return Response{201, {{"ETag", "7"}}, body, false};
                          }));
    }
    static Operation order(const Engine& engine) { return engine.operation(policy_of("order")).value(); }

    std::vector<std::filesystem::path> files() const {
        std::vector<std::filesystem::path> all;
        for (const auto& one : std::filesystem::directory_iterator(answers_.path())) all.push_back(one.path());
        return all;
    }
    std::string only_file() const {
        EXPECT_EQ(files().size(), 1U);
        std::ostringstream bytes;
        bytes << std::ifstream(files().at(0), std::ios::binary).rdbuf();
        return bytes.str();
    }
    void expect_tombstone(const Answer& answer) const {
        EXPECT_EQ(answer.outcome, Outcome::replayed);
        EXPECT_EQ(answer.response, (Response{201, {}, {}, true}));
        EXPECT_FALSE(answer.handler_ran);
    }
    static Deadline soon() { return std::chrono::steady_clock::now() + std::chrono::seconds(20); }

    static constexpr const char* k1 = ", seal: {keys: {k1: {secret: 0123456789abcdef0123456789abcdef}}}";
    static constexpr const char* k2 = ", seal: {keys: {k2: {secret: 1123456789abcdef0123456789abcdef}}}";
    static constexpr const char* both =
        ", seal: {current: k2, keys: {k1: {secret: 0123456789abcdef0123456789abcdef}, "
        "k2: {secret: 1123456789abcdef0123456789abcdef}}}";
    TemporaryFolder folder_, answers_;
    int runs_ = 0;
};

TEST_F(SpillFiles, S53_a_large_answer_is_replayed_whole_by_another_instance_and_a_small_one_needs_no_file) {
    const Response whole{201, {{"ETag", "7"}}, large, false};
    EXPECT_EQ(run(engine(), "small", "tiny").response.body, "tiny");
    EXPECT_TRUE(files().empty());
    const Engine first = engine();
    EXPECT_EQ(run(first, "k").response, whole);
    EXPECT_NE(only_file().find(large), std::string::npos);
    EXPECT_EQ(run(first, "k").response, whole);  // from its own cache
    const Engine second = engine();
    const Answer replay = run(second, "k");
    EXPECT_EQ(replay.outcome, Outcome::replayed);
    EXPECT_EQ(replay.response, whole);
    EXPECT_EQ(runs_, 2);
    const Record row = second.inspect(order(second), request_with("k")).value().value();
    EXPECT_TRUE(row.response->tombstone);  // what a version that knows no files makes of it
    EXPECT_LT(row.response->body.size(), 200U);
    EXPECT_NE(row.response->body.find(files().at(0).filename().string()), std::string::npos);
}

TEST_F(SpillFiles, S53_callbacks_get_the_whole_answer_too) {
    const Engine one = engine();
    run(one, "k");
    for (const Engine& which : {one, engine()}) {
        std::atomic<bool> done{false};
        std::string body;
        which.run_async(order(which), request_with("k"), Handler([](const Request&, Execution&) { return Response{}; }),
                        inline_executor(), [&](Answer answer) {
                            body = answer.response.body;
                            done = true;
                        });
        for (const auto end = soon(); !done && std::chrono::steady_clock::now() < end;)
            std::this_thread::sleep_for(std::chrono::milliseconds(1));
        EXPECT_EQ(body, large);
    }
}

TEST_F(SpillFiles, S53_a_missing_or_altered_file_leaves_the_tombstones_answer_and_nothing_runs_again) {
    run(engine(), "k");
    const auto file = files().at(0);
    const std::string before = only_file();
    std::string altered = before;
    altered[altered.size() / 2] = 'y';
    for (const std::string& bytes : {altered, before.substr(1), std::string(), before + "z"}) {
        std::ofstream(file, std::ios::binary | std::ios::trunc) << bytes;
        expect_tombstone(run(engine(), "k"));
    }
    std::ofstream(file, std::ios::binary | std::ios::trunc) << before;
    EXPECT_EQ(run(engine(), "k").response.body, large);
    std::filesystem::remove(file);
    expect_tombstone(run(engine(), "k"));
    expect_tombstone(run(testkit::engine_on(store()), "k"));  // an instance without a folder
    EXPECT_EQ(runs_, 1);
}

TEST_F(SpillFiles, S52_S53_files_are_sealed_bound_to_their_record_and_come_under_a_new_key) {
    run(engine({}, k1), "a");
    EXPECT_EQ(only_file().find("xxxxxxxx"), std::string::npos);
    const auto a = files().at(0);
    run(engine({}, k1), "b");
    EXPECT_EQ(run(engine({}, k1), "a").response.body, large);
    const auto b = files().at(0) == a ? files().at(1) : files().at(0);
    const std::filesystem::path aside = answers_.file("aside");
    std::filesystem::copy_file(b, aside);
    std::filesystem::copy_file(a, b, std::filesystem::copy_options::overwrite_existing);
    expect_tombstone(run(engine({}, k1), "b"));
    std::filesystem::rename(aside, b);

    std::this_thread::sleep_for(std::chrono::milliseconds(1'100));  // rows that were just written are left alone
    const auto ring = std::make_shared<const payload::Sealer>(
        payload::KeyRing::make({{"k1", "0123456789abcdef0123456789abcdef"}, {"k2", "1123456789abcdef0123456789abcdef"}},
                               "k2")
            .value(),
        false);
    const payload::SpillFiles folder(answers_.path(), 10, ring);
    EXPECT_EQ(runtime::reseal(*store(), *ring, {}, soon()).value().unopened, 2U);  // not without the folder
    EXPECT_EQ(runtime::reseal(*store(), *ring, {}, soon(), folder).value().sealed, 2U);
    EXPECT_EQ(run(engine({}, k2), "a").response.body, large);
    EXPECT_EQ(run(engine({}, k2), "b").response.body, large);
    EXPECT_EQ(runs_, 2);
}

TEST_F(SpillFiles, S53_killed_between_file_and_record_only_an_orphan_stays_until_clean_up) {
    const pid_t child = fork();
    ASSERT_GE(child, 0);
    if (child == 0) {
        base::set_failpoint_handler([](std::string_view point) {
            if (point == "before-finish") (void)raise(SIGKILL);
        });
        run(engine(), "killed");
        _exit(0);
    }
    int how = 0;
    ASSERT_EQ(waitpid(child, &how, 0), child);
    ASSERT_TRUE(WIFSIGNALED(how));
    ASSERT_EQ(files().size(), 1U);
    const Engine after = engine();
    EXPECT_EQ(after.inspect(order(after), request_with("killed")).value()->status, RecordStatus::processing);
    run(after, "k");

    // Nothing that a record could still need goes, whoever cleans.
    payload::SpillFiles folder(answers_.path(), 10, std::make_shared<const payload::Sealer>());
    EXPECT_TRUE(after.clean_now());
    EXPECT_EQ(folder.clean(10, system_clock::now() + hours(25)), 0U);
    EXPECT_EQ(run(engine(), "k").response.body, large);
    std::ofstream(answers_.file("not-ours")) << "?";
    EXPECT_EQ(folder.clean(1, system_clock::now() + hours(27)), 1U);
    EXPECT_EQ(folder.clean(10, system_clock::now() + hours(27)), 1U);
    ASSERT_EQ(files().size(), 1U);
    EXPECT_EQ(files().at(0).filename(), "not-ours");
}

TEST_F(SpillFiles, S53_past_its_limits_or_without_its_folder_an_answer_leaves_a_tombstone) {
    const std::string too_large(100'001, 'x');
    EXPECT_EQ(run(engine(), "huge", too_large).response.body, too_large);
    expect_tombstone(run(engine(), "huge"));
    const Engine one = engine(", files-max: 1");
    run(one, "a");
    EXPECT_EQ(run(one, "b").response.body, large);
    EXPECT_EQ(run(engine(), "a").response.body, large);
    expect_tombstone(run(engine(), "b"));
    const Engine other = engine();
    std::filesystem::remove_all(answers_.path());
    EXPECT_EQ(run(other, "c").response.body, large);
    expect_tombstone(run(other, "c"));
    std::filesystem::create_directory(answers_.path());
    expect_tombstone(run(engine(), "c"));
    EXPECT_EQ(runs_, 4);
}

TEST_F(SpillFiles, S53_a_purge_takes_the_file_along) {
    const Engine one = engine();
    run(one, "k");
    EXPECT_TRUE(one.purge(order(one), request_with("k"), "the customer asked for it").value());
    EXPECT_TRUE(files().empty());
}

TEST_F(SpillFiles, a_start_without_the_folder_or_without_its_name_is_refused) {
    const auto start = [&](const std::string& settings) {
        Engine::Parts parts;
        parts.store = store();
        parts.configuration = "nebis: {idempotent: {" + settings + "}}";
        parts.options.use_environment = false;
        parts.log = test::quiet_log;
        return Engine::make(std::move(parts));
    };
    EXPECT_EQ(start("spill: {folder: /nowhere}").error().code(), "answer-folder");
    const auto unnamed = start("max-spilled-bytes: 100000");
    ASSERT_FALSE(unnamed);
    EXPECT_NE(unnamed.error().text().find("spill.folder"), std::string::npos) << unnamed.error().text();
}

}  // namespace
}  // namespace nebis::test
