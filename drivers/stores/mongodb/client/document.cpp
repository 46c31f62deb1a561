// SPDX-License-Identifier: Apache-2.0
#include "client/document.hpp"

#include <stdexcept>

namespace nebis::mongodb {
namespace {

/// Never null, which libbson would store as the value null.
const char* chars_of(std::string_view text) { return text.empty() ? "" : text.data(); }
const std::uint8_t* octets_of(std::string_view text) { return reinterpret_cast<const std::uint8_t*>(chars_of(text)); }
std::string_view text_at(const std::uint8_t* data, std::size_t size) {
    return {reinterpret_cast<const char*>(data), size};
}

bool start_iteration(bson_iter_t& at, std::string_view bytes) {
    return lib().bson_iter_init_from_data(&at, octets_of(bytes), bytes.size());
}

View nested(const bson_value_t& found) {
    if (found.value_type != BSON_TYPE_DOCUMENT && found.value_type != BSON_TYPE_ARRAY) return {};
    return View(text_at(found.value.v_doc.data, found.value.v_doc.data_len));
}

struct Appender {
    bson_t* to;
    const char* key;
    int key_size;

    bool operator()(bool flag) const { return lib().bson_append_bool(to, key, key_size, flag); }
    bool operator()(std::int64_t number) const { return lib().bson_append_int64(to, key, key_size, number); }
    bool operator()(Date date) const { return lib().bson_append_date_time(to, key, key_size, date.millis); }
    bool operator()(std::string_view text) const {
        return lib().bson_append_utf8(to, key, key_size, chars_of(text), static_cast<int>(text.size()));
    }
    bool operator()(Binary binary) const {
        return lib().bson_append_binary(to, key, key_size, BSON_SUBTYPE_BINARY, octets_of(binary.bytes),
                                        static_cast<std::uint32_t>(binary.bytes.size()));
    }
    bool operator()(ByteText text) const {
        std::string utf8;
        for (const char c : text.bytes) {
            const auto byte = static_cast<unsigned char>(c);
            if (byte >= 0x80) utf8 += static_cast<char>(0xC0 | byte >> 6);
            utf8 += byte >= 0x80 ? static_cast<char>(byte & 0xBF) : c;
        }
        return (*this)(std::string_view(utf8));
    }
    bool operator()(View document) const { return nest(document, lib().bson_append_document); }
    bool operator()(ArrayView array) const { return nest(array.items, lib().bson_append_array); }

    bool nest(View view, decltype(Library::bson_append_array) append) const {
        bson_t child;
        return lib().bson_init_static(&child, octets_of(view.bytes()), view.bytes().size()) &&
               append(to, key, key_size, &child);
    }
};

}  // namespace

bson_value_t View::value(const char* key) const {
    bson_iter_t at;
    const bson_value_t* const found =
        start_iteration(at, bytes_) && lib().bson_iter_find(&at, key) ? lib().bson_iter_value(&at) : nullptr;
    return found ? *found : bson_value_t{};
}

std::int64_t View::number(const char* key) const {
    const bson_value_t found = value(key);
    switch (found.value_type) {
        case BSON_TYPE_BOOL: return found.value.v_bool ? 1 : 0;
        case BSON_TYPE_INT32: return found.value.v_int32;
        case BSON_TYPE_INT64: return found.value.v_int64;
        case BSON_TYPE_DATE_TIME: return found.value.v_datetime;
        default: return 0;
    }
}

std::string_view View::text(const char* key) const {
    const bson_value_t found = value(key);
    if (found.value_type == BSON_TYPE_UTF8) return {found.value.v_utf8.str, found.value.v_utf8.len};
    if (found.value_type != BSON_TYPE_BINARY) return {};
    return text_at(found.value.v_binary.data, found.value.v_binary.data_len);
}

std::string View::byte_text(const char* key) const {
    const std::string_view utf8 = text(key);
    std::string bytes;
    for (std::size_t i = 0; i < utf8.size(); ++i) {
        const auto first = static_cast<unsigned char>(utf8[i]);
        const bool pair = first >= 0x80 && i + 1 < utf8.size();
        bytes += static_cast<char>(pair ? first << 6 | (utf8[++i] & 0x3F) : first);
    }
    return bytes;
}

View View::child(const char* key) const { return nested(value(key)); }

std::vector<View> View::children() const {
    std::vector<View> all;
    bson_iter_t at;
    if (!start_iteration(at, bytes_)) return all;
    while (lib().bson_iter_next(&at))
        if (const bson_value_t* const found = lib().bson_iter_value(&at)) all.push_back(nested(*found));
    return all;
}

Doc::Doc(std::initializer_list<Field> fields) : Doc() {
    for (const Field& field : fields) add(field.key, field.value);
}

Doc Doc::copy_of(View view) {
    bson_t* const copy = lib().bson_new_from_data(octets_of(view.bytes()), view.bytes().size());
    return copy ? Doc(copy) : Doc();
}

Doc Doc::from_json(const std::string& json) {
    bson_error_t error{};
    bson_t* const parsed = lib().bson_new_from_json(octets_of(json), std::ssize(json), &error);
    if (!parsed) throw std::invalid_argument(error.message);
    return Doc(parsed);
}

void Doc::add(std::string_view key, const Value& value) {
    if (!std::visit(Appender{get(), key.data(), static_cast<int>(key.size())}, value))
        throw std::length_error("a BSON document is too large");
}

void Doc::add_from(View other, const char* its_key, const char* key) {
    const bson_value_t value = other.value(its_key);
    lib().bson_append_value(get(), key, -1, &value);
}

View Doc::view() const { return view_of(*bson_); }

View view_of(const bson_t& bson) { return View(text_at(lib().bson_get_data(&bson), bson.len)); }

}  // namespace nebis::mongodb
