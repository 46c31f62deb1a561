// SPDX-License-Identifier: Apache-2.0
#include "program.hpp"
#include "support/planted.hpp"
#include "support/servers.hpp"
#include "support/temporary_folder.hpp"

#include <gmock/gmock.h>

#include <cstdlib>
#include <fstream>

// The program `nebis`, given secrets in each way that a configuration knows, and in those it doesn't.
namespace nebis::test {
namespace {

class ProgramSecrets : public testing::Test {
protected:
    /// Runs it; all it says is searched. Returns its exit code.
    int nebis(const std::string& configuration, std::vector<std::string> words) {
        std::ofstream(folder.file("nebis.yaml")) << configuration;
        std::string said;
        for (const auto& word : words) said += word + " ";
        words.insert(words.end(), {"--config", folder.file("nebis.yaml")});
        const Ended ended = Program(folder.path(), words).wait();
        heard.hear("`nebis " + said + "` with\n" + configuration, ended.out + "\n" + ended.err);
        return ended.code;
    }

    /// A database at `address`, a Redis at `lock`, and all secrets in their places.
    std::string configuration(const std::string& address, const std::string& lock, const std::string& password) const {
        return "nebis:\n  idempotent:\n    datasources:\n      primary: {driver: mysql, address: '" + address +
               "', database: app, username: app, password: '" + password +
               "', create-schema: true}\n    lock: {driver: redis, address: '" + lock +
               "', username: app, password: '" + password + "'}\n    token: {keys: {k1: {secret: " + token +
               "}}}\n    seal: {keys: {s1: {secret: " + seal + "}}}\n";
    }
    /// One line somewhere under `nebis.idempotent`.
    static std::string only(const std::string& line) { return "nebis:\n  idempotent:\n    " + line + "\n"; }

    TemporaryFolder folder;
    Planted planted;
    Heard heard{planted};
    const std::string password = planted.plant("password"), token = planted.plant("token secret"),
                      seal = planted.plant("seal secret");
};

const std::vector<std::vector<std::string>> subcommands{{"migrate", "up"},
                                                        {"migrate", "status"},
                                                        {"migrate", "plan"},
                                                        {"drain", "--wait-seconds", "0"},
                                                        {"reseal"},
                                                        {"selftest"},
                                                        {"split", "--operation", "pay"},
                                                        {"v1", "scan"}};

TEST_F(ProgramSecrets, C56_no_subcommand_tells_one_whether_its_servers_take_them_refuse_them_or_are_away) {
    const Server database("mariadb"), redis("redis-acl");
    planted.add("real password", "app-secret");
    for (const auto& words : subcommands) {
        EXPECT_NE(nebis(configuration(database.address(), redis.address(), password), words), 0) << words[0];
        EXPECT_NE(nebis(configuration("127.0.0.1:1", "127.0.0.1:1", password), words), 0) << words[0];
    }
    for (const auto& words : subcommands) {
        const bool splits = words[0] == "split";  // there is nothing to split
        EXPECT_EQ(nebis(configuration(database.address(), redis.address(), "app-secret"), words) == 0, !splits)
            << words[0];
    }
    for (const char* told : {"login was refused", "cannot be reached"})
        EXPECT_THAT(heard.all(), testing::HasSubstr(told));
    EXPECT_EQ(heard.leaks(), "");
}

TEST_F(ProgramSecrets, passwords_may_come_from_the_environment) {
    const Server database("mariadb"), redis("redis-acl");
    const std::string rest =
        "datasources: {primary: {driver: mysql, database: app, username: app, create-schema: true, "
        "address: '" +
        database.address() + "'}}\n    lock: {driver: redis, username: app, address: '" + redis.address() + "'}";
    const char *const of_database = "NEBIS__IDEMPOTENT__DATASOURCES__PRIMARY__PASSWORD",
                      *const of_redis = "NEBIS__IDEMPOTENT__LOCK__PASSWORD";
    EXPECT_EQ(nebis(only(rest), {"selftest"}), 5);
    ::setenv(of_database, "app-secret", 1);
    ::setenv(of_redis, "app-secret", 1);
    EXPECT_EQ(nebis(only(rest), {"selftest"}), 0);
    ::unsetenv(of_database);
    ::unsetenv(of_redis);
}

TEST_F(ProgramSecrets, C56_a_secret_in_a_wrong_place_is_refused_and_not_shown) {
    const std::vector<std::string> look{"migrate", "status"};
    for (const std::string& line : {
             "token: {keys: {k1: {secrt: " + token + "}}}",                 // no such key
             "token: {keys: {k1: " + token + "}}",                          // a level is missing
             "token: {keys: {k1: {secret: [" + token + "]}}}",              // a list
             "token: {keys: {k1: {secret: " + token.substr(0, 16) + "}}}",  // too short
             "token: {keys: {k1: {secret: \"" + token + "\\u0007\"}}}",     // a control character
             "token: {keys: {k1: {secret: &" + token + " x}}}",             // YAML takes it for something else
             "token: {keys: {k1: {secret: *" + token + "}}}",
             "token: {keys: {k1: {secret: !" + token + " x}}}",
             "token: {keys: {k1: {secret: %" + token + "}}}",
             "token: {keys: {k1: {secret: @" + token + "}}}",
             "token: {keys: {k1: {secret: \"" + token + "}}}",  // a quote that never ends
             "token: {keys: {k1: {secret: \"" + token + "\" " + token + "}}}",
             "token: {keys: {k1: {secret: " + token + ": x}}}",
             "seal: {current: " + seal + "}",
             "datasources: {primary: {driver: postgres, passwort: " + password + "}}",
             "password: " + password,
         })
        EXPECT_EQ(nebis(only(line), look), 5) << line;
    for (const std::string& set : {"token.keys.k1.secrt=" + token, "datasources.primary.passwort=" + password,
                                   "token.keys.k1.secret=" + token.substr(0, 16), "password=" + password})
        EXPECT_EQ(nebis("", {"migrate", "status", "--set", set}), 5);
    for (const char* name :
         {"NEBIS__IDEMPOTENT__TOKEN__KEYS__K1__SECRT", "NEBIS__IDEMPOTENT__DATASOURCES__PRIMARY__PASSWORT"}) {
        ::setenv(name, token.c_str(), 1);
        EXPECT_EQ(nebis("", look), 5) << name;
        ::unsetenv(name);
    }
    EXPECT_EQ(heard.leaks(), "");
}

TEST_F(ProgramSecrets, C56_an_address_with_a_password_in_it_is_refused_and_the_password_not_shown) {
    const std::string in_memory = "datasources: {primary: {driver: memory}}\n    lock: ";
    for (const std::string& before : {"app:" + password, password, "ftp://:" + password})
        for (const std::string& line : {
                 std::string("datasources: {primary: {driver: postgres, address: '"),
                 std::string("datasources: {primary: {driver: mysql, database: app, address: '"),
                 std::string("datasources: {primary: {driver: redis, address: '"),
                 in_memory + "{driver: redis, address: '",
                 in_memory + "{driver: etcd, address: '",
                 in_memory + "{driver: zookeeper, address: '",
             })
            EXPECT_EQ(nebis(only(line + before +
                                 (line.starts_with("datasources: {primary: {driver: memory") ? "@127.0.0.1:1'}"
                                                                                             : "@127.0.0.1:1'}}")),
                            {"selftest"}),
                      5)
                << line;
    EXPECT_EQ(heard.leaks(), "");
}

}  // namespace
}  // namespace nebis::test
