// SPDX-License-Identifier: Apache-2.0
#include "keys/key_rules.hpp"

#include "terminal.hpp"

#include <utility>

namespace nebis::app {
namespace {

/// Matches an operation that is named after its route, such as "POST /orders/{id}", and sets the route's parameters.
bool fits_route_name(const std::string& operation, Request& request) {
    const auto pattern = CLI::detail::split(operation, '/');
    const auto actual = CLI::detail::split(request.method + " " + request.path, '/');
    if (pattern.size() != actual.size()) return false;
    std::vector<Header> parameters;
    for (std::size_t i = 0; i < pattern.size(); ++i) {
        if (pattern[i].starts_with('{') && pattern[i].ends_with('}'))
            parameters.push_back({pattern[i].substr(1, pattern[i].size() - 2), actual[i]});
        else if (pattern[i] != actual[i])
            return false;
    }
    request.parameters = std::move(parameters);
    return true;
}

}  // namespace

Result<KeyRules> KeyRules::load(const AdminFlags& flags, const std::string& operation) {
    AdminFlags with = flags;
    // A gateway that runs on flags alone has one route, whose upstream does not matter here.
    std::error_code ignored;
    const bool unconfigured = flags.sets.empty() && (operation.empty() || operation == "default") &&
                              !std::filesystem::exists("nebis.yaml", ignored);
    const bool bare_gateway = flags.config.empty() && (unconfigured || !flags.data.empty());
    if (bare_gateway) with.sets.insert(with.sets.begin(), "gateway.upstream=http://127.0.0.1:1");
    auto configuration = with.load();
    if (!configuration) return std::move(configuration).error();
    KeyRules rules;
#ifdef NEBIS_BUILD_GATEWAY
    if (configuration->has_section("gateway")) {
        if (!configuration->has("gateway.upstream") && configuration->names("gateway.upstreams").empty()) {
            with.sets.emplace_back("gateway.upstream=http://127.0.0.1:1");  // it is given with --upstream
            configuration = with.load();
            if (!configuration) return std::move(configuration).error();
        }
        auto routes = gateway::Routes::load(*configuration);
        if (!routes) return std::move(routes).error();
        for (const Policy& policy : routes->policies()) rules.routes_[policy.operation] = policy;
        rules.gateway_ = *std::move(routes);
    }
#endif
    std::map<std::string, Policy> policies = rules.routes_;
    for (const std::string& name : KeyExplainer::configured_operations(*configuration))
        policies.try_emplace(name, Policy{.operation = name});
    if (!operation.empty() && policies.try_emplace(operation, Policy{.operation = operation}).second)
        print_note("note: the configuration does not name the operation '" + operation +
                   "', so this uses the rule for all operations; a rule in the service's code is not seen");
    const Drivers drivers = program_drivers();
    for (const auto& [name, policy] : policies) {
        if (!operation.empty() && name != operation) continue;
        auto explainer = KeyExplainer::make(*configuration, drivers, policy);
        if (explainer)
            rules.operations.emplace(name, *std::move(explainer));
        else if (name == operation || rules.route(name))
            return std::move(explainer).error();
        else  // it may name an extension that only the service has
            print_note("note: '" + name + "' is left out: " + explainer.error().message());
    }
    return rules;
}

const Policy* KeyRules::route(const std::string& operation) const {
    const auto found = routes_.find(operation);
    return found == routes_.end() ? nullptr : &found->second;
}

std::string KeyRules::only_operation() const {
    if (operations.size() == 1) return operations.begin()->first;
    if (operations.size() != 2 || !route("default")) return {};
    return operations.begin()->first == "default" ? operations.rbegin()->first : operations.begin()->first;
}

Result<std::string> KeyRules::assign(Request& request, const std::string& wanted) {
#ifdef NEBIS_BUILD_GATEWAY
    if (gateway_ && !request.method.empty() && (wanted.empty() || route(wanted))) {
        bool verified = true;
        auto name = gateway_->translate(request, verified);
        callers_verified = callers_verified && verified;
        if (!name || operations.contains(*name)) return name;
        return std::string();
    }
#endif
    if (request.path.size() > 1 && request.path.ends_with('/')) request.path.pop_back();
    for (const auto& [name, explainer] : operations)
        if ((wanted.empty() || name == wanted) && fits_route_name(name, request)) return name;
    const std::string name = wanted.empty() ? only_operation() : wanted;
    const bool is_read = request.method == "GET" || request.method == "HEAD" || request.method == "OPTIONS";
    const bool is_other_route = name.find(" /") != std::string::npos && !request.method.empty();
    return operations.contains(name) && !is_read && !is_other_route ? name : std::string();
}

}  // namespace nebis::app
