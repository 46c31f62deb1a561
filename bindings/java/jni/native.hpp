// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "packing.hpp"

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

/// The request may point to `received`.
nebis_request read_request(Reader& in, nebis_request& received);

}  // namespace nebis::jni
