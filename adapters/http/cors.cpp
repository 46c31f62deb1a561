// SPDX-License-Identifier: Apache-2.0
#include "headers.hpp"
#include "nebis/http.hpp"

#include <algorithm>

namespace nebis::http {
namespace {

/// Browsers leave the default port out of an origin.
std::string without_default_port(std::string origin) {
    if (origin.starts_with("https://") && origin.ends_with(":443")) origin.resize(origin.size() - 4);
    if (origin.starts_with("http://") && origin.ends_with(":80")) origin.resize(origin.size() - 3);
    return origin;
}

void append_to_list(std::string& list, std::string_view name) {
    const auto names = list_items(list);
    if (name.empty() || std::ranges::any_of(names, [&](std::string_view one) { return same_name(one, name); })) return;
    if (!list.empty()) list += ", ";
    list += name;
}

}  // namespace

Cors::Cors(const Engine& engine, const Presentation& presentation)
    : credentials_(engine.setting("http.cors.allow-credentials") == "true") {
    const std::string origins = engine.setting("http.cors.allowed-origins");
    for (const auto origin : list_items(origins)) origins_.push_back(without_default_port(std::string(origin)));
    if (origins_.empty()) return;
    any_origin_ = std::ranges::count(origins_, "*") > 0;
    max_age_ = std::to_string(std::stoll(engine.setting("http.cors.max-age-millis")) / 1000);

    allowed_headers_ =
        "Authorization, Content-Encoding, Content-Type, Idempotency-Key, X-Idempotent-Token, X-Request-Id";
    const std::string allowed = engine.setting("http.cors.allowed-headers");
    for (const auto name : list_items(allowed)) {
        if (name == "*")
            any_header_ = true;
        else
            append_to_list(allowed_headers_, name);
    }
    exposed_headers_ = "Idempotency-Status, Link, Location, Retry-After, X-Request-Id";
    append_to_list(exposed_headers_, presentation.replayed_header);
    const std::string exposed = engine.setting("http.cors.exposed-headers");
    for (const auto name : list_items(exposed)) append_to_list(exposed_headers_, name);
}

bool Cors::allows(std::string_view origin) const {
    return any_origin_ || std::ranges::any_of(origins_, [&](const std::string& one) { return same_name(one, origin); });
}

std::string_view Cors::origin_of(const Request& request) noexcept {
    const Header* origin = find_header(request.headers, "Origin");
    return origin ? std::string_view(origin->value) : std::string_view{};
}

std::string_view Cors::preflight_method(const Request& request) const noexcept {
    if (!enabled() || request.method != "OPTIONS" || origin_of(request).empty()) return {};
    const Header* method = find_header(request.headers, "Access-Control-Request-Method");
    return method && valid_header({method->value, {}}) ? std::string_view(method->value) : std::string_view{};
}

Response Cors::preflight(const Request& request, std::string_view key_header) const {
    Response response{204, {}, {}, false};
    const auto origin = origin_of(request);
    add_headers(origin, response);
    if (!allows(origin)) return response;
    std::string headers = allowed_headers_;
    append_to_list(headers, key_header);
    // Browsers do not treat "*" as a wildcard in requests with credentials, so the requested names are echoed.
    const Header* requested = find_header(request.headers, "Access-Control-Request-Headers");
    if (any_header_ && requested && valid_header(*requested)) headers += ", " + requested->value;
    response.headers.push_back({"Access-Control-Allow-Methods", std::string(preflight_method(request))});
    response.headers.push_back({"Access-Control-Allow-Headers", std::move(headers)});
    response.headers.push_back({"Access-Control-Max-Age", max_age_});
    return response;
}

void Cors::add_headers(std::string_view origin, Response& response) const {
    if (!enabled()) return;
    auto& headers = response.headers;
    std::erase_if(headers, [](const Header& header) { return is_cors_header(header.name); });
    if (!any_origin_) headers.push_back({"Vary", "Origin"});
    if (!allows(origin)) return;
    headers.push_back({"Access-Control-Allow-Origin", any_origin_ ? "*" : std::string(origin)});
    if (credentials_) headers.push_back({"Access-Control-Allow-Credentials", "true"});
    headers.push_back({"Access-Control-Expose-Headers", exposed_headers_});
}

}  // namespace nebis::http
