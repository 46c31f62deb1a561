// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "packing.hpp"

#include <array>
#include <memory>

/// What the files with native methods share.
namespace nebis::jni {

template <class Target>
Target* from_handle(jlong handle) {
    return reinterpret_cast<Target*>(handle);  // NOLINT(performance-no-int-to-ptr): Java keeps handles as numbers
}

/// A JNI function that fails here leaves its own exception pending.
inline void throw_in_java(JNIEnv* env, nebis_status status, const char* code, const char* message) {
    if (env->ExceptionCheck() == JNI_TRUE) return;
    jclass type = env->FindClass("io/nebis/jni/NativeException");
    if (type == nullptr) return;
    jmethodID constructor = env->GetMethodID(type, "<init>", "(I[B[B)V");
    if (constructor == nullptr) return;
    jbyteArray code_bytes = to_array(env, code);
    if (code_bytes == nullptr) return;
    jbyteArray message_bytes = to_array(env, message);
    if (message_bytes == nullptr) return;
    jobject exception = env->NewObject(type, constructor, static_cast<jint>(status), code_bytes, message_bytes);
    if (exception != nullptr) env->Throw(static_cast<jthrowable>(exception));
}

inline bool check(JNIEnv* env, nebis_status status) {
    if (status != NEBIS_OK) throw_in_java(env, status, nebis_last_error_code(), nebis_last_error());
    return status == NEBIS_OK;
}

/// Keeps C++ exceptions from unwinding into the JVM.
template <class Function>
auto guarded(JNIEnv* env, const Function& function) -> decltype(function()) {
    try {
        return function();
    } catch (const std::exception& error) {
        throw_in_java(env, NEBIS_INTERNAL, "", error.what());
        return decltype(function())();
    }
}

/// Calls a function that returns a string through a `char**`.
template <class Function>
jbyteArray returned_text(JNIEnv* env, const Function& function) {
    return guarded(env, [&]() -> jbyteArray {
        char* text = nullptr;
        if (!check(env, function(&text)) || text == nullptr) return nullptr;
        const std::unique_ptr<char, void (*)(char*)> owned(text, nebis_free);
        return to_array(env, text);
    });
}

/// The received form of a request, and the one that it has replaced.
using ReceivedForms = std::array<nebis_request, 2>;

/// The request may point to `received`.
nebis_request read_request(Reader& in, ReceivedForms& received);
nebis_result read_result(Reader& in);

}  // namespace nebis::jni
