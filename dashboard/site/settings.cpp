// SPDX-License-Identifier: Apache-2.0
#include "dashboard/site/settings.hpp"

#include "base/ascii.hpp"
#include "base/host_port.hpp"
#include "base/input/config_section.hpp"
#include "base/input/header_text.hpp"
#include "dashboard/site/password_login.hpp"
#include "path.hpp"

namespace nebis::dashboard {
namespace {

std::string read_base_path(const base::ConfigSection& section) {
    const std::string written = section.text("base-path");
    const auto target = http::parse_target("/" + written);
    if (!target || written.find_first_of("?#{}:") != std::string::npos)
        section.refuse("base-path", "is not a plain path", "write it like /nebis");
    return target->path == "/" ? "" : target->path;
}

void read_login(const base::ConfigSection& section, Settings& settings) {
    settings.token_file = section.file("token-file");
    settings.password_file = section.file("password-file");
    settings.user_header = section.text("user-header");
    settings.groups_header = section.text("groups-header");
    if (section.has("password-file")) {
        if (section.has("user-header"))
            section.refuse("user-header", "cannot be combined with password-file", "choose one login");
        section.checked(read_password_file(settings.password_file), "password-file");
        settings.login = Login::password;
    }
    if (section.has("user-header")) {
        if (settings.trusted_proxies.empty())
            section.refuse("user-header", "any client could send this header",
                           "list the proxies that set it in dashboard.trusted-proxies");
        settings.login = Login::header;
    }
    for (const char* key : {"user-header", "groups-header"})
        if (section.has(key) && !base::is_field_name(section.text(key)))
            section.refuse(key, "is not a header name", "use letters, digits and -");
    if (section.has("groups-header") && settings.login != Login::header)
        section.refuse("groups-header", "needs user-header", "set dashboard.user-header, or remove this key");
    if (settings.show_bodies && settings.login != Login::none)
        section.refuse("show-bodies", "applies only without a login", "list the users in dashboard.body-readers");
}

std::vector<std::string> read_members(const base::ConfigSection& section, const Settings& settings, const char* key) {
    if (section.has(key) && settings.login == Login::none)
        section.refuse(key, "needs a login", "set dashboard.password-file or dashboard.user-header");
    auto members = section.list(key);
    for (const std::string& member : members)
        if (member.starts_with("group:") && settings.groups_header.empty())
            section.refuse(key, "names a group, but no groups are known", "set dashboard.groups-header");
    return members;
}

}  // namespace

void add_to(Drivers& drivers) {
    using Kind = DriverKey::Kind;
    const auto key = [](Kind kind, const char* name, const char* fallback, const char* about) {
        return DriverKey{name, kind, fallback, kind == Kind::text ? 1 : 0, kind == Kind::flag ? 0 : 4096, {}, about};
    };
    drivers.adapter_keys["dashboard"] = {
        key(Kind::flag, "enabled", "true",
            "`false` leaves only the probes and metrics on the gateway's admin listener."),
        key(Kind::flag, "embedded", "false",
            "`true` makes a Spring Boot application serve the dashboard itself, at `listen`. Needs a restart."),
        key(Kind::text, "listen", "127.0.0.1:8081",
            "The address of `nebis dashboard` or of an embedded one. Without a login it must be on loopback. Needs a "
            "restart."),
        key(Kind::text, "base-path", "/",
            "The path of the page and the API, for a proxy that does not remove its prefix. Needs a restart."),
        key(Kind::list, "hosts", "",
            "Accepted values of `Host` beside `localhost` and loopback addresses, such as `ops.example.com:8443`. With "
            "a login and no list, every `Host` is accepted."),
        key(Kind::flag, "show-bodies", "false", "Without a login: whether stored requests and responses are shown."),
        key(Kind::text, "token-file", "",
            "Without a login: the file of the token that the API asks for. It is created if it is missing. Unset: each "
            "start makes a new token in a temporary file. Needs a restart."),
        key(Kind::text, "password-file", "",
            "A file made by `htpasswd`. It turns on HTTP Basic login, and changes to it apply at once."),
        key(Kind::text, "user-header", "",
            "The header in which one of `trusted-proxies` names the user whom it has logged in."),
        key(Kind::text, "groups-header", "", "The header in which that proxy lists the user's groups, with commas."),
        key(Kind::list, "trusted-proxies", "",
            "Addresses and networks whose `user-header`, `groups-header` and `X-Forwarded-For` are believed."),
        key(Kind::list, "viewers", "*",
            "Who may read records and figures: user names, `group:NAME`, or `*` for everyone who is logged in."),
        key(Kind::list, "operators", "", "Who may also settle and purge records, written like `viewers`."),
        key(Kind::list, "body-readers", "",
            "Which viewers and operators may see stored requests and responses, written like `viewers`."),
    };
}

Result<Settings> read_settings(const Configuration& configuration) {
    try {
        const base::ConfigSection section(configuration, "dashboard");
        Settings settings;
        settings.enabled = section.flag("enabled");
        settings.base_path = read_base_path(section);
        settings.hosts = section.list("hosts");
        for (const std::string& host : settings.hosts)
            if (host.find('*') != std::string::npos || !host_name_of(host))
                section.refuse("hosts", "'" + host + "' is not a host name",
                               "write ops.example.com or ops.example.com:8443, without a scheme or path");
        settings.show_bodies = section.flag("show-bodies");
        settings.analysis = configuration.text("analysis.enabled") != "false";
        settings.trusted_proxies = section.networks("trusted-proxies");
        read_login(section, settings);
        settings.viewers = read_members(section, settings, "viewers");
        settings.operators = read_members(section, settings, "operators");
        settings.body_readers = read_members(section, settings, "body-readers");
        return settings;
    } catch (const IdempotentException& refusal) {
        return refusal.error();
    }
}

Result<void> check_listener(const Configuration& configuration, const Settings& settings, bool on_loopback) {
    if (on_loopback || settings.login != Login::none) return {};
    return configuration.error_at("dashboard.listen", "without a login, the dashboard listens only on loopback",
                                  "use 127.0.0.1, or set dashboard.password-file or dashboard.user-header");
}

std::optional<std::string_view> host_name_of(std::string_view authority) {
    const auto parts = base::split_host_port(authority);
    if (!http::valid_authority(authority) || (parts.has_port && !parts.port)) return std::nullopt;
    return parts.host;
}

}  // namespace nebis::dashboard
