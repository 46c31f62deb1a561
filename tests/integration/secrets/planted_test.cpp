// SPDX-License-Identifier: Apache-2.0
#include "support/planted.hpp"

#include "support/temporary_folder.hpp"

#include <gmock/gmock.h>

#include <sys/wait.h>

#include <cstdlib>
#include <fstream>
#include <iostream>
#include <string>

// Whoever looks for leaks must find them.
namespace nebis::test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class PlantedSecrets : public testing::Test {
protected:
    void SetUp() override {
        one = planted.plant("one");
        planted.plant("two");
        ASSERT_EQ(one.substr(0, 16), "Zq10xKv7Zq10xKv7") << "the spellings below are of this one";
    }
    Planted planted;
    std::string one;
};

TEST_F(PlantedSecrets, C56_a_leak_is_found_in_each_spelling) {
    EXPECT_THAT(planted.in("nothing of it, Zq1xKv7"), IsEmpty());
    for (const char* leak : {
             "the key 'Zq10xKv7Zq10x…' is odd", "X-KEY: ZQ10XKV7",             // cut off; in capitals
             "/orders?key=%5A%71%31%30%78%4b%76%37", "\\x5a71313078 4b7637",   // percent; a column of PostgreSQL
             R"({"key":"\u005a\u0071\u0031\u0030\u0078\u004b\u0076\u0037"})",  // JSON
             "Basic YTpacTEweEt2N1pxMTB4S3Y3", "YWE6WnExMHhLdjdacTEweEt2Nw==", "OlpxMTB4S3Y3WnExMHhLdjc",  // base64
         })
        EXPECT_THAT(planted.in(leak), ElementsAre("one")) << leak;
}

TEST_F(PlantedSecrets, C56_only_what_may_stand_in_a_place_is_no_leak_there) {
    Heard heard(planted);
    heard.hear("table", "a\n" + one + "\nb", {"one"});
    EXPECT_EQ(heard.leaks(), "");
    heard.hear("log", "a\nkey=" + one + "\nb");
    EXPECT_THAT(heard.leaks(), HasSubstr("one in log: key=Zq10"));
}

/// In the run's log as the engines' lines are: the search for secrets at its end has to find this.
TEST_F(PlantedSecrets, C56_a_bait_is_laid_out_for_the_search_through_all_that_the_tests_write) {
    std::cerr << "percent-encoded:";
    for (const char* c = bait; *c; ++c) std::cerr << "%" << std::hex << static_cast<int>(*c);
    std::cerr << std::dec << "\n";
}

TEST_F(PlantedSecrets, C56_the_search_through_all_that_the_tests_write_finds_a_secret_and_misses_no_bait) {
    const TemporaryFolder folder;
    const std::string log = folder.file("LastTest.log");
    const auto search = [&](const std::string& text) {
        std::ofstream(log) << "line\n" << text << "\nline\n";
        const int status = std::system((std::string(NEBIS_FIND_SECRETS) + " " + log + " >/dev/null 2>&1").c_str());
        return WEXITSTATUS(status);
    };
    EXPECT_EQ(search("nothing"), 2) << "a log without the bait isn't the whole one";
    EXPECT_EQ(search(bait), 0);
    for (const std::string& leak :
         {secret, one, std::string("password=app-secret"), std::string("YWE6WnExMHhLdjdacTEweEt2Nw==")})
        EXPECT_EQ(search(bait + ("\n" + leak)), 1) << leak.size();
}

}  // namespace
}  // namespace nebis::test
