// SPDX-License-Identifier: Apache-2.0
// What an adapter that knows all of its routes can check at the start.
#include "base/rules/route_rules.hpp"
#include "nebis/http_route.hpp"

#include <algorithm>

namespace nebis::http {
namespace {

/// Returns the names in `#parameters['name']` and `#parameters.name`.
std::vector<std::string> parameters_in(std::string_view expression) {
    constexpr std::string_view root = "#parameters";
    constexpr std::string_view letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
    std::vector<std::string> names;
    for (std::size_t at = 0; (at = expression.find(root)) != std::string_view::npos;) {
        expression.remove_prefix(at + root.size());
        if (expression.starts_with("['") || expression.starts_with("[\""))
            names.emplace_back(expression.substr(2, expression.find(expression[1], 2) - 2));
        else if (expression.starts_with('.'))
            names.emplace_back(expression.substr(1, expression.find_first_not_of(letters, 1) - 1));
    }
    return names;
}

std::string quoted_list(const std::vector<std::string>& names) {
    std::string text;
    for (const std::string& name : names) text.append(text.empty() ? "'" : ", '").append(name).append("'");
    return text;
}

RouteProblem route_error(std::string text) { return {std::move(text), true}; }

}  // namespace

std::optional<RouteProblem> check_key(const Route& route, const RouteShape& shape) {
    const std::string expression = base::key_expression_of(route.operation());
    const std::string subject = "the key of '" + route.operation().name() + "' ";
    if (shape.has_several_spellings && expression.find("#path") != std::string::npos)
        return route_error(subject +
                           "uses #path, but its route takes several spellings of one path, so one request "
                           "can run several times; use #parameters['1']");
    if (!shape.parameters || expression.find('?') != std::string::npos) return std::nullopt;  // it has a fallback
    for (const std::string& name : parameters_in(expression))
        if (std::ranges::count(*shape.parameters, name) == 0)
            return route_error(subject + "names the parameter '" + name + "', but its route has " +
                               (shape.parameters->empty() ? "none" : quoted_list(*shape.parameters)));
    return std::nullopt;
}

std::optional<RouteProblem> check_sections(const Engine& engine, const std::vector<const Route*>& routes) {
    const std::vector<std::string> unused = base::unused_sections(engine);
    if (unused.empty()) return std::nullopt;
    const std::string text = "no route uses " + quoted_list(unused) + " under `operations`";
    // A function may be wrapped later, so a section alone proves no mistake.
    const auto keyless =
        std::ranges::find_if(routes, [](const Route* route) { return base::names_no_key(route->operation()); });
    if (keyless == routes.end()) return RouteProblem{text + "; correct the name, or remove the section"};
    return route_error(text + ", and the route of '" + (*keyless)->operation().name() +
                       "' names no key; correct the name, or remove the section, or name that key");
}

}  // namespace nebis::http
