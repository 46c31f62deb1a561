// SPDX-License-Identifier: Apache-2.0
// Engines opened from files with connection URLs and placeholders.
#include "nebis/nebis.hpp"
#include "nebis/starter.hpp"
#include "support/servers.hpp"
#include "support/temporary_folder.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <string>

namespace nebis {
namespace {

class ConfiguredEngine : public testing::Test {
protected:
    /// Opens a new engine with these settings and sends a request with `key`.
    Answer order(const std::string& settings) {
        std::ofstream(folder.file("nebis.yaml")) << "nebis.idempotent: {" << settings << "}\n";
        const Engine engine = Engine::open(folder.file("nebis.yaml"), {.sets = {}, .use_environment = false}).value();
        const Handler handler([this](const Request&, Execution&) {
            return Response{201, {}, "order " + std::to_string(++runs), false};
        });
        const Request request{.method = "POST", .path = "/orders", .headers = {{"Idempotency-Key", key}}};
        return engine.run(engine.operation({.operation = "order"}).value(), request, handler);
    }

    test::TemporaryFolder folder;
    std::string key = "k";
    int runs = 0;
};

TEST_F(ConfiguredEngine, opens_real_servers_by_url) {
    const test::Server postgres("postgres", true);
    const test::Server mariadb("mariadb");
    const test::Server redis("redis");
    const test::Server lock_server("redis-acl");
    const std::string lock = "fail-open: false, lock.url: 'redis://app:app%2Dsecret@" + lock_server.address() + "/0'";
    for (const std::string& url : {"postgres://app:app-secret@" + postgres.address() + "/postgres?sslmode=prefer",
                                   "mariadb://app:app-secret@" + mariadb.address() + "/app?ssl-mode=DISABLED",
                                   "valkey://nebis-store:store-secret@" + redis.address() + "/1"}) {
        const std::string store =
            "datasources.primary: {create-schema: TRUE, connect-timeout-millis: 10s, url: '" + url + "'}";
        key = "order-" + std::to_string(runs);
        EXPECT_EQ(order(store + ", " + lock).outcome, Outcome::fresh) << url;
        EXPECT_EQ(order(store).outcome, Outcome::replayed) << url;
    }
    EXPECT_EQ(runs, 3);
}

TEST_F(ConfiguredEngine, records_sealed_under_the_text_of_a_placeholder_stay_readable) {
    const std::string name = "SEAL_SECRET_FOR_PRODUCTION_ENVIRONMENT";
    const std::string store = "datasources.primary.path: '" + folder.file("shop.db") + "', ";
    std::ofstream(folder.file("literal")) << "${" << name << "}";
    ASSERT_EQ(::setenv(name.c_str(), std::string(40, 's').c_str(), 1), 0);
    EXPECT_EQ(order(store + "seal.keys.k1.secret-file: literal").outcome, Outcome::fresh);

    // The same key id with the expanded secret cannot open the record, and must not run the request again.
    EXPECT_EQ(order(store + "seal.keys.k1.secret: '${" + name + "}'").outcome, Outcome::unavailable);

    const Answer replay = order(store + "seal.keys.k1.secret: '$${" + name + "}', seal.keys.k2.secret: '${" + name +
                                "}', seal.current: k2");
    ::unsetenv(name.c_str());
    EXPECT_EQ(replay.outcome, Outcome::replayed);
    EXPECT_EQ(replay.response.body, "order 1");
    EXPECT_EQ(runs, 1);
}

}  // namespace
}  // namespace nebis
