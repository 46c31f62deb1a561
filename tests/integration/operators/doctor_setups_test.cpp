// SPDX-License-Identifier: Apache-2.0
#include "program.hpp"
#include "support/mariadb_server.hpp"
#include "support/redis_server.hpp"
#include "support/redis_users.hpp"
#include "support/temporary_folder.hpp"

#include <gmock/gmock.h>

#include <fstream>
#include <string>

// `nebis doctor` on set-ups that lose responses or fail requests.
namespace {

using namespace nebis::test;
using testing::HasSubstr;
using testing::Not;

class DoctorSetup : public testing::Test {
protected:
    Ended run(std::vector<std::string> command, const std::string& settings) const {
        std::ofstream(folder_.file("nebis.yaml")) << "nebis: {idempotent: {" << settings << "}}\n";
        command.insert(command.end(), {"--config", folder_.file("nebis.yaml")});
        return Program(folder_.path(), std::move(command)).wait();
    }
    Ended doctor(const std::string& settings) const { return run({"doctor"}, settings); }
    static std::string redis_at(const RedisServer& server, const nebis::redis::Credentials& user) {
        return "{driver: redis, connect-timeout-millis: 10000, address: '" + server.address() +
               "', username: " + user.username + ", password: " + user.password + "}";
    }

private:
    TemporaryFolder folder_;
};

TEST_F(DoctorSetup, warns_when_the_server_takes_less_than_max_response_bytes) {
    const MariadbServer server;
    const std::string store =
        "datasources: {primary: {driver: mysql, username: app, password: app-secret, database: app, "
        "require-durable-commits: false, connect-timeout-millis: 10000, address: '" +
        server.address() + "'}}";
    ASSERT_EQ(run({"migrate", "up"}, store).code, 0);
    EXPECT_THAT(doctor(store).err, Not(HasSubstr("max_allowed_packet")));
    for (const char* large :
         {", max-response-bytes: 16777216", ", operations: {pay: {max-response-bytes: 16777216}}"}) {
        const Ended ended = doctor(store + large);
        EXPECT_EQ(ended.code, 0) << ended.err;
        EXPECT_THAT(ended.err, HasSubstr("raise max_allowed_packet"));
    }
}

TEST_F(DoctorSetup, shows_the_cautions_of_a_Redis_store_and_refuses_a_user_that_cannot_write) {
    const RedisServer server;
    const auto user = redis_store_user();
    server.ask({"ACL", "SETUSER", user.username, "resetkeys", "~shop:idempotent:*"});
    const std::string settings = "key-prefix: 'shop:', datasources: {primary: " + redis_at(server, user) + "}";
    const Ended forgetful = doctor(settings);
    EXPECT_EQ(forgetful.code, 5);
    EXPECT_THAT(forgetful.err, HasSubstr("appendonly yes"));
    server.ask({"CONFIG", "SET", "appendonly", "yes"});
    const Ended accepted = doctor(settings);
    EXPECT_EQ(accepted.code, 0) << accepted.err;
    EXPECT_THAT(accepted.err, HasSubstr("appendfsync always"));
    server.ask({"ACL", "SETUSER", user.username, "-@write"});
    const Ended refused = doctor(settings);
    EXPECT_EQ(refused.code, 5);
    EXPECT_THAT(refused.err, HasSubstr("lacks a required permission"));
}

TEST_F(DoctorSetup, an_unusable_lock_fails_only_if_an_operation_needs_it) {
    const RedisServer server;
    auto user = redis_lock_user();
    const std::string store = "datasources: {primary: {driver: memory}}, lock: ";
    const std::string needed = ", operations: {pay: {fail-open: false}}";
    const Ended usable = doctor(store + redis_at(server, user) + needed);
    EXPECT_EQ(usable.code, 0) << usable.err;
    EXPECT_EQ(server.ask({"DBSIZE"}).integer, 0);

    user.password = "wrong";
    const Ended optional = doctor(store + redis_at(server, user));
    EXPECT_EQ(optional.code, 0);
    EXPECT_THAT(optional.err, HasSubstr("without the lock service"));
    const Ended required = doctor(store + redis_at(server, user) + needed);
    EXPECT_EQ(required.code, 5);
    EXPECT_THAT(required.err, HasSubstr("rejected the user name or password"));
}

}  // namespace
