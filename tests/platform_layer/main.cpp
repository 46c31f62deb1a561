// SPDX-License-Identifier: Apache-2.0
// Tests what differs between operating systems, processors and standard libraries. An argument selects one case.
#include "base/digest.hpp"
#include "base/owner_id.hpp"
#include "base/platform/files.hpp"
#include "cases.hpp"

#ifdef _WIN32
#include "base/platform/windows_api.hpp"
#endif

#include <cstdio>
#include <cstdlib>
#include <map>

namespace nebis::platform_test {
namespace {

std::map<std::string, Case>& all_cases() {
    static std::map<std::string, Case> cases;
    return cases;
}

}  // namespace

bool add_case(const char* name, Case run) { return all_cases().emplace(name, run).second; }

void expect(bool holds, std::string_view what, int line) {
    if (holds) return;
    std::printf("FAILED in line %d: %s\n", line, std::string(what).c_str());
    std::_Exit(1);
}

void expect_text(std::string_view actual, std::string_view expected, int line) {
    expect(actual == expected, std::string(actual).append(" is not ").append(expected), line);
}

void expect_part(std::string_view actual, std::string_view part, int line) {
    expect(actual.find(part) != actual.npos, std::string(actual).append(" lacks ").append(part), line);
}

void set_variable(const std::string& name, const std::string& value) {
#ifdef _WIN32
    EXPECT(_wputenv_s(platform::to_wide(name).c_str(), platform::to_wide(value).c_str()) == 0);
#else
    EXPECT(::setenv(name.c_str(), value.c_str(), 1) == 0);
#endif
}

}  // namespace nebis::platform_test

int main(int count, char** arguments) {
    using namespace nebis;
    (void)std::setvbuf(stdout, nullptr, _IONBF, 0);
    const auto folder = std::filesystem::temp_directory_path() /
                        platform::native_path("nebis 订单 ж😀 " + base::to_hex(base::new_owner_id().bytes));
    int passed = 0;
    for (const auto& [name, run] : platform_test::all_cases()) {
        if (count > 1 && name != arguments[1]) continue;
        std::printf("%s\n", name.c_str());
        std::filesystem::create_directory(folder);
        run(platform::path_text(folder));
        std::filesystem::remove_all(folder);
        ++passed;
    }
    std::printf("%d cases passed\n", passed);
    return passed > 0 ? 0 : 1;
}
