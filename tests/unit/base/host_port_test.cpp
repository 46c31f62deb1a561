// SPDX-License-Identifier: Apache-2.0
#include "base/host_port.hpp"

#include <gtest/gtest.h>

namespace nebis::base {

TEST(HostPort, splits_names_and_IPv6_addresses) {
    struct Case {
        std::string_view text, host;
        int port;
    };
    for (const Case& wanted : {Case{"db:5432", "db", 5432},
                               {"db", "db", 7},
                               {"[::1]:80", "::1", 80},
                               {"[::1]", "::1", 7},
                               {"db:", "db", 0},
                               {"db:65536", "db", 0},
                               {"db:8x", "db", 0},
                               {":1", "", 1},
                               {"[", "[", 7},
                               {"", "", 7}}) {
        const HostPort parts = split_host_port(wanted.text);
        EXPECT_EQ(parts.host, wanted.host) << wanted.text;
        EXPECT_EQ(parts.port_or(7), wanted.port) << wanted.text;
    }
    EXPECT_FALSE(split_host_port("::1:80").bracketed);
    EXPECT_TRUE(split_host_port("db:0").port.has_value());
}

}  // namespace nebis::base
