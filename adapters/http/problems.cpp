// SPDX-License-Identifier: Apache-2.0
#include "problems.hpp"

#include "base/input/utf8.hpp"
#include "headers.hpp"

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

namespace nebis::http {

namespace {

// In the order of the documentation: invalid keys, outcomes, server errors, then HTTP protocol errors.
constexpr ProblemType table[] = {
    {"key-missing", 400, "Idempotency key missing",
     "This operation requires an idempotency key, and the request has none. Nothing was executed.",
     "Generate one key, such as a UUID, for each logical request. Send it in the header named in `detail`, and reuse "
     "it for retries."},
    {"key-invalid", 400, "Idempotency key malformed",
     "The idempotency key is empty, too long, sent twice, not printable ASCII, or not a quoted string. Nothing was "
     "executed.",
     "Send one header line with one key: a quoted string (Structured Fields) or, unless the server is strict, unquoted "
     "text."},
    {"body-invalid", 400, "Invalid request body",
     "The body has a duplicate JSON member, or the idempotency key cannot be read from it. Nothing was executed.",
     "Correct the body. The same key may be used again."},
    {"caller-missing", 400, "Caller unknown",
     "This operation scopes keys by caller, and the request identifies no caller. Nothing was executed.",
     "Authenticate, then send the request again."},
    {"token-unknown", 400, "One-time token unknown",
     "The one-time token was not issued by this service. Nothing was executed.", "Request a new token."},
    {"token-forged", 400, "One-time token altered",
     "The signature of the one-time token is invalid. Nothing was executed.",
     "Send the token exactly as it was issued, or request a new one."},
    {"token-foreign", 403, "One-time token issued for another caller or operation",
     "The one-time token was issued to another caller or for another operation. Nothing was executed.",
     "Request a token for this operation."},
    {"token-expired", 400, "One-time token expired", "The one-time token was not used in time. Nothing was executed.",
     "Request a new token."},
    {"in-progress", 409, "Request in progress",
     "Another request with this key is in progress. This request was not executed.",
     "Retry with the same key after Retry-After to receive the response of the first request."},
    {"mismatch", 422, "Idempotency key used with another request",
     "This key was already used for a request with a different method, path, query, Content-Type or body. Nothing was "
     "executed.",
     "Use a new key for a new request. Do not change a request when you retry it."},
    {"outcome-unknown", 409, "Outcome unknown",
     "A request with this key was started, and it is not known whether it took effect. It is not executed again until "
     "the outcome is settled.",
     "Do not use a new key, which could execute the request twice. Retry later with the same key, or contact support "
     "with the request id."},
    {"unfinished", 503, "Request unfinished",
     "The request has not reached its end, and some of its work may have taken effect.",
     "Retry with the same key after Retry-After to continue it. A new key would repeat that work."},
    {"stopped", 409, "Request stopped",
     "The request has several steps, and cannot safely continue: this attempt differed from an earlier one, or a "
     "step's stored value is unusable. Some steps may have taken effect.",
     "Do not use a new key, which would execute the finished steps again. Retry later with the same key, or contact "
     "support with the request id."},
    {"duplicate", 409, "Duplicate",
     "This request was already submitted. It was not executed again, and the first response is not replayed.",
     "No action is needed. The first request was accepted."},
    {"done-not-stored", 409, "Completed, response not stored",
     "The request was executed, but its response was too large to store, held a password or login token, or was lost "
     "after its commit. It was not "
     "executed again. `original-status` is the status of the first response, if there was one.",
     "Read the result through another resource."},
    // Never change this title: a replayed refusal must have the same bytes on every release in a fleet.
    {"rejected", 422, "Refused by the application",
     "The application rejected this request permanently. A retry with the same key receives the same rejection.",
     "Correct the request and use a new key."},
    {"not-executed", 503, "Not executed", "The application could not execute the request. The request had no effect.",
     "Retry with the same key after Retry-After."},
    {"not-accepted", 409, "Not accepted now",
     "The application does not accept this request at the moment. The request had no effect.",
     "Retry later with the same key."},
    {"handler-failed", 500, "Application failed",
     "The application failed while executing the request. Unless its effect was rolled back, the outcome is unknown "
     "and the key is held.",
     "Retry with the same key to get the current status. A new key could execute the request twice."},
    {"fenced-off", 503, "Taken over by another attempt",
     "This attempt took too long, and another attempt took over. The outcome of the other attempt applies.",
     "Retry with the same key after Retry-After to get the outcome."},
    {"unavailable", 503, "Store unavailable",
     "The record store is unavailable. Unless `detail` says otherwise, nothing was executed.",
     "Retry with the same key after Retry-After."},
    {"overloaded", 503, "Overloaded", "The server is at its capacity limit. Nothing was executed.",
     "Retry with the same key after Retry-After."},
    {"too-many-new-keys", 429, "Too many new keys",
     "The caller has exceeded its quota of new keys. Requests with known keys are not affected. Nothing was executed.",
     "Retry with the same key after Retry-After."},
    {"other-credential", 409, "Key used with another credential",
     "This key was already used with a different credential, account or host name, or by another sender. This "
     "request was not executed, and the first response is not shown. If that response was a redirect or an error, "
     "`original-status` is its status.",
     "If `original-status` shows that your first request was refused, as 403 does, use a new key. Otherwise do not "
     "send it again under a new key, and read its result through another resource."},
    {"upstream-unreachable", 502, "Service unreachable",
     "The gateway could not connect to the service. The request was not sent.",
     "Retry with the same key after Retry-After."},
    {"upstream-failed", 502, "No complete response from the service",
     "The request was sent to the service, which returned no complete response. It may have taken effect.",
     "Retry with the same key to get the current status. A new key could execute the request twice."},
    {"upstream-timeout", 504, "Service timed out",
     "The request was sent to the service, which did not respond in time. It may have taken effect.",
     "Retry with the same key to get the current status. A new key could execute the request twice."},
    {"misconfigured", 500, "Misconfigured", "The server's configuration is invalid. Nothing was executed.",
     "Contact the operator of the service."},
    {"corrupt", 500, "Record damaged", "The stored record for this key is damaged. Nothing was executed.",
     "Contact support with the request id. A new key could execute the request twice."},
    {"internal", 500, "Internal error", "An internal error occurred in the server.",
     "Contact support with the request id."},

    {"bad-request", 400, "Malformed request",
     "The request is not valid HTTP, or its path is ambiguous. Nothing was executed.", "Correct the request."},
    {"unauthenticated", 401, "Not authenticated", "The caller is not authenticated. Nothing was looked up or executed.",
     "Authenticate."},
    {"forbidden", 403, "Not allowed",
     "The caller does not have permission for this request. Nothing was looked up or executed.",
     "Request the permission."},
    {"not-found", 404, "Not found", "There is no such route.", "Correct the path."},
    {"method-not-allowed", 405, "Method not allowed",
     "The route does not support this method. The Allow header lists the supported methods.", "Use an allowed method."},
    {"request-timeout", 408, "Request timeout", "The request did not arrive in time. Nothing was executed.",
     "Send the request again, within the server's time limit."},
    {"body-too-large", 413, "Body too large",
     "The body exceeds the size limit of this operation. Nothing was executed.", "Send a smaller body."},
    {"target-too-long", 414, "Target too long",
     "The path and query exceed the server's length limit. Nothing was executed.", "Send a shorter path or query."},
    {"expectation-failed", 417, "Expectation not supported",
     "The Expect header has a value other than 100-continue. Nothing was executed.", "Remove the Expect header."},
    {"headers-too-large", 431, "Headers too large",
     "The number or size of the headers exceeds the server's limit. Nothing was executed.",
     "Send fewer or smaller headers."},
    {"not-implemented", 501, "Not implemented",
     "The server does not support this method or transfer coding. Nothing was executed.",
     "Use a standard HTTP/1.1 method and transfer coding."},
    {"version-not-supported", 505, "HTTP version not supported", "The server supports HTTP/1.1 and HTTP/1.0.",
     "Use one of these versions."},
};

/// Replaces each byte that is not UTF-8 with '?', because JSON cannot carry it.
std::string utf8(std::string_view text) {
    std::string out;
    while (!text.empty()) {
        const std::size_t length = base::utf8_sequence(text);
        out += length == 0 ? std::string_view("?") : text.substr(0, length);
        text.remove_prefix(length == 0 ? 1 : length);
    }
    return out;
}

}  // namespace

std::span<const ProblemType> problem_types() noexcept { return table; }

const ProblemType& problem_type(std::string_view word) noexcept {
    for (const auto& type : table)
        if (type.word == word) return type;
    return problem_type("internal");
}

Response problem_response(const Problem& problem, const Presentation& presentation) {
    const auto& type = problem_type(problem.word);
    const int status = problem.status != 0 ? problem.status : type.status;
    boost::json::object body;
    body["type"] = presentation.problem_type_base + std::string(type.word);
    body["title"] = boost::json::string_view(type.title.data(), type.title.size());
    body["status"] = status;
    body["detail"] = utf8(problem.detail.empty() ? type.meaning : std::string_view(problem.detail));
    if (!problem.request_id.empty()) body["instance"] = "urn:nebis:request:" + problem.request_id;
    if (problem.original_status != 0) body["original-status"] = problem.original_status;

    Response response;
    response.status = status;
    response.headers.push_back({"Content-Type", "application/problem+json"});
    response.headers.push_back({"Cache-Control", "no-store"});
    if (!presentation.documentation_url.empty())
        response.headers.push_back(
            {"Link", "<" + presentation.documentation_url + '#' + std::string(type.word) + ">; rel=\"describedby\""});
    if (problem.retry_after > 0) response.headers.push_back({"Retry-After", std::to_string(problem.retry_after)});
    if (!problem.request_id.empty()) response.headers.push_back({"X-Request-Id", problem.request_id});
    if (type.word == "unfinished" || type.word == "stopped")
        response.headers.push_back({std::string(unfinished_header), "true"});
    response.body = boost::json::serialize(body);
    return response;
}

std::string problems_markdown() {
    std::string page =
        "# Problem types\n\nError responses that Nebis generates are `application/problem+json` (RFC 9457). Programs "
        "should check `type`, which is\n`urn:nebis:problem:` followed by one of the words below. The prefix is "
        "configurable, and the meaning of a word never changes.\n`title` and `detail` are for people. `instance` "
        "identifies the request for support. No field contains a key, a token or data\nfrom a stored request.\n";
    for (const auto& type : table) {
        page += "\n## " + std::string(type.word) + "\n\n**" + std::to_string(type.status) + " " +
                std::string(type.title) + ".** " + std::string(type.meaning) +
                "\n\nClients: " + std::string(type.remedy) + "\n";
        if (type.word == "outcome-unknown")
            page +=
                "\nOn a gateway's route with receipts or for a webhook, the status is 503, so that the sender tries "
                "again.\n";
    }
    return page;
}

std::string html_escaped(std::string_view text) {
    std::string out;
    for (const char c : text) {
        switch (c) {
            case '&': out += "&amp;"; break;
            case '<': out += "&lt;"; break;
            case '>': out += "&gt;"; break;
            case '"': out += "&quot;"; break;
            default: out.push_back(c);
        }
    }
    return out;
}

std::string problems_html(std::string_view operations) {
    std::string page =
        "<!doctype html><html lang=\"en\"><meta charset=\"utf-8\"><title>Idempotency</title>\n"
        "<style>body{font:16px/1.5 sans-serif;max-width:48em;margin:2em auto;padding:0 "
        "1em}td,th{text-align:left;padding:.2em 1em .2em "
        "0}</style>\n<h1>Idempotency</h1>\n";
    page += operations;
    page += "<h2>Problem types</h2>\n";
    for (const auto& type : table)
        page += "<h3 id=\"" + html_escaped(type.word) + "\">" + html_escaped(type.word) + "</h3>\n<p><b>" +
                std::to_string(type.status) + " " + html_escaped(type.title) + ".</b> " + html_escaped(type.meaning) +
                "</p><p>Clients: " + html_escaped(type.remedy) + "</p>\n";
    return page;
}

}  // namespace nebis::http
