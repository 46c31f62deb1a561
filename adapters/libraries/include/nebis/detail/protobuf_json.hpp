// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/codec.hpp"

#include <boost/json/monotonic_resource.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>
#include <google/protobuf/unknown_field_set.h>

#include <array>
#include <cmath>
#include <map>
#include <memory>
#include <vector>

namespace nebis::detail::protobuf {

namespace json = boost::json;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

/// Each level of `Any` copies its content, so deeper ones are compared by their bytes.
inline constexpr int max_any_depth = 8;

inline void write_message(json::object& out, const Message& message, int any_depth);

inline void write_real(json::value& out, double number) {
    if (std::isfinite(number))
        out = number;
    else
        out = std::isnan(number) ? "NaN" : number > 0 ? "Infinity" : "-Infinity";
}

/// Writes a singular field, or element `i` of a repeated one.
inline void write_value(json::value& out, const Message& in, const FieldDescriptor* field, int i, int any_depth) {
    const auto& r = *in.GetReflection();
    const bool many = field->is_repeated();
    switch (field->cpp_type()) {
        case FieldDescriptor::CPPTYPE_INT32:
            out = many ? r.GetRepeatedInt32(in, field, i) : r.GetInt32(in, field);
            break;
        case FieldDescriptor::CPPTYPE_INT64:
            out = many ? r.GetRepeatedInt64(in, field, i) : r.GetInt64(in, field);
            break;
        case FieldDescriptor::CPPTYPE_UINT32:
            out = many ? r.GetRepeatedUInt32(in, field, i) : r.GetUInt32(in, field);
            break;
        case FieldDescriptor::CPPTYPE_UINT64:
            out = many ? r.GetRepeatedUInt64(in, field, i) : r.GetUInt64(in, field);
            break;
        case FieldDescriptor::CPPTYPE_BOOL: out = many ? r.GetRepeatedBool(in, field, i) : r.GetBool(in, field); break;
        case FieldDescriptor::CPPTYPE_ENUM:
            out = many ? r.GetRepeatedEnumValue(in, field, i) : r.GetEnumValue(in, field);
            break;
        case FieldDescriptor::CPPTYPE_DOUBLE:
            write_real(out, many ? r.GetRepeatedDouble(in, field, i) : r.GetDouble(in, field));
            break;
        case FieldDescriptor::CPPTYPE_FLOAT:
            write_real(out, many ? r.GetRepeatedFloat(in, field, i) : r.GetFloat(in, field));
            break;
        case FieldDescriptor::CPPTYPE_STRING: {
            std::string scratch;
            const std::string& text =
                many ? r.GetRepeatedStringReference(in, field, i, &scratch) : r.GetStringReference(in, field, &scratch);
            if (field->type() == FieldDescriptor::TYPE_BYTES)
                out = to_base64url(text);
            else
                out = text;
            break;
        }
        case FieldDescriptor::CPPTYPE_MESSAGE:
            write_message(out.emplace_object(), many ? r.GetRepeatedMessage(in, field, i) : r.GetMessage(in, field),
                          any_depth);
            break;
    }
}

/// Sorted, so that the text is the same even where the engine compares bytes.
inline void write_map(json::object& out, const Message& message, const FieldDescriptor* field, int any_depth) {
    const auto& reflection = *message.GetReflection();
    std::map<std::string, const Message*> entries;
    for (int i = 0; i < reflection.FieldSize(message, field); ++i) {
        const Message& entry = reflection.GetRepeatedMessage(message, field, i);
        json::value key(out.storage());
        write_value(key, entry, field->message_type()->map_key(), 0, any_depth);
        entries[key.is_string() ? std::string(key.get_string()) : json::serialize(key)] = &entry;
    }
    for (const auto& [key, entry] : entries)
        write_value(out[key], *entry, field->message_type()->map_value(), 0, any_depth);
}

/// Returns false if the content cannot be unpacked.
inline bool write_any(json::object& out, const Message& any, int any_depth) {
    const auto& reflection = *any.GetReflection();
    const auto* descriptor = any.GetDescriptor();
    const std::string url = reflection.GetString(any, descriptor->FindFieldByName("type_url"));
    const std::string type = url.substr(url.rfind('/') + 1);
    const auto* packed = descriptor->file()->pool()->FindMessageTypeByName(type);
    const Message* prototype = packed ? reflection.GetMessageFactory()->GetPrototype(packed) : nullptr;
    if (prototype == nullptr) return false;
    const std::unique_ptr<Message> content(prototype->New());
    if (!content->ParsePartialFromString(reflection.GetString(any, descriptor->FindFieldByName("value")))) return false;
    out["@type"] = type;
    write_message(out["value"].emplace_object(), *content, any_depth + 1);
    return true;
}

inline void write_message(json::object& out, const Message& message, int any_depth) {
    const bool is_any = message.GetDescriptor()->well_known_type() == google::protobuf::Descriptor::WELLKNOWNTYPE_ANY;
    if (is_any && any_depth < max_any_depth && write_any(out, message, any_depth)) return;

    const auto& reflection = *message.GetReflection();
    std::vector<const FieldDescriptor*> fields;
    reflection.ListFields(message, &fields);
    for (const FieldDescriptor* field : fields) {
        json::value& member =
            field->is_extension() ? out['[' + std::string(field->full_name()) + ']'] : out[field->name()];
        if (field->is_map()) {
            write_map(member.emplace_object(), message, field, any_depth);
        } else if (field->is_repeated()) {
            json::array& elements = member.emplace_array();
            for (int i = 0; i < reflection.FieldSize(message, field); ++i)
                write_value(elements.emplace_back(nullptr), message, field, i, any_depth);
        } else {
            write_value(member, message, field, 0, any_depth);
        }
    }
    if (const auto& unknown = reflection.GetUnknownFields(message); !unknown.empty()) {
        std::string bytes;
        unknown.SerializeToString(&bytes);
        out["@unknown"] = to_base64url(bytes);
    }
}

/// Writes the fields that are set as a JSON object, which the engine hashes and key rules read. Stored hashes depend on
/// this form, so it must not change.
///
/// Members have the names of the .proto file. Enums are numbers, bytes are base64url, and maps are objects. An `Any` is
/// unpacked if its type is linked in. Unknown fields are bytes under "@unknown". Protobuf's own JSON printer does not
/// serve here: it drops unknown fields and fails on an `Any` of an unknown type.
inline std::string fields_as_json(const Message& message) {
    std::array<unsigned char, 2048> buffer;
    json::monotonic_resource memory(buffer.data(), buffer.size());
    json::object root(&memory);
    write_message(root, message, 0);
    return json::serialize(root);
}

}  // namespace nebis::detail::protobuf
