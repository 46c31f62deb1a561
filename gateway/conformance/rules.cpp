// SPDX-License-Identifier: Apache-2.0
#include "conformance/rules.hpp"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include <algorithm>

namespace nebis::gateway::conformance {
namespace {

/// From draft-ietf-httpapi-idempotency-key-header-06. Its security considerations are advice.
std::vector<Rule> ietf_rules(const Observations& seen) {
    using enum Level;
    return {
        {"quoted-key", must, "The key is a Structured Field string, in quotes.", check_quoted_key(seen)},
        {"new-key", should, "A request with a new key is processed normally.", check_new_key(seen)},
        {"replay", should, "A retry gets the result of the completed request.", check_replay(seen)},
        {"error-replay", should, "A retry gets that result if it is an error too.", check_error_replay(seen)},
        {"concurrent-once", should, "Simultaneous requests with one key run once.", check_concurrent_once(seen)},
        {"concurrent-409", should, "A retry before completion gets 409.", check_concurrent_409(seen)},
        {"mismatch", should, "A known key with another body gets 422.", check_mismatch_422(seen)},
        {"mismatch-again", must, "That request fails again if it is not corrected.", check_mismatch_again(seen)},
        {"missing-key", should, "A request without a required key gets 400.", check_missing_key_400(seen)},
        {"error-links", should, "The 400 and the 422 link to documentation.", check_documentation_links(seen)},
        {"published-policy",
         must,
         "The server's rules, including expiry, are published.",
         {Verdict::not_testable, "read the server's documentation"}},
        {"malformed-key", advice, "A key with an unclosed quote gets 400.", check_malformed_key(seen)},
        {"other-caller", advice, "One caller never gets another caller's result.", check_other_caller(seen)},
    };
}

/// Stripe's API v1 has no levels. MUST stands for the rules that clients need for safe retries, and SHOULD for details.
std::vector<Rule> stripe_rules(const Observations& seen) {
    using enum Level;
    return {
        {"bare-key", must, "The key is sent without quotes.", check_bare_key(seen)},
        {"longest-key", must, "A key may have 255 characters.", check_longest_key(seen)},
        {"optional-key", should, "A request without a key is processed.", check_optional_key(seen)},
        {"new-key", must, "A request with a new key is processed normally.", check_new_key(seen)},
        {"replay", must, "A retry gets the first status and body.", check_replay(seen)},
        {"error-replay", must, "An error is replayed if the operation had started.", check_error_replay(seen)},
        {"replayed-header", should, "A replay has Idempotent-Replayed: true.", check_replayed_header(seen)},
        {"concurrent-once", must, "Simultaneous requests with one key run once.", check_concurrent_once(seen)},
        {"key-in-use", must, "A key in use gets 409 idempotency_key_in_use.", check_key_in_use(seen)},
        {"mismatch", must, "Another body gets 400 idempotency_error.", check_idempotency_error(seen)},
        {"401-not-saved", should, "A 401 is not saved for the key.", check_401_not_saved(seen)},
        {"retention",
         must,
         "Keys are kept for at least 24 hours.",
         {Verdict::not_testable, "read the server's configuration"}},
        {"should-retry", advice, "The 409 has Stripe-Should-Retry: true.", check_should_retry(seen)},
        {"overlong-key", advice, "A key of 256 characters gets 400.", check_overlong_key(seen)},
        {"other-caller", advice, "One caller never gets another caller's result.", check_other_caller(seen)},
    };
}

const char* name_of(Level level) {
    return level == Level::must ? "MUST" : level == Level::should ? "SHOULD" : "advice";
}

const char* name_of(Verdict verdict) {
    return verdict == Verdict::pass ? "pass" : verdict == Verdict::fail ? "fail" : "not testable";
}

std::string column(std::string_view text, std::size_t width) {
    return std::string(text) + std::string(width - std::min(width, text.size()), ' ');
}

}  // namespace

int Checklist::count(Verdict verdict) const {
    return static_cast<int>(std::ranges::count_if(
        rules, [&](const Rule& rule) { return rule.level != Level::advice && rule.judgement.verdict == verdict; }));
}

std::vector<Checklist> judge(const Observations& seen) {
    return {{"ietf", "IETF draft: The Idempotency-Key HTTP Header Field", ietf_rules(seen)},
            {"stripe", "Stripe API v1", stripe_rules(seen)}};
}

std::string as_text(const std::vector<Checklist>& checklists) {
    std::string text, scores;
    for (const auto& list : checklists) {
        text.append(list.title).append("\n");
        for (const auto& rule : list.rules) {
            text += "  " + column(name_of(rule.judgement.verdict), 14) + column(name_of(rule.level), 8);
            text.append(rule.text).append("\n").append(26, ' ').append(rule.judgement.reason).append("\n");
        }
        text += "\n";
        const int passed = list.count(Verdict::pass);
        scores += column(std::string(list.profile) + ":", 8) + std::to_string(passed) + " of " +
                  std::to_string(passed + list.count(Verdict::fail)) + " tested MUST and SHOULD rules passed; " +
                  std::to_string(list.count(Verdict::not_testable)) + " not testable\n";
    }
    return text + scores;
}

std::string as_json(const std::vector<Checklist>& checklists, std::string_view profile) {
    boost::json::object all{{"profile", profile}}, profiles;
    for (const auto& list : checklists) {
        if (list.profile == profile) all["conforms"] = list.conforms();
        boost::json::array rules;
        for (const auto& rule : list.rules) {
            rules.push_back(boost::json::object{{"id", rule.id},
                                                {"level", name_of(rule.level)},
                                                {"rule", rule.text},
                                                {"result", name_of(rule.judgement.verdict)},
                                                {"reason", rule.judgement.reason}});
        }
        profiles[list.profile] = boost::json::object{{"passed", list.count(Verdict::pass)},
                                                     {"failed", list.count(Verdict::fail)},
                                                     {"not_testable", list.count(Verdict::not_testable)},
                                                     {"rules", std::move(rules)}};
    }
    all["profiles"] = std::move(profiles);
    return boost::json::serialize(all) + "\n";
}

}  // namespace nebis::gateway::conformance
