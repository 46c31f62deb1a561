// SPDX-License-Identifier: Apache-2.0
#include "base/digest.hpp"
#include "headers.hpp"
#include "nebis/gateway_routes.hpp"
#include "outcomes/receipts.hpp"
#include "setup/engine_request.hpp"
#include "setup/setup.hpp"

#include <utility>

namespace nebis::gateway {

Result<Routes> Routes::load(const Configuration& configuration) {
    auto setup = load_setup(configuration);
    if (!setup) return std::move(setup).error();
    return Routes(*std::move(setup));
}

std::vector<Policy> Routes::policies() const {
    std::vector<Policy> all;
    for (const Route& route : setup_->routes)
        if (route.protects) all.push_back(route.policy);
    return all;
}

const std::vector<std::string>& Routes::warnings() const noexcept { return setup_->warnings; }

Result<std::string> Routes::translate(Request& request, bool& verified) const {
    const std::string target = request.path + (request.query.empty() ? "" : "?") + request.query;
    std::string text = request.method + " " + target + " HTTP/1.1\r\n";
    for (const Header& header : request.headers)
        if (!http::same_name(header.name, "Content-Length") && !http::same_name(header.name, "Transfer-Encoding"))
            append_field(text, header.name, header.value);
    if (!http::find_header(request.headers, "Host")) append_field(text, "Host", "localhost");
    Head head;
    if (const auto fault = parse_request(text + "\r\n", head))
        return Error(ErrorKind::rejected_input, "the gateway would refuse the request", fault->detail);
    const Match match = setup_->router.find(head, head.method);
    if (!match.route || !match.route->protects || match.issues_token) return std::string();

    Request translated = engine_request(head, match, std::move(request.body), [](std::string_view) { return false; });
    Identity identity{request.principal, request.tenant};
    if (identity.principal.empty()) {
        const auto checked =
            match.route->caller_for(translated).check->identify(translated, {"127.0.0.1", true, false, target});
        verified = checked && *checked;
        const std::string credential = std::string(head.value("Authorization")).append(head.value("Cookie"));
        identity = verified ? **checked : Identity{"unverified-" + base::to_hex(base::sha256(credential)).substr(0, 8)};
    }
    apply_identity(translated, identity, *match.route, head.host);
    request = std::move(translated);
    return match.route->name;
}

std::vector<ReceiptCheck> Routes::check_receipts() const {
    std::vector<ReceiptCheck> checks;
    for (const Route& route : setup_->routes) {
        if (!route.receipts) continue;
        Balancer balancer;
        balancer.configure(*route.upstream);
        if (const std::string failure = balancer.look_up_names(); !failure.empty())
            checks.push_back({route.name, route.upstream->name, Error(ErrorKind::unavailable, failure)});
        std::string first;
        for (const auto& instance : balancer.current_instances()) {
            if (instance->is_fallback) continue;
            const auto table = route.receipts->table_of(*instance);
            if (table && first.empty()) first = table->identity;
            ReceiptCheck check{route.name, instance->state->name, first};
            if (!table)
                check.table = table.error();
            else if (table->identity != first)
                check.table = Error(ErrorKind::misconfigured, "this instance has another receipt table", {},
                                    "let all instances use one database");
            checks.push_back(std::move(check));
        }
    }
    return checks;
}

}  // namespace nebis::gateway
