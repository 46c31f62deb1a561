// SPDX-License-Identifier: Apache-2.0
#include "suggestion.hpp"

#include <algorithm>
#include <cctype>
#include <numeric>
#include <string_view>
#include <utility>
#include <vector>

namespace nebis::app {
namespace {

constexpr std::size_t longest_word = 40;

std::size_t edit_distance(std::string_view a, std::string_view b) {
    std::vector<std::size_t> row(b.size() + 1);
    std::iota(row.begin(), row.end(), 0);
    for (const char letter : a) {
        std::size_t diagonal = row[0]++;
        for (std::size_t i = 1; i < row.size(); ++i) {
            const std::size_t best = std::min({row[i] + 1, row[i - 1] + 1, diagonal + (letter == b[i - 1] ? 0 : 1)});
            diagonal = std::exchange(row[i], best);
        }
    }
    return row.back();
}

std::vector<const CLI::App*> subcommands_of(const CLI::App& command) {
    return command.get_subcommands([](const CLI::App* one) { return !one->get_name().empty(); });
}

}  // namespace

std::optional<std::string> unknown_subcommand(const CLI::App& root) {
    const CLI::App* command = &root;
    std::string path = root.get_name();
    while (!command->get_subcommands().empty()) {
        command = command->get_subcommands().back();
        path += " " + command->get_name();
    }
    const std::vector<std::string> words = command->remaining();
    if (subcommands_of(*command).empty() || words.empty() || words.front().starts_with('-')) return std::nullopt;

    std::string word = words.front().substr(0, longest_word);
    std::ranges::replace_if(
        word, [](unsigned char c) { return std::isprint(c) == 0; }, '?');
    const std::string lower = CLI::detail::to_lower(word);
    std::string hint = "Run `" + path + " --help` for the list.";
    std::size_t best = std::min<std::size_t>(3, word.size());
    const auto consider = [&](const std::string& name, const std::string& prefix) {
        const std::size_t distance = lower.size() > 2 && name.starts_with(lower) ? 0 : edit_distance(lower, name);
        if (distance >= best) return;
        best = distance;
        hint = "Did you mean `" + prefix + " " + name + "`?";
    };
    for (const CLI::App* one : subcommands_of(*command)) consider(one->get_name(), path);
    for (const CLI::App* one : subcommands_of(*command))
        for (const CLI::App* inner : subcommands_of(*one)) consider(inner->get_name(), path + " " + one->get_name());
    return "unknown subcommand '" + word + "'. " + hint;
}

}  // namespace nebis::app
