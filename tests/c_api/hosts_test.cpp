// SPDX-License-Identifier: Apache-2.0
// Hosts that are wrong or fail. tests/spring/bridge_conformance.cpp has working ones.
#include "nebis/host.h"
#include "program.hpp"

namespace nebis::test::c {
namespace {

class CHosts : public testing::Test {
protected:
    static CHosts& of(void* context) { return *static_cast<CHosts*>(context); }

    nebis_status open_with(std::vector<const nebis_host_section*> hosts) {
        const char* const sets[] = {"datasources.primary.driver=host-sql", "limits.start-timeout-millis=60s", nullptr};
        const nebis_options options{sizeof options, nullptr, nullptr, sets, NEBIS_IGNORE_ENVIRONMENT | NEBIS_QUEUE_LOG};
        hosts.push_back(nullptr);
        nebis_engine* engine = nullptr;
        const nebis_status status = nebis_open_with_hosts(&options, hosts.data(), &engine);
        EXPECT_EQ(engine, nullptr);
        return status;
    }

    int connections = 0, discarded = 0, released = 0;
    /// Lends `connections` that report no result, and then refuses the login.
    nebis_host_sql sql{sizeof sql,
                       [](void* context, nebis_sql_purpose, std::int64_t, nebis_sql_reply* reply) -> void* {
                           if (of(context).connections-- > 0) return context;
                           nebis_sql_fail(reply, "28000", 0, "no such user", 0);
                           return nullptr;
                       },
                       [](void*, void*, const nebis_statement* const*, std::size_t, std::int64_t, nebis_sql_reply*) {},
                       [](void* context, void*, int discard) { of(context).discarded += discard; }, nullptr};
    nebis_host_section host{
        sizeof host, "datasources.primary", this, [](void* context) { ++of(context).released; }, &sql, nullptr};
};

TEST_F(CHosts, an_invalid_host_is_not_taken_over) {
    EXPECT_EQ(open_with({&host, &host}), NEBIS_MISUSE);
    sql.run = nullptr;
    EXPECT_EQ(open_with({&host}), NEBIS_MISUSE);
    EXPECT_THAT(nebis_last_error(), testing::HasSubstr("`run`"));
    EXPECT_EQ(released, 0);
}

TEST_F(CHosts, a_host_that_is_shorter_than_in_version_7_is_refused) {
    sql.size = offsetof(nebis_host_sql, resume);
    EXPECT_EQ(open_with({&host}), NEBIS_MISUSE);
    EXPECT_THAT(nebis_last_error(), testing::HasSubstr(".size"));
}

TEST_F(CHosts, a_section_without_a_host_is_named) {
    host.section = "datasources.other";
    EXPECT_EQ(open_with({&host}), NEBIS_MISCONFIGURED);
    EXPECT_THAT(nebis_last_error(), testing::HasSubstr("no SQL connections for datasources.primary"));
    EXPECT_EQ(released, 1);
}

TEST_F(CHosts, a_connection_that_reports_nothing_is_discarded) {
    connections = 1;
    EXPECT_EQ(open_with({&host}), NEBIS_MISCONFIGURED);
    EXPECT_STREQ(nebis_last_error_code(), "host-login");
    EXPECT_EQ(discarded, 1);
    EXPECT_EQ(released, 1);
}

TEST_F(CHosts, the_library_lists_its_drivers) {
    EXPECT_TRUE(nebis_has_driver("postgres"));
    EXPECT_TRUE(nebis_has_driver("local"));
    EXPECT_FALSE(nebis_has_driver("h2"));
    EXPECT_FALSE(nebis_has_driver(nullptr));
}

}  // namespace
}  // namespace nebis::test::c
