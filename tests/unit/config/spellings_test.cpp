// SPDX-License-Identifier: Apache-2.0
// Configuration files as people bring them: placeholders, units, dotted keys, a whole application.yml.
#include "loading.hpp"
#include "support/temporary_folder.hpp"

#include <gmock/gmock.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace nebis::config {
namespace {

using namespace std::chrono_literals;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::StartsWith;

Settings whole_file(const std::string& text) {
    auto settings = load_text(text, "application.yml");
    if (settings) return *settings;
    ADD_FAILURE() << settings.error().text();
    return default_settings();
}
std::string file_refusal(const std::string& text) { return refusal_of(load_text(text, "application.yml")); }

std::string expanded(const std::string& text) {
    const LoadOptions options{.environment = {{"SET", "value"}, {"EMPTY", ""}, {"NESTED", "${SET}"}, {"DB_NAME", "x"}}};
    return loaded("datasources.primary.path: '" + text + "'", options).data_sources.at("primary").values.at("path");
}

TEST(Placeholders, are_expanded) {
    EXPECT_EQ(expanded("${SET}"), "value");
    EXPECT_EQ(expanded("a/${SET}/${SET}.db"), "a/value/value.db");
    EXPECT_EQ(expanded("${SET:other}"), "value");
    EXPECT_EQ(expanded("${NEBIS_TEST_UNSET:shop.db}"), "shop.db");
    EXPECT_EQ(expanded("${NEBIS_TEST_UNSET:-shop.db}"), "shop.db");
    EXPECT_EQ(expanded("a${EMPTY:b}"), "a");
    EXPECT_EQ(expanded("a${EMPTY:-b}"), "ab");
    EXPECT_EQ(expanded("${NEBIS_TEST_UNSET:redis://h:1}"), "redis://h:1");
    EXPECT_EQ(expanded("${NEBIS_TEST_UNSET:${SET}}"), "value");
    EXPECT_EQ(expanded("${SET:${NEBIS_TEST_UNSET}}"), "value");
    EXPECT_EQ(expanded("${db.name}"), "x");
}

TEST(Placeholders, literal_text_stays) {
    EXPECT_EQ(expanded("$${SET}"), "${SET}");
    EXPECT_EQ(expanded("a$b$$c{d}$"), "a$b$$c{d}$");
    EXPECT_EQ(expanded("${NESTED}"), "${SET}");
    const LoadOptions options{.environment = {{"NEBIS__IDEMPOTENT__LOCK__PASSWORD", "a${b"}},
                              .sets = {"datasources.primary.path=${c}"}};
    const auto settings = loaded("", options);
    EXPECT_EQ(settings.lock.values.at("password"), "a${b");
    EXPECT_EQ(settings.data_sources.at("primary").values.at("path"), "${c}");
}

TEST(Placeholders, come_from_the_process_and_fill_every_kind_of_value) {
    ASSERT_EQ(::setenv("NEBIS_TEST_LEASE", "5s", 1), 0);
    const auto settings = loaded(
        "lock-expire-millis: ${NEBIS_TEST_LEASE}\nfail-open: \"${NEBIS_TEST_UNSET:false}\"\nnoise: ${LIST}\n"
        "final-exceptions: [\"${TYPE}\", b::C]\nmode: ${NEBIS_TEST_UNSET:atomic}\ninstance: ${ID}",
        {.environment = {{"LIST", "/a, /b"}, {"TYPE", "a::B"}, {"ID", "012"}}});
    ::unsetenv("NEBIS_TEST_LEASE");
    EXPECT_EQ(settings.defaults.lease, 5s);
    EXPECT_FALSE(settings.defaults.fail_open);
    EXPECT_THAT(settings.defaults.noise, ElementsAre("/a", "/b"));
    EXPECT_THAT(settings.defaults.final_exceptions, ElementsAre("a::B", "b::C"));
    EXPECT_EQ(settings.defaults.mode, Mode::atomic);
    EXPECT_EQ(settings.instance, "012");
}

TEST(Placeholders, errors_have_file_line_and_column) {
    EXPECT_THAT(
        refusal("seal:\n  keys:\n    k1:\n      secret: ${SEAL_SECRET_FOR_PRODUCTION_ENVIRONMENT}"),
        AllOf(StartsWith("nebis.yaml:6:19:"), HasSubstr("SEAL_SECRET_FOR_PRODUCTION_ENVIRONMENT, which is not set")));
    EXPECT_THAT(refusal("instance: \"ab${NEBIS_TEST_UNSET}\""), StartsWith("nebis.yaml:3:18:"));
    EXPECT_THAT(refusal("instance: ${E:?give it}", {.environment = {{"E", ""}}}), HasSubstr("which is empty"));
    EXPECT_THAT(refusal("lock.password: ab${hunter2"), AllOf(HasSubstr("closing brace"), Not(HasSubstr("hunter2"))));
    EXPECT_THAT(refusal("instance: ${}"), HasSubstr("valid variable name"));
    EXPECT_THAT(refusal("lock: {password: ${PASSWORD}}"), HasSubstr("a placeholder needs quotes"));
    std::string nested = "x";
    for (int i = 0; i < 20; ++i) nested = "${NEBIS_TEST_UNSET:" + nested + "}";
    EXPECT_THAT(refusal("instance: " + nested), HasSubstr("more than 8 deep"));
    EXPECT_THAT(refusal("instance: ${BIG}${BIG}", {.environment = {{"BIG", std::string(40'000, 'x')}}}),
                HasSubstr("more than 64 KiB"));
}

TEST(Placeholders, expanded_secrets_are_not_printed) {
    const LoadOptions options{.environment = {{"SECRET", "hunter2 hunter2 hunter2 hunter2 hunter2"}}};
    const auto settings = loaded("seal.keys.k1.secret: ${SECRET}\nlock.password: ${SECRET}", options);
    EXPECT_EQ(settings.seal.keys.at("k1").secret, options.environment.at("SECRET"));
    for (const std::string key : {"instance", "wait-millis", "mode", "fail-open", "key-fields", "lock.url"})
        EXPECT_THAT(refusal(key + ": ${SECRET}", options), AllOf(HasSubstr(key), Not(HasSubstr("hunter2"))));
}

TEST(Spellings, durations_and_sizes_take_units) {
    const std::map<std::string, std::chrono::milliseconds> durations{
        {"800ms", 800ms}, {"10s", 10s},   {"10 S", 10s}, {"1.5s", 1500ms}, {"5m", 5min},    {"1h30m", 90min},
        {"1d", 24h},      {"PT10S", 10s}, {"P1D", 24h},  {"\"5000\"", 5s}, {"PT1M30S", 90s}};
    for (const auto& [text, value] : durations)
        EXPECT_EQ(loaded("scheduler-interval-millis: " + text).scheduler.interval, value) << text;
    EXPECT_EQ(loaded("record-expire-hours: 7d").defaults.retention, 168h);
    EXPECT_EQ(loaded("max-request-bytes: 2MB").defaults.max_request_bytes, 2U << 20);
    EXPECT_EQ(loaded("max-request-bytes: 64 KiB").defaults.max_request_bytes, 64U << 10);
    EXPECT_EQ(loaded("operations.pay.wait-millis: 2s").operations.at("pay").at("wait-millis"), Value("2000"));
    EXPECT_EQ(loaded("", {.sets = {"lock-expire-millis=5s"}}).defaults.lease, 5s);
    EXPECT_EQ(loaded("", {.environment = {{"NEBIS__IDEMPOTENT__WAIT_MILLIS", "1s"}}}).defaults.wait, 1s);
}

TEST(Spellings, ambiguous_or_inexact_quantities_are_refused) {
    for (const std::string text : {"1.000s", "1,5s", "0.5ms", "P1M", "10MB", "s", "1s1", "99999999999d"})
        EXPECT_THAT(refusal("scheduler-interval-millis: " + text), HasSubstr("such as 800ms")) << text;
    EXPECT_THAT(refusal("record-expire-hours: 90m"), HasSubstr("whole hours"));
    EXPECT_THAT(refusal("lock-expire-millis: 2m"), HasSubstr("too high"));
    EXPECT_THAT(refusal("batch-max: 5s"), HasSubstr("not a whole number"));
}

TEST(Spellings, flags_and_choices_ignore_case) {
    for (const std::string text : {"TRUE", "True", "yes", "ON", "\"true\""})
        EXPECT_TRUE(loaded("store-request: " + text).defaults.store_request) << text;
    for (const std::string text : {"FALSE", "No", "off"})
        EXPECT_FALSE(loaded("fail-open: " + text).defaults.fail_open) << text;
    EXPECT_EQ(loaded("duplicate-handler: RETURN").defaults.on_duplicate, OnDuplicate::give);
    EXPECT_EQ(loaded("enforcement: OFF").defaults.enforcement, Enforcement::off);
}

TEST(Spellings, dotted_keys_are_paths) {
    const auto settings = loaded(
        "lock-renew.enabled: false\nhttp.cors: {allowed-origins: [\"https://a.example\"]}\nhttp: {threads: 3}\n"
        "operations.shop.order.lock-renew.enabled: true\noperations:\n  a.b: {lock-renew.enabled: true}\n"
        "  c.mode: atomic\ndatasources.primary.path: x.db");
    EXPECT_FALSE(settings.defaults.renew);
    EXPECT_THAT(settings.http.cors.allowed_origins, ElementsAre("https://a.example"));
    EXPECT_EQ(settings.http.threads, 3U);
    EXPECT_EQ(settings.operations.at("shop.order").at("lock-renew.enabled"), Value("true"));
    EXPECT_EQ(settings.operations.at("a.b").at("lock-renew.enabled"), Value("true"));
    EXPECT_EQ(settings.operations.at("c").at("mode"), Value("atomic"));
    EXPECT_EQ(settings.data_sources.at("primary").values.at("path"), "x.db");
    for (const std::string text : {"nebis.idempotent.wait-millis: 7", "nebis.idempotent: {wait-millis: 7}",
                                   "nebis: {idempotent.wait-millis: 7}", "forgeadmin.idempotent.wait-millis: 7"})
        EXPECT_EQ(whole_file(text).defaults.wait, 7ms) << text;
}

TEST(Spellings, dotted_keys_are_checked) {
    EXPECT_THAT(refusal("lock-renew.enabeld: false"), HasSubstr("did you mean 'enabled'?"));
    EXPECT_THAT(refusal("operations.pay.mdoe: atomic"), HasSubstr("did you mean 'mode'?"));
    EXPECT_THAT(refusal("lock-renew.enabled: false\nlock-renew: {enabled: true}"),
                AllOf(StartsWith("nebis.yaml:4:"), HasSubstr("set twice"), HasSubstr("line 3")));
    EXPECT_THAT(refusal("lock-renew.enabled:"), HasSubstr("has no value"));
    EXPECT_THAT(refusal("mode.x: 1"), HasSubstr("unknown key 'mode.x'"));
}

TEST(ApplicationFile, the_original_block_loads_among_the_applications_keys) {
    const auto settings = whole_file(R"(server: {port: 8080}
defaults: &pool
  max-wait: 800ms
spring:
  datasource:
    password: ${NEBIS_TEST_UNSET}
    hikari: {<<: *pool, size: !!int 3}
redis: {host: cache}
http: {port: 1}
forgeadmin:
  security: &security {enabled: true}
  idempotent:
    enabled: TRUE
    datasource-name: primary
    lock-expire-millis: 20000
    record-expire-hours: 48
    scheduler-enabled: true
    scheduler-interval-millis: 60000
    processing-timeout-millis: 300000
    duplicate-handler: return
    lock-renew:
      enabled: true
      renew-interval-millis: 3000
      max-expire-millis: 60000
---
spring.config.activate.on-profile: prod
server: {port: 80}
)");
    EXPECT_EQ(settings.defaults.lease, 20s);
    EXPECT_EQ(settings.defaults.retention, 48h);
    EXPECT_EQ(settings.defaults.on_duplicate, OnDuplicate::give);
    EXPECT_THAT(settings.warnings, IsEmpty());
}

TEST(ApplicationFile, java_exceptions_of_the_original_block_are_ignored_with_a_warning) {
    const auto settings =
        whole_file("forgeadmin.idempotent.retryable-exceptions: [java.util.concurrent.TimeoutException, shop::Busy]");
    EXPECT_THAT(settings.defaults.retryable_exceptions, ElementsAre("shop::Busy"));
    EXPECT_THAT(settings.warnings, ElementsAre(HasSubstr("Java class")));
}

TEST(ApplicationFile, a_misspelled_or_misplaced_section_is_an_error) {
    for (const std::string root : {"nebsi", "Nebis", "nebiss", "nbs"})
        EXPECT_THAT(file_refusal("server: {}\n" + root + ": {idempotent: {mode: atomic}}"),
                    AllOf(StartsWith("application.yml:2:1:"), HasSubstr("did you mean 'nebis'?")));
    EXPECT_THAT(file_refusal("forgadmin: {idempotent: {}}"), HasSubstr("did you mean 'forgeadmin'?"));
    EXPECT_THAT(file_refusal("forgeadmin: {idempotant: {}}"), HasSubstr("did you mean 'idempotent'?"));
    EXPECT_THAT(file_refusal("nebis.idempotnet.mode: atomic"), HasSubstr("'idempotent'"));
    EXPECT_THAT(file_refusal("nebis:\nidempotent: {mode: atomic}"), HasSubstr("indented under nebis:"));
    EXPECT_THAT(file_refusal("nebis.idempotent.mode: mark\nforgeadmin.idempotent.mode: atomic"), HasSubstr("twice"));
    EXPECT_THAT(file_refusal("a: &a 1\nnebis.idempotent.wait-millis: *a"), HasSubstr("an alias"));
    EXPECT_THAT(file_refusal("a: 1\n---\nspring: {config.activate: {on-profile: dev}}\nnebis: {}"),
                HasSubstr("Spring profile"));
}

TEST(ApplicationFile, keys_that_nebis_does_not_read_are_pointed_out) {
    EXPECT_THAT(whole_file("server: {port: 1}").warnings, ElementsAre(HasSubstr("no nebis: section")));
    EXPECT_THAT(whole_file("wait-millis: 5\nnebis.idempotent.wait-millis: 7").warnings,
                ElementsAre(HasSubstr("at the top level")));
}

TEST(ApplicationFile, a_setting_that_is_only_at_the_top_level_is_an_error) {
    for (const std::string setting : {"record-expire-hours: 720", "datasources: {primary: {path: /data/nebis.db}}"})
        EXPECT_THAT(file_refusal("nebis.idempotent.wait-millis: 7\n" + setting), HasSubstr("at the top level"));
}

TEST(ApplicationFile, line_ends_and_spaces_of_other_editors) {
    EXPECT_EQ(whole_file("# comment\rnebis:\r  idempotent:\r    wait-millis: 7\r").defaults.wait, 7ms);
    EXPECT_THAT(refusal("mode:\u00a0atomic\nwait-millis: 7"), HasSubstr("line 3 has a no-break space"));
    EXPECT_THAT(file_refusal("nebis:\n\u00a0\u00a0idempotent: {mode: atomic}"), HasSubstr("plain spaces"));
    EXPECT_THAT(file_refusal("```yaml\nnebis: {}\n```\n"), HasSubstr("Markdown"));
}

TEST(ExceptionNames, a_probable_typo_gets_a_suggestion) {
    EXPECT_THAT(loaded("retryable-exceptions: [std::runtime_eror]").warnings,
                ElementsAre(AllOf(StartsWith("nebis.yaml:3:"), HasSubstr("did you mean 'std::runtime_error'?"))));
    EXPECT_THAT(loaded("final-exceptions: [invalid_argument]").warnings,
                ElementsAre(HasSubstr("did you mean 'std::invalid_argument'?")));
    EXPECT_THAT(loaded("operations.pay.unknown-exceptions: [nebis::outcomeUnknown]").warnings,
                ElementsAre(HasSubstr("did you mean 'nebis::OutcomeUnknown'?")));
    EXPECT_THAT(loaded("final-exceptions: [std::range_error, shop::range_error, sql::exception, NoFunds]").warnings,
                IsEmpty());
}

TEST(CorsRows, origins_are_checked) {
    EXPECT_THAT(refusal("http.cors.allowed-origins: [\"https://a.example/\"]"), HasSubstr("trailing slash"));
    EXPECT_THAT(refusal("http.cors.allowed-origins: [a.example]"), HasSubstr("is not an origin"));
    EXPECT_THAT(refusal("http.cors: {allowed-origins: [\"*\"], allow-credentials: true}"),
                HasSubstr("cannot be combined"));
}

class SqlitePath : public testing::Test {
protected:
    /// The path of the default data source, or the error.
    std::string path_from(const std::string& working_directory, const std::string& settings,
                          const LoadOptions& options = {}) const {
        std::ofstream(home_.file("nebis.yaml")) << under_root(settings);
        const auto before = std::filesystem::current_path();
        std::filesystem::current_path(working_directory);
        const auto loaded = load(home_.file("nebis.yaml"), options);
        std::filesystem::current_path(before);
        return loaded ? loaded->data_sources.at("primary").values.at("path") : loaded.error().text();
    }

    const test::TemporaryFolder home_;
    const test::TemporaryFolder elsewhere_;
    const std::string shop_ = "datasources.primary.path: shop.db";
};

TEST_F(SqlitePath, starts_at_the_folder_of_the_file_that_names_it) {
    EXPECT_EQ(path_from(home_.path(), shop_), "shop.db");
    EXPECT_EQ(path_from(elsewhere_.path(), shop_), home_.file("shop.db"));
    EXPECT_EQ(path_from(elsewhere_.path(), "datasources.primary.url: sqlite:shop.db"), home_.file("shop.db"));
    EXPECT_EQ(path_from(elsewhere_.path(), shop_, {.sets = {"datasources.primary.path=own.db"}}), "own.db");
}

TEST_F(SqlitePath, a_database_in_the_working_directory_is_kept_and_two_are_refused) {
    std::ofstream(elsewhere_.file("shop.db")) << "";
    EXPECT_EQ(path_from(elsewhere_.path(), shop_), "shop.db");
    std::ofstream(home_.file("shop.db")) << "";
    EXPECT_THAT(path_from(elsewhere_.path(), shop_),
                AllOf(HasSubstr("two databases"), HasSubstr(home_.file("shop.db"))));
}

TEST_F(SqlitePath, the_default_database_is_found_beside_the_file) {
    EXPECT_EQ(path_from(elsewhere_.path(), "service: shop"), "nebis.db");
    std::ofstream(home_.file("nebis.db")) << "";
    EXPECT_EQ(path_from(elsewhere_.path(), "service: shop"), home_.file("nebis.db"));
}

}  // namespace
}  // namespace nebis::config
