// SPDX-License-Identifier: Apache-2.0
#include "parameters.hpp"

#include "base/ascii.hpp"
#include "base/digest.hpp"
#include "rows.hpp"

namespace nebis::plain_sql {
namespace {

/// Surrounds a parameter's index until `bind` replaces it with `?`.
constexpr char parameter_mark = '\x01';

std::string hex_digits(std::string_view bytes) {
    return base::to_hex({reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size()});
}

std::string postgres_type(Value::Kind kind) {
    return kind == Value::Kind::integer ? "int8" : kind == Value::Kind::text ? "text" : "bytea";
}

std::string array_element(const Value& value) {
    if (value.kind == Value::Kind::null) return "NULL";
    if (value.kind == Value::Kind::integer) return std::to_string(value.integer);
    if (value.kind == Value::Kind::bytes) return R"(\\x)" + hex_digits(value.bytes);
    std::string element = "\"";
    for (const char c : value.bytes) {
        if (c == '"' || c == '\\') element += '\\';
        element += c;
    }
    return element + '"';
}

}  // namespace

std::string Parameters::of(const Value& value) {
    if (value.kind == Value::Kind::null) return "NULL";
    if (dialect_.is(Product::postgres)) return parameter(value, postgres_type(value.kind));
    if (value.kind == Value::Kind::integer) return std::to_string(value.integer);
    std::string literal = "X'" + hex_digits(value.bytes) + "'";
    if (value.kind == Value::Kind::bytes) return literal;
    return dialect_.is(Product::h2) ? "UTF8TOSTRING(" + literal + ")" : "_utf8mb4 " + literal;
}

std::string Parameters::bytes(std::string_view value) { return of(bytes_value(value)); }
std::string Parameters::text(std::string_view value) { return of(text_value(value)); }

std::string Parameters::array(const Row& values) {
    std::string elements;
    Value::Kind kind = Value::Kind::bytes;
    for (const Value& value : values) {
        append_item(elements, array_element(value), ",");
        if (value.kind != Value::Kind::null) kind = value.kind;
    }
    return parameter({Value::Kind::text, 0, "{" + elements + "}"}, postgres_type(kind) + "[]");
}

std::string Parameters::parameter(Value value, std::string_view type) {
    values_.push_back(std::move(value));
    return "CAST(" + (parameter_mark + std::to_string(values_.size() - 1)) + parameter_mark + " AS " +
           std::string(type) + ")";
}

SqlStatement Parameters::bind(std::string sql) const {
    if (values_.empty()) return {std::move(sql), {}};
    SqlStatement statement;
    for (std::string_view rest = sql;;) {
        statement.text += base::next_piece(rest, parameter_mark);
        if (rest.empty()) return statement;
        statement.text += '?';
        statement.parameters.push_back(
            values_[*base::parse_number<std::size_t>(base::next_piece(rest, parameter_mark))]);
    }
}

}  // namespace nebis::plain_sql
