// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/configuration.hpp"

#include <memory>
#include <vector>

namespace nebis::gateway {

struct Setup;

/// What one instance of a service says about its receipts.
struct ReceiptCheck {
    std::string route, instance;
    Result<std::string> table;  ///< its identity
};

/// The routes of a gateway, for tools that examine requests without serving them.
class Routes {
public:
    static Result<Routes> load(const Configuration& configuration);

    /// Those of the protected routes.
    std::vector<Policy> policies() const;
    /// About settings with which the routes protect less than they seem to.
    const std::vector<std::string>& warnings() const noexcept;

    /// Turns `request` into what the gateway would pass to the engine, and returns its operation; empty if no protected
    /// route matches. A request that has a principal keeps it. If the route's caller check needs the network or fails,
    /// as for an expired token, the principal is a digest of the credential, and `verified` becomes false.
    /// **Errors**: `rejected_input` if the gateway would refuse it as malformed.
    Result<std::string> translate(Request& request, bool& verified) const;

    /// Asks each instance behind each route with receipts. Blocks for up to three seconds for each.
    std::vector<ReceiptCheck> check_receipts() const;

private:
    explicit Routes(std::shared_ptr<const Setup> setup) : setup_(std::move(setup)) {}

    std::shared_ptr<const Setup> setup_;
};

}  // namespace nebis::gateway
