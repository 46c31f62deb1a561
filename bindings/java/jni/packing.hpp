// SPDX-License-Identifier: Apache-2.0
#pragma once

// The format in which structures cross JNI. io.nebis.jni.Packer describes it and is its only writer.

#include "nebis/nebis.h"

#include <jni.h>

#include <cstdint>
#include <cstring>
#include <stdexcept>
#include <string>
#include <vector>

namespace nebis::jni {

/// Reads a copy of a Java array. What it returns points into the reader.
class Reader {
public:
    Reader(JNIEnv* env, jbyteArray array) {
        if (array == nullptr) return;
        const jsize size = env->GetArrayLength(array);
        data_.resize(static_cast<std::size_t>(size));
        env->GetByteArrayRegion(array, 0, size, reinterpret_cast<jbyte*>(data_.data()));
    }

    std::int64_t number() {
        std::int64_t value = 0;
        std::memcpy(&value, take(sizeof value), sizeof value);
        return value;
    }

    nebis_bytes bytes() {
        const auto size = static_cast<std::size_t>(number());
        const char* data = take(size);
        take(1);
        return {data, size};
    }

    const char* name() { return bytes().data; }

    const char* name_or_null() {
        const nebis_bytes text = bytes();
        return text.size == 0 ? nullptr : text.data;
    }

    /// Null if the request has no message.
    const nebis_message* message() {
        if (number() == 0) return nullptr;
        message_.size = sizeof message_;
        message_.broker = static_cast<nebis_broker>(number());
        for (nebis_bytes* part : {&message_.id, &message_.topic, &message_.routing, &message_.type, &message_.body,
                                  &message_.position, &message_.partition, &message_.origin})
            *part = bytes();
        message_.offset = number();
        message_.timestamp = number();
        message_.headers = read_pairs(message_headers_).data();
        message_.header_count = message_headers_.size();
        message_.flags = static_cast<std::uint64_t>(number());
        return &message_;
    }

    /// Null if the request has no sender.
    const nebis_sender* sender() {
        if (number() == 0) return nullptr;
        sender_.size = sizeof sender_;
        sender_.headers = read_pairs(sender_headers_).data();
        sender_.header_count = sender_headers_.size();
        for (nebis_bytes* part : {&sender_.query, &sender_.address, &sender_.session}) *part = bytes();
        for (nebis_bytes* part : {&sender_.principal, &sender_.tenant})
            if (number() != 0) *part = bytes();
        sender_.flags = static_cast<std::uint64_t>(number());
        return &sender_;
    }

    /// A null-terminated list. A structure has at most one.
    const char* const* names() {
        const std::int64_t count = number();
        if (count == 0) return &no_name_;
        for (std::int64_t i = 0; i < count; ++i) names_.push_back(name());
        names_.push_back(nullptr);
        return names_.data();
    }

    /// A structure has at most one list of headers.
    const std::vector<nebis_header>& headers() { return read_pairs(headers_); }
    const std::vector<nebis_header>& fields() { return read_pairs(fields_); }

private:
    const std::vector<nebis_header>& read_pairs(std::vector<nebis_header>& pairs) {
        for (std::int64_t left = number(); left > 0; --left) pairs.push_back({bytes(), bytes()});
        return pairs;
    }

    const char* take(std::size_t size) {
        if (size > data_.size() - at_) throw std::length_error("the jar and libnebis_jni.so are of different releases");
        at_ += size;
        return data_.data() + at_ - size;
    }

    std::string data_;
    std::size_t at_ = 0;
    std::vector<const char*> names_;
    std::vector<nebis_header> headers_, fields_;
    const char* no_name_ = nullptr;
    nebis_message message_{};
    std::vector<nebis_header> message_headers_;
    nebis_sender sender_{};
    std::vector<nebis_header> sender_headers_;
};

/// Returns null, with an OutOfMemoryError pending, if the array cannot be allocated.
inline jbyteArray to_array(JNIEnv* env, const char* data, std::size_t size) {
    if (size > INT32_MAX) throw std::length_error("a value is too large for a Java array");
    const auto length = static_cast<jsize>(size);
    jbyteArray array = env->NewByteArray(length);
    if (array != nullptr) env->SetByteArrayRegion(array, 0, length, reinterpret_cast<const jbyte*>(data));
    return array;
}

inline jbyteArray to_array(JNIEnv* env, const char* text) { return to_array(env, text, std::strlen(text)); }

class Writer {
public:
    Writer() { data_.reserve(512); }

    Writer& number(std::int64_t value) {
        data_.append(reinterpret_cast<const char*>(&value), sizeof value);
        return *this;
    }

    Writer& bytes(nebis_bytes value) {
        number(static_cast<std::int64_t>(value.size));
        if (value.size != 0) data_.append(value.data, value.size);
        data_.push_back('\0');
        return *this;
    }

    Writer& response(const nebis_response& value) {
        number(value.status).number(static_cast<std::int64_t>(value.header_count));
        for (std::size_t i = 0; i < value.header_count; ++i) bytes(value.headers[i].name).bytes(value.headers[i].value);
        return bytes(value.body);
    }

    Writer& statement(const nebis_statement& value) {
        bytes(value.text).number(static_cast<std::int64_t>(value.parameter_count));
        for (std::size_t i = 0; i < value.parameter_count; ++i) {
            const nebis_parameter& parameter = value.parameters[i];
            number(parameter.type);
            if (parameter.type == NEBIS_INTEGER) number(parameter.integer);
            if (parameter.type == NEBIS_TEXT || parameter.type == NEBIS_BYTES) bytes(parameter.bytes);
        }
        return number(value.timeout_seconds);
    }

    jbyteArray array(JNIEnv* env) const { return to_array(env, data_.data(), data_.size()); }

private:
    std::string data_;
};

}  // namespace nebis::jni
