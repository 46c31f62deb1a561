// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace nebis::platform_test {

/// A case gets an empty folder, whose name fits no single Windows code page.
using Case = void (*)(const std::string& folder);
bool add_case(const char* name, Case run);

/// These end the program if the expectation fails.
void expect(bool holds, std::string_view what, int line);
void expect_text(std::string_view actual, std::string_view expected, int line);
void expect_part(std::string_view actual, std::string_view part, int line);

void set_variable(const std::string& name, const std::string& value);

}  // namespace nebis::platform_test

#define CASE(name)                                                    \
    void name(const std::string& folder);                             \
    [[maybe_unused]] const bool name##_added = add_case(#name, name); \
    void name([[maybe_unused]] const std::string& folder)
#define EXPECT(...) expect(static_cast<bool>(__VA_ARGS__), #__VA_ARGS__, __LINE__)
#define EXPECT_TEXT(...) expect_text(__VA_ARGS__, __LINE__)
#define EXPECT_PART(...) expect_part(__VA_ARGS__, __LINE__)
