// SPDX-License-Identifier: Apache-2.0
#include "dashboard/site/access.hpp"

#include "base/ascii.hpp"
#include "base/digest.hpp"
#include "base/input/header_text.hpp"
#include "base/input/url_text.hpp"
#include "dashboard/site/problem.hpp"
#include "headers.hpp"

#include <algorithm>

namespace nebis::dashboard {
namespace {

/// Empty if the header is absent.
std::string_view only_header(const Request& request, std::string_view name) {
    const auto values = base::header_values(request.headers, name);
    if (values.size() > 1) refuse(400, "invalid", "the header " + std::string(name) + " is given twice");
    return values.empty() ? std::string_view() : values.front();
}

std::vector<std::string_view> header_items(const Request& request, std::string_view name) {
    std::vector<std::string_view> items;
    for (const auto value : base::header_values(request.headers, name))
        for (const auto item : http::list_items(value)) items.push_back(item);
    return items;
}

bool is_trusted_proxy(const Settings& settings, std::string_view host) {
    const auto address = base::IpAddress::parse(host);
    return address && std::ranges::any_of(settings.trusted_proxies,
                                          [&](const base::Network& network) { return network.contains(*address); });
}

bool is_allowed_host(const Settings& settings, std::string_view host) {
    if (settings.login != Login::none && settings.hosts.empty()) return true;
    const auto name = host_name_of(host);
    if (!name) return false;
    if (const auto address = base::IpAddress::parse(*name); address && address->is_loopback()) return true;
    return base::equal_ignoring_case(*name, "localhost") ||
           std::ranges::any_of(settings.hosts, [&](const std::string& listed) {
               return base::equal_ignoring_case(host_name_of(listed).value_or(""), *name);
           });
}

/// Browsers send `Sec-Fetch-Site` only over HTTPS and to localhost. Elsewhere `Origin` decides.
bool is_cross_origin(const Settings& settings, const Request& request) {
    if (const auto site = only_header(request, "Sec-Fetch-Site"); !site.empty()) {
        const bool follows_link = request.method != "POST" && only_header(request, "Sec-Fetch-Mode") == "navigate";
        return site != "same-origin" && site != "none" && !follows_link;
    }
    std::string_view origin = only_header(request, "Origin");
    if (origin.empty()) return false;
    if (!base::take_scheme(origin)) return true;  // "null"
    const auto is_origin = [&](std::string_view host) { return base::equal_ignoring_case(origin, host); };
    return !is_origin(only_header(request, "Host")) && std::ranges::none_of(settings.hosts, is_origin);
}

[[noreturn]] void ask_for_password(std::string code, std::string detail) {
    refuse(401, std::move(code), std::move(detail), "send a user of dashboard.password-file; curl does with -u NAME",
           {{"WWW-Authenticate", R"(Basic realm="Nebis", charset="UTF-8")"}});
}

std::string user_by_password(const Settings& settings, PasswordLogin& passwords, const Request& request) {
    std::string_view header = only_header(request, "Authorization");
    if (!base::equal_ignoring_case(base::next_piece(header, ' '), "Basic"))
        ask_for_password("unauthenticated", "a login is needed");
    std::string decoded;
    if (!base::from_base64(base::trim(header), decoded))
        ask_for_password("unauthenticated", "Authorization is not base64");
    std::string_view password = decoded;
    std::string user(base::next_piece(password, ':'));
    const auto verdict = passwords.check(read_password_file(settings.password_file).value(),
                                         {user, std::string(password), client_address(settings, request)});
    if (verdict.retry_after.count() > 0) {
        const std::string seconds = std::to_string(verdict.retry_after.count());
        refuse(429, "too-many-logins", "too many logins have failed", "try again in " + seconds + " s",
               {{"Retry-After", seconds}});
    }
    if (!verdict.accepted) ask_for_password("login-failed", "the name or the password is wrong");
    return user;
}

std::string user_by_header(const Settings& settings, const Request& request) {
    if (const auto peer = only_header(request, ":peer"); !is_trusted_proxy(settings, peer))
        refuse(403, "forbidden", std::string(peer) + " is not a trusted proxy",
               "connect through the proxy, or add its address to dashboard.trusted-proxies");
    const auto user = only_header(request, settings.user_header);
    if (user.size() > 255 || !base::is_identity_text(user))
        refuse(401, "unauthenticated", "the proxy has named no user",
               "it must send a name of up to 255 bytes in " + settings.user_header);
    return std::string(user);
}

}  // namespace

std::string client_address(const Settings& settings, const Request& request) {
    auto hops = header_items(request, "X-Forwarded-For");
    hops.push_back(only_header(request, ":peer"));
    while (hops.size() > 1 && is_trusted_proxy(settings, hops.back()) && base::IpAddress::parse(hops[hops.size() - 2]))
        hops.pop_back();
    const auto address = base::IpAddress::parse(hops.back());
    return address ? address->text() : "unknown";
}

void check_origin(const Settings& settings, const Request& request) {
    if (const auto host = only_header(request, "Host"); !is_allowed_host(settings, host))
        refuse(403, "forbidden", "the Host '" + base::printable(host, 100) + "' is not allowed",
               "use localhost, or add the name to dashboard.hosts");
    if (is_cross_origin(settings, request))
        refuse(403, "forbidden", "the request comes from a page of another origin",
               "a proxy must pass Host on with its port, or dashboard.hosts must list both");
}

Visitor log_in(const Settings& settings, PasswordLogin& passwords, const Request& request) {
    if (settings.login == Login::none) return {Login::none, {}, true, settings.show_bodies};
    const std::string user = settings.login == Login::password ? user_by_password(settings, passwords, request)
                                                               : user_by_header(settings, request);
    const auto groups = header_items(request, settings.groups_header);
    const auto is_in = [&](const std::vector<std::string>& members) {
        return std::ranges::any_of(members, [&](std::string_view member) {
            constexpr std::string_view group = "group:";
            if (member.starts_with(group)) return std::ranges::count(groups, member.substr(group.size())) > 0;
            return member == "*" || member == user;
        });
    };
    if (!is_in(settings.viewers) && !is_in(settings.operators))
        refuse(403, "forbidden", user + " has no role", "add the user to dashboard.viewers or dashboard.operators");
    return {settings.login, user, is_in(settings.operators), is_in(settings.body_readers)};
}

}  // namespace nebis::dashboard
