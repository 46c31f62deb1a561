// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "identify/forwarded.hpp"
#include "nebis/admin.hpp"

#include <functional>
#include <memory>

namespace nebis::gateway {

struct Route;

/// Asks a route's service about an UNKNOWN record, for a duplicate, for recovery or for an operator.
class RouteResolver : public OutcomeResolver, public RecordResolver, public identify::ForwardedResolver {
public:
    Resolution resolve(const Record&, Deadline) final { return {}; }  // the record alone does not name the attempt

    /// Set these before the route serves requests.
    std::function<void(const Error&)> on_failure = [](const Error&) {};
    std::function<bool()> has_old_records = [] { return true; };
};

/// The resolver of `resolver-url`, which is a URL or a path on the route's upstream.
std::shared_ptr<RouteResolver> make_url_resolver(const Route& route, std::string url);

}  // namespace nebis::gateway
