// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/detail/protobuf_json.hpp"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

/// Every protobuf message as argument and result. Key expressions use the field names of the .proto file, as for gRPC.
namespace nebis {
namespace detail::protobuf {

inline ListMembers fields_of(const google::protobuf::Descriptor* type) {
    if (type == nullptr || type->extension_range_count() > 0) return nullptr;
    if (type->well_known_type() == google::protobuf::Descriptor::WELLKNOWNTYPE_ANY) return nullptr;
    return [type] {
        std::vector<JsonMember> fields(type->field_count());
        for (int i = 0; i < type->field_count(); ++i) {
            const FieldDescriptor& field = *type->field(i);
            fields[i] = {std::string(field.name()), fields_of(field.is_repeated() ? nullptr : field.message_type())};
        }
        return fields;
    };
}

}  // namespace detail::protobuf

template <class T>
struct JsonOf<T, std::enable_if_t<std::is_convertible_v<T*, const google::protobuf::Message*>>> {
    static void write(std::string& out, const T& message) { out += detail::protobuf::fields_as_json(message); }
    static detail::ListMembers members(std::type_identity<T>) requires requires { T::descriptor(); }
    { return detail::protobuf::fields_of(T::descriptor()); }
};

template <class T>
struct Codec<T, std::enable_if_t<std::is_convertible_v<T*, const google::protobuf::MessageLite*>>> {
    /// Maps are sorted, because a step compares its arguments by these bytes.
    static std::string encode(const T& message) {
        std::string bytes;
        {
            google::protobuf::io::StringOutputStream stream(&bytes);
            google::protobuf::io::CodedOutputStream coded(&stream);
            coded.SetSerializationDeterministic(true);
            if (!message.SerializePartialToCodedStream(&coded)) throw std::length_error("the message is too large");
        }
        return bytes;
    }
    static Result<T> decode(std::string_view bytes) {
        T message;
        if (message.ParsePartialFromArray(bytes.data(), static_cast<int>(bytes.size()))) return message;
        return Error(ErrorKind::corrupt, "the stored result is no message of this type");
    }
};

}  // namespace nebis
