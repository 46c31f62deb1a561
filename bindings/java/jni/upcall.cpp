// SPDX-License-Identifier: Apache-2.0
#include "upcall.hpp"

#ifdef _WIN32
#include <windows.h>
#else
#include <pthread.h>
#endif

namespace nebis::jni {
namespace {

void detach_thread(void* vm) {
    if (vm != nullptr) static_cast<JavaVM*>(vm)->DetachCurrentThread();
}

/// A `thread_local` object would be destroyed under the loader lock on Windows, and elsewhere possibly before another
/// one whose destructor still calls Java.
void detach_at_thread_exit(JavaVM* vm) {
#ifdef _WIN32
    static const DWORD slot = FlsAlloc(detach_thread);
    FlsSetValue(slot, vm);
#else
    static pthread_key_t key;
    static const bool created = pthread_key_create(&key, detach_thread) == 0;
    if (created) pthread_setspecific(key, vm);
#endif
}

}  // namespace

JNIEnv* attached_env(JavaVM* vm) noexcept {
    void* env = nullptr;
    if (vm->GetEnv(&env, JNI_VERSION_1_8) != JNI_OK) {
        char name[] = "nebis-engine";
        JavaVMAttachArgs arguments{JNI_VERSION_1_8, name, nullptr};
        if (vm->AttachCurrentThreadAsDaemon(&env, &arguments) != JNI_OK) return nullptr;
        detach_at_thread_exit(vm);
    }
    return static_cast<JNIEnv*>(env);
}

Upcall::Upcall(JNIEnv* env, jobject host) {
    jclass type = env->GetObjectClass(host);
    method_ = env->GetMethodID(type, "call", "(I[B)[B");
    env->DeleteLocalRef(type);
    if (method_ != nullptr && env->GetJavaVM(&vm_) == JNI_OK) host_ = env->NewGlobalRef(host);
    if (host_ == nullptr) throw std::runtime_error("the application's connections could not be registered");
}

Upcall::~Upcall() {
    if (JNIEnv* env = attached_env(vm_)) env->DeleteGlobalRef(host_);
}

std::optional<Reader> Upcall::call(int function, const Writer& arguments) const noexcept {
    std::optional<Reader> reply;
    JNIEnv* env = attached_env(vm_);
    if (env == nullptr || env->ExceptionCheck() == JNI_TRUE) return reply;
    if (env->PushLocalFrame(2) == JNI_OK) {
        try {
            jbyteArray packed = arguments.array(env);
            jobject result =
                packed ? env->CallObjectMethod(host_, method_, static_cast<jint>(function), packed) : nullptr;
            if (env->ExceptionCheck() == JNI_FALSE) reply.emplace(env, static_cast<jbyteArray>(result));
        } catch (const std::exception&) {
            reply.reset();
        }
        env->PopLocalFrame(nullptr);
    }
    env->ExceptionClear();
    return reply;
}

}  // namespace nebis::jni
