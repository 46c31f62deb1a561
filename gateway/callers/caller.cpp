// SPDX-License-Identifier: Apache-2.0
#include "callers/caller.hpp"

#include "callers/fetch.hpp"
#include "callers/fields.hpp"
#include "callers/openssl_support.hpp"
#include "callers/types.hpp"

#include <openssl/x509_vfy.h>

#include <algorithm>

namespace nebis::gateway::callers {
namespace {

struct CallerType {
    std::string_view name;
    std::vector<std::string_view> keys;
    MadeCaller (*make)(const CallerSettings&);
};

std::vector<CallerType> caller_types() {
    return {
        {"credential-bound", {"header", "cookie"}, make_credential_bound},
        {"jwt",
         {"header", "cookie", "issuer", "audience", "algorithms", "key-file", "jwks-url", "subject-claim",
          "tenant-claim", "ca-file", "audience-claim", "allow-http", "proxy"},
         [](const CallerSettings& settings) { return make_jwt(settings, {}); }},
        {"forward-auth",
         {"header", "tenant-header", "url", "ca-file", "copy-headers", "subject-claim", "tenant-claim", "proxy"},
         make_forward_auth},
        {"trusted-header", {"header", "tenant-header"}, make_trusted_header},
        {"api-key", {"header"}, make_api_key},
        {"public", {}, make_public},
    };
}

Result<void> check_keys(const CallerSettings& settings, const CallerType& type) {
    const std::pair<std::string, bool> given[] = {
        {"header", !settings.header.empty()},
        {"cookie", !settings.cookie.empty()},
        {"tenant-header", !settings.tenant_header.empty()},
        {"issuer", !settings.issuers.empty()},
        {"audience", !settings.audiences.empty()},
        {"algorithms", !settings.algorithms.empty()},
        {"key-file", !settings.key_file.empty()},
        {"jwks-url", !settings.jwks_urls.empty()},
        {"subject-claim", !settings.subject_claim.empty() && settings.subject_claim != "sub"},
        {"tenant-claim", !settings.tenant_claim.empty()},
        {"audience-claim", !settings.audience_claim.empty()},
        {"allow-http", settings.allow_http},
        {"copy-headers", !settings.copy_headers.empty()},
        {"url", !settings.url.empty()},
        {"ca-file", !settings.ca_file.empty()},
        {"proxy", !settings.proxy.empty()},
    };
    for (const auto& [key, is_set] : given) {
        if (is_set && std::ranges::find(type.keys, key) == type.keys.end())
            return bad_setting(key, "a caller of type " + settings.type + " does not use `" + key + "`", "remove it");
    }
    const std::pair<std::string, std::string_view> names[] = {
        {"header", settings.header}, {"cookie", settings.cookie}, {"tenant-header", settings.tenant_header}};
    for (const auto& [key, name] : names) {
        if (!name.empty() && !is_field_name(name))
            return bad_setting(key, "`" + key + "` is not a valid name", "write the name alone, without a value");
    }
    if (!settings.proxy.empty() && !is_proxy_url(settings.proxy))
        return bad_setting("proxy", "`proxy` is not the URL of an HTTP proxy",
                           "write http://host:port or http://user:password@host:port");
    if (!settings.ca_file.empty()) {
        const ClearOpensslErrors clear;
        const Owned<X509_STORE, X509_STORE_free> store(X509_STORE_new());
        if (!store || X509_STORE_load_file(store.get(), settings.ca_file.c_str()) != 1)
            return bad_setting("ca-file", settings.ca_file + ": cannot read certificates", "name a readable PEM file");
    }
    return {};
}

}  // namespace
}  // namespace nebis::gateway::callers

namespace nebis::gateway {

Result<std::shared_ptr<const Caller>> make_caller(const CallerSettings& settings) {
    std::string names;
    for (const auto& type : callers::caller_types()) {
        names.append(names.empty() ? "" : ", ").append(type.name);
        if (type.name != settings.type) continue;
        if (auto checked = callers::check_keys(settings, type); !checked) return checked.error();
        return type.make(settings);
    }
    return callers::bad_setting("type", "the caller's `type` is missing or unknown", "use one of " + names);
}

}  // namespace nebis::gateway
