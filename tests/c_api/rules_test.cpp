// SPDX-License-Identifier: Apache-2.0
// The rules that the C API offers so that bindings need not repeat them.
#include "program.hpp"
#include "support/temporary_folder.hpp"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <fstream>
#include <iterator>

namespace nebis::test::c {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

const std::array<nebis_header, 6> login_headers{{{bytes("Location"), bytes("/orders/1")},
                                                 {bytes("set-cookie"), bytes("secret-1")},
                                                 {bytes("Authorization"), bytes("secret-2")},
                                                 {bytes("Proxy-Authorization"), bytes("secret-3")},
                                                 {bytes("X-Auth-Token"), bytes("secret-4")},
                                                 {bytes("X-Shop"), bytes("shop-7")}}};

nebis_result login(int status, std::uint64_t flags, nebis_certainty certainty = NEBIS_DONE) {
    nebis_result made = result("", certainty);
    made.response = {status, login_headers.data(), login_headers.size(), bytes("welcome")};
    made.flags = flags;
    return made;
}

TEST(CCredentials, reach_the_first_caller_and_never_the_database) {
    const TemporaryFolder folder;
    const std::filesystem::path file = folder.file("shop.db");
    Program program({}, "{driver: sqlite, create-schema: true, path: " + file.string() + "}");
    auto* const pay = program.add();
    const Call first = begin(pay, "done");
    finish(first, login(200, 0));
    EXPECT_EQ(answer(first).response.header_count, login_headers.size());
    EXPECT_THAT(header_names(answer(begin(pay, "done")).response), ElementsAre("Location", "X-Shop"));

    finish(begin(pay, "refused"), login(403, 0, NEBIS_REJECTED));
    EXPECT_THAT(header_names(answer(begin(pay, "refused")).response), ElementsAre("Location", "X-Shop"));

    for (const nebis_certainty certainty : {NEBIS_DONE, NEBIS_REJECTED}) {
        const std::string key = "settled-" + std::to_string(certainty);
        finish(begin(pay, key), result("timed out", NEBIS_UNKNOWN));
        const nebis_result found = login(200, 0, certainty);
        must(nebis_settle(inspect(pay, key).get(), &found, "found in the ledger"));
    }

    std::string stored;
    for (const auto& entry : std::filesystem::directory_iterator(file.parent_path())) {
        std::ifstream stream(entry.path(), std::ios::binary);
        stored.append(std::istreambuf_iterator<char>(stream), {});
    }
    EXPECT_NE(stored.find("shop-7"), std::string::npos);
    EXPECT_EQ(stored.find("secret-"), std::string::npos);
}

TEST(CCredentials, only_a_token_of_the_application_can_be_listed) {
    const Program program("http: {replay-headers: [X-Auth-Token, Authorization]}");
    finish(begin(program.add(), "1"), login(200, 0));
    EXPECT_THAT(header_names(answer(begin(program.add(), "1")).response),
                ElementsAre("Location", "X-Auth-Token", "X-Shop"));
}

TEST(CHttpRules, all_but_the_unsafe_headers_are_stored) {
    const Program program;
    const Call first = begin(program.add(), "1");
    EXPECT_THAT(error_of([&] { finish(first, login(0, NEBIS_HTTP_RULES)); }), HasSubstr("200 to 599"));
    finish(first, login(201, NEBIS_HTTP_RULES));
    EXPECT_THAT(header_names(http_response(first)), testing::IsSupersetOf({"set-cookie", "X-Shop"}));
    EXPECT_THAT(header_names(inspect(program.add(), "1")->response), ElementsAre("Location", "X-Shop"));
    EXPECT_THAT(header_names(http_response(begin(program.add(), "1"))),
                ElementsAre("Location", "X-Shop", "Idempotency-Replayed", "X-Request-Id"));
}

TEST(CHttpRules, the_status_decides_what_happens_to_the_record) {
    const Program program;
    for (const auto& [status, record] : {std::pair{429, NEBIS_RECORD_FAIL}, std::pair{504, NEBIS_RECORD_UNKNOWN},
                                         std::pair{500, NEBIS_RECORD_SUCCESS}}) {
        const std::string key = std::to_string(status);
        const Call call = begin(program.add(), key);
        finish(call, login(status, NEBIS_HTTP_RULES));
        EXPECT_EQ(http_response(call).status, status);
        EXPECT_EQ(text(http_response(call).body), "welcome");
        EXPECT_EQ(inspect(program.add(), key)->status, record);
    }
}

TEST(CHttpRules, route_parameters_make_keys) {
    const Program program;
    const std::array<const char*, 2> settings{"key-expression=#parameters['id']", nullptr};
    nebis_operation* cancel = nullptr;
    must(nebis_register(program.get(), "cancel", settings.data(), &cancel));
    nebis_header id{bytes("id"), bytes("7")};
    nebis_request request{};
    request.size = sizeof request;
    request.parameters = &id;
    request.parameter_count = 1;
    finish(begin(cancel, request), result("cancelled"));
    EXPECT_EQ(answer(begin(cancel, request)).outcome, NEBIS_OUTCOME_REPLAYED);
    id.value = bytes("8");
    EXPECT_TRUE(runs(begin(cancel, request)));
    request.parameter_count = 257;
    EXPECT_THAT(error_of([&] { begin(cancel, request); }), HasSubstr("256 at most"));
}

TEST(CHttpRules, the_received_request_is_hashed_in_place_of_the_arguments) {
    const Program program;
    nebis_operation* const pay = program.add();
    const auto send = [&](std::string_view key, std::string_view arguments, std::string_view query) {
        nebis_request received{};
        received.size = sizeof received;
        received.query = bytes(query);
        nebis_request request = request_for(key, arguments);
        request.received = &received;
        return begin(pay, request);
    };
    finish(send("new", R"({"loaded":1})", "trade=1"), result("paid"));
    EXPECT_EQ(answer(send("new", R"({"loaded":2})", "trade=1")).outcome, NEBIS_OUTCOME_REPLAYED);
    EXPECT_EQ(answer(send("new", R"({"loaded":1})", "trade=2")).outcome, NEBIS_OUTCOME_MISMATCH);

    finish(begin(pay, "old", R"({"cents":1})"), result("paid"));
    EXPECT_EQ(answer(send("old", R"({"cents":1})", "trade=1")).outcome, NEBIS_OUTCOME_REPLAYED);
    EXPECT_EQ(answer(send("old", R"({"cents":2})", "trade=1")).outcome, NEBIS_OUTCOME_MISMATCH);
}

TEST(CRules, a_renamed_caller_finds_and_reserves_its_previous_key) {
    const Program program;
    const auto send = [](nebis_operation* operation, std::string_view key, std::string_view user) {
        nebis_request request = request_for(key);
        request.principal = bytes(user);
        request.flags = NEBIS_CALLER_CHANGED;
        return begin(operation, request);
    };
    nebis_operation* const pay = program.add();
    finish(begin(pay, "old"), result("paid"));
    EXPECT_EQ(answer(send(pay, "old", "first")).outcome, NEBIS_OUTCOME_REPLAYED);
    finish(send(pay, "new", "first"), result("paid"));
    EXPECT_TRUE(runs(send(pay, "new", "second")));
    EXPECT_EQ(answer(begin(pay, "new")).outcome, NEBIS_OUTCOME_UNAVAILABLE);

    nebis_operation* const refund = program.add({"request-forms=true"}, "refund");
    finish(send(refund, "new", "first"), result("refunded"));
    EXPECT_TRUE(runs(begin(refund, "new")));
}

TEST(CRules, a_key_header_that_was_not_passed_before_finds_the_record_of_the_content) {
    const Program program;
    nebis_operation* order = nullptr;
    must(nebis_register(program.get(), "order", nullptr, &order));
    nebis_request request = request_for("", R"({"item":"tea"})");
    finish(begin(order, request), result("ordered"));
    const nebis_header key{bytes("Idempotency-Key"), bytes("k1")};
    request.headers = &key;
    request.header_count = 1;
    request.flags = NEBIS_HEADERS_ARE_NEW;
    EXPECT_EQ(answer(begin(order, request)).outcome, NEBIS_OUTCOME_REPLAYED);
}

TEST(CRules, need_no_engine) {
    const nebis_header retry{bytes("retry-after"), bytes("1")};
    nebis_response response{503, &retry, 1, {}};
    EXPECT_EQ(nebis_http_certainty(&response), NEBIS_NOT_EXECUTED);
    response.header_count = 0;
    EXPECT_EQ(nebis_http_certainty(&response), NEBIS_UNKNOWN);
    response.status = 403;
    EXPECT_EQ(nebis_http_certainty(&response), NEBIS_DONE);
    for (const char* name : {"COOKIE", "WWW-Authenticate", "Date", "Content-Length"})
        EXPECT_FALSE(nebis_http_may_replay(bytes(name))) << name;
    EXPECT_TRUE(nebis_http_may_replay(bytes("Cache-Control")));
    EXPECT_EQ(nebis_redelivery_for(bytes("in-progress")), NEBIS_REDELIVERY_WAIT);
    EXPECT_EQ(nebis_redelivery_for(bytes("outcome-unknown")), NEBIS_REDELIVERY_HOLD);
    EXPECT_EQ(nebis_redelivery_for(bytes("mismatch")), NEBIS_REDELIVERY_FAIL);
}

TEST(CGrpcRules, each_problem_has_the_code_of_the_adapter) {
    EXPECT_EQ(nebis_grpc_code(bytes("in-progress"), 0, 0), 10);  // ABORTED
    EXPECT_EQ(nebis_grpc_code(bytes("unavailable"), 0, 0), 14);  // UNAVAILABLE says that nothing ran
    EXPECT_EQ(nebis_grpc_code(bytes("unavailable"), 0, 1), 10);
    EXPECT_EQ(nebis_grpc_code(bytes("rejected"), 404, 1), 5);  // NOT_FOUND
}

TEST(CRepeatRules, a_double_click_is_quick_and_in_one_series) {
    EXPECT_FALSE(nebis_is_late_repeat(5000));
    EXPECT_TRUE(nebis_is_late_repeat(5001));
    EXPECT_FALSE(nebis_may_be_undone(7, 7, 4000));
    EXPECT_TRUE(nebis_may_be_undone(7, 8, 10));
    EXPECT_FALSE(nebis_may_be_undone(7, 8, -1));
    EXPECT_FALSE(nebis_may_be_undone(7, 0, 1000));
    EXPECT_TRUE(nebis_may_be_undone(0, 7, 1001));
}

std::string location_of(const char* url, const char* database = nullptr, const char* user = nullptr) {
    char* location = nullptr;
    must(nebis_url_location(url, database, user, &location));
    return taken(location);
}

TEST(CLocation, is_equal_for_the_same_tables_only) {
    const Program program({}, "{driver: memory}, orders: {url: 'postgres://app:hunter2@DB-b,localhost:5432/shop'}");
    char* given = nullptr;
    must(nebis_store_location(program.get(), "orders", &given));
    const std::string records = taken(given);
    EXPECT_THAT(records, Not(HasSubstr("hunter2")));
    EXPECT_EQ(location_of("jdbc:postgresql://127.0.0.1,db-b:5432/shop?sslfactory=a.B&user=app"), records);
    EXPECT_EQ(location_of("jdbc:postgresql://localhost,db-b/other", "shop", "app"), records);
    for (const char* other : {"jdbc:postgresql://localhost,db-b/shop?user=root", "jdbc:postgresql://db-b/shop?user=app",
                              "jdbc:postgresql://localhost,db-b/shop?user=app&currentSchema=sales",
                              "jdbc:mysql://localhost:5432,db-b:5432/shop?user=app"})
        EXPECT_NE(location_of(other), records) << other;
    EXPECT_EQ(location_of("jdbc:h2:mem:test"), "");
    must(nebis_store_location(program.get(), nullptr, &given));
    EXPECT_EQ(taken(given), "");
    EXPECT_EQ(nebis_store_location(program.get(), "missing", &given), NEBIS_MISCONFIGURED);
}

/// A loopback port that refuses connections until `listen`, and then accepts them without ever replying.
class SilentPort {
public:
    SilentPort() {
        sockaddr_in address{.sin_family = AF_INET, .sin_port = 0, .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
        socklen_t size = sizeof address;
        auto* const generic = reinterpret_cast<sockaddr*>(&address);
        if (::bind(socket_, generic, size) != 0 || ::getsockname(socket_, generic, &size) != 0)
            throw std::runtime_error("no loopback port is free");
        address_ = "127.0.0.1:" + std::to_string(ntohs(address.sin_port));
    }
    ~SilentPort() { ::close(socket_); }
    SilentPort(const SilentPort&) = delete;
    SilentPort& operator=(const SilentPort&) = delete;

    const std::string& address() const { return address_; }
    bool listen() const { return ::listen(socket_, 16) == 0; }

private:
    const int socket_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    std::string address_;
};

std::string first_log_line_with(const Program& program, std::string_view part) {
    for (;;) {
        char* given = nullptr;
        must(nebis_next_log(program.get(), 60'000, &given));
        if (std::string line = taken(given); line.find(part) != std::string::npos) return line;
    }
}

TEST(CLockService, an_unreachable_one_is_logged_and_does_not_stop_the_start) {
    const SilentPort port;
    for (const std::string& lock :
         {"{url: 'redis://:hunter2@" + port.address() + "'}", "{driver: etcd, address: '" + port.address() + "'}"}) {
        const Program program("budget-millis: 9000\n  lock: " + lock);
        EXPECT_THAT(first_log_line_with(program, "the lock service cannot be used at start-up"),
                    testing::AllOf(HasSubstr("`lock`"), Not(HasSubstr("hunter2"))));
        EXPECT_EQ(nebis_check_lock(program.get()), NEBIS_UNAVAILABLE);
        EXPECT_TRUE(runs(begin(program.add(), "1")));
    }
}

TEST(CLockService, a_failed_login_is_an_outage_to_the_caller) {
    const SilentPort port;
    ASSERT_TRUE(port.listen());
    const Program program("fail-open: false\n  lock: {driver: redis, password-file: /dev/null, address: '" +
                          port.address() + "'}");
    const Call refused = begin(program.add(), "1");
    EXPECT_EQ(text(answer(refused).problem), "unavailable");
    EXPECT_GT(answer(refused).retry_after_millis, 0);
}

TEST(CLockService, the_check_tells_a_wrong_address_from_a_redis_that_is_not_ready) {
    EXPECT_EQ(nebis_check_lock(Program().get()), NEBIS_OK);
    const SilentPort port;
    const Program program("lock: {driver: redis, address: '" + port.address() + "'}");
    EXPECT_EQ(nebis_check_lock(program.get()), NEBIS_UNAVAILABLE);
    EXPECT_STREQ(nebis_last_error_code(), "redis-no-connection");
    EXPECT_THAT(nebis_last_error(), HasSubstr(port.address()));
    ASSERT_TRUE(port.listen());
    EXPECT_EQ(nebis_check_lock(program.get()), NEBIS_UNAVAILABLE);
    EXPECT_STRNE(nebis_last_error_code(), "redis-no-connection");
}

}  // namespace
}  // namespace nebis::test::c
