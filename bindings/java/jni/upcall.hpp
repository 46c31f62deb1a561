// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "packing.hpp"

#include <optional>

namespace nebis::jni {

/// Returns this thread's environment, or null if the JVM is ending. A thread of the engine is attached as a daemon, and
/// stays attached until it ends.
JNIEnv* attached_env(JavaVM* vm) noexcept;

/// Calls an io.nebis.jni.Host, NativeAbandonedCallback or NativeValueCheck. Its method is looked up in advance, because
/// engine threads have no class loader.
/// **Threads**: safe.
class Upcall {
public:
    Upcall(JNIEnv* env, jobject host);
    ~Upcall();
    Upcall(const Upcall&) = delete;
    Upcall& operator=(const Upcall&) = delete;

    /// Empty if Java threw or the JVM is ending. The function may have had its effect nevertheless.
    std::optional<Reader> call(int function, const Writer& arguments) const noexcept;

private:
    JavaVM* vm_ = nullptr;
    jobject host_ = nullptr;
    jmethodID method_ = nullptr;
};

}  // namespace nebis::jni
