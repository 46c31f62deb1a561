// SPDX-License-Identifier: Apache-2.0
// The native methods of io.nebis.jni.Native. The Java classes guarantee that a handle is alive while it is used.

#include "native.hpp"

#include "upcall.hpp"

#include <memory>
#include <utility>

namespace nebis::jni {
namespace {

/// An io.nebis.jni.NativeResolver. Its method is looked up in advance, because engine threads have no class loader.
struct JavaResolver {
    JavaVM* vm = nullptr;
    jobject object = nullptr;
    jmethodID ask = nullptr;
};

// NOLINTBEGIN(performance-no-int-to-ptr): Java keeps handles as numbers
nebis_engine* as_engine(jlong handle) { return reinterpret_cast<nebis_engine*>(handle); }
nebis_operation* as_operation(jlong handle) { return reinterpret_cast<nebis_operation*>(handle); }
nebis_call* as_call(jlong handle) { return reinterpret_cast<nebis_call*>(handle); }
nebis_queue* as_queue(jlong handle) { return reinterpret_cast<nebis_queue*>(handle); }
void* as_context(jlong number) { return reinterpret_cast<void*>(number); }
// NOLINTEND(performance-no-int-to-ptr)

nebis_status timeout_is_ok(nebis_status status) { return status == NEBIS_TIMEOUT ? NEBIS_OK : status; }

}  // namespace

nebis_request read_request(Reader& in, ReceivedForms& received) {
    nebis_request request{};
    request.size = sizeof request;
    request.message = in.message();
    request.sender = in.sender();
    for (nebis_bytes* part :
         {&request.key, &request.method, &request.path, &request.query, &request.content_type, &request.body})
        *part = in.bytes();
    const auto& headers = in.headers();
    request.headers = headers.data();
    request.header_count = headers.size();
    for (nebis_bytes* part : {&request.principal, &request.tenant, &request.request_id}) *part = in.bytes();
    request.arguments = static_cast<int>(in.number());
    request.previous_principal = in.bytes();
    request.previous_tenant = in.bytes();
    request.flags = static_cast<std::uint64_t>(in.number()) | NEBIS_SPRING_KEYS;
    const auto& fields = in.fields();
    request.fields = fields.data();
    request.field_count = fields.size();
    request.parent = as_call(in.number());
    request.item = in.bytes();
    request.step_arguments = in.bytes();
    request.saved_arguments = in.bytes();
    request.previous_key = in.bytes();
    nebis_request* last = &request;
    for (nebis_request& form : received) {
        if (in.number() == 0) break;
        form.size = sizeof form;
        for (nebis_bytes* part : {&form.method, &form.path, &form.query, &form.content_type, &form.body})
            *part = in.bytes();
        form.arguments = static_cast<int>(in.number());
        if ((request.flags & NEBIS_SPRING_EARLIER_CONTENT) != 0) form.previous_key = in.bytes();
        std::exchange(last, &form)->received = &form;
    }
    return request;
}

nebis_result read_result(Reader& in) {
    nebis_result result{};
    result.size = sizeof result;
    result.certainty = static_cast<nebis_certainty>(in.number());
    result.response.status = static_cast<int>(in.number());
    const auto& headers = in.headers();
    result.response.headers = headers.data();
    result.response.header_count = headers.size();
    result.response.body = in.bytes();
    result.not_stored = static_cast<int>(in.number());
    result.exception_types = in.names();
    result.failed_step = static_cast<std::uint64_t>(in.number());
    result.flags = static_cast<std::uint64_t>(in.number());
    return result;
}

namespace {

void ask_java(JNIEnv* env, const JavaResolver& resolver, const nebis_question& question, nebis_resolution* resolution) {
    Writer out;
    out.bytes(question.key).bytes(question.principal).bytes(question.tenant).number(question.timeout_millis);
    out.bytes(question.provider_key);
    const nebis_request* retry = question.request;
    out.response(retry == nullptr ? nebis_response{} : nebis_response{0, retry->headers, retry->header_count, {}});
    jbyteArray packed = out.array(env);
    if (packed == nullptr) return;
    jobject finding = env->CallObjectMethod(resolver.object, resolver.ask, packed);
    if (env->ExceptionCheck() == JNI_TRUE || finding == nullptr) return;
    Reader in(env, static_cast<jbyteArray>(finding));
    const nebis_result result = read_result(in);
    nebis_resolve(resolution, &result);
}

/// Runs on a Java thread or on one of the engine. After any failure, the record stays UNKNOWN.
void resolve(void* context, const nebis_question* question, nebis_resolution* resolution) {
    const auto& resolver = *static_cast<const JavaResolver*>(context);
    JNIEnv* env = attached_env(resolver.vm);
    if (env == nullptr) return;
    constexpr jint max_references = 8;
    if (env->PushLocalFrame(max_references) == JNI_OK) {
        guarded(env, [&] { ask_java(env, resolver, *question, resolution); });
        env->PopLocalFrame(nullptr);
    }
    env->ExceptionClear();
}

}  // namespace

// NOLINTBEGIN(readability-identifier-naming): JNI prescribes these names
extern "C" {

JNIEXPORT jint Java_io_nebis_jni_Native_interfaceVersion(JNIEnv*, jclass) { return 10; }

JNIEXPORT jint Java_io_nebis_jni_Native_apiVersion(JNIEnv*, jclass) { return static_cast<jint>(nebis_api_version()); }

JNIEXPORT jbyteArray Java_io_nebis_jni_Native_version(JNIEnv* env, jclass) {
    return guarded(env, [&] { return to_array(env, nebis_version()); });
}

JNIEXPORT jboolean Java_io_nebis_jni_Native_drain(JNIEnv*, jclass, jlong engine, jlong millis) {
    return nebis_drain(as_engine(engine), millis) == NEBIS_OK ? JNI_TRUE : JNI_FALSE;
}

JNIEXPORT void Java_io_nebis_jni_Native_close(JNIEnv*, jclass, jlong engine) { nebis_close(as_engine(engine)); }

JNIEXPORT jbyteArray Java_io_nebis_jni_Native_metrics(JNIEnv* env, jclass, jlong engine) {
    return returned_text(env, [&](char** text) { return nebis_metrics(as_engine(engine), text); });
}

JNIEXPORT jbyteArray Java_io_nebis_jni_Native_health(JNIEnv* env, jclass, jlong engine) {
    return returned_text(env, [&](char** text) { return nebis_health(as_engine(engine), text); });
}

JNIEXPORT void Java_io_nebis_jni_Native_checkLock(JNIEnv* env, jclass, jlong engine) {
    guarded(env, [&] { check(env, nebis_check_lock(as_engine(engine))); });
}

JNIEXPORT jbyteArray Java_io_nebis_jni_Native_storeLocation(JNIEnv* env, jclass, jlong engine, jbyteArray packed) {
    return returned_text(env, [&](char** text) {
        Reader in(env, packed);
        return nebis_store_location(as_engine(engine), in.name_or_null(), text);
    });
}

JNIEXPORT jbyteArray Java_io_nebis_jni_Native_urlLocation(JNIEnv* env, jclass, jbyteArray packed) {
    return returned_text(env, [&](char** text) {
        Reader in(env, packed);
        const char* url = in.name();
        const char* database = in.name_or_null();
        return nebis_url_location(url, database, in.name_or_null(), text);
    });
}

JNIEXPORT jint Java_io_nebis_jni_Native_httpCertainty(JNIEnv* env, jclass, jbyteArray packed) {
    return guarded(env, [&] {
        Reader in(env, packed);
        const auto status = static_cast<int>(in.number());
        const auto& headers = in.headers();
        const nebis_response response{status, headers.data(), headers.size(), {}};
        return static_cast<jint>(nebis_http_certainty(&response));
    });
}

JNIEXPORT jboolean Java_io_nebis_jni_Native_httpMayReplay(JNIEnv* env, jclass, jbyteArray packed) {
    return guarded(env, [&]() -> jboolean {
        Reader in(env, packed);
        return nebis_http_may_replay(in.bytes()) != 0 ? JNI_TRUE : JNI_FALSE;
    });
}

JNIEXPORT jbyteArray Java_io_nebis_jni_Native_httpProblem(JNIEnv* env, jclass, jbyteArray packed) {
    return guarded(env, [&]() -> jbyteArray {
        Reader in(env, packed);
        const char* type = in.name();
        const nebis_bytes detail = in.bytes();
        const nebis_response* response = nullptr;
        if (!check(env, nebis_http_problem(type, detail, in.number(), &response))) return nullptr;
        const std::unique_ptr<const nebis_response, void (*)(const nebis_response*)> owned(response,
                                                                                           nebis_free_problem);
        return Writer().response(*response).array(env);
    });
}

JNIEXPORT jint Java_io_nebis_jni_Native_redeliveryFor(JNIEnv* env, jclass, jbyteArray packed) {
    return guarded(env, [&] {
        Reader in(env, packed);
        return static_cast<jint>(nebis_redelivery_for(in.bytes()));
    });
}

JNIEXPORT jboolean Java_io_nebis_jni_Native_namesCaller(JNIEnv* env, jclass, jbyteArray packed) {
    return guarded(env, [&] {
        Reader in(env, packed);
        return static_cast<jboolean>(nebis_names_caller(in.bytes()) != 0);
    });
}

JNIEXPORT jint Java_io_nebis_jni_Native_grpcCode(JNIEnv* env, jclass, jbyteArray packed, jint status, jboolean ran) {
    return guarded(env, [&] {
        Reader in(env, packed);
        return static_cast<jint>(nebis_grpc_code(in.bytes(), status, ran));
    });
}

JNIEXPORT jint Java_io_nebis_jni_Native_sqlErrorTraits(JNIEnv* env, jclass, jbyteArray packed, jint mysql_number) {
    return guarded(env, [&] {
        Reader in(env, packed);
        return static_cast<jint>(nebis_sql_error_traits(in.bytes(), mysql_number));
    });
}

JNIEXPORT jboolean Java_io_nebis_jni_Native_isLateRepeat(JNIEnv*, jclass, jlong millis) {
    return static_cast<jboolean>(nebis_is_late_repeat(millis));
}

JNIEXPORT jboolean Java_io_nebis_jni_Native_mayBeUndone(JNIEnv*, jclass, jlong first, jlong series, jlong millis) {
    return static_cast<jboolean>(
        nebis_may_be_undone(static_cast<std::uint64_t>(first), static_cast<std::uint64_t>(series), millis));
}

JNIEXPORT jbyteArray Java_io_nebis_jni_Native_nextLog(JNIEnv* env, jclass, jlong engine, jlong millis) {
    return returned_text(env,
                         [&](char** text) { return timeout_is_ok(nebis_next_log(as_engine(engine), millis, text)); });
}

JNIEXPORT jbyteArray Java_io_nebis_jni_Native_createToken(JNIEnv* env, jclass, jlong engine, jbyteArray packed) {
    return returned_text(env, [&](char** text) {
        Reader in(env, packed);
        const char* operation = in.name();
        const nebis_bytes principal = in.bytes();
        return nebis_create_token(as_engine(engine), operation, principal, in.bytes(), text);
    });
}

JNIEXPORT jbyteArray Java_io_nebis_jni_Native_verifyToken(JNIEnv* env, jclass, jlong engine, jbyteArray packed) {
    return returned_text(env, [&](char** text) {
        Reader in(env, packed);
        const nebis_bytes token = in.bytes();
        const char* operation = in.name();
        const nebis_bytes principal = in.bytes();
        return nebis_verify_token(as_engine(engine), token, operation, principal, in.bytes(), text);
    });
}

JNIEXPORT jbyteArray Java_io_nebis_jni_Native_nextQuestion(JNIEnv* env, jclass, jlong engine, jlong millis) {
    return returned_text(
        env, [&](char** text) { return timeout_is_ok(nebis_next_question(as_engine(engine), millis, text)); });
}

JNIEXPORT jbyteArray Java_io_nebis_jni_Native_nextRecorded(JNIEnv* env, jclass, jlong engine) {
    return returned_text(env, [&](char** text) { return timeout_is_ok(nebis_next_recorded(as_engine(engine), text)); });
}

JNIEXPORT void Java_io_nebis_jni_Native_reply(JNIEnv* env, jclass, jlong engine, jbyteArray packed, jint ending) {
    guarded(env, [&] {
        Reader in(env, packed);
        check(env, nebis_reply(as_engine(engine), in.name(), static_cast<nebis_ending>(ending)));
    });
}

JNIEXPORT jlong Java_io_nebis_jni_Native_register(JNIEnv* env, jclass, jlong engine, jbyteArray packed) {
    return guarded(env, [&] {
        Reader in(env, packed);
        const char* name = in.name();
        nebis_operation* operation = nullptr;
        check(env, nebis_register(as_engine(engine), name, in.names(), &operation));
        return reinterpret_cast<jlong>(operation);
    });
}

JNIEXPORT jbyteArray Java_io_nebis_jni_Native_setting(JNIEnv* env, jclass, jlong operation, jbyteArray packed) {
    return returned_text(env, [&](char** text) {
        Reader in(env, packed);
        return nebis_operation_setting(as_operation(operation), in.name(), text);
    });
}

JNIEXPORT jbyteArray Java_io_nebis_jni_Native_argumentNoise(JNIEnv* env, jclass, jlong operation) {
    return returned_text(env, [&](char** text) { return nebis_argument_noise(as_operation(operation), text); });
}

JNIEXPORT jlong Java_io_nebis_jni_Native_begin(JNIEnv* env, jclass, jlong operation, jbyteArray packed) {
    return guarded(env, [&] {
        Reader in(env, packed);
        ReceivedForms received{};
        const nebis_request request = read_request(in, received);
        nebis_call* call = nullptr;
        check(env, nebis_begin(as_operation(operation), &request, &call));
        return reinterpret_cast<jlong>(call);
    });
}

JNIEXPORT jboolean Java_io_nebis_jni_Native_isRepeat(JNIEnv* env, jclass, jlong operation, jbyteArray packed) {
    return guarded(env, [&]() -> jboolean {
        Reader in(env, packed);
        ReceivedForms received{};
        const nebis_request request = read_request(in, received);
        int repeat = 0;
        check(env, nebis_is_repeat(as_operation(operation), &request, &repeat));
        return repeat != 0 ? JNI_TRUE : JNI_FALSE;
    });
}

JNIEXPORT jbyteArray Java_io_nebis_jni_Native_replayPrepared(JNIEnv* env, jclass, jlong operation, jbyteArray packed) {
    return guarded(env, [&]() -> jbyteArray {
        Reader in(env, packed);
        ReceivedForms received{};
        const nebis_request request = read_request(in, received);
        nebis_call* call = nullptr;
        nebis_bytes transaction{};
        check(env, nebis_replay_prepared(as_operation(operation), &request, &call, &transaction));
        return call != nullptr ? Writer().number(reinterpret_cast<jlong>(call)).bytes(transaction).array(env) : nullptr;
    });
}

JNIEXPORT jlong Java_io_nebis_jni_Native_noteRequest(JNIEnv* env, jclass, jlong operation, jbyteArray packed) {
    return guarded(env, [&] {
        Reader in(env, packed);
        ReceivedForms received{};
        const nebis_request request = read_request(in, received);
        std::uint64_t series = 0;
        check(env, nebis_note_request(as_operation(operation), &request, &series));
        return static_cast<jlong>(series);
    });
}

JNIEXPORT void Java_io_nebis_jni_Native_clearRecords(JNIEnv* env, jclass, jlong operation) {
    guarded(env, [&] { check(env, nebis_clear_records(as_operation(operation))); });
}

JNIEXPORT void Java_io_nebis_jni_Native_setLogin(JNIEnv* env, jclass, jlong engine, jbyteArray packed) {
    guarded(env, [&] {
        Reader in(env, packed);
        const char* section = in.name();
        const char* username = in.name();
        check(env, nebis_set_login(as_engine(engine), section, username, in.name()));
    });
}

JNIEXPORT void Java_io_nebis_jni_Native_registerOrigin(JNIEnv* env, jclass, jlong operation, jbyteArray packed) {
    guarded(env, [&] { check(env, nebis_register_origin(as_operation(operation), Reader(env, packed).name())); });
}

JNIEXPORT void Java_io_nebis_jni_Native_leaveTransaction(JNIEnv* env, jclass, jlong call) {
    guarded(env, [&] { check(env, nebis_leave_transaction(as_call(call))); });
}

JNIEXPORT jbyteArray Java_io_nebis_jni_Native_answer(JNIEnv* env, jclass, jlong call) {
    return guarded(env, [&]() -> jbyteArray {
        const nebis_answer* answer = nebis_get_answer(as_call(call));
        if (answer == nullptr) return nullptr;
        nebis_response only_status{};
        only_status.status = answer->response.status;
        Writer out;
        out.number(answer->outcome).response(answer->outcome == NEBIS_OUTCOME_FRESH ? only_status : answer->response);
        out.number(answer->rejected).bytes(answer->refusal_type).number(answer->not_stored).number(answer->recorded);
        out.number(answer->produced).number(answer->retry_after_millis).bytes(answer->message).bytes(answer->problem);
        out.number(answer->step_id).number(answer->not_executed);
        return out.array(env);
    });
}

JNIEXPORT jbyteArray Java_io_nebis_jni_Native_attempt(JNIEnv* env, jclass, jlong call) {
    return guarded(env, [&]() -> jbyteArray {
        const nebis_attempt* attempt = nebis_get_attempt(as_call(call));
        if (attempt == nullptr) return nullptr;
        Writer out;
        out.bytes(attempt->key).bytes(attempt->trace_id).bytes(attempt->transaction_id);
        return out.number(static_cast<std::int64_t>(attempt->fencing_token)).number(attempt->number).array(env);
    });
}

JNIEXPORT jbyteArray Java_io_nebis_jni_Native_requestId(JNIEnv* env, jclass, jlong call) {
    return guarded(env, [&] {
        const nebis_attempt* attempt = nebis_get_attempt(as_call(call));
        return Writer().bytes(attempt == nullptr ? nebis_bytes{} : attempt->request_id).array(env);
    });
}

JNIEXPORT jbyteArray Java_io_nebis_jni_Native_providerKey(JNIEnv* env, jclass, jlong call) {
    return returned_text(env, [&](char** text) { return nebis_provider_key(as_call(call), text); });
}

JNIEXPORT jboolean Java_io_nebis_jni_Native_holdsLease(JNIEnv*, jclass, jlong call) {
    return nebis_holds_lease(as_call(call)) != 0 ? JNI_TRUE : JNI_FALSE;
}

JNIEXPORT void Java_io_nebis_jni_Native_finish(JNIEnv* env, jclass, jlong call, jbyteArray packed) {
    guarded(env, [&] {
        Reader in(env, packed);
        const nebis_result result = read_result(in);
        check(env, nebis_finish(as_call(call), &result));
    });
}

JNIEXPORT jbyteArray Java_io_nebis_jni_Native_httpResponse(JNIEnv* env, jclass, jlong call) {
    return guarded(env, [&]() -> jbyteArray {
        const nebis_response* response = nullptr;
        if (!check(env, nebis_http_response(as_call(call), &response))) return nullptr;
        return Writer().response(*response).array(env);
    });
}

JNIEXPORT void Java_io_nebis_jni_Native_freeCall(JNIEnv*, jclass, jlong call) { nebis_free_call(as_call(call)); }

JNIEXPORT void Java_io_nebis_jni_Native_joinTransaction(JNIEnv* env, jclass, jlong call, jbyteArray packed) {
    guarded(env, [&] {
        Reader in(env, packed);
        check(env, nebis_join_transaction(as_call(call), in.bytes()));
    });
}

JNIEXPORT jbyteArray Java_io_nebis_jni_Native_claim(JNIEnv* env, jclass, jlong call, jbyteArray packed) {
    return guarded(env, [&]() -> jbyteArray {
        Reader in(env, packed);
        nebis_claim_result result{};
        if (packed != nullptr)
            result = {sizeof result,
                      in.number(),
                      in.number(),
                      in.name_or_null(),
                      static_cast<int>(in.number()),
                      static_cast<int>(in.number())};
        const nebis_statement* statement = nullptr;
        check(env, nebis_claim(as_call(call), packed != nullptr ? &result : nullptr, &statement));
        return statement != nullptr ? Writer().statement(*statement).array(env) : nullptr;
    });
}

JNIEXPORT jbyteArray Java_io_nebis_jni_Native_releaseClaim(JNIEnv* env, jclass, jlong call) {
    return guarded(env, [&]() -> jbyteArray {
        const nebis_statement* statement = nullptr;
        check(env, nebis_release_claim(as_call(call), &statement));
        return statement != nullptr ? Writer().statement(*statement).array(env) : nullptr;
    });
}

JNIEXPORT jbyteArray Java_io_nebis_jni_Native_prepare(JNIEnv* env, jclass, jlong call, jbyteArray packed) {
    return guarded(env, [&]() -> jbyteArray {
        Reader in(env, packed);
        const nebis_result result = read_result(in);
        const nebis_statement* statement = nullptr;
        if (!check(env, nebis_prepare(as_call(call), &result, &statement)) || statement == nullptr) return nullptr;
        return Writer().statement(*statement).array(env);
    });
}

JNIEXPORT void Java_io_nebis_jni_Native_endTransaction(JNIEnv* env, jclass, jlong call, jint ending,
                                                       jbyteArray packed) {
    guarded(env, [&] {
        Reader in(env, packed);
        const nebis_result failure = packed != nullptr ? read_result(in) : nebis_result{};
        check(env, nebis_end_transaction(as_call(call), static_cast<nebis_ending>(ending),
                                         packed != nullptr ? &failure : nullptr));
    });
}

JNIEXPORT jlong Java_io_nebis_jni_Native_createResolver(JNIEnv* env, jclass, jobject object) {
    return guarded(env, [&]() -> jlong {
        auto resolver = std::make_unique<JavaResolver>();
        resolver->ask = env->GetMethodID(env->GetObjectClass(object), "ask", "([B)[B");
        if (resolver->ask == nullptr) return 0;
        if (env->GetJavaVM(&resolver->vm) == JNI_OK) resolver->object = env->NewGlobalRef(object);
        if (resolver->object == nullptr) throw std::bad_alloc();
        return reinterpret_cast<jlong>(resolver.release());
    });
}

JNIEXPORT void Java_io_nebis_jni_Native_freeResolver(JNIEnv* env, jclass, jlong resolver) {
    const std::unique_ptr<JavaResolver> owned(static_cast<JavaResolver*>(as_context(resolver)));
    env->DeleteGlobalRef(owned->object);
}

JNIEXPORT jlong Java_io_nebis_jni_Native_registerWithResolver(JNIEnv* env, jclass, jlong engine, jbyteArray packed,
                                                              jlong resolver) {
    return guarded(env, [&] {
        Reader in(env, packed);
        const char* name = in.name();
        nebis_operation* operation = nullptr;
        check(env, nebis_register_with_resolver(as_engine(engine), name, in.names(), resolve, as_context(resolver),
                                                &operation));
        return reinterpret_cast<jlong>(operation);
    });
}

JNIEXPORT jlong Java_io_nebis_jni_Native_createQueue(JNIEnv* env, jclass) {
    return guarded(env, [&] {
        nebis_queue* queue = nullptr;
        check(env, nebis_create_queue(&queue));
        return reinterpret_cast<jlong>(queue);
    });
}

JNIEXPORT void Java_io_nebis_jni_Native_freeQueue(JNIEnv*, jclass, jlong queue) { nebis_free_queue(as_queue(queue)); }

JNIEXPORT jlong Java_io_nebis_jni_Native_nextReady(JNIEnv*, jclass, jlong queue, jint millis) {
    return reinterpret_cast<jlong>(nebis_get_context(nebis_wait_ready(as_queue(queue), millis)));
}

JNIEXPORT jlong Java_io_nebis_jni_Native_beginAsync(JNIEnv* env, jclass, jlong operation, jbyteArray packed,
                                                    jlong queue, jlong id) {
    return guarded(env, [&] {
        Reader in(env, packed);
        ReceivedForms received{};
        const nebis_request request = read_request(in, received);
        nebis_call* call = nullptr;
        check(env, nebis_begin_async(as_operation(operation), &request, as_queue(queue), as_context(id), &call));
        return reinterpret_cast<jlong>(call);
    });
}

JNIEXPORT void Java_io_nebis_jni_Native_finishAsync(JNIEnv* env, jclass, jlong call, jbyteArray packed) {
    guarded(env, [&] {
        Reader in(env, packed);
        const nebis_result result = read_result(in);
        check(env, nebis_finish_async(as_call(call), &result));
    });
}

JNIEXPORT void Java_io_nebis_jni_Native_cancel(JNIEnv*, jclass, jlong call) { nebis_cancel(as_call(call)); }

}  // extern "C"
// NOLINTEND(readability-identifier-naming)

}  // namespace nebis::jni
