// SPDX-License-Identifier: Apache-2.0
#include "redis_users.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <fstream>
#include <memory>
#include <sstream>
#include <stdexcept>
#include <string_view>

namespace nebis::test {
namespace {

/// Redis 6.0 has neither channel rights nor Sentinel users.
bool is_redis_6_0() {
    static const bool found = [] {
        const std::unique_ptr<FILE, int (*)(FILE*)> output(::popen("redis-server --version", "r"), ::pclose);
        std::array<char, 256> line{};
        return output && std::fgets(line.data(), line.size(), output.get()) &&
               std::string_view(line.data()).find("v=6.0.") != std::string_view::npos;
    }();
    return found;
}

/// Appends the rights on the page's line that starts with `start`.
void add_rights(std::vector<std::string>& user, const std::string& page, const std::string& start) {
    std::ifstream file(NEBIS_SOURCE_DIR "/" + page);
    for (std::string line; std::getline(file, line);) {
        if (!line.starts_with("    " + start)) continue;
        constexpr std::string_view prefix = "<key-prefix>";
        std::istringstream words(line);
        for (std::string word; words >> word;) {
            if (const auto at = word.find(prefix); at != std::string::npos) word.replace(at, prefix.size(), "*");
            const bool of_channels = word[0] == '&' || word == "resetchannels";
            if (word[0] == '+' || word[0] == '~' || (of_channels && !is_redis_6_0())) user.push_back(word);
        }
        return;
    }
    throw std::runtime_error(page + " has no line that starts with '" + start + "'");
}

std::vector<std::string> user_with(const redis::Credentials& who, const std::string& page, const std::string& start) {
    std::vector<std::string> user{who.username, "on", ">" + who.password};
    add_rights(user, page, start);
    return user;
}

}  // namespace

redis::Credentials redis_sentinel_user() {
    return is_redis_6_0() ? redis_admin() : redis::Credentials{"nebis-sentinel", "sentinel-secret", {}};
}

std::vector<std::vector<std::string>> documented_redis_users(const std::vector<std::string>& options, bool sentinel) {
    const std::string page = "docs/stores.md";
    if (sentinel) {
        if (is_redis_6_0()) return {};
        return {user_with(redis_sentinel_user(), page, "user nebis-sentinel ")};
    }
    std::vector users{user_with(redis_store_user(), page, "user nebis-store "),
                      user_with(redis_lock_user(), page, "user nebis-lock ")};
    if (std::ranges::find(options, "--cluster-enabled") != options.end())
        for (auto& user : users) add_rights(user, page, "+cluster");
    return users;
}

}  // namespace nebis::test
