// SPDX-License-Identifier: Apache-2.0
#include "dashboard/site/problem.hpp"

#include "reason_phrase.hpp"

namespace nebis::dashboard {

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

std::string Problem::json() const {
    base::JsonObject object = members;
    object.text("title", http::reason_phrase(status)).number("status", status).text("code", code);
    return object.text("detail", detail).text("hint", hint).str();
}

http::Reply Problem::reply() const {
    http::Reply reply{status, json() + "\n", headers};
    reply.headers.push_back({"Content-Type", "application/problem+json"});
    return reply;
}

void refuse(int status, std::string code, std::string detail, std::string hint, std::vector<Header> headers) {
    throw Refusal({status, std::move(code), std::move(detail), std::move(hint), std::move(headers)});
}

http::Reply json_reply(std::string body) {
    return {200, std::move(body) + "\n", {{"Content-Type", "application/json"}}};
}

}  // namespace nebis::dashboard
