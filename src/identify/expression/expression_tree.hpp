// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// The syntax tree of a key expression and its parser.
namespace nebis::identify {

/// A syntax error in a key expression. `offset` counts bytes from 0, so that the caller can compute a line and column.
struct ParseError {
    std::size_t offset = 0;
    std::string message;
    std::string hint;
};

struct Expression {
    enum class Op : std::uint8_t {
        null,
        boolean,
        number,
        string,       // literals: `text`
        variable,     // #text
        property,     // child.text, child['text']
        element,      // child[position]
        join,         // concatenates the children: `+` and format
        conditional,  // children: condition, then, else
        elvis,        // children: value, substitute
        equal,
        not_equal,
        less,
        less_equal,
        greater,
        greater_equal,
        both,
        either,
        negation,
        lower,
        upper,
        trim,
        sha256,
        substring,
        length,
        is_empty,
    };
    Op op = Op::null;
    std::size_t begin = 0;  ///< `begin` and `end` are its range in the source text
    std::size_t end = 0;
    bool null_safe = false;  ///< property, element, methods: returns null if the receiver is null
    std::string text = {};   ///< literal, variable or member name
    std::size_t from = 0;    ///< element: position; substring: first character
    std::size_t to = 0;      ///< substring: one past the last character
    std::vector<Expression> children = {};
};

inline constexpr std::size_t max_expression_bytes = 2048;
inline constexpr std::size_t max_expression_nodes = 256;
inline constexpr std::size_t max_expression_depth = 64;  // of the parser's recursion; parentheses use two levels

/// Returns nothing and sets `error` if `text` is not a valid key expression.
std::optional<Expression> parse_expression(std::string_view text, ParseError& error);

}  // namespace nebis::identify
