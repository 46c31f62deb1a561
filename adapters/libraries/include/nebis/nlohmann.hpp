// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/codec.hpp"

#include <nlohmann/json.hpp>

/// `nlohmann::json` and `ordered_json` as arguments and results. For a type with `to_json` and `from_json`, write
/// `NEBIS_NLOHMANN(shop::Order);` outside any namespace.
namespace nebis::detail {

/// `dump` would write NaN as null, and throw for text that is not UTF-8.
template <class Json>
void write_nlohmann(std::string& out, const Json& json) {
    if (json.is_string()) return write_json(out, json.template get_ref<const std::string&>());
    if (json.is_number_float()) return write_json(out, json.template get<double>());
    if (!json.is_structured()) return void(out += json.dump());
    out += json.is_object() ? '{' : '[';
    for (auto item = json.begin(); item != json.end(); ++item) {
        if (item != json.begin()) out += ',';
        if (json.is_object()) {
            write_json(out, item.key());
            out += ':';
        }
        write_nlohmann(out, *item);
    }
    out += json.is_object() ? '}' : ']';
}

/// Stores JSON text, which operators can read and write. A value that text cannot hold is stored as CBOR.
template <class T, class Json = ::nlohmann::json>
struct Nlohmann {
    static void write(std::string& out, const T& value) { write_nlohmann(out, Json(value)); }

    static std::string encode(const T& value) {
        const Json json = value;
        std::string text = json.dump(-1, ' ', false, Json::error_handler_t::replace);
        if (Json::parse(text) == json) return text;
        std::string bytes(cbor_mark);
        Json::to_cbor(json, bytes);
        return bytes;
    }

    static Result<T> decode(std::string_view bytes) try {
        const Json json = bytes.starts_with(cbor_mark) ? Json::from_cbor(bytes.substr(cbor_mark.size()), true, true,
                                                                         Json::cbor_tag_handler_t::store)
                                                       : Json::parse(bytes);
        return Result<T>(json.template get<T>());
    } catch (const typename Json::exception& error) {
        return Result<T>(Error(ErrorKind::corrupt, "the stored result does not fit its type",
                               "nlohmann/json error " + std::to_string(error.id)));
    }

    static constexpr std::string_view cbor_mark = "\xd9\xd9\xf7";  ///< RFC 8949, section 3.4.6
};

}  // namespace nebis::detail

#define NEBIS_NLOHMANN(...)                                                     \
    template <>                                                                 \
    struct nebis::Codec<__VA_ARGS__> : nebis::detail::Nlohmann<__VA_ARGS__> {}; \
    template <>                                                                 \
    struct nebis::JsonOf<__VA_ARGS__> : nebis::detail::Nlohmann<__VA_ARGS__> {}

NEBIS_NLOHMANN(nlohmann::json);
template <>
struct nebis::Codec<nlohmann::ordered_json> : nebis::detail::Nlohmann<nlohmann::ordered_json, nlohmann::ordered_json> {
};
template <>
struct nebis::JsonOf<nlohmann::ordered_json> : nebis::Codec<nlohmann::ordered_json> {};
