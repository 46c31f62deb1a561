// SPDX-License-Identifier: Apache-2.0
// The native methods for io.nebis.jni.NativeConsumer.

#include "native.hpp"
#include "upcall.hpp"

#include <memory>

namespace nebis::jni {
namespace {

/// A started NativeConsumer. Its methods are looked up in advance, because engine threads have no class loader.
struct JavaConsumer {
    JavaVM* vm = nullptr;
    jobject object = nullptr;
    jmethodID is_running = nullptr, review = nullptr, resend = nullptr;
};

/// Returns 0 if the method returns false or throws.
int call_consumer(void* context, jmethodID JavaConsumer::*method, nebis_review* review = nullptr) {
    const auto& consumer = *static_cast<const JavaConsumer*>(context);
    JNIEnv* env = attached_env(consumer.vm);
    if (env == nullptr) return 0;
    const jvalue argument{.j = reinterpret_cast<jlong>(review)};
    const jboolean result = env->CallBooleanMethodA(consumer.object, consumer.*method, &argument);
    const bool threw = env->ExceptionCheck() == JNI_TRUE;
    env->ExceptionClear();
    return static_cast<int>(!threw && result == JNI_TRUE);
}

}  // namespace

// NOLINTBEGIN(readability-identifier-naming): JNI prescribes these names
extern "C" {

JNIEXPORT jlong Java_io_nebis_jni_Native_registerConsumer(JNIEnv* env, jclass, jlong operation, jbyteArray packed) {
    return guarded(env, [&] {
        Reader in(env, packed);
        const auto broker = static_cast<nebis_broker>(in.number());
        const char* group = in.name();
        const char* dead_letter = in.name();
        const char* origin = in.name_or_null();
        nebis_consumer* consumer = nullptr;
        check(env, nebis_register_consumer(from_handle<nebis_operation>(operation), broker, group, dead_letter,
                                           static_cast<std::uint64_t>(in.number()), &consumer));
        if (origin != nullptr) check(env, nebis_set_consumer_origin(consumer, origin));
        return reinterpret_cast<jlong>(consumer);
    });
}

JNIEXPORT jlong Java_io_nebis_jni_Native_startConsumer(JNIEnv* env, jclass, jlong consumer, jobject object) {
    return guarded(env, [&]() -> jlong {
        auto java = std::make_unique<JavaConsumer>();
        jclass type = env->GetObjectClass(object);
        java->is_running = env->GetMethodID(type, "isRunning", "()Z");
        if (java->is_running != nullptr) java->review = env->GetMethodID(type, "review", "(J)Z");
        if (java->review != nullptr) java->resend = env->GetMethodID(type, "resend", "()Z");
        if (java->resend != nullptr && env->GetJavaVM(&java->vm) == JNI_OK) java->object = env->NewGlobalRef(object);
        if (java->object == nullptr) throw std::bad_alloc();
        const nebis_dead_letters functions{
            sizeof functions, java.get(),
            [](void* context) { return call_consumer(context, &JavaConsumer::is_running); },
            [](void* context, nebis_review* review) { return call_consumer(context, &JavaConsumer::review, review); },
            [](void* context) { call_consumer(context, &JavaConsumer::resend); }};
        if (check(env, nebis_start_consumer(from_handle<nebis_consumer>(consumer), &functions)))
            return reinterpret_cast<jlong>(java.release());
        env->DeleteGlobalRef(java->object);
        return 0;
    });
}

JNIEXPORT void Java_io_nebis_jni_Native_stopConsumer(JNIEnv* env, jclass, jlong consumer, jlong started) {
    const std::unique_ptr<JavaConsumer> java(from_handle<JavaConsumer>(started));
    nebis_stop_consumer(from_handle<nebis_consumer>(consumer));
    env->DeleteGlobalRef(java->object);
}

JNIEXPORT jboolean Java_io_nebis_jni_Native_reviewCopy(JNIEnv* env, jclass, jlong review, jbyteArray packed) {
    return guarded(env, [&]() -> jboolean {
        Reader in(env, packed);
        const auto& headers = in.headers();
        return nebis_review_copy(from_handle<nebis_review>(review), headers.data(), headers.size()) != 0 ? JNI_TRUE
                                                                                                         : JNI_FALSE;
    });
}

JNIEXPORT jlong Java_io_nebis_jni_Native_admit(JNIEnv* env, jclass, jlong consumer, jbyteArray packed) {
    return guarded(env, [&] {
        Reader in(env, packed);
        ReceivedForms received{};
        const nebis_request request = read_request(in, received);
        nebis_delivery* delivery = nullptr;
        check(env, nebis_admit(from_handle<nebis_consumer>(consumer), &request, &delivery));
        return reinterpret_cast<jlong>(delivery);
    });
}

JNIEXPORT void Java_io_nebis_jni_Native_report(JNIEnv* env, jclass, jlong delivery, jbyteArray packed) {
    guarded(env, [&] {
        Reader in(env, packed);
        const auto handling = static_cast<nebis_handling>(in.number());
        const nebis_bytes problem = in.bytes();
        check(env, nebis_report(from_handle<nebis_delivery>(delivery), handling, problem, in.bytes()));
    });
}

JNIEXPORT jbyteArray Java_io_nebis_jni_Native_decision(JNIEnv* env, jclass, jlong delivery) {
    return guarded(env, [&] {
        const nebis_decision& decision = *nebis_get_decision(from_handle<nebis_delivery>(delivery));
        Writer out;
        out.number(decision.action).number(decision.delay_millis);
        return out.response({0, decision.headers, decision.header_count, {}}).array(env);
    });
}

JNIEXPORT void Java_io_nebis_jni_Native_confirmParked(JNIEnv* env, jclass, jlong delivery) {
    guarded(env, [&] { check(env, nebis_confirm_parked(from_handle<nebis_delivery>(delivery))); });
}

JNIEXPORT void Java_io_nebis_jni_Native_freeDelivery(JNIEnv*, jclass, jlong delivery) {
    nebis_free_delivery(from_handle<nebis_delivery>(delivery));
}
}
// NOLINTEND(readability-identifier-naming)

}  // namespace nebis::jni
