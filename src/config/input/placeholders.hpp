// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/key_table.hpp"

#include <map>
#include <string>
#include <string_view>
#include <variant>

/// `${NAME}` in the values of a configuration file.
namespace nebis::config {

struct Expansion {
    std::string text;
    bool has_placeholder = false;
    bool from_variable = false;  ///< a part of `text` is not in the file
};

/// Expands `${NAME}`, `${NAME:default}` (used if NAME is unset), `${NAME:-default}` (also used if it is empty) and
/// `${NAME:?}` (no default, must not be empty). `$${` is a literal `${`. A name is looked up in `variables`, then in
/// the environment of the process. The value of a variable is not expanded again.
/// **Errors**: a complaint with the offset of the placeholder. It quotes no value and no default.
std::variant<Expansion, Complaint> expand_placeholders(std::string_view text,
                                                       const std::map<std::string, std::string>& variables);

}  // namespace nebis::config
