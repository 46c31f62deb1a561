// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "callers/caller.hpp"
#include "support/fake_http.hpp"

#include <chrono>
#include <string>
#include <vector>

namespace nebis::gateway {

inline constexpr std::chrono::seconds ample_time{40};

inline CallerSettings caller_of_type(std::string type) {
    CallerSettings settings;
    settings.type = std::move(type);
    settings.timeout = ample_time;
    return settings;
}

inline Request post_with(std::vector<Header> headers) { return {.method = "POST", .headers = std::move(headers)}; }

/// "principal", "principal@tenant" or "!code".
inline std::string verdict(const Result<Identity>& result) {
    if (!result) return "!" + result.error().code();
    return result->principal + (result->tenant.empty() ? "" : "@" + result->tenant);
}

/// The key that `make_caller` refuses, or "" if it accepts the settings.
inline std::string refused_key(const CallerSettings& settings) {
    const auto caller = make_caller(settings);
    return caller ? "" : caller.error().code();
}

inline std::string url_of(const test::FakeHttp& server, const std::string& path = "/") {
    return "http://" + server.address() + path;
}

inline test::FakeHttp::Says empty_response(int status, const std::string& header_lines = {}) {
    return {"HTTP/1.1 " + std::to_string(status) + " X\r\n" + header_lines + "Content-Length: 0\r\n\r\n"};
}

inline test::FakeHttp::Says hang_up() { return {"", true}; }

}  // namespace nebis::gateway
