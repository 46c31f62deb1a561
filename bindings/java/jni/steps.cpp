// SPDX-License-Identifier: Apache-2.0
// The native methods of io.nebis.jni.Native for steps and abandoned requests.

#include "native.hpp"
#include "upcall.hpp"

#include <memory>

namespace nebis::jni {
namespace {

Writer pack_abandoned(const nebis_abandoned& abandoned, nebis_call* call) {
    const nebis_request& request = *abandoned.request;
    Writer out;
    out.number(reinterpret_cast<jlong>(call)).bytes(request.principal).bytes(request.tenant);
    out.bytes(request.saved_arguments).number(abandoned.age_millis).number(abandoned.can_resume);
    out.number(static_cast<std::int64_t>(abandoned.step_count));
    for (std::size_t i = 0; i < abandoned.step_count; ++i) {
        const nebis_step_state& step = *abandoned.steps[i];
        out.bytes(step.name).bytes(step.item).number(step.certainty).response(step.response).number(step.not_stored);
    }
    return out;
}

/// Java frees the call if it returns normally.
void ask_about_abandoned(void* context, const nebis_abandoned* abandoned, nebis_call* call) {
    try {
        if (!static_cast<const Upcall*>(context)->call(0, pack_abandoned(*abandoned, call))) nebis_free_call(call);
    } catch (const std::exception&) {
        nebis_free_call(call);
    }
}

}  // namespace

// NOLINTBEGIN(readability-identifier-naming): JNI prescribes these names
extern "C" {

JNIEXPORT void Java_io_nebis_jni_Native_reportStep(JNIEnv* env, jclass, jlong call, jint step, jint report) {
    guarded(env, [&] {
        check(env, nebis_report_step(from_handle<nebis_call>(call), static_cast<std::uint32_t>(step),
                                     static_cast<nebis_step_report>(report)));
    });
}

JNIEXPORT jboolean Java_io_nebis_jni_Native_hasStepEffects(JNIEnv*, jclass, jlong call) {
    return nebis_has_step_effects(from_handle<nebis_call>(call)) != 0 ? JNI_TRUE : JNI_FALSE;
}

JNIEXPORT void Java_io_nebis_jni_Native_repeatTransaction(JNIEnv* env, jclass, jlong call) {
    guarded(env, [&] { check(env, nebis_repeat_transaction(from_handle<nebis_call>(call))); });
}

JNIEXPORT void Java_io_nebis_jni_Native_beginUndo(JNIEnv* env, jclass, jlong call) {
    guarded(env, [&] { check(env, nebis_begin_undo(from_handle<nebis_call>(call))); });
}

JNIEXPORT jlong Java_io_nebis_jni_Native_onAbandoned(JNIEnv* env, jclass, jlong operation, jobject callback) {
    return guarded(env, [&]() -> jlong {
        auto upcall = std::make_unique<Upcall>(env, callback);
        if (!check(env, nebis_on_abandoned(from_handle<nebis_operation>(operation), ask_about_abandoned, upcall.get())))
            return 0;
        return reinterpret_cast<jlong>(upcall.release());
    });
}

JNIEXPORT void Java_io_nebis_jni_Native_pauseAbandoned(JNIEnv* env, jclass, jlong operation, jboolean paused) {
    guarded(env, [&] { check(env, nebis_pause_abandoned(from_handle<nebis_operation>(operation), paused)); });
}

JNIEXPORT void Java_io_nebis_jni_Native_freeCallback(JNIEnv*, jclass, jlong callback) {
    const std::unique_ptr<Upcall> owned(from_handle<Upcall>(callback));
}

}  // extern "C"
// NOLINTEND(readability-identifier-naming)

}  // namespace nebis::jni
