// SPDX-License-Identifier: Apache-2.0
#include "proxy/stripe.hpp"

#include "headers.hpp"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <algorithm>

namespace nebis::gateway {

void to_stripe_error(Response& problem) {
    const auto parsed = boost::json::parse(problem.body);
    const std::string_view type = parsed.at("type").as_string();
    std::string code(type.substr(type.rfind(':') + 1));
    const bool about_key = code == "in-progress" || code == "mismatch" || code == "outcome-unknown" ||
                           code == "other-credential" || code == "duplicate" || code == "done-not-stored";
    if (code == "in-progress") code = "idempotency_key_in_use";
    std::ranges::replace(code, '-', '_');

    boost::json::object error;
    error["type"] = about_key ? "idempotency_error" : problem.status >= 500 ? "api_error" : "invalid_request_error";
    error["code"] = code;
    error["message"] = parsed.at("detail");
    problem.body = boost::json::serialize(boost::json::object{{"error", std::move(error)}});
    for (Header& header : problem.headers)
        if (header.name == "Content-Type") header.value = "application/json";
    const bool should_retry = http::find_header(problem.headers, "Retry-After") != nullptr;
    problem.headers.push_back({"Stripe-Should-Retry", should_retry ? "true" : "false"});
}

}  // namespace nebis::gateway
