// SPDX-License-Identifier: Apache-2.0
// The native methods of io.nebis.jni.Native that leave evidence for a crash, or simulate one.

#include "native.hpp"

#include <string>

namespace nebis::jni {

// NOLINTBEGIN(readability-identifier-naming): JNI prescribes these names
extern "C" {

JNIEXPORT void Java_io_nebis_jni_Native_markWrite(JNIEnv* env, jclass, jlong call) {
    guarded(env, [&] { check(env, nebis_mark_write(from_handle<nebis_call>(call))); });
}

JNIEXPORT jbyteArray Java_io_nebis_jni_Native_markStatement(JNIEnv* env, jclass, jlong call, jbyteArray packed) {
    return guarded(env, [&]() -> jbyteArray {
        Reader in(env, packed);
        const nebis_bytes dialect = in.bytes();
        const nebis_statement* statement = nullptr;
        check(env, nebis_mark_statement(from_handle<nebis_call>(call), std::string(dialect.data, dialect.size).c_str(),
                                        &statement));
        return statement != nullptr ? Writer().statement(*statement).array(env) : nullptr;
    });
}

JNIEXPORT void Java_io_nebis_jni_Native_simulateCrash(JNIEnv* env, jclass, jlong call) {
    guarded(env, [&] { check(env, nebis_simulate_crash(from_handle<nebis_call>(call))); });
}

}  // extern "C"
// NOLINTEND(readability-identifier-naming)

}  // namespace nebis::jni
