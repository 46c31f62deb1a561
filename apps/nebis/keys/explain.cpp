// SPDX-License-Identifier: Apache-2.0
#include "keys/captures.hpp"
#include "keys/key_rules.hpp"
#include "records/shared.hpp"
#include "subcommands.hpp"

#include <algorithm>
#include <utility>

namespace nebis::app {
namespace {

struct ExplainFlags : OperatorFlags {
    std::string operation, file, caller, tenant;
    bool arguments = false;
};

void print_explanation(const KeyExplanation& explanation, bool json) {
    std::vector<Row> rows;
    std::string members;
    for (auto [name, result] : explanation.steps) {
        rows.push_back({name, result});
        std::ranges::replace(name, ' ', '_');
        members += to_json(name) + ":" + to_json(result) + ",";
    }
    if (!json) return print_rows(rows);
    print_line("{" + members + "\"error\":" + (explanation.error ? to_json(explanation.error->text()) : "null") + "}");
}

ExitCode explain_key(const ExplainFlags& flags) {
    auto rules = KeyRules::load(flags, flags.operation);
    if (!rules) return report(rules.error());
    const auto text = read_input(flags.file, 64);
    if (!text) return report(text.error());
    auto request = parse_http_file(*text);
    if (!request) return report({ErrorKind::misconfigured, escaped(flags.file) + ": " + request.error().text()});
    request->principal = flags.caller;
    request->tenant = flags.tenant;
    request->arguments = flags.arguments;
    const auto operation = rules->assign(*request, flags.operation);
    if (!operation) return report(operation.error());
    if (operation->empty())
        return report({ErrorKind::rejected_input,
                       flags.operation.empty() ? "the request belongs to no protected operation"
                                               : "the request does not belong to that operation",
                       {},
                       "check its method, host and path, and --operation"});
    if (!rules->callers_verified)
        print_note("note: the caller cannot be verified here; pass --caller to get the real stored key");
    const KeyExplainer& explainer = rules->operations.at(*operation);
    const KeyExplanation explanation = explainer.explain(*request);
    print_explanation(explanation, flags.json);
    for (const std::string& warning : explainer.warnings()) print_note("warning: " + warning);
    if (!explanation.error) return ExitCode::done;
    print_note("nebis: the request is refused: " + explanation.error->text());
    return ExitCode::failed;
}

}  // namespace

void add_key(CLI::App& app, ExitCode& code) {
    const auto flags = std::make_shared<ExplainFlags>();
    CLI::App* const key = app.add_subcommand("key", "Explain how a request gets its key")->require_subcommand(1);
    CLI::App* const command = key->add_subcommand("explain", "Show each step from a request to its stored key");
    add_admin_flags(*command, *flags);
    add_output_flag(*command, flags->json);
    command->add_option("FILE", flags->file, "An HTTP request or a JSON body; - is standard input")->required();
    command->add_option("--operation", flags->operation, "The operation (default: the one whose route matches)");
    command->add_option("--caller", flags->caller, "The authenticated caller");
    command->add_option("--tenant", flags->tenant, "The authenticated tenant");
    command->add_flag("--arguments", flags->arguments, "The JSON holds the named arguments of a function call");
    command->footer(
        "It opens no store, and sees no rule that is set in code. Pass such a rule with --set\n"
        "'operations.pay.key-expression=#request.orderId'. Without a configuration, it uses the rule of a\n"
        "gateway that has no routes.\n\n"
        "Example:\n"
        "  nebis key explain --operation create-order --caller alice request.http\n\n"
        "Exit codes: 0 done, 1 the request would be refused, 2 usage, 5 invalid configuration or file.");
    command->callback([flags, &code] { code = explain_key(*flags); });
}

}  // namespace nebis::app
