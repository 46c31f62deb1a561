// SPDX-License-Identifier: Apache-2.0
#include "conformance/checks.hpp"

#include "base/ascii.hpp"
#include "callers/fields.hpp"
#include "callers/json_members.hpp"

#include <algorithm>
#include <array>

namespace nebis::gateway::conformance {
namespace {

Judgement passes(std::string reason) { return {Verdict::pass, std::move(reason)}; }
Judgement fails(std::string reason) { return {Verdict::fail, std::move(reason)}; }
Judgement untestable(std::string reason) { return {Verdict::not_testable, std::move(reason)}; }

std::string status_of(const Response& response) { return std::to_string(response.status); }
bool is_client_error(const Response& response) { return response.status / 100 == 4; }

bool has_flag(const Response& response, std::string_view name) {
    return base::equal_ignoring_case(header_of(response, name), "true");
}

/// The draft defines no marker, so this knows the common ones.
bool marked_as_replay(const Response& response) {
    static constexpr std::array<std::string_view, 7> names{
        "Idempotency-Replayed",   "Idempotent-Replayed",   "Idempotency-Replay", "Idempotent-Replay",
        "X-Idempotency-Replayed", "X-Idempotent-Replayed", "IdempotencyReplay"};
    return std::ranges::any_of(names, [&](auto name) { return has_flag(response, name); }) ||
           header_of(response, "Idempotency-Status") == "replayed";
}

std::string without(const std::string& text, const std::string& part) {
    std::string rest;
    std::size_t from = 0;
    for (std::size_t at = 0; (at = text.find(part, from)) != std::string::npos; from = at + part.size())
        rest.append(text, from, at - from);
    return rest.append(text, from);
}

/// Whether two executions gave different responses. An echo of the key is no difference.
bool executions_differ(const Trial& trial) {
    const auto essence = [](const Response& response, const std::string& key) {
        return without(without(header_of(response, "Location") + "\n" + response.body, key), unique_text(key));
    };
    return trial.first.status == trial.second.status &&
           essence(trial.first, trial.key) != essence(trial.second, trial.second_key);
}

bool only_retry_is_marked(const Trial& trial) {
    return marked_as_replay(trial.retry) && !marked_as_replay(trial.first) && !marked_as_replay(trial.second);
}

/// The response to a known key with another body; null if it could not be observed.
const Response* mismatch_of(const Observations& seen) {
    return seen.other_body && succeeded(seen.other_body->control) ? &seen.other_body->reused : nullptr;
}

Judgement no_mismatch(const Observations& seen) {
    if (!seen.other_body) return untestable("give a second valid body with --other-body");
    return untestable("the other body must be valid, but with a new key it got " + describe(seen.other_body->control));
}

std::vector<const Response*> concurrent_refusals(const Observations& seen) {
    std::vector<const Response*> refusals;
    for (const auto& response : seen.concurrent)
        if (!succeeded(response)) refusals.push_back(&response);
    return refusals;
}

Judgement no_overlap() {
    return untestable("no simultaneous request was refused: the server is too fast for an overlap, or it waits");
}

Judgement all_alike() {
    return untestable("all keys get the same response, so a replay looks like a second execution");
}

bool recognises_keys(const Observations& seen) {
    const Response* mismatch = mismatch_of(seen);
    return (mismatch != nullptr && is_client_error(*mismatch)) ||
           std::ranges::any_of(seen.concurrent, [](const auto& one) { return one.status == 409; });
}

Judgement judge_retry(const Trial& trial) {
    if (!same_result(trial.first, trial.retry))
        return fails("the first request got " + describe(trial.first) + ", and its retry " + describe(trial.retry));
    if (executions_differ(trial)) return passes("the retry got the first response, and a second key got another");
    if (only_retry_is_marked(trial)) return passes("the retry got the first response, marked as a replay");
    return all_alike();
}

/// For a form of key: accepting it is not enough, because a server may ignore it.
Judgement judge_key_form(const Trial& trial) {
    if (!succeeded(trial.first)) return fails("the request got " + describe(trial.first));
    const auto retry = judge_retry(trial);
    if (retry.verdict == Verdict::fail) return fails("the key was accepted, but the retry was not replayed");
    return retry.verdict == Verdict::pass ? passes("the key was accepted, and the retry was replayed") : retry;
}

Judgement expect_status(const Response& response, int status) {
    return response.status == status ? passes("got " + status_of(response)) : fails("got " + describe(response));
}

/// A member of Stripe's error object; empty if there is none.
std::string stripe_error(const Response& response, std::string_view member) {
    const auto body = callers::parse_object(response.body);
    const auto* error = body ? body->if_contains("error") : nullptr;
    return error != nullptr && error->is_object() ? std::string(callers::string_member(error->get_object(), member))
                                                  : "";
}

bool links_to_documentation(const Response& response) {
    const auto contains = [](std::string_view text, std::string_view part) { return text.find(part) != text.npos; };
    for (const auto link : callers::header_values(response.headers, "Link"))
        if (contains(link, "describedby")) return true;
    const auto problem = callers::parse_object(response.body);
    const auto type = problem ? callers::string_member(*problem, "type") : "";
    return type.starts_with('/') || type.starts_with("http") || contains(response.body, "https://") ||
           contains(response.body, "http://");
}

}  // namespace

Judgement check_new_key(const Observations& seen) {
    const Trial& trial = seen.main;
    if (!succeeded(trial.second))
        return fails("the same body with a second key got " + describe(trial.second) +
                     (is_client_error(trial.second) ? "; if a field must be unique, write {unique} in it" : ""));
    if (marked_as_replay(trial.first) || marked_as_replay(trial.second))
        return fails("the response to a new key was marked as a replay");
    if (executions_differ(trial)) return passes("two keys with one body got two results");
    if (only_retry_is_marked(trial)) return passes("two keys with one body succeeded, and neither was a replay");
    return untestable("all keys get the same response, so executions cannot be told apart");
}

Judgement check_replay(const Observations& seen) {
    auto judgement = judge_retry(seen.main);
    if (judgement.verdict == Verdict::not_testable && !recognises_keys(seen))
        return fails("all keys get the same response, and nothing shows that the server reads the key");
    return judgement;
}

Judgement check_error_replay(const Observations& seen) {
    if (!seen.failing) return untestable("give a body that makes the operation fail with --failing-body");
    if (seen.failing->first.status < 400) return untestable("the failing body got " + describe(seen.failing->first));
    return judge_retry(*seen.failing);
}

Judgement check_concurrent_once(const Observations& seen) {
    std::vector<const Response*> results;
    std::size_t unmarked = 0;
    for (const auto& response : seen.concurrent) {
        if (!succeeded(response)) continue;
        unmarked += marked_as_replay(response) ? 0 : 1;
        if (std::ranges::none_of(results, [&](const auto* one) { return same_result(*one, response); }))
            results.push_back(&response);
    }
    const auto requests = std::to_string(seen.concurrent.size()) + " simultaneous requests with one key";
    if (results.empty()) return fails("none of " + requests + " succeeded");
    if (results.size() > 1) return fails(requests + " got " + std::to_string(results.size()) + " different results");
    if (concurrent_refusals(seen).empty()) return no_overlap();
    if (unmarked > 1 && !executions_differ(seen.main)) return all_alike();
    return passes(requests + " had one result");
}

Judgement check_other_caller(const Observations& seen) {
    if (!seen.other_credential) return untestable("give a second caller's header with --other-credential");
    const auto& [control, reused, again] = *seen.other_credential;
    if (!succeeded(control))
        return untestable("the other credential must be valid, but with a new key it got " + describe(control));
    if (judge_retry(seen.main).verdict != Verdict::pass) return untestable("no replay was observed for one caller");
    for (const Response* response : {&reused, &again}) {
        // Where all responses are alike, only the marker shows a replay, and `again` may replay the caller's own.
        const bool replayed = executions_differ(seen.main) || (response == &reused && marked_as_replay(reused));
        if (replayed && same_result(*response, seen.main.first))
            return fails("the other caller got the first caller's response");
    }
    if (succeeded(reused)) return passes("the other caller got a result of its own");
    if (is_client_error(reused)) return passes("the other caller was refused with " + status_of(reused));
    return fails("the other caller got " + describe(reused));
}

Judgement check_quoted_key(const Observations& seen) { return judge_key_form(seen.quoted); }

Judgement check_concurrent_409(const Observations& seen) {
    const auto refusals = concurrent_refusals(seen);
    if (refusals.empty()) {
        const auto once = check_concurrent_once(seen);
        return once.verdict == Verdict::fail ? fails("no request was refused; " + once.reason) : once;
    }
    for (const Response* refusal : refusals)
        if (refusal->status != 409) return fails("a simultaneous request got " + describe(*refusal));
    return passes(std::to_string(refusals.size()) + " of " + std::to_string(seen.concurrent.size()) + " got 409");
}

Judgement check_mismatch_422(const Observations& seen) {
    const Response* mismatch = mismatch_of(seen);
    return mismatch != nullptr ? expect_status(*mismatch, 422) : no_mismatch(seen);
}

Judgement check_mismatch_again(const Observations& seen) {
    const Response* mismatch = mismatch_of(seen);
    if (mismatch == nullptr) return no_mismatch(seen);
    if (!is_client_error(*mismatch)) return untestable("the other body was not refused the first time");
    return expect_status(seen.other_body->reused_again, mismatch->status);
}

Judgement check_missing_key_400(const Observations& seen) {
    if (succeeded(seen.missing_key)) return untestable("the key is optional here");
    return expect_status(seen.missing_key, 400);
}

Judgement check_documentation_links(const Observations& seen) {
    std::string statuses;
    for (const Response* error : {&seen.missing_key, mismatch_of(seen)}) {
        if (error == nullptr || !is_client_error(*error)) continue;
        if (!links_to_documentation(*error))
            return fails("the " + status_of(*error) + " has no URL in its body and no Link with rel=describedby");
        statuses += (statuses.empty() ? "" : " and the ") + status_of(*error);
    }
    return statuses.empty() ? untestable("neither error was observed") : passes("found in the " + statuses);
}

Judgement check_malformed_key(const Observations& seen) { return expect_status(seen.malformed_key, 400); }

Judgement check_bare_key(const Observations& seen) { return judge_key_form(seen.bare); }

Judgement check_longest_key(const Observations& seen) { return judge_key_form(seen.longest_key); }

Judgement check_overlong_key(const Observations& seen) {
    if (!succeeded(seen.longest_key.first)) return untestable("a key of 255 characters is refused too");
    return expect_status(seen.overlong_key, 400);
}

Judgement check_optional_key(const Observations& seen) {
    if (succeeded(seen.missing_key)) return passes("got " + status_of(seen.missing_key));
    return fails("got " + describe(seen.missing_key));
}

Judgement check_replayed_header(const Observations& seen) {
    constexpr std::string_view name = "Idempotent-Replayed";
    if (has_flag(seen.main.first, name)) return fails("the first response has the header too");
    if (!has_flag(seen.main.retry, name)) return fails("the response to the retry lacks the header");
    return passes("only the response to the retry has the header");
}

Judgement check_key_in_use(const Observations& seen) {
    auto conflict = check_concurrent_409(seen);
    if (conflict.verdict != Verdict::pass) return conflict;
    for (const Response* refusal : concurrent_refusals(seen))
        if (stripe_error(*refusal, "code") != "idempotency_key_in_use") return fails("got " + describe(*refusal));
    return conflict;
}

Judgement check_should_retry(const Observations& seen) {
    const auto conflict = std::ranges::find(seen.concurrent, 409, &Response::status);
    if (conflict == seen.concurrent.end()) return untestable("no simultaneous request got 409");
    return has_flag(*conflict, "Stripe-Should-Retry") ? passes("the 409 has the header")
                                                      : fails("the 409 lacks the header");
}

Judgement check_idempotency_error(const Observations& seen) {
    const Response* mismatch = mismatch_of(seen);
    if (mismatch == nullptr) return no_mismatch(seen);
    if (stripe_error(*mismatch, "type") != "idempotency_error") return fails("got " + describe(*mismatch));
    return expect_status(*mismatch, 400);
}

Judgement check_401_not_saved(const Observations& seen) {
    if (!seen.after_401) return untestable("it needs a credential in -H, without which the server returns 401");
    if (!succeeded(*seen.after_401)) return fails("the retry with the credential got " + describe(*seen.after_401));
    return passes("the retry with the credential got " + status_of(*seen.after_401));
}

}  // namespace nebis::gateway::conformance
