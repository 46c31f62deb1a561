// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "callers/caller.hpp"
#include "callers/webhook.hpp"
#include "identify/senders/hash_binding.hpp"
#include "nebis/http.hpp"
#include "net/head.hpp"
#include "setup/paths.hpp"
#include "setup/upstream.hpp"

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace nebis::gateway {

class Receipts;

/// The `Accept-Encoding` that the service gets with a protected request.
enum class AcceptEncoding : std::uint8_t { identity, gzip, keep };

/// One kind of caller on a route.
struct RouteCaller {
    std::string name = {}, type;
    std::shared_ptr<const Caller> check;
    identify::HashBinding binding = {};
};

struct Route {
    bool allows(std::string_view method) const noexcept;
    /// The first caller whose credential the request has, or else the first.
    const RouteCaller& caller_for(const Request& request) const;
    bool has_caller(std::string_view type) const;
    /// True if the route takes this method only from a request that has a key header.
    bool needs_key_for(std::string_view method) const noexcept;
    /// True for a name such as `X-Idempotency-Key`, which holds the key if the request lacks `Idempotency-Key`.
    bool is_other_key_header(std::string_view header) const noexcept;
    /// The header that holds this request's key; null if there is none.
    const Field* key_field(const Head& request) const noexcept;
    /// The name of the key header that a CORS preflight announces; empty if there is none.
    std::string_view announced_key_header(const Head& preflight) const;

    std::string name;
    std::vector<std::string> hosts, methods;  ///< empty: all
    std::vector<std::string> keyed_methods;   ///< see `needs_key_for`
    std::vector<PathPattern> paths;
    std::shared_ptr<const Upstream> upstream;
    std::chrono::milliseconds timeout{};
    bool protects = false;
    bool is_fallback = false;  ///< see `RouteKind`

    // The rest is set only if `protects` is.
    Policy policy;
    std::vector<RouteCaller> callers;  ///< at least one
    std::shared_ptr<const http::Presentation> presentation;
    std::shared_ptr<Receipts> receipts;  ///< null unless the service writes them
    std::optional<PathPattern> token_path;
    std::string key_header;              ///< empty if the key has another source
    std::size_t max_recorded_bytes = 0;  ///< of a response body, in the record or a spill file
    std::size_t enforce_percent = 100;
    bool skips_keyless = false;  ///< a request without `key_header` is only forwarded
    bool needs_quoted_key = false;
    bool enabled = true;
    bool observes = false;
    bool allows_corrections = false;  ///< another request may take a key that was released
    bool has_resolver = false;        ///< a URL, a plug-in or receipts
    bool asks_resolver = false;       ///< a URL or a plug-in decides its unknown outcomes
    bool stripe = false;
    bool dtm = false;
    const callers::WebhookProvider* webhook = nullptr;
    bool passes_handshakes = false;         ///< a verified delivery without an event id is only forwarded
    bool compares_deliveries = false;       ///< a webhook's key rule is the user's, so it may give two events one key
    bool refuses_other_deliveries = false;  ///< one that differs is not only logged
    bool has_noise = false;
    bool replays_cookies = false;
    AcceptEncoding accept_encoding = AcceptEncoding::identity;
    /// Whether the log has said that a request had no recognized credential.
    std::shared_ptr<std::atomic_flag> reported_no_credential = std::make_shared<std::atomic_flag>();
    /// Whether it has said that a request's cookies were not compared.
    std::shared_ptr<std::atomic_flag> reported_ignored_cookies = std::make_shared<std::atomic_flag>();
    /// Whether it has said that a request had its key in another header.
    std::shared_ptr<std::atomic_flag> reported_other_header = std::make_shared<std::atomic_flag>();
    // These need the engine.
    Operation operation;
    std::vector<std::string> warnings;
    std::optional<http::Cors> cors;
};

/// What routes refer to by name.
struct RouteParts {
    std::map<std::string, std::shared_ptr<const Upstream>> upstreams;
    std::map<std::string, std::shared_ptr<const Caller>> callers;
};

enum class RouteKind : std::uint8_t {
    configured,
    implicit,  ///< the route `default` of a configuration without a protected route
    fallback,  ///< the same beside protected routes, for which the general settings were written
};

/// Reads `routes.<name>`. A caller that is named by its type is added to `parts`.
Route read_route(const Section& gateway, const std::string& name, RouteParts& parts, RouteKind kind);

/// Call it before the route serves requests.
void connect_resolver(const Route& route, const Engine& engine, std::function<void(const Error&)> report);

/// The presentation that the `http.*` settings ask for.
http::Presentation read_presentation(const Configuration& configuration);

}  // namespace nebis::gateway
