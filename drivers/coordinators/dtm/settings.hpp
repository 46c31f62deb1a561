// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <chrono>
#include <functional>
#include <string>
#include <string_view>

namespace nebis::dtm {

struct Settings {
    std::string name;
    std::string url;  ///< of the API, without a trailing slash
    std::string ca_file;
    std::string authorization;
    std::string branch_authorization;
    std::chrono::milliseconds timeout{5000};
    std::chrono::milliseconds transaction_timeout{60'000};
};

/// Where the keys of one coordinator come from: a configuration, or an open engine.
struct SettingsSource {
    std::function<std::string(std::string_view key)> text;
    std::function<Error(std::string_view key, std::string_view message, std::string hint)> error_at;
};

Result<Settings> read_settings(std::string name, const SettingsSource& source);

/// True for an `http` or `https` URL without a fragment.
bool is_http_url(const std::string& url);

}  // namespace nebis::dtm
