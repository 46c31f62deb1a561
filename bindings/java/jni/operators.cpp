// SPDX-License-Identifier: Apache-2.0
// The native methods of io.nebis.jni.Native for the dashboard and the admin API.

#include "nebis/operators.h"

#include "native.hpp"
#include "upcall.hpp"

#include <cstdio>
#include <memory>

namespace nebis::jni {
namespace {

void check_value(void* context, const nebis_response* response, char* objection, std::size_t size) {
    auto reply = static_cast<const Upcall*>(context)->call(0, Writer().response(*response));
    std::snprintf(objection, size, "%s", reply ? reply->name() : "the application could not check the value");
}

}  // namespace

// NOLINTBEGIN(readability-identifier-naming): JNI prescribes these names
extern "C" {

JNIEXPORT jbyteArray Java_io_nebis_jni_Native_openDashboard(JNIEnv* env, jclass, jlong engine, jboolean on_loopback) {
    return returned_text(
        env, [&](char** text) { return nebis_open_dashboard(from_handle<nebis_engine>(engine), on_loopback, text); });
}

JNIEXPORT jbyteArray Java_io_nebis_jni_Native_dashboardLink(JNIEnv* env, jclass, jlong engine, jbyteArray packed) {
    return returned_text(env, [&](char** text) {
        Reader in(env, packed);
        return nebis_dashboard_link(from_handle<nebis_engine>(engine), in.name(), text);
    });
}

JNIEXPORT jbyteArray Java_io_nebis_jni_Native_serveDashboard(JNIEnv* env, jclass, jlong engine, jbyteArray packed) {
    return guarded(env, [&]() -> jbyteArray {
        Reader in(env, packed);
        nebis_request request{};
        request.size = sizeof request;
        for (nebis_bytes* part : {&request.method, &request.path, &request.body}) *part = in.bytes();
        const auto& headers = in.headers();
        request.headers = headers.data();
        request.header_count = headers.size();
        const nebis_response* response = nullptr;
        if (!check(env, nebis_serve_dashboard(from_handle<nebis_engine>(engine), &request, in.name(), &response)))
            return nullptr;
        const std::unique_ptr<const nebis_response, void (*)(const nebis_response*)> owned(
            response, nebis_free_dashboard_response);
        return Writer().response(*response).array(env);
    });
}

JNIEXPORT jbyteArray Java_io_nebis_jni_Native_callAdminApi(JNIEnv* env, jclass, jlong engine, jbyteArray packed,
                                                           jbyteArray packed_result) {
    return returned_text(env, [&](char** text) {
        Reader in(env, packed), result_in(env, packed_result);
        const char* const path = in.name();
        const nebis_bytes json = in.bytes();
        const nebis_result result = packed_result != nullptr ? read_result(result_in) : nebis_result{};
        return nebis_call_admin_api(from_handle<nebis_engine>(engine), path, json, in.name(),
                                    packed_result != nullptr ? &result : nullptr, text);
    });
}

JNIEXPORT jlong Java_io_nebis_jni_Native_declareValues(JNIEnv* env, jclass, jlong operation, jboolean has_value,
                                                       jobject value_check) {
    return guarded(env, [&]() -> jlong {
        auto upcall = std::make_unique<Upcall>(env, value_check);
        const nebis_value_form form = has_value == JNI_TRUE ? NEBIS_JSON_VALUE : NEBIS_NO_VALUE;
        if (!check(env, nebis_declare_values(from_handle<nebis_operation>(operation), form, check_value, upcall.get())))
            return 0;
        return reinterpret_cast<jlong>(upcall.release());
    });
}

JNIEXPORT void Java_io_nebis_jni_Native_describeValues(JNIEnv* env, jclass, jlong operation, jbyteArray packed,
                                                       jboolean has_status) {
    guarded(env, [&] {
        Reader in(env, packed);
        check(env, nebis_describe_values(from_handle<nebis_operation>(operation), in.name(), has_status));
    });
}

JNIEXPORT jboolean Java_io_nebis_jni_Native_isHeld(JNIEnv* env, jclass, jlong operation, jbyteArray packed) {
    return guarded(env, [&]() -> jboolean {
        Reader in(env, packed);
        ReceivedForms received{};
        const nebis_request request = read_request(in, received);
        int held = 0;
        check(env, nebis_is_held(from_handle<nebis_operation>(operation), &request, &held));
        return held != 0 ? JNI_TRUE : JNI_FALSE;
    });
}

JNIEXPORT jbyteArray Java_io_nebis_jni_Native_listSources(JNIEnv* env, jclass, jlong engine) {
    return returned_text(env, [&](char** text) { return nebis_list_sources(from_handle<nebis_engine>(engine), text); });
}

JNIEXPORT void Java_io_nebis_jni_Native_noteSources(JNIEnv* env, jclass, jlong engine, jbyteArray packed) {
    guarded(env, [&] {
        Reader in(env, packed);
        check(env, nebis_note_sources(from_handle<nebis_engine>(engine), in.names()));
    });
}

JNIEXPORT void Java_io_nebis_jni_Native_checkRenamed(JNIEnv* env, jclass, jlong operation, jbyteArray packed) {
    guarded(env, [&] {
        Reader in(env, packed);
        check(env, nebis_check_renamed(from_handle<nebis_operation>(operation), in.names()));
    });
}

JNIEXPORT void Java_io_nebis_jni_Native_declareTraits(JNIEnv* env, jclass, jlong operation, jint traits) {
    guarded(env, [&] {
        check(env, nebis_declare_traits(from_handle<nebis_operation>(operation), static_cast<std::uint64_t>(traits)));
    });
}

}  // extern "C"
// NOLINTEND(readability-identifier-naming)

}  // namespace nebis::jni
