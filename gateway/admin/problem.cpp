// SPDX-License-Identifier: Apache-2.0
#include "admin/problem.hpp"

#include "base/utf8.hpp"
#include "net/message.hpp"

#include <boost/json/serialize.hpp>

#include <algorithm>

namespace nebis::gateway::admin {

Problem Problem::from(const Error& error) {
    const auto problem = [&](int status, std::string code) {
        return Problem{status, std::move(code), error.message(), error.hint()};
    };
    const auto own_code_or = [&](const char* code) { return error.code().empty() ? code : error.code(); };
    switch (error.kind()) {
        case ErrorKind::rejected_input:
            return problem(error.code() == "record-not-found" ? 404 : 400, own_code_or("invalid"));
        case ErrorKind::unavailable:
        case ErrorKind::overloaded: return problem(503, "unavailable");
        case ErrorKind::maybe_applied:
            return {503, "uncertain", error.message(), "the change may have been made; load the record again"};
        case ErrorKind::misconfigured: return problem(503, own_code_or("misconfigured"));
        case ErrorKind::unsupported: return problem(501, "unsupported");
        case ErrorKind::corrupt: return problem(500, "corrupt");
        case ErrorKind::internal: break;
    }
    return problem(500, "internal");
}

http::Reply Problem::reply() const {
    http::Reply reply{status,
                      "{\"title\":" + json_string(http::reason_phrase(status)) +
                          ",\"status\":" + std::to_string(status) + ",\"code\":" + json_string(code) +
                          ",\"detail\":" + json_string(detail) + ",\"hint\":" + json_string(hint) + members + "}\n",
                      headers};
    reply.headers.push_back({"Content-Type", "application/problem+json"});
    return reply;
}

void refuse(int status, std::string code, std::string detail, std::string hint, std::vector<Header> headers) {
    throw Refusal({status, std::move(code), std::move(detail), std::move(hint), std::move(headers)});
}

http::Reply json_reply(std::string body) {
    return {200, std::move(body) + "\n", {{"Content-Type", "application/json"}}};
}

std::string json_string(std::string_view text) {
    std::string valid;
    while (!text.empty()) {
        const std::size_t size = base::utf8_sequence(text);
        valid += size == 0 ? "\xEF\xBF\xBD" : text.substr(0, size);
        text.remove_prefix(std::max<std::size_t>(size, 1));
    }
    return boost::json::serialize(boost::json::string_view(valid));
}

}  // namespace nebis::gateway::admin
