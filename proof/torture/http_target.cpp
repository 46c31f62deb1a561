// SPDX-License-Identifier: Apache-2.0
#include "http_target.hpp"

#include <boost/json/parse.hpp>

#include <algorithm>

namespace nebis::torture {
namespace {

/// Status, headers that must be equal in replays, body.
std::string comparable(const shop::CallReply& reply) {
    std::string text = std::to_string(reply.status) + "\n";
    for (const auto& [name, value] : reply.headers) {
        constexpr std::string_view different[] = {"Date", "Connection", "Idempotency-Replayed", "Retry-After",
                                                  "X-Request-Id"};
        if (std::find(std::begin(different), std::end(different), name) == std::end(different))
            text += name + ": " + value + "\n";
    }
    return text + "\n" + reply.body;
}

std::string problem_word(const shop::CallReply& reply) {
    boost::system::error_code code;
    const auto body = boost::json::parse(reply.body, code);
    if (code || !body.is_object()) return {};
    const auto* type = body.get_object().if_contains("type");
    if (type == nullptr || !type->is_string()) return {};
    const std::string_view text(type->get_string());
    return std::string(text.substr(text.rfind(':') + 1));
}

}  // namespace

proof::Said meaning(const shop::CallReply& reply, bool order) {
    using proof::Said;
    if (reply.status == 201) return Said::success;
    if (reply.status == 503 && reply.body.empty()) return Said::unavailable;  // it had no memory for words
    const std::string word = problem_word(reply);
    if (word == "rejected") return order ? Said::surprise : Said::rejected;
    if (word == "mismatch") return Said::mismatch;
    if (word == "in-progress") return Said::in_progress;
    if (word == "outcome-unknown" || word == "upstream-failed" || word == "upstream-timeout") return Said::unknown;
    if (word == "unfinished" && !order) return Said::unknown;  // some of its steps may have had their effects
    if (word == "not-executed" || word == "upstream-unreachable") return Said::not_executed;
    if (word == "unavailable" || word == "overloaded" || word == "fenced-off") return Said::unavailable;
    // An order whose transaction failed was rolled back; it may be tried again.
    if (word == "handler-failed" && order) return Said::unavailable;
    return Said::surprise;
}

proof::Call HttpTarget::ask(const Ask& ask) {
    const auto asked = life(ask.instance);
    shop::Headers headers = {{"Idempotency-Key", "\"" + secrets_.key(ask.key) + "\""},
                             {"Content-Type", "application/json"},
                             {"Authorization", "Bearer " + secrets_.in_header}};
    if (!ask.bank_mode.empty()) headers.emplace_back("X-Bank-Mode", ask.bank_mode);
    if (ask.packing.count() > 0) headers.emplace_back("X-Slow-Millis", std::to_string(ask.packing.count()));
    const std::string wish = ask.order ? R"({"item":"tea","quantity":1)" : R"({"amount":"9.90","to":"tea shop")";
    const std::string body = wish + R"(,"note":")" + ask.logical + R"(","card":")" + secrets_.in_body + "\"}";
    proof::Call call;
    call.logical = ask.logical;
    call.instance = ask.instance;
    call.sent = now_micros();
    ++asked->sent;
    const char* const path = ask.order ? "/orders" : ask.steps ? "/checkouts" : "/payments";
    const auto result = shop::call(asked->at, "POST", path, headers, body, ask.patience);
    call.answered = now_micros();
    if (result.reply) {
        call.said = meaning(*result.reply, ask.order);
        if (ask.steps && problem_word(*result.reply) == "handler-failed") call.said = proof::Said::unavailable;
        call.replayed = result.reply->header("Idempotency-Replayed") == "true";
        call.recorded = result.reply->header("Idempotency-Status") != "not-recorded";
        call.answer = comparable(*result.reply);
        secrets_.search("an answer", call.answer);
        if (call.said != proof::Said::unavailable && call.said != proof::Said::surprise) ++asked->answered;
    } else if (result.sent && call.answered - call.sent < std::chrono::microseconds(ask.patience).count()) {
        ++broken_;  // else its client has hung up
        ++asked->broken;
    }
    return call;
}

proof::Purge HttpTarget::purge(const PurgeAsk& ask) {
    shop::Headers headers = {{"Idempotency-Key", "\"" + secrets_.key(ask.key) + "\""}};
    if (ask.forced) headers.emplace_back("X-Force", "yes");
    proof::Purge purge{.asked = now_micros(), .forced = ask.forced, .gone = {}};
    const auto result = shop::call(life(ask.instance)->at, "DELETE", ask.order ? "/orders" : "/payments", headers, {},
                                   std::chrono::seconds(10));
    purge.answered = now_micros();
    if (!result.sent || (result.reply && result.reply->status == 409)) purge.gone = false;
    if (result.reply && result.reply->status == 200)
        purge.gone = boost::json::parse(result.reply->body).at("gone").as_bool();
    return purge;
}

void HttpTarget::moved(int instance, const shop::Endpoint& to, const std::optional<shop::Endpoint>& admin) {
    const std::lock_guard lock(mutex_);
    auto& life = lives_.at(static_cast<std::size_t>(instance));
    life = std::make_shared<Life>();
    life->at = to;
    life->admin = admin.value_or(to);
}

std::shared_ptr<HttpTarget::Life> HttpTarget::life(int instance) {
    const std::lock_guard lock(mutex_);
    return lives_.at(static_cast<std::size_t>(instance));
}

HttpTarget::Asked HttpTarget::asked(int instance) {
    const auto found = life(instance);
    return {found->at, found->sent, found->answered, found->broken, found->admin};
}

}  // namespace nebis::torture
