// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/answer.hpp"
#include "nebis/policy.hpp"
#include "nebis/request.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

/// Who is calling. The check runs before any record is read.
namespace nebis::gateway {

/// The keys under `gateway.callers.<name>`. Unset ones are empty.
struct CallerSettings {
    std::string type;
    std::string header, cookie, tenant_header;
    std::string key_file, audience_claim, subject_claim, tenant_claim;
    std::vector<std::string> issuers, audiences, jwks_urls, algorithms, copy_headers;
    bool allow_http = false;
    std::string url, ca_file, proxy;
    std::chrono::milliseconds timeout{3000};
    std::string credential_secret;  ///< `gateway.credential-secret`
};

/// What a check knows besides the request.
struct Origin {
    std::string peer;      ///< the client's address, without the port
    bool trusted = false;  ///< the peer is one of `trusted-proxies`
    bool tls = false;
    std::string target;  ///< path and query as they were sent
};

struct Identity {
    std::string principal;  ///< never empty
    std::string tenant = {};
    std::string binding = {};          ///< for `Request::binding`; only `credential-bound` sets it
    std::string shown = {};            ///< the verified name for `headers.caller`; empty if there is none
    std::vector<Header> headers = {};  ///< `forward-auth`: the identity headers of its response, for the service
    std::string subscription = {};     ///< for a webhook: what tells this copy of an event from another subscriber's
    std::string endpoint = {};         ///< for a webhook: a digest of the query, if that selects the endpoint
};

/// The result of a check, and what an authentication service has for the client.
struct CallerCheck {
    Result<Identity> identity;
    std::optional<Response> refusal = {};  ///< sent in place of the gateway's own 401 or 403
    std::vector<Header> cookies = {};      ///< `Set-Cookie` headers for the response, whatever that is
};

/// **Errors** of both checks have a code: "unauthenticated" (401), "forbidden" (403) or "unavailable" (503). `message`
/// is shown to the client and `detail` is logged. Neither contains a credential.
/// **Threads**: safe.
class Caller {
public:
    virtual ~Caller() = default;
    /// Never blocks. Returns nothing if the answer needs I/O; call `identify_blocking` on a worker thread then.
    virtual std::optional<Result<Identity>> identify(const Request& request, const Origin& origin) const = 0;
    virtual Result<Identity> identify_blocking(const Request& request, const Origin& origin) const {
        return *identify(request, origin);
    }
    virtual CallerCheck check_blocking(const Request& request, const Origin& origin) const {
        return {identify_blocking(request, origin)};
    }
    /// Whether the request has the kind of credential that this check reads, valid or not.
    virtual bool is_presented(const Request&) const { return true; }

    /// The `WWW-Authenticate` value for a request that was refused as "unauthenticated".
    virtual std::string challenge(const Request&) const { return "Bearer"; }
    /// For `Policy::caller_rule`: changes whenever the same client would get another principal or tenant.
    virtual std::string rule() const = 0;
    /// The headers that carry a verified identity. Clients' copies of them must not reach the service.
    virtual std::vector<std::string> identity_headers() const { return {}; }
};

/// Reads key files, but makes no request.
/// **Errors**: `misconfigured`, whose code is the name of the offending key, such as "issuer". A key that the type does
/// not use is an error too.
Result<std::shared_ptr<const Caller>> make_caller(const CallerSettings& settings);

}  // namespace nebis::gateway
