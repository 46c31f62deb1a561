// SPDX-License-Identifier: Apache-2.0
// Connection URLs, `host`, `port`, `user` and other names of drivers become the drivers' own keys.
#include "loading.hpp"
#include "nebis/driver_url.hpp"

#include <gmock/gmock.h>

namespace nebis::config {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::StartsWith;

std::string summary(const DataSource& source) {
    std::string text = source.driver;
    for (const auto& [key, value] : source.values) text += " " + key + "=" + value;
    return text;
}
std::string primary(const std::string& keys, const LoadOptions& options = {}) {
    return summary(loaded("datasources.primary: {" + keys + "}", options).data_sources.at("primary"));
}
std::string from_url(const std::string& url) { return primary("url: '" + url + "'"); }

TEST(ConnectionUrls, postgres) {
    EXPECT_EQ(from_url("postgres://app:pw@db:5432/shop?sslmode=require"),
              "postgres address=db:5432 database=shop password=pw sslmode=require username=app");
    EXPECT_EQ(from_url("postgresql://a%40b:p%2F%3F%25+w@[::1]:6432,db2,10.0.0.1:1/my%20shop"),
              "postgres address=[::1]:6432,db2:5432,10.0.0.1:1 database=my shop password=p/?%+w username=a@b");
    EXPECT_EQ(from_url("POSTGRES://app:p@s:s#@db"), "postgres address=db:5432 password=p@s:s# username=app");
    EXPECT_EQ(from_url("postgresql+psycopg2:///shop?host=/run/postgresql&port=5433"),
              "postgres address=unix:/run/postgresql/.s.PGSQL.5433 database=shop");
    EXPECT_EQ(from_url("postgres://%2Ftmp/shop"), "postgres address=unix:/tmp/.s.PGSQL.5432 database=shop");
    EXPECT_EQ(from_url("jdbc:postgresql://db/shop?user=me@db&password=pw&ssl=true&connectTimeout=3&sslrootcert=ca.pem"),
              "postgres address=db:5432 connect-timeout-millis=3000 database=shop password=pw sslmode=verify-full "
              "tls-ca-file=ca.pem username=me@db");
    EXPECT_EQ(from_url("jdbc:postgresql:shop"), "postgres database=shop");
}

TEST(ConnectionUrls, a_driver_declares_its_schemes) {
    Drivers drivers;
    drivers.stores["docs"];
    drivers.gates["local"];
    drivers.store_keys["docs"] = {url_key({"docs", "docs+srv"}, "The server.")};
    drivers.store_keys["unbuilt"];
    const LoadOptions options{.drivers = &drivers};
    const std::string url = "docs+srv://app:hunter2@a,b/shop?any=%2F";
    const auto settings = loaded("datasources.primary.url: '" + url + "'", options);
    EXPECT_EQ(summary(settings.data_sources.at("primary")), "docs url=" + url);
    EXPECT_THAT(settings.shown.at("datasources.primary.url").yaml, Not(HasSubstr("hunter2")));
    EXPECT_EQ(primary("driver: docs, url: 'https://h'", options), "docs url=https://h");

    const auto error = [&](const std::string& keys) {
        const auto result = load_text("nebis.idempotent.datasources.primary: {" + keys + "}", "nebis.yaml", options);
        return result ? std::string() : result.error().text();
    };
    EXPECT_THAT(error("driver: postgres, url: '" + url + "'"),
                AllOf(HasSubstr("a URL for the driver 'docs'"), Not(HasSubstr("hunter2"))));
    EXPECT_THAT(error("url: 'unbuilt+srv://h'"), HasSubstr("-DNEBIS_WITH_UNBUILT=ON"));
}

TEST(ConnectionUrls, mysql) {
    EXPECT_EQ(from_url("mysql://app:pw@db/shop?ssl-mode=VERIFY_CA&ssl-ca=ca.pem"),
              "mysql address=db:3306 database=shop password=pw ssl-mode=verify-ca tls-ca-file=ca.pem username=app");
    EXPECT_EQ(
        from_url("jdbc:mysql://db:3307/shop?useUnicode=true&characterEncoding=utf8&useSSL=false&connectTimeout=900"),
        "mysql address=db:3307 connect-timeout-millis=900 database=shop ssl-mode=disabled");
    EXPECT_EQ(from_url("jdbc:mysql://db/shop?useSSL=true&requireSSL=true"),
              "mysql address=db:3306 database=shop ssl-mode=required");
    EXPECT_EQ(from_url("jdbc:mariadb:sequential://a,b/shop?sslMode=verify-full"),
              "mysql address=a:3306,b:3306 database=shop ssl-mode=verify-identity");
    EXPECT_EQ(from_url("mariadb://localhost/shop?socket=/run/mysqld.sock&ssl=true"),
              "mysql address=unix:/run/mysqld.sock database=shop ssl-mode=verify-identity");
}

TEST(ConnectionUrls, redis_and_sqlite) {
    EXPECT_EQ(from_url("redis://127.0.0.1:6379"), "redis address=127.0.0.1:6379");
    EXPECT_EQ(from_url("rediss://app:pw@cache/2"),
              "redis address=cache:6379 database=2 password=pw tls=true username=app");
    EXPECT_EQ(from_url("valkey://:pw@cache/"), "redis address=cache:6379 password=pw");
    EXPECT_EQ(from_url("redis://pw@cache"), "redis address=cache:6379 password=pw");
    EXPECT_EQ(primary("url: 'redis://app@cache', password: pw"), "redis address=cache:6379 password=pw username=app");
    EXPECT_EQ(from_url("redis://a:1,b:2?topology=cluster"), "redis address=a:1,b:2 topology=cluster");
    EXPECT_EQ(from_url("jdbc:sqlite:/srv/shop.db"), "sqlite path=/srv/shop.db");
}

TEST(ConnectionUrls, work_under_address_for_locks_and_from_every_source) {
    EXPECT_EQ(summary(loaded("lock: {driver: redis, address: 'redis://127.0.0.1:6379'}").lock),
              "redis address=127.0.0.1:6379");
    EXPECT_EQ(summary(loaded("locks.near.url: valkey://h").locks.at("near")), "redis address=h:6379");
    const auto settings = loaded("", {.environment = {{"NEBIS__IDEMPOTENT__DATASOURCES__PRIMARY__URL", "mysql://h/d"}},
                                      .sets = {"lock.url=redis://h:1"}});
    EXPECT_EQ(summary(settings.data_sources.at("primary")), "mysql address=h:3306 database=d");
    EXPECT_FALSE(settings.data_sources.at("primary").create_schema);
    EXPECT_EQ(summary(settings.lock), "redis address=h:1");
}

TEST(ConnectionKeys, host_port_user_and_other_driver_names) {
    EXPECT_EQ(primary("driver: postgresql, host: db, port: 6432, user: app, dbname: shop"),
              "postgres address=db:6432 database=shop username=app");
    EXPECT_EQ(primary("driver: MariaDB, host: '::1'"), "mysql address=[::1]:3306");
    EXPECT_EQ(primary("driver: valkey, port: 7000"), "redis address=127.0.0.1:7000");
    EXPECT_EQ(primary("driver: postgres, host: 'a, b:1'"), "postgres address=a:5432,b:1");
    EXPECT_EQ(primary("url: 'postgres://db/shop', port: 1, user: app"),
              "postgres address=db:1 database=shop username=app");
    EXPECT_EQ(primary("driver: sqlite3, path: x"), "sqlite path=x");
    EXPECT_EQ(summary(loaded("lock: {driver: etcd, host: e, user: u}").lock), "etcd address=e:2379 username=u");
}

TEST(ConnectionKeys, the_higher_source_wins) {
    const auto with = [](const std::string& keys, const std::string& set) {
        return primary(keys, {.sets = {"datasources.primary." + set}});
    };
    const std::string url = "url: 'postgres://app:old@db:1'";
    EXPECT_EQ(with(url, "password=new"), "postgres address=db:1 password=new username=app");
    EXPECT_EQ(with(url, "password-file=f"), "postgres address=db:1 password-file=f username=app");
    EXPECT_EQ(with(url, "host=other"), "postgres address=other:1 password=old username=app");
    EXPECT_EQ(with(url, "port=2"), "postgres address=db:2 password=old username=app");
    EXPECT_EQ(with(url, "address=postgres://other"), "postgres address=other:5432");
    EXPECT_EQ(with("driver: postgres, host: a, port: 1, user: u, password-file: f", "url=postgres://v:pw@b"),
              "postgres address=b:5432 password=pw username=v");
}

TEST(ConnectionKeys, contradictions_in_one_source_are_refused) {
    for (const std::string keys :
         {"url: 'mysql://a/d', address: 'b:1'", "url: 'mysql://a/d', host: b", "url: 'mysql://a:1/d', port: 2",
          "url: 'mysql://u:hunter2@a/d', password: hunter3", "url: 'mysql://u:hunter2@a/d', password-file: f",
          "driver: mysql, user: a, username: b"})
        EXPECT_THAT(refusal("datasources.primary: {" + keys + "}"),
                    AllOf(StartsWith("nebis.yaml:3:"), HasSubstr("contradicts"), Not(HasSubstr("hunter"))));
    EXPECT_THAT(refusal("datasources.primary: {driver: mysql, url: 'postgres://a'}"),
                HasSubstr("is a URL for the driver 'postgres', but the driver is 'mysql'"));
    EXPECT_THAT(refusal("lock: {driver: redis, port: 70000}"), HasSubstr("is not a port"));
}

TEST(ConnectionUrls, malformed_ones_are_refused_without_the_password) {
    for (const std::string url :
         {"postgres://app:hunter2/x@db/shop", "postgres://app:12/hunter2@db", "postgres://app:12?hunter2@db",
          "postgres://app:hunter2%zz@db", "postgres://app:hunter2%00@db", "postgres://app:hunter2", "hunter2",
          "postgres://app:hunter2@db:99999", "postgres://app:hunter2@[::1", "oracle://app:hunter2@db",
          "postgres://app:1?hunter2ssl=x@db", "redis+sentinel://:hunter2@a", "mysql:hunter2", "sqlite:///hunter2"})
        EXPECT_THAT(refusal("datasources.primary.url: '" + url + "'"),
                    AllOf(StartsWith("nebis.yaml:3:"), HasSubstr("primary.url"), Not(HasSubstr("hunter2"))))
            << url;
}

TEST(ConnectionUrls, unknown_parameters_never_weaken_tls_or_move_the_table) {
    const auto keys = [](const std::string& query) { return "datasources.primary.url: postgres://db/shop?" + query; };
    EXPECT_THAT(refusal(keys("sslmod=require")), HasSubstr("'sslmod', a TLS option"));
    EXPECT_THAT(refusal(keys("currentSchema=shop")), HasSubstr("another record table"));
    EXPECT_THAT(loaded(keys("schema=public&application_name=x")).warnings, IsEmpty());
    EXPECT_THAT(loaded(keys("keepalives=1")).warnings, ElementsAre(HasSubstr("'keepalives' has no equivalent")));
}

TEST(ConnectionKeys, a_programs_own_driver_keeps_its_name_and_keys) {
    Drivers drivers;
    drivers.gates["local"] = nullptr;
    for (const char* name : {"mariadb", "postgres", "oracle"}) drivers.stores[name] = nullptr;
    const LoadOptions options{.drivers = &drivers};
    EXPECT_EQ(primary("driver: mariadb, host: h", options), "mariadb host=h");
    EXPECT_EQ(primary("driver: postgres, url: 'x://y', user: u", options), "postgres url=x://y user=u");
    EXPECT_EQ(primary("driver: oracle, address: 'x://y'", options), "oracle address=x://y");
}

}  // namespace
}  // namespace nebis::config
