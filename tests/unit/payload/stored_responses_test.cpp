// SPDX-License-Identifier: Apache-2.0
#include "nebis/refusals.hpp"
#include "support/metric.hpp"
#include "unit/runtime/logged_engine.hpp"

namespace shop {
struct NoFunds : std::runtime_error {
    using std::runtime_error::runtime_error;
};
struct SoldOut : nebis::Rejected {
    using Rejected::Rejected;
};
struct Closed : nebis::Rejected {
    Closed() : Rejected("closed", 403) {}
};
}  // namespace shop

namespace nebis::testkit {
namespace {

constexpr std::size_t server_limit = 4096;

/// A store whose server has a size limit.
class LimitedStore final : public Store {
public:
    explicit LimitedStore(std::shared_ptr<Store> inner) : inner_(std::move(inner)) {}
    std::string_view name() const noexcept override { return inner_->name(); }
    StoreTraits traits() const noexcept override { return inner_->traits(); }
    Result<void> verify(Deadline deadline) override { return inner_->verify(deadline); }
    Result<void> create_schema(Deadline deadline) override { return inner_->create_schema(deadline); }
    Result<std::unique_ptr<StoreSession>> open(Deadline deadline) override { return inner_->open(deadline); }
    std::optional<ResponseLimit> response_limit() const override {
        return ResponseLimit{server_limit, "max_allowed_packet"};
    }

private:
    std::shared_ptr<Store> inner_;
};

class StoredResponses : public LoggedEngine {
protected:
    /// What the duplicate of a new request gets.
    Answer duplicate(const Engine& engine, const Handler& handler) {
        const Operation operation = engine.operation(policy_of(handler.runner() ? "book" : "pay"), handler).value();
        Request request = request_with("key-" + std::to_string(++keys_));
        request.principal = "ann";  // otherwise the digest of its credential takes room too
        EXPECT_EQ(engine.run(operation, request, handler).outcome, Outcome::fresh);
        Answer answer = engine.run(operation, request, handler);
        EXPECT_EQ(answer.outcome, Outcome::replayed);
        return answer;
    }
    static Handler::Blocking body_of(std::size_t size) {
        return [size](const Request&, Execution&) {
            return Response{201, {{"Content-Type", "text/plain"}}, std::string(size, 'x'), false};
        };
    }
    static std::string type_thrown_for(const Answer& answer) {
        try {
            throw_for(answer);
        } catch (const Rejected& refusal) {
            return refusal_type(refusal) + " " + std::to_string(refusal.status()) + " " + refusal.what();
        }
    }

    int keys_ = 0;
};

TEST_F(StoredResponses, a_duplicate_reads_the_type_name_of_a_refusal) {
    const Engine engine = engine_with("final-exceptions: ['std::logic_error']");
    EXPECT_EQ(type_thrown_for(duplicate(engine, throwing(shop::Closed()))), "shop::Closed 403 closed");
    EXPECT_EQ(type_thrown_for(duplicate(engine, in_transaction(throwing(shop::Closed()).blocking()))),
              "shop::Closed 403 closed");
    EXPECT_EQ(type_thrown_for(duplicate(engine, throwing(std::domain_error("no")))), "std::domain_error 422 no");
    const Answer untyped = duplicate(engine, throwing(Rejected("no", 409)));
    EXPECT_EQ(untyped.response, (Response{409, {}, "no", false})) << "as every earlier version stored it";
    EXPECT_EQ(type_thrown_for(untyped), "nebis::Rejected 409 no");
}

TEST_F(StoredResponses, a_registered_refusal_is_thrown_again_as_itself) {
    register_refusal<shop::NoFunds>();
    register_refusal<shop::SoldOut>();
    const Engine engine = engine_with("final-exceptions: ['shop::NoFunds']");
    const Answer no_funds = duplicate(engine, throwing(shop::NoFunds("5 short")));
    EXPECT_THAT([&] { throw_for(no_funds); }, ::testing::ThrowsMessage<shop::NoFunds>(::testing::StrEq("5 short")));
    const Answer sold_out = duplicate(engine, throwing(shop::SoldOut("gone", 410)));
    EXPECT_THROW(throw_for(sold_out), shop::SoldOut);
    EXPECT_EQ(type_thrown_for(sold_out), "shop::SoldOut 410 gone");
    register_refusal<shop::SoldOut>([](const Rejected&) -> shop::SoldOut { throw std::runtime_error("broken"); });
    EXPECT_EQ(type_thrown_for(sold_out), "shop::SoldOut 410 gone");
}

TEST_F(StoredResponses, a_finished_record_without_a_response_is_done_but_not_stored) {
    const Engine engine = engine_with();
    const Handler empty([](const Request&, Execution&) { return Response{}; });
    EXPECT_EQ(duplicate(engine, empty).response, Response{});
    duplicate(engine, throwing(Rejected("no")));
    test::Sql(path()).run("UPDATE idempotent_record SET response_body = NULL");
    for (const char* key : {"key-1", "key-2"}) {
        Request request = request_with(key);
        request.principal = "ann";
        const Answer answer = engine.run(engine.operation(policy_of("pay")).value(), request, empty);
        EXPECT_EQ(answer.outcome, Outcome::replayed);
        EXPECT_TRUE(answer.response.tombstone);
    }
    const Operation mark = engine.operation({.operation = "mark", .mode = Mode::mark}).value();
    engine.run(mark, request_with("key"), empty);
    EXPECT_EQ(engine.run(mark, request_with("key"), empty).outcome, Outcome::duplicate);
    EXPECT_EQ(test::metric(engine.metrics(), R"(nebis_damaged_records_total{operation="pay"})"), 2);
    EXPECT_EQ(test::metric(engine.metrics(), R"(nebis_damaged_records_total{operation="mark"})"), 0);
}

TEST_F(StoredResponses, a_body_of_exactly_max_response_bytes_is_kept) {
    const Engine engine = engine_with("max-response-bytes: 1000");
    for (const std::size_t size : {1000U, 1001U}) {
        EXPECT_EQ(duplicate(engine, Handler(body_of(size))).response.tombstone, size > 1000);
        EXPECT_EQ(duplicate(engine, in_transaction(body_of(size))).response.tombstone, size > 1000);
    }
    const Handler huge_header([](const Request&, Execution&) {
        return Response{200, {{"Link", std::string(100'000, 'x')}}, {}, false};
    });
    EXPECT_TRUE(duplicate(engine, huge_header).response.tombstone);
}

TEST_F(StoredResponses, a_response_above_the_servers_limit_leaves_a_tombstone_even_when_sealed) {
    const std::string seal =
        "seal: {keys: {k123456789abcdef: {secret: " + std::string(16, 's') + "0123456789abcdefgh}}}";
    const Engine engine = engine_with(seal, std::make_shared<LimitedStore>(store_));
    EXPECT_THAT(engine.warnings(), ::testing::Contains(::testing::HasSubstr("raise max_allowed_packet")));
    EXPECT_FALSE(duplicate(engine, Handler(body_of(server_limit - 200))).response.tombstone);
    EXPECT_TRUE(duplicate(engine, Handler(body_of(server_limit))).response.tombstone);
    for (std::size_t size = server_limit - 200; size < server_limit; size += 10)
        duplicate(engine, Handler(body_of(size)));
    EXPECT_LE(test::Sql(path()).number("SELECT max(length(response_body)) FROM idempotent_record"), server_limit);
}

TEST_F(StoredResponses, finish_in_keeps_to_the_servers_limit) {
    const Engine engine = engine_with({}, std::make_shared<LimitedStore>(store_));
    const Handler handler([&](const Request& request, Execution& execution) {
        Response response = body_of(server_limit)(request, execution);
        test::Sql sql(path());
        sql.run("BEGIN IMMEDIATE");
        EXPECT_TRUE(sqlite::finish_in(execution, sql.get(), response));
        sql.run("COMMIT");
        return response;
    });
    EXPECT_TRUE(duplicate(engine, handler).response.tombstone);
}

TEST_F(StoredResponses, an_operations_own_limit_is_checked_against_the_servers) {
    const Engine engine = engine_with("max-response-bytes: 1000", std::make_shared<LimitedStore>(store_));
    EXPECT_THAT(engine.warnings(), ::testing::IsEmpty());
    ASSERT_TRUE(engine.operation({.operation = "export", .max_response_bytes = 5000U}));
    EXPECT_THAT(line_with("max_allowed_packet"), ::testing::HasSubstr("operation 'export'"));
}

}  // namespace
}  // namespace nebis::testkit
