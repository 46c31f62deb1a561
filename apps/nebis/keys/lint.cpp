// SPDX-License-Identifier: Apache-2.0
#include "keys/captures.hpp"
#include "keys/key_rules.hpp"
#include "records/shared.hpp"
#include "subcommands.hpp"

#include <utility>

namespace nebis::app {
namespace {

using Finding = TrafficReport::Finding;

struct LintFlags : OperatorFlags {
    std::string operation, traffic;
};

std::string describe(const Finding& finding) {
    const std::string requests = std::to_string(finding.requests) + (finding.requests == 1 ? " request" : " requests");
    const std::string example = " (entry " + std::to_string(finding.first) +
                                (finding.second > 0 ? " and entry " + std::to_string(finding.second) : "") + ")";
    switch (finding.kind) {
        case Finding::Kind::mismatch:
            return "merges " + requests + " with an earlier one that differs in " + finding.detail +
                   ", and refuses the later one" + example;
        case Finding::Kind::merged:
            return "merges " + requests + " with an earlier one that differs in " + finding.detail +
                   ", and replays its response" + example;
        case Finding::Kind::split:
            return "splits " + requests + " from an earlier one that " +
                   (finding.detail.empty() ? "is the same" : "differs only in " + finding.detail) + ", so both run" +
                   example;
        case Finding::Kind::refused: break;
    }
    return "refuses " + requests + ": " + finding.detail + example;
}

std::string traffic_json(const TrafficReport& traffic) {
    constexpr const char* kinds[] = {"mismatch", "merged", "split", "refused"};
    using std::to_string;
    std::string findings;
    for (const Finding& one : traffic.findings)
        findings += std::string(findings.empty() ? "" : ",") + R"({"kind":")" + kinds[static_cast<int>(one.kind)] +
                    R"(","detail":)" + to_json(one.detail) + ",\"requests\":" + to_string(one.requests) +
                    ",\"entries\":[" + to_string(one.first) + (one.second > 0 ? "," + to_string(one.second) : "") +
                    "]}";
    return "{\"requests\":" + to_string(traffic.requests) + ",\"keys\":" + to_string(traffic.keys) +
           ",\"repeats\":" + to_string(traffic.repeats) + ",\"keyless\":" + to_string(traffic.keyless) +
           ",\"findings\":[" + findings + "]}";
}

Result<void> add_traffic(KeyRules& rules, const LintFlags& flags) {
    const auto text = read_input(flags.traffic, 256);
    if (!text) return text.error();
    Progress progress("requests read");
    std::size_t skipped = 0;
    const auto read = read_capture(*text, [&](Request request, std::size_t number, const std::string& named) {
        progress.advance(1);
        const auto operation = rules.assign(request, named.empty() ? flags.operation : named);
        if (operation && !operation->empty())
            rules.operations.at(*operation).add(request, number);
        else
            ++skipped;
        return Result<void>();
    });
    if (!read) return Error(ErrorKind::misconfigured, escaped(flags.traffic) + ": " + read.error().text());
    if (skipped == progress.total())
        return Error(ErrorKind::misconfigured, "no request of the capture belongs to a protected operation", {},
                     "check the routes, or pass --operation");
    if (skipped > 0)
        print_note("note: " + std::to_string(skipped) + " of " + std::to_string(progress.total()) +
                   " requests belong to no protected operation");
    if (!rules.callers_verified)
        print_note("note: callers that cannot be verified here are told apart by their credential");
    return {};
}

ExitCode lint(const LintFlags& flags) {
    auto rules = KeyRules::load(flags, flags.operation);
    if (!rules) return report(rules.error());
    if (rules->operations.empty()) rules = KeyRules::load(flags, "default");
    if (!rules) return report(rules.error());
    const bool has_traffic = !flags.traffic.empty();
    if (const auto added = has_traffic ? add_traffic(*rules, flags) : Result<void>(); !added)
        return report(added.error());
    bool clean = true;
    std::string json;
    for (const auto& [name, explainer] : rules->operations) {
        const TrafficReport traffic = explainer.traffic();
        const std::vector<std::string> warnings = explainer.warnings();
        const bool found = !warnings.empty() || !traffic.findings.empty();
        clean = clean && !found;
        json += std::string(json.empty() ? "" : ",") + "{\"operation\":" + to_json(name) +
                ",\"rule\":" + to_json(explainer.rule()) + ",\"warnings\":" + to_json(warnings) +
                ",\"traffic\":" + (has_traffic ? traffic_json(traffic) : "null") + "}";
        if (flags.json) continue;
        print_line(escaped(name + (found ? ": " : ": ok: ") + explainer.rule()));
        for (const std::string& warning : warnings) print_line("  warning: " + escaped(warning));
        if (has_traffic)
            print_line("  requests: " + std::to_string(traffic.requests) + ", keys: " + std::to_string(traffic.keys) +
                       ", repeats: " + std::to_string(traffic.repeats) +
                       ", without a key: " + std::to_string(traffic.keyless));
        for (const Finding& finding : traffic.findings) print_line("  " + escaped(describe(finding)));
    }
    if (flags.json) print_line("[" + json + "]");
    return clean ? ExitCode::done : ExitCode::failed;
}

}  // namespace

void add_lint(CLI::App& app, ExitCode& code) {
    const auto flags = std::make_shared<LintFlags>();
    CLI::App* const command = app.add_subcommand("lint", "Check key rules, also on captured traffic");
    add_admin_flags(*command, *flags);
    add_output_flag(*command, flags->json);
    command->add_option("--traffic", flags->traffic, "A HAR or JSON Lines capture; - is standard input");
    command->add_option("--operation", flags->operation, "Only this operation");
    command->footer(
        "Warns about key rules that use a time or a random value. With --traffic, it shows which\n"
        "requests a rule would merge or split. It opens no store.\n\n"
        "It prints field names and entry numbers, but no values. Like `nebis key explain`, it sees no rule\n"
        "that is set in code. A capture has at most 256 MiB. In JSON Lines, each request is an object with\n"
        "`method`, `url`, `headers` and `body`, and optionally `caller`, `tenant` and `operation`.\n\n"
        "Examples:\n"
        "  nebis lint --config nebis.yaml\n"
        "  nebis lint --config nebis.yaml --traffic checkout.har\n\n"
        "Exit codes: 0 nothing found, 1 findings, 2 usage, 5 invalid configuration or file.");
    command->callback([flags, &code] { code = lint(*flags); });
}

}  // namespace nebis::app
