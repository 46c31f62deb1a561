// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/library.hpp"

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

/// Builds and reads BSON with libbson.
namespace nebis::mongodb {

struct Binary {
    std::string_view bytes;
};
/// Any bytes as a string with one character (U+0000 to U+00FF) for each. Unlike binary values, these sort as bytes.
struct ByteText {
    std::string_view bytes;
};
struct Date {
    std::int64_t millis;
};

/// A document or an array in memory that another object owns. A missing field, or one of another type, reads as empty
/// or 0.
class View {
public:
    View() = default;
    explicit View(std::string_view bytes) : bytes_(bytes) {}

    std::string_view bytes() const noexcept { return bytes_; }
    bool has(const char* key) const { return type(key) != BSON_TYPE_EOD; }
    bson_type_t type(const char* key) const { return value(key).value_type; }
    std::int64_t number(const char* key) const;    ///< also reads a date or a boolean
    std::string_view text(const char* key) const;  ///< a string or a binary value
    std::string byte_text(const char* key) const;
    View child(const char* key) const;
    std::vector<View> children() const;

    bson_value_t value(const char* key) const;

private:
    std::string_view bytes_;
};

struct ArrayView {
    View items;
};
/// Does not own its content.
using Value = std::variant<bool, std::int64_t, std::string_view, Binary, ByteText, Date, View, ArrayView>;

struct Field {
    std::string_view key;
    Value value;
};

class Doc {
public:
    Doc() : Doc(lib().bson_new()) {}
    Doc(std::initializer_list<Field> fields);
    static Doc copy_of(View view);
    /// For constants in the program. **Errors**: throws std::invalid_argument.
    static Doc from_json(const std::string& json);

    void add(std::string_view key, const Value& value);
    void add_from(View other, const char* its_key, const char* key);
    bson_t* get() const noexcept { return bson_.get(); }
    View view() const;
    operator Value() const { return view(); }  // NOLINT: implicit, so that documents nest

private:
    explicit Doc(bson_t* owned) : bson_(owned, lib().bson_destroy) {}

    Owned<_bson_t> bson_;  // the alias bson_t has an attribute that a template cannot take
};

class Array {
public:
    Array() = default;
    Array(std::initializer_list<Value> items) {
        for (const Value& item : items) add(item);
    }

    void add(const Value& item) { items_.add(std::to_string(size_++), item); }
    operator Value() const { return ArrayView{items_.view()}; }  // NOLINT: implicit, so that documents nest

private:
    Doc items_;
    std::size_t size_ = 0;
};

View view_of(const bson_t& bson);

/// BSON has no unsigned integers.
inline std::int64_t int64(std::uint64_t number) { return static_cast<std::int64_t>(number); }

}  // namespace nebis::mongodb
