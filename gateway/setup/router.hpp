// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "net/head.hpp"
#include "setup/route.hpp"

#include <span>
#include <string>
#include <vector>

namespace nebis::gateway {

struct Match {
    const Route* route = nullptr;
    const PathPattern* pattern = nullptr;
    std::string reading = {};   ///< the form of the path that matched, unless the path is plain
    bool issues_token = false;  ///< the route's `token-path` matched
    bool ambiguous = false;     ///< the request could mean two protected routes
    bool needs_key = false;     ///< the route has matched only because the request has a key
};

/// The value of a header such as X-HTTP-Method-Override; empty if there is none.
std::string_view method_override(const Head& request) noexcept;

/// Finds the most specific route. If servers could read a request in several ways, one that is protected wins.
class Router {
public:
    /// `routes` must outlive the router. Refuses two routes that match the same requests.
    void add(std::span<const Route> routes, const Section& gateway);
    /// The same for routes that were checked when they were loaded.
    void add(std::span<const Route> routes);
    Match find(const Head& request, std::string_view method) const;
    /// The same for one reading of a request. Without `request`, it counts as one that has a key.
    Match find_exactly(std::string_view host, std::string_view method, std::string_view path,
                       const Head* request = nullptr) const;

private:
    struct Entry {
        const Route* route;
        const PathPattern* pattern;
        std::string_view host;  ///< empty: any
        bool issues_token;

        bool allows(std::string_view method) const noexcept;
        bool lists_methods() const noexcept { return issues_token || !route->methods.empty(); }
    };

    std::vector<Entry> entries_;
    bool uses_hosts_ = false;
};

}  // namespace nebis::gateway
