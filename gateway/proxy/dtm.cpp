// SPDX-License-Identifier: Apache-2.0
#include "proxy/dtm.hpp"

#include "dtm_words.hpp"

#include <boost/json/parse.hpp>

namespace nebis::gateway {

void to_dtm_answer(Response& problem) {
    const auto parsed = boost::json::parse(problem.body);
    const std::string_view type = parsed.at("type").as_string();
    const auto* original = parsed.as_object().if_contains("original-status");
    if (type.ends_with(":rejected"))
        problem.status = 409;
    else if (original)
        problem.status = original->to_number<int>();
    else if (problem.status == 409)
        problem.status = 425;
    problem.body = http::without_dtm_words(std::move(problem.body));
}

}  // namespace nebis::gateway
