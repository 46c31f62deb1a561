// SPDX-License-Identifier: Apache-2.0
#include "outcomes/receipt_wire.hpp"

#include "base/credential_headers.hpp"
#include "base/digest.hpp"
#include "base/rules/secret_names.hpp"
#include "callers/fields.hpp"
#include "callers/json_members.hpp"
#include "headers.hpp"

#include <algorithm>

namespace nebis::gateway::receipt {
namespace {

constexpr std::size_t max_header_bytes = 64 * 1024, max_logged_bytes = 200;

Error invalid_answer(const char* why) { return error_for(Finding::unanswered, why); }

Finding finding_named(std::string_view word) noexcept {
    const auto* const found = std::ranges::find(finding_words, word);
    return found == finding_words.end() ? Finding::unanswered : static_cast<Finding>(found - finding_words.begin());
}

/// A server or proxy in front of the middleware gives these by itself.
bool may_precede_middleware(int status) noexcept {
    return status >= 500 || status == 408 || status == 413 || status == 414 || status == 429 || status == 431;
}

Result<boost::json::object> read_answer(const Response& response) {
    const Header* const word = http::find_header(response.headers, acknowledgement_header);
    const std::string status = "status " + std::to_string(response.status);
    if (!word)
        return error_for(may_precede_middleware(response.status) ? Finding::unanswered : Finding::no_middleware,
                         status);
    if (word->value == "bad-signature") return error_for(Finding::bad_signature);
    if (response.status != 200)
        return error_for(Finding::unanswered,
                         status + ": " + callers::printable(base::trim(response.body), max_logged_bytes));
    if (word->value != "answered") return invalid_answer("Nebis-Receipt is not `answered`");
    auto answer = callers::parse_object(response.body);
    if (!answer) return invalid_answer("the body is not a JSON object");
    return *std::move(answer);
}

std::int64_t integer_member(const boost::json::object& object, std::string_view name) {
    const auto* const value = object.if_contains(name);
    return value && value->is_int64() ? value->get_int64() : 0;
}

/// Takes valid UTF-8. Characters above U+00FF stay as they are.
std::string to_latin1(std::string_view text) {
    std::string bytes;
    for (std::size_t i = 0; i < text.size(); ++i) {
        const auto lead = static_cast<unsigned char>(text[i]);
        if (lead == 0xC2 || lead == 0xC3)
            bytes += static_cast<char>((lead & 3) << 6 | (text[++i] & 0x3F));
        else
            bytes += text[i];
    }
    return bytes;
}

Result<std::vector<Header>> read_headers(const boost::json::value* list) {
    constexpr const char* malformed = "`headers` must be a list of valid names and values, of at most 64 KiB";
    if (!list || !list->is_array()) return invalid_answer(malformed);
    std::vector<Header> headers;
    std::size_t bytes = 0;
    for (const auto& item : list->get_array()) {
        const auto* const pair = item.if_array();
        if (!pair || pair->size() != 2 || !pair->front().is_string() || !pair->back().is_string())
            return invalid_answer(malformed);
        Header header{std::string(pair->front().get_string()), to_latin1(base::trim(pair->back().get_string()))};
        bytes += header.name.size() + header.value.size();
        if (bytes > max_header_bytes || !http::valid_header(header)) return invalid_answer(malformed);
        if (!callers::is_hop_or_framing(header.name) && !http::same_name(header.name, "Date") &&
            !http::same_name(header.name, acknowledgement_header))
            headers.push_back(std::move(header));
    }
    return headers;
}

Result<Response> read_response(const boost::json::object& answer) {
    const std::int64_t status = integer_member(answer, "status");
    if (status < 200 || status > 599) return invalid_answer("`status` must be an integer from 200 to 599");
    const auto* const body = answer.if_contains("body");
    if (body && body->is_null()) return Response{static_cast<int>(status), {}, {}, true};
    std::string bytes = callers::base64_decoded(callers::string_member(answer, "body"));
    if (!body || !body->is_string() || bytes.empty() != body->get_string().empty())
        return invalid_answer("`body` must be base64 or null");
    auto headers = read_headers(answer.if_contains("headers"));
    if (!headers) return headers.error();
    return Response{static_cast<int>(status), *std::move(headers), std::move(bytes)};
}

/// The message and the hint.
std::pair<const char*, const char*> texts_of(Finding finding) noexcept {
    switch (finding) {
        case Finding::running: return {"the attempt's transaction is still running", ""};
        case Finding::unsigned_row:
            return {"the handler has committed a write or begun its effect, and has stored no response",
                    "if it is no longer running, settle the record"};
        case Finding::expired: return {"the receipt may have been cleaned up", "settle the record"};
        case Finding::other_table:
            return {"the attempt belongs to another receipt table",
                    "let all instances use one database; if it was replaced, settle the record"};
        case Finding::no_middleware:
            return {"the service has no receipt middleware",
                    "install it as the first middleware, and let any proxy in front of the service forward "
                    "/_nebis/receipts/; or remove the route's `receipts`"};
        case Finding::bad_signature:
            return {"the receipt middleware refuses the gateway's signature",
                    "give the service the route's receipts.secret"};
        case Finding::outside_receipt:
            return {"the request may have had an effect without a receipt",
                    "settle the record, and check that the middleware's transaction covers the handler"};
        default: return {"the receipt middleware gave no valid answer", ""};
    }
}

bool states_doubt(const Head& response) {
    std::vector<Header> stated;
    for (const Field& field : response.fields)
        if (http::same_name(field.name, http::outcome_header))
            stated.push_back({std::string(field.name), std::string(field.value)});
    return http::stated_outcome(stated) == Certainty::unknown;
}

}  // namespace

std::string path_of(std::string_view action) { return std::string("/_nebis/receipts/v1/").append(action); }

std::string signed_headers(std::string_view secret, std::string_view action, std::string_view method,
                           std::string_view id, std::string_view path) {
    std::string text(action), lines;
    for (const std::string_view part : {method, id, path}) text.append("\n").append(part);
    if (!id.empty()) append_field(lines, id_header, id);
    if (!path.empty()) append_field(lines, path_header, path);
    append_field(lines, signature_header, base::to_hex(base::hmac_sha256(secret, text)));
    return lines;
}

std::string omission_headers(bool replays_cookies) {
    std::string names, lines;
    for (const std::string_view name : base::credential_headers)
        if (!replays_cookies || name != "Set-Cookie") names.append(names.empty() ? "" : ",").append(name);
    append_field(lines, "Nebis-Receipt-Omit", names);
    append_field(lines, "Nebis-Receipt-Secrets", base::secret_names);
    return lines;
}

std::string new_id(const Table& table) {
    std::array<unsigned char, 16> random{};
    if (!base::fill_random(random)) return {};
    return std::to_string(table.time) + "-" + table.identity + "-" + base::to_hex(random);
}

Error error_for(Finding finding, std::string detail) {
    const auto [message, hint] = texts_of(finding);
    return Error(ErrorKind::unavailable, message, std::move(detail), hint)
        .with_code(std::string(finding_words.at(static_cast<std::size_t>(finding))));
}

Finding finding_of(const Error& error) noexcept { return finding_named(error.code()); }

Result<Table> read_table(const Response& response) {
    const auto answer = read_answer(response);
    if (!answer) return answer.error();
    Table table{std::string(callers::string_member(*answer, "table")), integer_member(*answer, "time")};
    if (table.identity.size() != 16 || table.identity.find_first_not_of("0123456789abcdef") != std::string::npos)
        return invalid_answer("`table` must be 16 lower-case hex digits");
    if (table.time < 1'000'000'000 || table.time > 9'000'000'000)
        return invalid_answer("`time` must be an integer in Unix seconds");
    const auto* const reports_writes = answer->if_contains("reports_writes");
    table.reports_writes = reports_writes && *reports_writes == true;
    return table;
}

Result<Closing> read_closing(const Response& response, std::string_view id) {
    const auto answer = read_answer(response);
    if (!answer) return answer.error();
    if (callers::string_member(*answer, "id") != id) return invalid_answer("`id` is not that of the attempt");
    const Finding finding = finding_named(callers::string_member(*answer, "outcome"));
    if (finding >= Finding::unanswered) return invalid_answer("`outcome` is not known");
    if (finding == Finding::other_table) return error_for(finding);  // another instance may have that table
    if (finding != Finding::committed) return Closing{finding};
    auto committed = read_response(*answer);
    if (!committed) return committed.error();
    return Closing{finding, *std::move(committed)};
}

Verdict judge(const Head& response) {
    const std::string_view word = response.value(acknowledgement_header);
    const int status = response.status;
    const bool is_applications = word == "committed" || word == "rolled-back" || word == "unopened";
    if (!is_applications && (status < 300 || status == 302 || status == 303)) return Verdict::unacknowledged;
    if (word == "other-table" || word == "expired") return Verdict::refused;
    if (states_doubt(response) || (word == "unopened" && status < 300)) return Verdict::outside;
    if (is_applications && status < 500) return word == "committed" ? Verdict::committed : Verdict::uncommitted;
    if (word == "duplicate") return Verdict::duplicate;
    if (word == "bad-signature") return Verdict::bad_signature;
    // A client can cause a server's 400, and must not make an instance seem to lack the middleware.
    return status == 400 || may_precede_middleware(status) ? Verdict::failed : Verdict::no_middleware;
}

bool take_denial_of_writes(Response& response) {
    const Header* const header = http::find_header(response.headers, writes_header);
    const bool denies = header != nullptr && header->value == "none";
    std::erase_if(response.headers, [](const Header& one) { return http::same_name(one.name, writes_header); });
    return denies;
}

}  // namespace nebis::gateway::receipt
