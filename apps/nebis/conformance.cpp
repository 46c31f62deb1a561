// SPDX-License-Identifier: Apache-2.0
#include "callers/fetch.hpp"
#include "callers/fields.hpp"
#include "conformance/rules.hpp"
#include "subcommands.hpp"
#include "terminal.hpp"

#include <algorithm>
#include <cstdio>
#include <memory>

namespace nebis::app {
namespace {

constexpr const char* conformance_help =
    R"(Sends up to 50 real POST requests to URL, and the server executes many of them. Do not use it on
production. Prints each rule of the IETF Idempotency-Key draft and of Stripe's API as pass, fail or
not testable, with the reason. It sees only responses, so it learns most from an operation that
returns a new id each time and takes long enough for requests to overlap.

If a field must be unique, such as a login, write {unique} in it. Each key then gets 12 hex digits
of its own there.

Examples:
  nebis conformance http://127.0.0.1:8080/orders
  nebis conformance https://test.example.com/v1/charges --profile stripe \
      --body amount=1 --other-body amount=2 -H 'Content-Type: application/x-www-form-urlencoded' \
      -H "Authorization: Bearer $ANN" --other-credential "Authorization: Bearer $BOB"

Exit codes: 0 no MUST or SHOULD rule of the profile failed; 1 one failed, or the first request was
refused; 2 usage; 6 the server is unreachable or returned 429.)";

struct ConformanceFlags {
    gateway::conformance::Target target{.url = {}, .body = R"({"item":"tea","quantity":1})"};
    std::string profile = "ietf";
    bool json = false;
    std::vector<std::string> headers, other_credential;
    int timeout_seconds = 30;
};

std::vector<Header> parse_header_options(const std::string& option, const std::vector<std::string>& lines,
                                         const std::string& key_header) {
    std::vector<Header> headers;
    for (const auto& line : lines) {
        auto header = gateway::conformance::parse_header(line, key_header);
        if (!header) throw CLI::ValidationError(option, header.error().message());
        headers.push_back(std::move(*header));
    }
    return headers;
}

gateway::conformance::Target conformance_target(const ConformanceFlags& flags, bool default_body) {
    auto target = flags.target;
    if (const auto url = gateway::callers::inspect_url(target.url); !url)
        throw CLI::ValidationError("URL", url.error().text());
    if (!gateway::callers::is_field_name(target.key_header))
        throw CLI::ValidationError("--key-header", "write a header's name alone");
    if (default_body && !target.other_body) target.other_body = R"({"item":"tea","quantity":2})";
    if (target.other_body == target.body) throw CLI::ValidationError("--other-body", "it must differ from --body");
    target.headers = parse_header_options("--header", flags.headers, target.key_header);
    target.other_credential = parse_header_options("--other-credential", flags.other_credential, target.key_header);
    const auto is_unchanged = [&](const Header& one) { return std::ranges::count(target.headers, one) != 0; };
    if (!target.other_credential.empty() && std::ranges::all_of(target.other_credential, is_unchanged))
        throw CLI::ValidationError("--other-credential", "it must differ from --header");
    target.prefer_quoted_keys = flags.profile == "ietf";
    target.timeout = std::chrono::seconds(flags.timeout_seconds);
    return target;
}

ExitCode score_server(const ConformanceFlags& flags, bool default_body) {
    using namespace gateway::conformance;
    const auto seen = probe(conformance_target(flags, default_body));
    if (!seen) return report(seen.error());
    const auto lists = judge(*seen);
    std::fputs((flags.json ? as_json(lists, flags.profile) : as_text(lists)).c_str(), stdout);
    return std::ranges::find(lists, flags.profile, &Checklist::profile)->conforms() ? ExitCode::done : ExitCode::failed;
}

}  // namespace

void add_conformance(CLI::App& app, ExitCode& code) {
    const auto flags = std::make_shared<ConformanceFlags>();
    auto& target = flags->target;
    CLI::App* const command =
        app.add_subcommand("conformance", "Score a server's idempotency with real POSTs")->footer(conformance_help);
    command->add_option("URL", target.url, "An address that accepts POST")->required();
    command->add_option("--profile", flags->profile, "The rules that decide the exit code")
        ->check(CLI::IsMember({"ietf", "stripe"}))
        ->capture_default_str();
    const auto* const body = command->add_option("--body", target.body, "A valid body")->capture_default_str();
    command->add_option("--other-body", target.other_body, "A second valid body (without --body: quantity 2)");
    command->add_option("--failing-body", target.failing_body, "A body that makes the operation fail after it starts");
    command->add_option("-H,--header", flags->headers, "'Name: value' for each request; Content-Type defaults to JSON")
        ->allow_extra_args(false);
    command->add_option("--other-credential", flags->other_credential, "'Name: value' of a second valid caller")
        ->allow_extra_args(false);
    command->add_option("--key-header", target.key_header, "The header for the key")->capture_default_str();
    command->add_option("--ca-file", target.ca_file, "PEM file with the trusted CA certificates")
        ->check(CLI::ExistingFile);
    command->add_option("--timeout-seconds", flags->timeout_seconds, "The time limit for each request")
        ->check(CLI::Range(1, 3600))
        ->capture_default_str();
    add_output_flag(*command, flags->json);
    command->callback([flags, body, &code] { code = score_server(*flags, body->count() == 0); });
}

}  // namespace nebis::app
