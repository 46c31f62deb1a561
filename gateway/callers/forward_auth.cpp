// SPDX-License-Identifier: Apache-2.0
// The caller type forward-auth: an authentication service is asked about each request.
#include "base/ascii.hpp"
#include "base/credential_headers.hpp"
#include "callers/fetch.hpp"
#include "callers/fields.hpp"
#include "callers/identity_headers.hpp"
#include "callers/json_members.hpp"
#include "callers/types.hpp"

#include <algorithm>
#include <array>

namespace nebis::gateway::callers {
namespace {

/// Authentication services decide by these, so a client must not be able to set them.
constexpr std::array<std::string_view, 5> request_descriptions{"X-Forwarded-Method", "X-Forwarded-Uri",
                                                               "X-Original-Method", "X-Original-Uri", "X-Original-Url"};

bool is_forwarding_header(std::string_view name) {
    constexpr std::string_view prefix = "X-Forwarded-";
    return is_spelling_of(name.substr(0, prefix.size()), prefix) || is_spelling_of(name, "Forwarded") ||
           is_spelling_of(name, "X-Real-IP");
}

class ForwardAuthCaller final : public Caller {
public:
    explicit ForwardAuthCaller(const CallerSettings& settings)
        : url_(settings.url),
          ca_file_(settings.ca_file),
          proxy_(settings.proxy),
          subject_claim_(settings.subject_claim),
          tenant_claim_(settings.tenant_claim),
          timeout_(settings.timeout),
          headers_(settings),
          copied_(settings.copy_headers) {}

    std::optional<Result<Identity>> identify(const Request&, const Origin&) const override { return std::nullopt; }

    Result<Identity> identify_blocking(const Request& request, const Origin& origin) const override {
        return check_blocking(request, origin).identity;
    }

    CallerCheck check_blocking(const Request& request, const Origin& origin) const override {
        auto response =
            fetch({.url = url_, .ca_file = ca_file_, .headers = question_headers(request, origin), .proxy = proxy_},
                  std::chrono::steady_clock::now() + timeout_);
        if (!response) return {check_unavailable("forward-auth: " + response.error().message())};
        CallerCheck check{identity_in(*response)};
        std::erase_if(response->headers, [](const Header& header) {
            return !is_field_name(header.name) || !is_field_value(header.value);
        });
        if (!check.identity) {
            if (check.identity.error().code() != "unavailable" && response->status / 100 != 2)
                check.refusal = *std::move(response);
            return check;
        }
        for (const std::string& name : copied_)
            for (const auto value : header_values(response->headers, name))
                check.identity->headers.push_back({name, std::string(value)});
        for (const auto value : header_values(response->headers, "Set-Cookie"))
            check.cookies.push_back({"Set-Cookie", std::string(value)});
        return check;
    }

    std::string rule() const override {
        if (subject_claim_.empty()) return "forward-auth" + headers_.rule();
        return "forward-auth json " + std::to_string(subject_claim_.size()) + ":" + subject_claim_ + tenant_claim_;
    }
    std::vector<std::string> identity_headers() const override {
        auto names = headers_.names();
        names.insert(names.end(), copied_.begin(), copied_.end());
        return names;
    }

private:
    Result<Identity> identity_in(const Response& response) const {
        const int status = response.status;
        const auto detail = "forward-auth returned " + std::to_string(status);
        if (status == 403)
            return Error(ErrorKind::rejected_input, "the caller may not make this request", detail)
                .with_code("forbidden");
        if (status == 401 || (status / 100 == 3 && status != 304))
            return unauthenticated("the credentials are missing or were not accepted", detail);
        if (status / 100 != 2) return check_unavailable(detail);
        if (!subject_claim_.empty()) return identity_in_body(response.body, detail);
        auto identity = headers_.read(response.headers);
        if (identity) return identity;
        return check_unavailable(detail + ", but in its response " + identity.error().message() +
                                 "; set the caller's `header` and `tenant-header` to the names that the service uses");
    }

    /// Many applications answer an anonymous request with 200 and no user.
    Result<Identity> identity_in_body(std::string_view body, const std::string& detail) const {
        const auto json = parse_object(body);
        if (!json && base::trim(body) != "null") return check_unavailable(detail + ", but not a JSON object");
        const auto read = [&](const std::string& claim) -> Result<std::string> {
            if (std::string name = json ? name_at(*json, claim) : ""; is_identity_text(name)) return name;
            return unauthenticated("the request is not logged in: the answer of the login check has no `" + claim +
                                   "`");
        };
        const auto subject = read(subject_claim_);
        if (!subject) return subject.error();
        const auto tenant = tenant_claim_.empty() ? Result(std::string()) : read(tenant_claim_);
        if (!tenant) return tenant.error();
        return Identity{*subject, *tenant, {}, *subject};
    }

    std::vector<Header> question_headers(const Request& request, const Origin& origin) const {
        std::vector<std::string_view> removed{"Host", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto"};
        removed.insert(removed.end(), request_descriptions.begin(), request_descriptions.end());
        removed.insert(removed.end(), headers_.names().begin(), headers_.names().end());
        removed.insert(removed.end(), copied_.begin(), copied_.end());
        if (!subject_claim_.empty())
            removed.insert(removed.end(), {"Accept", "Accept-Encoding", "Range", "If-Match", "If-None-Match",
                                           "If-Modified-Since", "If-Unmodified-Since"});
        for (auto names : header_values(request.headers, "Connection"))
            while (!names.empty()) removed.push_back(base::trim(base::next_piece(names, ',')));

        std::vector<Header> out;
        for (const auto& header : request.headers) {
            if (is_hop_or_framing(header.name) || (!origin.trusted && is_forwarding_header(header.name))) continue;
            if (std::ranges::none_of(removed, [&](auto name) { return is_spelling_of(header.name, name); }))
                out.push_back(header);
        }

        const auto from_proxy = [&](std::string_view name) {
            std::string list;
            if (origin.trusted)
                for (const auto value : header_values(request.headers, name))
                    list.append(list.empty() ? "" : ", ").append(value);
            return list;
        };
        const auto hosts = header_values(request.headers, "Host");
        const auto host = from_proxy("X-Forwarded-Host");
        const auto chain = from_proxy("X-Forwarded-For");
        if (!subject_claim_.empty()) out.push_back({"Accept", "application/json"});
        out.push_back({"X-Forwarded-Method", request.method});
        out.push_back({"X-Forwarded-Uri", origin.target});
        out.push_back({"X-Forwarded-Host", host.empty() && !hosts.empty() ? std::string(hosts[0]) : host});
        out.push_back(
            {"X-Forwarded-Proto", or_default(from_proxy("X-Forwarded-Proto"), origin.tls ? "https" : "http")});
        out.push_back({"X-Forwarded-For", chain.empty() ? origin.peer : chain + ", " + origin.peer});
        return out;
    }

    std::string url_, ca_file_, proxy_;
    std::string subject_claim_, tenant_claim_;  ///< empty: the identity is in the response's headers
    std::chrono::milliseconds timeout_;
    IdentityHeaders headers_;
    std::vector<std::string> copied_;
};

}  // namespace

MadeCaller make_forward_auth(const CallerSettings& settings) {
    if (settings.url.empty())
        return bad_setting("url", "a forward-auth caller needs `url`", "set it to the authentication service");
    if (auto url = inspect_url(settings.url); !url) return std::move(url).error().with_code("url");
    if (settings.subject_claim.empty() && !settings.tenant_claim.empty())
        return bad_setting("tenant-claim", "`tenant-claim` needs `subject-claim`", "set it, or use `tenant-header`");
    if (!settings.subject_claim.empty() && !(settings.header.empty() && settings.tenant_header.empty()))
        return bad_setting("subject-claim", "the identity cannot be in both the body and the headers",
                           "remove `header` and `tenant-header`, or the claims");
    const IdentityHeaders identity(settings);
    for (const std::string& name : settings.copy_headers) {
        const auto is = [&](std::string_view other) { return is_spelling_of(name, other); };
        if (!is_field_name(name) || is_hop_or_framing(name) || base::is_credential_header(name) || is("Host") ||
            is("Content-Type") || std::ranges::any_of(identity.names(), is))
            return bad_setting("copy-headers", "'" + printable(name, 40) + "' is invalid or has another use",
                               "list only further headers that describe the caller, such as X-Forwarded-Groups");
    }
    return new_caller<ForwardAuthCaller>(settings);
}

}  // namespace nebis::gateway::callers
