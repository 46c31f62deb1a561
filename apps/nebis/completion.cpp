// SPDX-License-Identifier: Apache-2.0
#include "subcommands.hpp"

#include <cstdio>
#include <memory>
#include <string>

namespace nebis::app {
namespace {

/// Adds one branch of a shell's `case` for each command: its subcommands and its flags.
void add_branches(const CLI::App& command, const std::string& path,
                  std::string (*branch)(const std::string&, const std::string&), std::string& script) {
    std::string words;
    const auto add_flags = [&](const CLI::App& owner) {
        for (const CLI::Option* option : owner.get_options())
            for (const std::string& name : option->get_lnames())
                if (!option->get_group().empty() || name == "help" || name == "version") words += " --" + name;
    };
    add_flags(command);
    for (const CLI::App* inner : command.get_subcommands({})) {
        if (inner->get_name().empty()) {  // a group of options
            add_flags(*inner);
            continue;
        }
        words += " " + inner->get_name();
        add_branches(*inner, path + " " + inner->get_name(), branch, script);
    }
    script += branch(path, words.substr(1));  // after its subcommands, whose patterns are longer
}

std::string bash_script(const CLI::App& root) {
    std::string script =
        "_nebis() {\n    local words= typed='nebis ' i\n"
        "    for ((i = 1; i < COMP_CWORD; i++)); do typed+=\"${COMP_WORDS[i]} \"; done\n"
        "    case $typed in\n"
        "    'nebis records list '*'--status ') words='unknown processing success fail rejected marked' ;;\n"
        "    *' -o ' | *' --output ') words='table json' ;;\n"
        "    *' --config ' | *' --data ' | *' --traffic ' | *' --body-file ') ;;\n"
        "    'nebis completion ') words='bash zsh fish' ;;\n";
    add_branches(
        root, "nebis",
        [](const std::string& path, const std::string& words) {
            return "    '" + path + " '*) words='" + words + "' ;;\n";
        },
        script);
    return script +
           "    esac\n    COMPREPLY=($(compgen -W \"$words\" -- \"${COMP_WORDS[COMP_CWORD]}\"))\n}\n"
           "complete -o default -F _nebis nebis\n";
}

std::string fish_script(const CLI::App& root) {
    std::string script =
        "function __nebis_words\n    switch (string join ' ' -- nebis (commandline -opc)[2..-1] '')\n"
        "    case 'nebis records list *--status '\n"
        "        string split ' ' -- 'unknown processing success fail rejected marked'\n"
        "    case '* -o ' '* --output '\n        string split ' ' -- 'table json'\n"
        "    case '* --config ' '* --data ' '* --traffic ' '* --body-file ' 'nebis key explain '\n"
        "        __fish_complete_path (commandline -ct)\n"
        "    case 'nebis completion '\n        string split ' ' -- 'bash zsh fish'\n";
    add_branches(
        root, "nebis",
        [](const std::string& path, const std::string& words) {
            return "    case '" + path + " *'\n        string split ' ' -- '" + words + "'\n";
        },
        script);
    return script + "    end\nend\ncomplete -c nebis -f -a '(__nebis_words)'\n";
}

}  // namespace

void add_completion(CLI::App& app) {
    const auto shell = std::make_shared<std::string>();
    CLI::App* const command = app.add_subcommand("completion", "Print a shell's completion script");
    command->add_option("SHELL", *shell, "The shell")->required()->check(CLI::IsMember({"bash", "zsh", "fish"}));
    command->footer(
        "Examples:\n"
        "  source <(nebis completion bash)\n"
        "  source <(nebis completion zsh)\n"
        "  nebis completion fish | source");
    command->callback([shell, &app] {
        if (*shell == "zsh")
            std::puts("autoload -Uz compinit bashcompinit\n(( $+functions[compdef] )) || compinit\nbashcompinit");
        std::fputs((*shell == "fish" ? fish_script(app) : bash_script(app)).c_str(), stdout);
    });
}

}  // namespace nebis::app
