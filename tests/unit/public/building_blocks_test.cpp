// SPDX-License-Identifier: Apache-2.0
#include "nebis/fallible.hpp"
#include "nebis/http_beast.hpp"
#include "nebis/http_route.hpp"
#include "nebis/sqlite.hpp"
#include "nebis/transaction.hpp"
#include "support/temporary_folder.hpp"

#include <boost/asio/use_future.hpp>
#include <gmock/gmock.h>

namespace nebis {
namespace {

using namespace std::chrono_literals;

int run_statement(sqlite3* connection, const SqlStatement& statement) {
    sqlite3_stmt* prepared = nullptr;
    EXPECT_EQ(sqlite3_prepare_v2(connection, statement.text.c_str(), -1, &prepared, nullptr), SQLITE_OK);
    int index = 0;
    for (const auto& value : statement.parameters) {
        if (value.kind == SqlStatement::Parameter::Kind::integer)
            sqlite3_bind_int64(prepared, ++index, value.integer);
        else
            sqlite3_bind_blob64(prepared, ++index, value.bytes.data(), value.bytes.size(), nullptr);
    }
    EXPECT_EQ(sqlite3_step(prepared), SQLITE_DONE) << statement.text;
    sqlite3_finalize(prepared);
    return sqlite3_changes(connection);
}

/// Writes the response as it gets it from the body.
struct PlainRunner final : TransactionRunner {
    explicit PlainRunner(sqlite3* own) : connection(own) {}
    bool serves(const Store&) const noexcept override { return true; }
    AtomicReport run(const AtomicClaim& claim, Execution&, const Body& body, Deadline) override {
        AtomicReport report;
        report.kind = AtomicReport::Kind::committed;
        report.response = body(connection);
        FinishRequest finish;
        finish.trace_id = claim.trace_id;
        finish.version = claim.version;
        finish.owner = claim.owner;
        finish.response = &report.response;
        finish.retention_millis = claim.retention_millis;
        EXPECT_EQ(run_statement(connection, claim.store->finish_statement(finish).value()), 1);
        return report;
    }
    sqlite3* connection;
};

class BuildingBlocks : public ::testing::Test {
protected:
    BuildingBlocks() {
        sqlite3_open(folder_.file("shop.db").c_str(), &own_);
        sqlite3_busy_timeout(own_, 30'000);
        sql("CREATE TABLE paid (id)");
    }
    ~BuildingBlocks() override { sqlite3_close(own_); }

    int sql(const char* text) { return run_statement(own_, {text, {}}); }
    static Request post(const std::string& user = "ann", std::vector<Header> headers = {},
                        std::string body = R"({"item":"tea"})") {
        headers.insert(headers.end(),
                       {{"Host", "a"}, {"Content-Type", "application/json"}, {"Authorization", "Bearer " + user}});
        return http::request_from("POST", "/orders", 11, headers, std::move(body)).value();
    }
    /// Writes a row, and responds with 402 and the number of its run.
    Handler declining() {
        return Handler::atomic(sqlite::runner(db_), [this](const Request&, void* tx, Execution&) {
            run_statement(static_cast<sqlite3*>(tx), {"INSERT INTO paid VALUES (1)", {}});
            return Response{402, {{"X-Reason", "funds"}}, std::to_string(++runs_)};
        });
    }

    test::TemporaryFolder folder_;
    sqlite::Database db_{sqlite::Options{.path = folder_.file("shop.db"), .create_schema = true}};
    Engine engine_ = Engine::make({.store = sqlite::store(db_, "records"),
                                   .configuration = "nebis.idempotent: {budget-millis: 20s, lock-expire-millis: "
                                                    "60s, http.mismatch-status: 409, limits.local-cache-bytes: 0}",
                                   .log = [](const auto&) {}})
                         .value();
    const Policy policy_{.operation = "order", .key = "#request.item", .retention = 168h};
    sqlite3* own_ = nullptr;
    int runs_ = 0;
};

TEST_F(BuildingBlocks, an_own_runner_does_not_give_one_callers_response_to_another) {
    const auto runner = std::make_shared<PlainRunner>(own_);
    const http::Route route(engine_, policy_, runner);
    const auto handler = Handler::atomic(runner, [](const Request&, void*, Execution&) {
        return Response{201, {}, "for Ann"};
    });
    EXPECT_TRUE(route.answer(post(), handler).is_own);
    EXPECT_EQ(route.answer(post(), handler).response.body, "for Ann");
    EXPECT_THAT(route.answer(post("bob"), handler).response.body, ::testing::HasSubstr("other-credential"));
}

TEST_F(BuildingBlocks, a_record_is_finished_with_the_table_and_retention_of_its_operation) {
    const auto pay = engine_.idempotent(
        {.operation = "pay", .key = "#way", .retention = 168h}, args("way"), [&](int way, Execution& execution) {
            const Response response{200, {}, {}};
            sql("BEGIN IMMEDIATE");
            if (way == 0) sqlite::finish_in(execution, own_, response).value();
            if (way == 1) {
                EXPECT_EQ(run_statement(own_, finish_statement(execution, response).value().value()), 1);
            }
            if (way == 2) sqlite::finish_in(execution, own_, response, {.retention = 2h}).value();
            sql("COMMIT");
        });
    for (const int way : {0, 1, 2}) {
        pay(way);
        const Record record = engine_.inspect(pay.operation(), pay.request(way)).value().value();
        EXPECT_EQ(std::chrono::milliseconds(record.expire_time - record.update_time), way == 2 ? 2h : 168h);
    }
}

TEST_F(BuildingBlocks, a_returned_error_rolls_an_atomic_body_back) {
    const auto pay = engine_.idempotent({.operation = "pay", .key = "#order"}, args("order"),
                                        fallible(sqlite::atomic(db_, [&](long, sqlite3* tx) -> Result<int> {
                                            run_statement(tx, {"INSERT INTO paid VALUES (1)", {}});
                                            if (++runs_ == 1) return Error(ErrorKind::unavailable, "half-way");
                                            return runs_;
                                        })));
    EXPECT_EQ(pay(7).error().message(), "half-way");
    EXPECT_EQ(pay(7).value(), 2);
    EXPECT_EQ(pay(7).value(), 2);
    EXPECT_EQ(sql("DELETE FROM paid"), 1);
}

TEST_F(BuildingBlocks, a_client_error_is_rolled_back_and_frees_the_key) {
    const http::Route route(engine_, policy_, sqlite::runner(db_));
    for (const char* run : {"1", "2"}) {
        const http::Served served = route.answer(post(), declining());
        EXPECT_EQ(std::tuple(served.is_own, served.response.status, served.response.body), std::tuple(true, 402, run));
        EXPECT_THAT(served.response.headers, ::testing::Contains(Header{"X-Reason", "funds"}));
    }
    EXPECT_EQ(sql("DELETE FROM paid"), 0);
}

TEST_F(BuildingBlocks, a_client_error_that_a_presentation_rolls_back_and_stores_is_replayed_as_it_was_sent) {
    const http::Route route(engine_, policy_, sqlite::runner(db_));
    const http::Exchange exchange(
        std::make_shared<const http::Presentation>(http::Presentation{.rolls_back_errors = true}));
    const Response first = exchange.respond(
        engine_.run(route.operation(), post(), exchange.wrap(std::make_shared<const Handler>(declining()))));
    const http::Served retry = route.answer(post(), declining());
    EXPECT_FALSE(retry.is_own);
    for (const Response& response : {first, retry.response}) {
        EXPECT_EQ(std::tuple(response.status, response.body), std::tuple(402, "1"));
        EXPECT_THAT(response.headers, ::testing::Contains(Header{"X-Reason", "funds"}));
        for (const Header& header : response.headers) EXPECT_FALSE(header.name.starts_with("Nebis-"));
    }
    EXPECT_EQ(sql("DELETE FROM paid"), 0);
}

TEST_F(BuildingBlocks, a_request_whose_body_was_not_passed_on_does_not_run) {
    const http::Route route(engine_, {.operation = "upload"});
    const Handler handler([&](const Request&, Execution&) { return ++runs_, Response{201, {}, {}}; });
    EXPECT_EQ(
        route.answer(post("ann", {{"Content-Length", "10"}, {"Idempotency-Key", "k"}}, ""), handler).response.status,
        500);
    EXPECT_EQ(runs_, 0);
}

TEST_F(BuildingBlocks, beast_reads_the_settings_and_takes_a_handler_that_ends_later) {
    const Response busy{409, {{"Retry-After", "1"}}, {}};
    const Response created{201, {{"X-Order-Id", "7"}}, {}};
    const http::beast::Protected route(engine_, policy_,
                                       Handler::later([&](const Request&, Execution, const Completion& done) {
                                           done.answer(++runs_ == 1 ? busy : created);
                                       }));
    const auto send = [&](const Request& request) {
        return route.async_answer(request, inline_executor(), boost::asio::use_future).get();
    };
    EXPECT_EQ(send(post()).status, 409);
    EXPECT_EQ(send(post()).status, 201);
    EXPECT_THAT(send(post()).headers, ::testing::Contains(Header{"X-Order-Id", "7"}));
    EXPECT_EQ(send(post("ann", {}, R"({"item":"tea","quantity":2})")).status, 409);
    EXPECT_EQ(runs_, 2);
}

}  // namespace
}  // namespace nebis
