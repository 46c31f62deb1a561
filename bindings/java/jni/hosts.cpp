// SPDX-License-Identifier: Apache-2.0
// The native methods that open an engine, which may use the application's connections.

#include "hosts.hpp"

#include "native.hpp"
#include "redis_host.hpp"

#include <memory>
#include <tuple>

namespace nebis::jni {

nebis_host_section host_of(const char* section, std::string_view kind, Upcall* upcall) noexcept {
    const auto release = [](void* context) { delete static_cast<Upcall*>(context); };
    nebis_host_section host{sizeof host, section, upcall, release, nullptr, nullptr};
    if (kind == "sql") host.sql = &sql_functions;
    if (kind == "resuming-sql") host.sql = &resuming_sql_functions;
    if (kind == "redis") host.redis = &redis_functions;
    return host;
}

// NOLINTBEGIN(readability-identifier-naming): JNI prescribes these names
extern "C" {

JNIEXPORT jlong Java_io_nebis_jni_Native_open(JNIEnv* env, jclass, jbyteArray packed, jobjectArray objects) {
    return guarded(env, [&] {
        Reader in(env, packed);
        const nebis_options options{sizeof options, in.name_or_null(), in.name_or_null(), in.names(),
                                    static_cast<std::uint32_t>(in.number())};
        const auto count = static_cast<std::size_t>(env->GetArrayLength(objects));
        std::vector<std::unique_ptr<Upcall>> upcalls(count);
        std::vector<nebis_host_section> hosts(count);
        std::vector<const nebis_host_section*> list(count + 1);
        for (std::size_t i = 0; i < count; ++i) {
            jobject object = env->GetObjectArrayElement(objects, static_cast<jsize>(i));
            upcalls[i] = std::make_unique<Upcall>(env, object);
            env->DeleteLocalRef(object);
            const char* section = in.name();
            hosts[i] = host_of(section, in.name(), upcalls[i].get());
            list[i] = &hosts[i];
        }
        nebis_engine* engine = nullptr;
        const nebis_status status = nebis_open_with_hosts(&options, list.data(), &engine);
        if (status != NEBIS_MISUSE)
            for (auto& upcall : upcalls) std::ignore = upcall.release();
        check(env, status);
        return reinterpret_cast<jlong>(engine);
    });
}

JNIEXPORT jboolean Java_io_nebis_jni_Native_hasDriver(JNIEnv* env, jclass, jbyteArray packed) {
    return guarded(env, [&]() -> jboolean {
        Reader in(env, packed);
        return nebis_has_driver(in.name()) != 0 ? JNI_TRUE : JNI_FALSE;
    });
}

}  // extern "C"
// NOLINTEND(readability-identifier-naming)

}  // namespace nebis::jni
