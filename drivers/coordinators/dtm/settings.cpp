// SPDX-License-Identifier: Apache-2.0
#include "dtm/settings.hpp"

#include "base/ascii.hpp"
#include "base/number.hpp"
#include "http_client/url.hpp"

#include <fstream>

namespace nebis::dtm {
namespace {

Result<std::string> api_url(const SettingsSource& source) {
    constexpr const char* example = "write dtm's HTTP address, such as http://dtm:36789";
    std::string url(base::trim(source.text("url")));
    if (url.empty()) return source.error_at("url", "is not set", example);
    if (url.find('@') != std::string::npos)
        return source.error_at("url", "contains credentials", "move them to `authorization`");
    if (url.find("://") == std::string::npos) url.insert(0, "http://");
    if (!is_http_url(url) || url.find('?') != std::string::npos)
        return source.error_at("url", "is not an HTTP address", example);
    while (url.ends_with('/')) url.pop_back();
    return url.ends_with("/api/dtmsvr") ? url : url + "/api/dtmsvr";
}

}  // namespace

Result<Settings> read_settings(std::string name, const SettingsSource& source) {
    auto url = api_url(source);
    if (!url) return std::move(url).error();
    Settings settings{std::move(name), *std::move(url), source.text("ca-file"), source.text("authorization"),
                      source.text("branch-authorization")};
    for (const char* key : {"authorization", "branch-authorization"})
        if (!base::is_printable(source.text(key)))
            return source.error_at(key, "is not a valid header value", "remove line breaks and non-ASCII characters");
    if (!settings.ca_file.empty() && !std::ifstream(settings.ca_file))
        return source.error_at("ca-file", "cannot read " + settings.ca_file, "check the path and its permissions");
    const auto read_millis = [&](const char* key, std::chrono::milliseconds& field) {
        field = std::chrono::milliseconds(base::parse_number<std::int64_t>(source.text(key)).value_or(field.count()));
    };
    read_millis("timeout-millis", settings.timeout);
    read_millis("transaction-timeout-millis", settings.transaction_timeout);
    return settings;
}

bool is_http_url(const std::string& url) {
    return (url.starts_with("http://") || url.starts_with("https://")) && url.find('#') == std::string::npos &&
           http_client::parse_url(url);
}

}  // namespace nebis::dtm
