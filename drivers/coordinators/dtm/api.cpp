// SPDX-License-Identifier: Apache-2.0
#include "dtm/api.hpp"

#include "base/digest.hpp"
#include "base/json_writer.hpp"
#include "http_client/url.hpp"

#include <boost/json/parse.hpp>

#include <algorithm>
#include <array>
#include <optional>

namespace nebis::dtm {
namespace {

namespace json = boost::json;

constexpr std::size_t longest_message = 500;

/// Returns null for invalid JSON.
json::value parsed(std::string_view text) {
    boost::system::error_code invalid;
    return json::parse(text, invalid);
}

const json::value* member(const json::value& object, std::string_view name) {
    return object.is_object() ? object.get_object().if_contains(name) : nullptr;
}

std::string text_member(const json::value& object, std::string_view name) {
    const json::value* found = member(object, name);
    return found && found->is_string() ? std::string(found->get_string()) : std::string();
}

std::optional<Status> status_of(std::string_view word) {
    constexpr std::array<std::pair<std::string_view, Status>, 5> words{{{"prepared", Status::prepared},
                                                                        {"submitted", Status::submitted},
                                                                        {"succeed", Status::succeed},
                                                                        {"aborting", Status::aborting},
                                                                        {"failed", Status::failed}}};
    for (const auto& [known, status] : words)
        if (word == known) return status;
    return std::nullopt;
}

std::optional<Transaction> transaction_of(const json::value& reply) {
    const json::value* global = member(reply, "transaction");
    const json::value* branches = member(reply, "branches");
    if (!global || !branches) return std::nullopt;
    if (global->is_null()) return Transaction{};
    const auto status = status_of(text_member(*global, "status"));
    if (!status) return std::nullopt;
    Transaction transaction{*status, {}, text_member(*global, "rollback_reason")};
    if (!branches->is_array()) return transaction;
    for (const json::value& row : branches->get_array()) {
        if (const std::string op = text_member(row, "op"); op != "confirm" && op != "action") continue;
        RegisteredBranch branch{
            text_member(row, "branch_id"), text_member(row, "url"), {}, text_member(row, "status") == "failed"};
        if (!base::from_base64(text_member(row, "bin_data"), branch.payload)) return std::nullopt;
        transaction.branches.push_back(std::move(branch));
    }
    return transaction;
}

/// dtm takes the options from the latest request, so each request carries all of them.
base::JsonObject global_body(const Settings& settings, const std::string& gid, std::string_view type) {
    const auto seconds = [](auto time) { return std::chrono::ceil<std::chrono::seconds>(time).count(); };
    base::JsonObject body;
    body.text("gid", gid).text("trans_type", type).flag("wait_result", true);
    body.number("timeout_to_fail", seconds(settings.transaction_timeout));
    body.number("retry_interval", 1).number("request_timeout", seconds(settings.timeout));
    if (!settings.branch_authorization.empty())
        body.raw("branch_headers", base::JsonObject().text("Authorization", settings.branch_authorization).str());
    return body;
}

}  // namespace

const RegisteredBranch* Transaction::find(std::string_view id) const noexcept {
    const auto found = std::find_if(branches.begin(), branches.end(), [&](const auto& one) { return one.id == id; });
    return found == branches.end() ? nullptr : &*found;
}

Refusal::Refusal(std::string_view text) {
    const auto begin = text.find('{');
    const auto end = text.rfind('}');
    if (end == std::string_view::npos || begin > end) return;
    const json::value body = parsed(text.substr(begin, end - begin + 1));
    message = base::valid_text(text_member(body, "message"), longest_message);
    cancelled = text_member(body, "code") == "cancelled";
}

std::string Api::tcc_body(const std::string& gid) const { return global_body(settings_, gid, "tcc").str(); }

std::string Api::saga_body(const std::string& gid, const std::vector<SagaStep>& steps) const {
    const auto urls = [](const SagaStep& step) {
        return base::JsonObject()
            .text("action", step.url)
            .text("compensate", step.compensate_url.empty() ? step.url : step.compensate_url)
            .str();
    };
    const auto payload = [](const SagaStep& step) {
        return base::json_string(step.payload.empty() ? "{}" : step.payload);
    };
    return global_body(settings_, gid, "saga").array("steps", steps, urls).array("payloads", steps, payload).str();
}

Result<void> Api::register_branch(const std::string& gid, const TccBranch& branch) {
    base::JsonObject body;
    body.text("gid", gid).text("trans_type", "tcc").text("branch_id", branch.name).text("data", branch.payload);
    return post("registerBranch", body.text("confirm", branch.confirm_url).text("cancel", branch.cancel_url).str());
}

Result<Transaction> Api::query(const std::string& gid) {
    const auto reply = send("query", "?gid=" + http_client::url_encoded(gid), {});
    if (!reply) return reply.error();
    auto transaction = transaction_of(parsed(*reply));
    if (!transaction) return unexpected_reply("query", "it does not describe a transaction");
    return *std::move(transaction);
}

Result<Response> Api::call_try(const std::string& gid, const TccBranch& branch, std::chrono::milliseconds timeout) {
    const std::string url = branch.url + (branch.url.find('?') == std::string::npos ? "?" : "&") +
                            "dtm=" + http_client::url_encoded(settings_.url) + "&gid=" + http_client::url_encoded(gid) +
                            "&trans_type=tcc&branch_id=" + branch.name + "&op=try";
    return exchange(url, branch.payload, settings_.branch_authorization, timeout);
}

Result<void> Api::post(const std::string& call, const std::string& body) {
    const auto reply = send(call, {}, body);
    if (!reply) return reply.error();
    if (text_member(parsed(*reply), "dtm_result") != "SUCCESS") return unexpected_reply(call, "it has no dtm_result");
    return {};
}

Result<std::string> Api::send(const std::string& call, const std::string& query, const std::string& body) {
    auto reply = exchange(settings_.url + "/" + call + query, body, settings_.authorization, settings_.timeout);
    if (!reply)
        return Error(reply.error().kind(), "the coordinator '" + settings_.name + "' is unavailable",
                     call + ": " + reply.error().message(),
                     "check that dtm is running, and check `coordinators." + settings_.name + ".url`")
            .with_code("dtm-unavailable");
    // dtm's own message is left out, because it can quote a branch's response.
    if (reply->status != 200) return unexpected_reply(call, "status " + std::to_string(reply->status));
    return std::move(reply->body);
}

Result<Response> Api::exchange(const std::string& url, const std::string& body, const std::string& authorization,
                               std::chrono::milliseconds timeout) {
    http_client::Request request{.url = url, .ca_file = settings_.ca_file, .timeout = timeout};
    request.max_body_bytes = std::size_t{16} << 20;  // `query` returns every payload twice
    request.may_resend = body.empty();               // a second `submit` would make dtm skip the confirms
    if (!body.empty()) request.body = body;
    request.headers.push_back({"Content-Type", "application/json"});
    if (!authorization.empty()) request.headers.push_back({"Authorization", authorization});
    return http_.send(request);
}

Error Api::unexpected_reply(const std::string& call, std::string detail) const {
    return Error(ErrorKind::maybe_applied, "the coordinator '" + settings_.name + "' did not accept " + call,
                 std::move(detail),
                 "check dtm's log, and `url` and `authorization` under `coordinators." + settings_.name + "`")
        .with_code("dtm-reply");
}

}  // namespace nebis::dtm
