// SPDX-License-Identifier: Apache-2.0
// The conformance suites on an application's connections: the C API's host drivers, the JNI glue, and real Java clients
// in a JVM that this program starts. NEBIS_BRIDGE_SERVERS selects other servers than the default ones, such as "tidb".
#include "c/host/hosts.hpp"
#include "java/jni/hosts.hpp"
#include "nebis/conformance.hpp"
#include "support/servers.hpp"

#include <cstdlib>
#include <fstream>
#include <map>
#include <sstream>

namespace {

using nebis::Store;

std::string variable(const char* name, const char* fallback) {
    const char* value = std::getenv(name);
    return value != nullptr ? value : fallback;
}

JavaVM* start_jvm() {
    const std::string target = variable("NEBIS_BRIDGE_TARGET", "bindings/java/bridge-tests/target");
    std::string jars;
    if (!std::getline(std::ifstream(target + "/classpath.txt"), jars))
        throw std::runtime_error(target + " has no classpath.txt; run `tools/maven test-compile`");
    std::vector<std::string> flags{"-Djava.class.path=" + target + "/test-classes:" + jars, "-XX:TieredStopAtLevel=1",
                                   "-XX:+UseSerialGC", "-Xmx384m", "-Xcheck:jni"};
    std::vector<JavaVMOption> options(flags.size());
    for (std::size_t i = 0; i < flags.size(); ++i) options[i].optionString = flags[i].data();
    JavaVMInitArgs arguments{JNI_VERSION_1_8, static_cast<jint>(options.size()), options.data(), JNI_FALSE};
    JavaVM* vm = nullptr;
    void* env = nullptr;
    if (JNI_CreateJavaVM(&vm, &env, &arguments) != JNI_OK) throw std::runtime_error("the JVM did not start");
    return vm;
}

/// The drivers for the Host that io.nebis.bridge.ConformanceHosts creates for this server.
nebis::Drivers java_drivers(const char* section, const char* kind, const std::string& server,
                            const std::string& address) {
    static JavaVM* const vm = start_jvm();
    JNIEnv* env = nebis::jni::attached_env(vm);
    const auto checked = [env](auto result) {
        if (env->ExceptionCheck() == JNI_FALSE) return result;
        env->ExceptionDescribe();
        throw std::runtime_error("Java could not create the host");
    };
    jclass type = checked(env->FindClass("io/nebis/bridge/ConformanceHosts"));
    jmethodID create =
        checked(env->GetStaticMethodID(type, "create", "(Ljava/lang/String;Ljava/lang/String;)Lio/nebis/jni/Host;"));
    jobject object = checked(env->CallStaticObjectMethod(type, create, env->NewStringUTF(server.c_str()),
                                                         env->NewStringUTF(address.c_str())));
    const nebis_host host = nebis::jni::host_of(section, kind, new nebis::jni::Upcall(env, object));
    nebis::Drivers drivers;
    nebis::c::add_host_drivers(drivers, {std::make_shared<nebis::c::Host>(host)});
    return drivers;
}

/// One database, started by the first case that needs it. Each case gets a new table.
class JdbcTables {
public:
    explicit JdbcTables(std::string name) : name_(std::move(name)) {}

    std::shared_ptr<Store> make() {
        if (made_++ == 0) {
            const std::string address = name_ == "h2" ? "" : nebis::test::Server::shared(name_).address();
            drivers_ = java_drivers("datasources.primary", "sql", name_, address);
        }
        const std::string table = "case_" + std::to_string(made_);
        auto store = open(table);
        tables_[store.get()] = table;
        return store;
    }
    std::shared_ptr<Store> another(const std::shared_ptr<Store>& store) { return open(tables_.at(store.get())); }

private:
    std::shared_ptr<Store> open(const std::string& table) {
        auto store = drivers_.stores.at("host-sql")({"primary", table, {{"create-schema", "true"}}}).value();
        store->verify(std::chrono::steady_clock::now() + std::chrono::seconds(60)).value();
        return store;
    }

    std::string name_;
    nebis::Drivers drivers_;
    std::map<Store*, std::string> tables_;
    int made_ = 0;
};

void register_database(const std::string& name) {
    const auto tables = std::make_shared<JdbcTables>(name);
    nebis::conformance::StoreFixture fixture;
    fixture.make = [tables] { return tables->make(); };
    fixture.another = [tables](const std::shared_ptr<Store>& store) { return tables->another(store); };
    nebis::conformance::register_admin_store("jdbc_" + name, fixture);
    nebis::conformance::register_store("jdbc_" + name, std::move(fixture));
}

bool register_all() {
    std::istringstream names(variable("NEBIS_BRIDGE_SERVERS", "mariadb postgres h2"));
    for (std::string name; names >> name;) register_database(name);
    return true;
}

const bool registered = register_all();

}  // namespace
