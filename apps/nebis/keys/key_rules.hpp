// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin_flags.hpp"
#include "nebis/key_explainer.hpp"

#ifdef NEBIS_BUILD_GATEWAY
#include "nebis/gateway_routes.hpp"
#endif

#include <map>
#include <optional>
#include <string>

namespace nebis::app {

/// The key rules that a configuration has: a gateway's routes, and the sections under `operations`.
class KeyRules {
public:
    /// `operation` may be empty. If the configuration does not name it, it gets the rule for all operations.
    static Result<KeyRules> load(const AdminFlags& flags, const std::string& operation);

    /// The policy of a gateway's route; null for any other operation.
    const Policy* route(const std::string& operation) const;

    /// Returns the operation that `request` belongs to, or an empty name, and changes the request to what that
    /// operation would see. If no route decides, a non-empty `wanted` chooses the operation.
    Result<std::string> assign(Request& request, const std::string& wanted);

    std::map<std::string, KeyExplainer> operations;
    bool callers_verified = true;

private:
    /// Empty if there are several. A gateway's default route does not count beside another.
    std::string only_operation() const;

    std::map<std::string, Policy> routes_;
#ifdef NEBIS_BUILD_GATEWAY
    std::optional<gateway::Routes> gateway_;
#endif
};

}  // namespace nebis::app
