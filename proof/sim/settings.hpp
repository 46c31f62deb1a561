// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/key_table.hpp"
#include "knobs.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

/// The settings of the product, as seeds turn them. A new row of the table is drawn without a word here: each of its
/// words, or the ends of its range. Texts and lists can't be, so they need a reason in `settings_left_alone`.
namespace nebis::sim {

/// A setting isn't written, and the product's default holds.
constexpr std::int64_t unwritten = -1;

struct DrawnSetting {
    const config::Row* row = nullptr;
    std::vector<std::int64_t> choices;  ///< numbers, or places of words; `unwritten` first
};
std::span<const DrawnSetting> drawn_settings();

/// What the simulator can't or must not turn.
struct LeftAlone {
    std::vector<std::string_view> paths;  ///< one that ends with a dot stands for its section
    std::string_view why;
};
std::span<const LeftAlone> settings_left_alone();
bool is_left_alone(std::string_view path);

/// True when a knob of the simulator's own turns it (knobs.cpp), in a way that fits its world.
bool has_own_knob(std::string_view path);

/// How the configuration spells a value, and back; `default` for `unwritten`. Empty: there is no such value.
std::string spelled(const config::Row& row, std::int64_t value);
std::optional<std::int64_t> value_of_word(const config::Row& row, std::string_view word);

/// True when the plan writes this word for the setting of that path.
bool says(const Plan& plan, std::string_view path, std::string_view word);
/// The plan's number for the setting; `unwritten` when it has none.
std::int64_t number_of(const Plan& plan, std::string_view path);

/// `path=value` for each setting that the plan writes. `changed`: without those that a rolling change may turn, as if
/// it had taken them back.
std::vector<std::string> written_settings(const Plan& plan, bool changed);

}  // namespace nebis::sim
