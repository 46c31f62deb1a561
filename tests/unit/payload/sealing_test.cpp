// SPDX-License-Identifier: Apache-2.0
#include "nebis/memory.hpp"
#include "nebis/sqlite.hpp"
#include "payload/response_format.hpp"
#include "payload/sealed_gate.hpp"
#include "payload/sealed_store.hpp"
#include "support/resealing_cases.hpp"
#include "support/sealed_atomic_cases.hpp"
#include "support/sqlite_bench.hpp"

namespace nebis::test {
namespace {

OpenStore new_memory() {
    return [store = memory::store()] { return store; };
}

OpenStore new_sqlite() {
    const auto folder = std::make_shared<TemporaryFolder>();
    return [folder] {
        sqlite::Options options;
        options.path = folder->file("records.db");
        options.create_schema = true;
        return sqlite::store(std::move(options));
    };
}

INSTANTIATE_TEST_SUITE_P(Embedded, Sealed, ::testing::Values(NewTable(new_memory), NewTable(new_sqlite)),
                         [](const auto& one) { return one.index == 0 ? "memory" : "sqlite"; });

INSTANTIATE_TEST_SUITE_P(Embedded, Resealing, ::testing::Values(NewTable(new_sqlite)),
                         [](const auto&) { return "sqlite"; });

TEST(ResealingUnable, a_store_that_cannot_go_through_its_rows_says_so) {
    const auto ring = payload::Sealer(payload::KeyRing::make({{"k", std::string(32, 's')}}, "").value(), false);
    const auto done =
        runtime::reseal(*memory::store(), ring, {}, std::chrono::steady_clock::now() + std::chrono::seconds(5));
    ASSERT_FALSE(done);
    EXPECT_EQ(done.error().kind(), ErrorKind::unsupported);
}

std::shared_ptr<const payload::Sealer> sealing(const std::string& id, bool required = false) {
    return std::make_shared<const payload::Sealer>(payload::KeyRing::make({{id, std::string(32, 's')}}, "").value(),
                                                   required);
}

TEST(Sealer, S57_a_sealed_blob_is_its_own_format_and_unsealed_ones_stay_readable) {
    const auto seals = sealing("k");
    const Response response{200, {{"ETag", "1"}}, "body", false};
    Response carrier = seals->seal(response, "t", 5).value();
    const std::string blob = payload::encode_response(carrier);
    EXPECT_EQ(blob.substr(0, 2), "\xE7\x02");  // what version 1 of the format refuses as another version's
    EXPECT_EQ(payload::decode_response(blob).value(), carrier);
    ASSERT_TRUE(seals->open(carrier, "t", 5));
    EXPECT_EQ(carrier, response);
    Response plain = response;
    EXPECT_TRUE(seals->open(plain, "t", 5));
    EXPECT_EQ(plain, response);
}

TEST(Sealer, S52_a_tombstone_and_an_empty_body_are_sealed_too) {
    const auto seals = sealing("k", true);
    for (const Response& response :
         {Response{}, Response{200, {}, {}, true}, Response{-1, {}, std::string(3, '\0'), false}}) {
        Response carrier = seals->seal(response, "t", 1).value();
        EXPECT_TRUE(payload::is_sealed(carrier));
        ASSERT_TRUE(seals->open(carrier, "t", 1));
        EXPECT_EQ(carrier, response);
    }
}

TransactionWorld new_database() {
    const auto folder = std::make_shared<TemporaryFolder>();
    sqlite::Options options;
    options.path = folder->file("records.db");
    const sqlite::Database database(options);
    return {.store = [folder, database] { return sqlite::store(database); },
            .runner = sqlite::runner(database),
            .finish_in =
                [path = options.path](const Execution& execution, const Response& response) {
                    Sql own(path);
                    own.run("BEGIN IMMEDIATE");
                    auto done = sqlite::finish_in(execution, own.get(), response);
                    own.run("COMMIT");
                    return done;
                }};
}

INSTANTIATE_TEST_SUITE_P(Sqlite, SealedAtomic,
                         ::testing::Combine(::testing::Values(NewWorld(new_database)),
                                            ::testing::Values("before", "inside")),
                         name_of_claim);
INSTANTIATE_TEST_SUITE_P(Sqlite, SealedFinishIn, ::testing::Values(NewWorld(new_database)),
                         [](const auto&) { return "sqlite"; });

/// A lock service that keeps one result, as bytes at rest.
class Shelf final : public ResultCache {
public:
    Result<std::optional<CachedResult>> get(std::string_view, Deadline) override { return kept; }
    Result<void> put(const CachedResult& result, std::int64_t, Deadline) override {
        kept = result;
        return {};
    }
    Result<void> evict(std::string_view, Deadline) override {
        kept.reset();
        return {};
    }
    std::optional<CachedResult> kept;
};

class FarLock final : public Lock {
public:
    std::string_view name() const noexcept override { return "far"; }
    Result<std::int64_t> acquire(std::string_view, const Owner&, std::int64_t, Deadline) override { return 0; }
    Result<bool> renew(std::string_view, const Owner&, std::int64_t, Deadline) override { return true; }
    Result<bool> release(std::string_view, const Owner&, Deadline) override { return true; }
};

TEST(SealedGate, S52_cached_results_are_sealed_and_one_that_does_not_open_is_dropped) {
    const auto shelf = std::make_shared<Shelf>();
    const Deadline deadline = std::chrono::steady_clock::now() + std::chrono::seconds(5);
    const auto far = compose(std::make_shared<FarLock>(), shelf);
    const auto session = payload::sealed(far, sealing("k"))->open(deadline).value();
    CachedResult result;
    result.trace_id = "t";
    result.version = 7;
    result.response = {200, {}, "the answer", false};
    const LeaveRequest leave{"t", {}, &result, 1'000};
    Result<bool> left = false;
    session->leave({&leave, 1}, {&left, 1}, deadline);
    ASSERT_TRUE(shelf->kept);
    EXPECT_TRUE(payload::is_sealed(shelf->kept->response));

    const EnterRequest enter{"t", {}, {}, 1'000};
    Result<EnterOutcome> entered = EnterOutcome{};
    session->enter({&enter, 1}, {&entered, 1}, deadline);
    ASSERT_EQ(entered.value().kind, EnterOutcome::Kind::finished);
    EXPECT_EQ(entered->result->response.body, "the answer");

    ++shelf->kept->version;  // somebody moves it
    session->enter({&enter, 1}, {&entered, 1}, deadline);
    EXPECT_EQ(entered.value().kind, EnterOutcome::Kind::granted);
    EXPECT_TRUE(entered->unreadable_result);
    EXPECT_FALSE(shelf->kept);

    session->leave({&leave, 1}, {&left, 1}, deadline);
    const auto foreign = payload::sealed(far, sealing("j"))->open(deadline).value();
    foreign->enter({&enter, 1}, {&entered, 1}, deadline);
    EXPECT_EQ(entered.value().kind, EnterOutcome::Kind::granted);
}

}  // namespace
}  // namespace nebis::test
