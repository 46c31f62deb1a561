// SPDX-License-Identifier: Apache-2.0
#include "base/ascii.hpp"
#include "base/input/url_text.hpp"
#include "base/json_writer.hpp"
#include "dtm_words.hpp"
#include "headers.hpp"
#include "nebis/http_branch.hpp"
#include "path.hpp"

#include <boost/json/parse.hpp>

#include <optional>

namespace nebis::http {
namespace {

using Verdict = BranchAnswer::Kind;

std::string query_value(std::string_view query, std::string_view name) {
    while (!query.empty()) {
        std::string_view value = base::next_piece(query, '&');
        if (base::next_piece(value, '=') != name) continue;
        std::string text(value);
        std::replace(text.begin(), text.end(), '+', ' ');
        return base::percent_decoded(text);
    }
    return {};
}

std::optional<BranchPhase> phase_named(std::string_view op) {
    if (op == "try" || op == "action" || op == "prepare") return BranchPhase::try_;
    if (op == "confirm" || op == "commit") return BranchPhase::confirm;
    if (op == "cancel" || op == "compensate" || op == "rollback") return BranchPhase::cancel;
    return std::nullopt;
}

std::string global_transaction(const Request& request, BranchProtocol protocol) {
    if (protocol == BranchProtocol::dtm) return query_value(request.query, "gid");
    const Header* header = find_header(request.headers, "TX_XID");
    return header ? header->value : query_value(request.query, "xid");
}

Reply json_reply(int status, std::string body) {
    Reply reply{status, std::move(body), {{"Content-Type", "application/json"}, {"Cache-Control", "no-store"}}};
    if (status == 425 || status == 503) reply.headers.push_back({"Retry-After", "1"});
    return reply;
}

std::string message_body(std::string_view message) {
    return without_dtm_words(base::JsonObject().text("message", message).str());
}

/// A result that is not JSON becomes a JSON string, so that dtm's words can be escaped in it.
std::string dtm_result_body(std::string result) {
    if (result.empty()) return R"({"dtm_result":"SUCCESS"})";
    boost::system::error_code invalid;
    (void)boost::json::parse(result, invalid);
    return without_dtm_words(invalid ? base::json_string(result) : std::move(result));
}

Reply dtm_reply(BranchAnswer answer) {
    if (answer.kind == Verdict::done) return json_reply(200, dtm_result_body(std::move(answer.text)));
    if (answer.kind == Verdict::unavailable) return json_reply(503, message_body(answer.text));
    const bool refused = answer.kind == Verdict::refused;
    base::JsonObject body;
    body.text("dtm_result", refused ? "FAILURE" : "ONGOING");
    if (refused) body.text("code", answer.code);
    body.raw("message", without_dtm_words(base::json_string(answer.text)));
    return json_reply(refused ? 409 : 425, body.str());
}

Reply seata_reply(const BranchAnswer& answer) {
    if (answer.kind == Verdict::done) return json_reply(200, "true");
    return answer.kind == Verdict::refused ? json_reply(200, "false") : json_reply(503, message_body(answer.text));
}

}  // namespace

Reply branch_reply(const Request& request, BranchProtocol protocol, const Branch& branch) {
    const bool dtm = protocol == BranchProtocol::dtm;
    const auto phase = phase_named(query_value(request.query, "op"));
    if (!phase) return json_reply(400, message_body("the query parameter `op` must be try, confirm or cancel"));
    const BranchCall call{*phase, global_transaction(request, protocol), query_value(request.query, "branch_id"),
                          request.body};
    if (call.transaction.empty())
        return json_reply(400,
                          message_body(dtm ? "the query parameter `gid` is missing" : "the header TX_XID is missing"));
    return dtm ? dtm_reply(branch.call(call)) : seata_reply(branch.call(call));
}

void serve_branch(Server& server, std::string_view route, BranchProtocol protocol, const Branch& branch) {
    const auto handler = [protocol, branch](const Request& request) { return branch_reply(request, protocol, branch); };
    server.pass("POST", route, handler);
    if (protocol == BranchProtocol::dtm) server.pass("GET", route, handler);  // dtm's method for an empty payload
}

}  // namespace nebis::http
