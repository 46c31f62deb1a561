// SPDX-License-Identifier: Apache-2.0
#include "settings.hpp"

#include <algorithm>
#include <array>
#include <stdexcept>
#include <utility>

namespace nebis::sim {
namespace {

using config::Kind;

/// What a run can bear of a range; a default beyond that isn't left to itself either.
struct Narrowed {
    std::string_view path;
    std::int64_t least, most;
    std::string_view why;
};
constexpr std::array narrowed{
    Narrowed{"quota.window-millis", 1000, 2000, "who is refused must get an answer before the run ends"},
    Narrowed{"limits.start-timeout-millis", 100, 10'000, "a start whose question was lost waits as long"},
};

std::span<const std::string_view> words_of(const config::Row& row) {
    static constexpr std::array<std::string_view, 2> flags{"false", "true"};
    return row.kind == Kind::flag ? std::span<const std::string_view>(flags) : row.choices;
}

bool is_number(Kind kind) { return kind == Kind::count || kind == Kind::bytes || kind == Kind::millis; }
bool has_words(Kind kind) { return kind == Kind::flag || kind == Kind::choice; }

std::vector<std::int64_t> choices_of(const config::Row& row) {
    if (const auto at = std::ranges::find(narrowed, row.path, &Narrowed::path); at != narrowed.end())
        return {at->most, at->least, at->least + 1};
    std::vector<std::int64_t> all{row.min, row.min + 1, row.max};
    if (has_words(row.kind)) {
        all.clear();
        for (std::size_t i = 0; i < words_of(row).size(); ++i) all.push_back(static_cast<std::int64_t>(i));
    }
    config::Settings defaults;
    const config::Value usual = config::value_of(row, {defaults, defaults.defaults, {}});
    std::erase_if(all, [&](std::int64_t one) { return usual == config::Value(spelled(row, one)); });
    all.insert(all.begin(), unwritten);
    return all;
}

const DrawnSetting* find(std::string_view path) {
    const auto all = drawn_settings();
    const auto at = std::ranges::find(all, path, [](const DrawnSetting& one) { return one.row->path; });
    return at == all.end() ? nullptr : &*at;
}

}  // namespace

std::span<const LeftAlone> settings_left_alone() {
    static const std::vector<LeftAlone> all{
        {{"enabled", "enforcement"}, "what runs unprotected on purpose can't be judged"},
        {{"profile"}, "a set of defaults: each of them is drawn by itself"},
        {{"mode", "claim", "on-unknown", "outcome-resolver", "transaction-hooks"},
         "the workload says it in its policy"},
        {{"key-expression", "key-from-header", "key-from-token", "key-fields", "key-generator", "key-rule",
          "accept-key-rule", "key-required", "strict-key-header", "token."},
         "every request here has one good key in its header"},
        {{"service", "previous-service", "previous-names"}, "a run has one service, and nothing is renamed"},
        {{"scope", "scope-header", "caller-required"}, "the callers have no names"},
        {{"noise", "default-noise", "hash-headers", "raw-bodies", "redact", "redactor", "max-request-bytes"},
         "requests hold an id and nothing else"},
        {{"business-fields."}, "they decide nothing, and nobody lists the records"},
        {{"retryable-exceptions", "final-exceptions", "unknown-exceptions", "exception-classifier"},
         "handlers throw the types of Nebis, which no list changes, and one for `unlisted`"},
        {{"failure-expression"}, "only the Spring starter acts on it"},
        {{"response-producer"}, "it dresses a refusal that is judged as such"},
        {{"record-expire-hours", "unknown-retention-hours"}, "the same in milliseconds is drawn"},
        {{"longest-retry-millis"}, "it is compared at the start and changes nothing"},
        {{"max-spilled-bytes", "spill."}, "real files are outside the simulation"},
        {{"datasource-name", "table-name", "shards", "lock-name", "datasources.", "lock.", "locks.", "key-prefix"},
         "there is one store and one lock service, given in code"},
        {{"scheduler-enabled"}, "without upkeep nobody recovers the dead"},
        {{"scheduler-cron", "scheduler-time-zone"}, "clean-up comes every 5 s, or no run would see it"},
        {{"instance"}, "each has its own name"},
        {{"lock-renew.renew-interval-millis"}, "it follows the lease: a third, as rarely as it may be"},
        {{"seal."}, "the knob `seals` turns them all: who seals with which key"},
        {{"compare", "corrected-requests"}, "the checker expects a mismatch for a changed request"},
        {{"analysis.", "search."}, "the model store has no admin tables"},
        {{"canary."}, "its requests have no effect and no client, and the checker expects both"},
        {{"http.", "log.", "messages."}, "there is no HTTP, and nobody reads the words"},
    };
    return all;
}

bool is_left_alone(std::string_view path) {
    return std::ranges::any_of(settings_left_alone(), [&](const LeftAlone& group) {
        return std::ranges::any_of(group.paths, [&](std::string_view one) {
            return one == path || (one.ends_with('.') && path.starts_with(one));
        });
    });
}

std::span<const DrawnSetting> drawn_settings() {
    static const std::vector<DrawnSetting> all = [] {
        std::vector<DrawnSetting> drawn;
        for (const config::Row& row : config::table())
            if ((has_words(row.kind) || is_number(row.kind)) && !is_left_alone(row.path) && !has_own_knob(row.path))
                drawn.push_back({&row, choices_of(row)});
        if (drawn.size() > Plan::most_settings) throw std::logic_error("Plan::most_settings is too small");
        return drawn;
    }();
    return all;
}

std::string spelled(const config::Row& row, std::int64_t value) {
    if (value == unwritten) return "default";
    if (!has_words(row.kind)) return std::to_string(value);
    const auto words = words_of(row);
    return value >= 0 && std::cmp_less(value, words.size()) ? std::string(words[static_cast<std::size_t>(value)])
                                                            : std::string();
}

std::optional<std::int64_t> value_of_word(const config::Row& row, std::string_view word) {
    if (word == "default") return unwritten;
    const auto words = words_of(row);
    const auto at = std::ranges::find(words, word);
    if (at == words.end()) return std::nullopt;
    return at - words.begin();
}

std::int64_t number_of(const Plan& plan, std::string_view path) {
    const DrawnSetting* const setting = find(path);
    if (!setting || plan.odd_settings == 0) return unwritten;
    return plan.settings[static_cast<std::size_t>(setting - drawn_settings().data())];
}

bool says(const Plan& plan, std::string_view path, std::string_view word) {
    const DrawnSetting* const setting = find(path);
    return setting && spelled(*setting->row, number_of(plan, path)) == word;
}

std::vector<std::string> written_settings(const Plan& plan, bool changed) {
    std::vector<std::string> all;
    for (const DrawnSetting& setting : drawn_settings()) {
        const std::int64_t value = number_of(plan, setting.row->path);
        if (value == unwritten || (changed && !setting.row->fleet)) continue;
        all.push_back(std::string(setting.row->path) + "=" + spelled(*setting.row, value));
    }
    return all;
}

}  // namespace nebis::sim
