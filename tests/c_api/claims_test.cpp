// SPDX-License-Identifier: Apache-2.0
// `claim: inside` in a program's own transaction. The Spring starter's tests cover the remaining endings.
#include "nebis/engine.hpp"
#include "program.hpp"
#include "support/sql_server.hpp"

#include <array>
#include <future>

namespace nebis::test::c {
namespace {

class CClaimInside : public testing::TestWithParam<std::string> {
protected:
    void SetUp() override {
        const std::string& address = server_.server().address();
        program_.emplace(
            "lock-expire-millis: 60000\n  budget-millis: 20000\n  table-name: claims\n  scope: public",
            server_.either("{url: 'postgres://app:app-secret@" + address + "/postgres'",
                           "{url: 'mysql://nebis:app-secret@" + address + "/app', require-durable-commits: false") +
                ", create-schema: true, connect-timeout-millis: 10000}");
        const std::string dialect = "sql-dialect=" + (server_.is_mysql() ? "mysql" : GetParam());
        const std::array<const char*, 5> settings{"mode=atomic", "claim=inside", dialect.c_str(),
                                                  "key-expression=#order", nullptr};
        must(nebis_register(program_->get(), "payInside", settings.data(), &pay_));
        session_->run("DELETE FROM claims");
    }

    nebis_claim_result execute(const nebis_statement& statement) const {
        std::string sql = text(statement.text);
        for (const nebis_parameter& parameter : std::span(statement.parameters, statement.parameter_count))
            sql.replace(sql.find('?'), 1, literal(parameter));
        const std::string returned = session_->run(sql + server_.either(" RETURNING 1", ""));
        const bool changed = (server_.is_postgres() ? returned : session_->run("SELECT ROW_COUNT()")) == "1";
        return {sizeof(nebis_claim_result), changed ? 1 : 0, 0, nullptr, 0, 0};
    }

    /// Opens a transaction. Returns whether the handler may run in it.
    bool claim(const Call& call) const {
        session_->run("BEGIN");
        const nebis_statement* statement = nullptr;
        must(nebis_claim(call.get(), nullptr, &statement));
        while (statement != nullptr) {
            const nebis_claim_result ran = execute(*statement);
            must(nebis_claim(call.get(), &ran, &statement));
        }
        return runs(call);
    }

    void commit(const Call& call) const {
        const nebis_result paid = result("paid in C");
        const nebis_statement* statement = nullptr;
        must(nebis_prepare(call.get(), &paid, &statement));
        EXPECT_EQ(execute(*statement).changed_rows, 1);
        session_->run("COMMIT");
        must(nebis_end_transaction(call.get(), NEBIS_COMMITTED, nullptr));
    }

    /// The same request in a C++ instance with `claim: inside`.
    Answer run_native() const {
        const SqlDatabase database = server_.database({.statement_timeout = std::chrono::seconds(20)});
        Engine::Parts parts{.store = database.store("claims")};
        parts.options.sets = {"scope=public", "lock-expire-millis=60000", "budget-millis=20000", "table-name=claims"};
        const Engine engine = Engine::make(std::move(parts)).value();
        Policy policy{.operation = "payInside", .key = "#order"};
        policy.mode = Mode::atomic;
        policy.claim = Claim::inside;
        Request request;
        request.body = order;
        request.content_type = "application/json";
        request.arguments = true;
        return engine.run(engine.operation(policy).value(), request,
                          Handler::atomic(database.runner, [](const Request&, void*, Execution&) {
                              return Response{200, {}, "paid in C++"};
                          }));
    }

    static constexpr std::string_view order = R"({"order":"1"})";
    SqlServer& server_ = SqlServer::shared(GetParam());
    std::unique_ptr<SqlSession> session_ = server_.session();
    std::optional<Program> program_;
    nebis_operation* pay_ = nullptr;

private:
    std::string literal(const nebis_parameter& parameter) const {
        if (parameter.type == NEBIS_INTEGER) return std::to_string(parameter.integer);
        if (parameter.type == NEBIS_TEXT) return "'" + text(parameter.bytes) + "'";
        constexpr std::string_view digits = "0123456789abcdef";
        std::string hex;
        for (const unsigned char byte : text(parameter.bytes)) hex += {digits[byte >> 4U], digits[byte & 15U]};
        return server_.either("decode('" + hex + "', 'hex')", "X'" + hex + "'");
    }
};

INSTANTIATE_TEST_SUITE_P(Stores, CClaimInside, testing::Values("postgres", "mariadb"),
                         [](const auto& store) { return store.param; });

TEST_P(CClaimInside, a_native_duplicate_does_not_run_beside_an_open_claim) {
    const Call call = begin(pay_, "", order);
    ASSERT_TRUE(claim(call));
    auto duplicate = std::async(std::launch::async, [this] { return run_native(); });
    // It waits for our lock. On MySQL it gives up after a second.
    const auto observer = server_.session();
    while (duplicate.wait_for(std::chrono::milliseconds(10)) != std::future_status::ready)
        if (server_.is_postgres() && observer->run("SELECT count(*) FROM pg_locks WHERE NOT granted") != "0") break;
    commit(call);
    EXPECT_FALSE(duplicate.get().handler_ran);
    EXPECT_EQ(run_native().response.body, "paid in C");
}

TEST_P(CClaimInside, a_claim_that_a_native_instance_overtakes_is_replayed) {
    const Call call = begin(pay_, "", order);
    ASSERT_EQ(run_native().outcome, Outcome::fresh);
    ASSERT_FALSE(claim(call));
    session_->run("ROLLBACK");
    EXPECT_EQ(text(answer(call).response.body), "paid in C++");
}

TEST_P(CClaimInside, nothing_is_prepared_without_a_claim) {
    const Call call = begin(pay_, "", order);
    const nebis_result paid = result("paid");
    const nebis_claim_result lost{sizeof lost, 0, 0, "08006", 0, 0};
    const nebis_statement* statement = nullptr;
    EXPECT_EQ(nebis_claim(call.get(), &lost, &statement), NEBIS_MISUSE);
    must(nebis_claim(call.get(), nullptr, &statement));
    EXPECT_EQ(nebis_prepare(call.get(), &paid, &statement), NEBIS_MISUSE);
    EXPECT_EQ(nebis_release_claim(call.get(), &statement), NEBIS_MISUSE);
    EXPECT_EQ(nebis_claim(call.get(), &lost, &statement), NEBIS_ROLL_BACK);
    EXPECT_EQ(answer(call).outcome, NEBIS_OUTCOME_UNAVAILABLE);
    EXPECT_TRUE(runs(begin(pay_, "", order)));  // freed before its claim
    EXPECT_EQ(session_->run("SELECT count(*) FROM claims"), "0");
    EXPECT_THAT(error_of([&] {
                    program_->add({"mode=atomic", "claim=inside"}, "other");
                }),
                testing::HasSubstr("register with sql-dialect="));
}

TEST_P(CClaimInside, a_message_whose_deliveries_never_end_is_parked) {
    nebis_consumer* consumer = nullptr;
    must(nebis_register_consumer(pay_, NEBIS_RABBITMQ, "orders", "orders.dead-letter", 0, &consumer));
    nebis_message message{};
    message.size = sizeof message;
    message.broker = NEBIS_RABBITMQ;
    message.flags = NEBIS_REDELIVERED;
    nebis_request request = request_for("", order);
    request.message = &message;
    std::vector<std::unique_ptr<nebis_delivery, void (*)(nebis_delivery*)>> open;
    do {
        ASSERT_LT(open.size(), 20U);
        nebis_delivery* delivery = nullptr;
        must(nebis_admit(consumer, &request, &delivery));
        open.emplace_back(delivery, nebis_free_delivery);
    } while (nebis_get_decision(open.back().get())->action == NEBIS_RUN);
    EXPECT_GT(open.size(), 1U);
    EXPECT_EQ(nebis_get_decision(open.back().get())->action, NEBIS_PARK);
}

}  // namespace
}  // namespace nebis::test::c
