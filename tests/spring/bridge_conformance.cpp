// SPDX-License-Identifier: Apache-2.0
// The conformance suites on an application's connections: the C API's host drivers, the starter's, and real Java
// clients in a JVM that this program starts. NEBIS_BRIDGE_SERVERS selects other servers than the default ones, such as
// "tidb".
#include "c/host/hosts.hpp"
#include "faultproxy/fault_proxy.hpp"
#include "nebis/conformance.hpp"
#include "nebis/redis_store.hpp"
#include "support/servers.hpp"

#include <gtest/gtest.h>

#include <jni.h>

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
    std::vector<std::string> flags{"-Djava.class.path=" + target + "/test-classes:" + jars,
                                   "-XX:TieredStopAtLevel=1",
                                   "-XX:+UseSerialGC",
                                   "-Xmx384m",
                                   std::string("-Dnebis.library.path=") + NEBIS_LIBRARY,
                                   "--enable-native-access=ALL-UNNAMED"};
    std::vector<JavaVMOption> options(flags.size());
    for (std::size_t i = 0; i < flags.size(); ++i) options[i].optionString = flags[i].data();
    JavaVMInitArgs arguments{JNI_VERSION_1_8, static_cast<jint>(options.size()), options.data(), JNI_FALSE};
    JavaVM* vm = nullptr;
    void* env = nullptr;
    if (JNI_CreateJavaVM(&vm, &env, &arguments) != JNI_OK) throw std::runtime_error("the JVM did not start");
    return vm;
}

/// The drivers for the Host that io.nebis.bridge.ConformanceHosts creates for this server.
nebis::Drivers java_drivers(const char* section, const std::string& server, const std::string& address) {
    static JavaVM* const vm = start_jvm();
    JNIEnv* env = nullptr;
    if (vm->AttachCurrentThreadAsDaemon(reinterpret_cast<void**>(&env), nullptr) != JNI_OK)
        throw std::runtime_error("the JVM did not take this thread");
    const auto checked = [env](auto result) {
        if (env->ExceptionCheck() == JNI_FALSE) return result;
        env->ExceptionDescribe();
        throw std::runtime_error("Java could not create the host");
    };
    checked(env->PushLocalFrame(8));
    jclass type = checked(env->FindClass("io/nebis/bridge/ConformanceHosts"));
    jmethodID create =
        checked(env->GetStaticMethodID(type, "describe", "(Ljava/lang/String;Ljava/lang/String;Ljava/lang/String;)J"));
    const jlong described =
        checked(env->CallStaticLongMethod(type, create, env->NewStringUTF(section), env->NewStringUTF(server.c_str()),
                                          env->NewStringUTF(address.c_str())));
    // NOLINTNEXTLINE(performance-no-int-to-ptr): Java has addresses as numbers
    const nebis_host_section& host = *reinterpret_cast<const nebis_host_section*>(described);
    env->PopLocalFrame(nullptr);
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
            drivers_ = java_drivers("datasources.primary", name_, address);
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

/// Redis through a Java client, as "lettuce:redis" or "jedis:redis-cluster" names them. Each case gets a new prefix.
class RedisPrefixes {
public:
    explicit RedisPrefixes(const std::string& name)
        : client_(name.substr(0, name.find(':'))), kind_(name.substr(name.find(':') + 1)) {}

    std::shared_ptr<nebis::Gate> gate() {
        const nebis::DriverSettings settings = next("lock");
        return locks_.gates.at("redis")(settings).value();
    }
    std::shared_ptr<Store> store() {
        nebis::DriverSettings settings = next("primary");
        if (kind_ == "redis-sentinel")
            settings.values.insert({{"wait-replicas", "1"}, {"wait-timeout-millis", "10000"}});
        auto store = stores_.stores.at("redis")(settings).value();
        store->verify(std::chrono::steady_clock::now() + std::chrono::seconds(60)).value();
        settings_[store.get()] = settings;
        return store;
    }
    /// The second instance is native, so the cases for two instances test a mixed fleet.
    std::shared_ptr<Store> another(const std::shared_ptr<Store>& store) {
        auto options = nebis::redis::store_options_of(settings_.at(store.get())).value();
        options.servers.credentials = {"nebis-store", "store-secret", {}};
        options.servers.sentinel_credentials = {"nebis-sentinel", "sentinel-secret", {}};
        return nebis::redis::store(options).value();
    }

private:
    nebis::DriverSettings next(const char* name) {
        static std::map<std::string, nebis::test::Server> servers;
        const bool single = kind_ == "redis";
        const std::string address =
            servers.try_emplace(kind_, kind_, true).first->second.address(single ? "" : kind_ + "-1");
        const std::string topology = single ? "single" : kind_.substr(kind_.find('-') + 1);
        if (made_++ == 0) {
            locks_ = java_drivers("lock", client_ + " " + topology + " lock", address);
            stores_ = java_drivers("datasources.primary", client_ + " " + topology + " store", address);
        }
        return {name,
                "records",
                {{"address", address},
                 {"topology", topology},
                 {"master-name", "nebis"},
                 {"connect-timeout-millis", "20000"},
                 {"key-prefix", client_ + std::to_string(made_) + ":"}}};
    }

    std::string client_, kind_;
    nebis::Drivers locks_, stores_;
    std::map<Store*, nebis::DriverSettings> settings_;
    int made_ = 0;
};

void register_redis(std::string name) {
    const auto prefixes = std::make_shared<RedisPrefixes>(name);
    for (char& c : name)
        if (c == ':' || c == '-') c = '_';
    nebis::conformance::GateFixture lock;
    lock.make = [prefixes] { return prefixes->gate(); };
    nebis::conformance::register_gate(name, std::move(lock));
    nebis::conformance::StoreFixture fixture;
    fixture.make = [prefixes] { return prefixes->store(); };
    fixture.another = [prefixes](const std::shared_ptr<Store>& store) { return prefixes->another(store); };
    fixture.not_asked = {"rows_are_paged_and_rewritten"};  // as with the native driver
    nebis::conformance::register_admin_store(name, fixture);
    nebis::conformance::register_store(name, std::move(fixture));
}

bool register_all() {
    std::istringstream names(variable("NEBIS_BRIDGE_SERVERS", "mariadb postgres h2 lettuce:redis"));
    for (std::string name; names >> name;) {
        if (name.find(":redis") != std::string::npos)
            register_redis(name);
        else
            register_database(name);
    }
    return true;
}

const bool registered = register_all();

class RedisBridge : public testing::TestWithParam<std::string> {
protected:
    static nebis::Deadline in_seconds(int count) {
        return std::chrono::steady_clock::now() + std::chrono::seconds(count);
    }

    nebis::Result<nebis::EnterOutcome> enter(nebis::Deadline deadline) {
        const nebis::EnterRequest request{"key", owner, {}, 600'000, {}};
        nebis::Result<nebis::EnterOutcome> out = nebis::EnterOutcome();
        session->enter({&request, 1}, {&out, 1}, deadline);
        return out;
    }
    nebis::Result<bool> leave(const nebis::CachedResult* result, nebis::Deadline deadline) {
        const nebis::LeaveRequest request{"key", owner, result, 60'000, {}};
        nebis::Result<bool> out = false;
        session->leave({&request, 1}, {&out, 1}, deadline);
        return out;
    }

    const nebis::Owner owner{{'o', 'w', 'n', 'e', 'r'}};
    nebis::test::Server server{"redis", true};
    nebis::faultproxy::FaultProxy proxy{server.port()};
    nebis::Drivers drivers = java_drivers("lock", GetParam() + " single lock", server.address());
    std::shared_ptr<nebis::Gate> gate =
        drivers.gates.at("redis")({"lock", "", {{"address", proxy.address()}, {"connect-timeout-millis", "60000"}}})
            .value();
    std::unique_ptr<nebis::GateSession> session = gate->open(in_seconds(60)).value();
};

TEST_P(RedisBridge, a_release_wakes_a_watch) {
    const auto watch = gate->watch(in_seconds(60)).value();
    ASSERT_TRUE(enter(in_seconds(60)));
    EXPECT_FALSE(watch->wait(in_seconds(0)).value());
    ASSERT_TRUE(leave(nullptr, in_seconds(60)).value());
    EXPECT_TRUE(watch->wait(in_seconds(60)).value());
}

TEST_P(RedisBridge, a_lost_reply_is_maybe_applied_and_not_resent) {
    ASSERT_TRUE(enter(in_seconds(60)));
    proxy.lose_reply_to("EVALSHA", nebis::faultproxy::After::cut);
    const auto lost = enter(in_seconds(60));
    ASSERT_FALSE(lost);
    EXPECT_EQ(lost.error().kind(), nebis::ErrorKind::maybe_applied);
    EXPECT_EQ(lost.error().code(), "redis-closed");
    EXPECT_TRUE(leave(nullptr, in_seconds(60)).value());
}

TEST_P(RedisBridge, a_large_write_to_a_hung_server_times_out) {
    gate = drivers.gates.at("redis")({"lock", "", {{"address", server.address()}, {"connect-timeout-millis", "60000"}}})
               .value();
    session = gate->open(in_seconds(60)).value();
    nebis::CachedResult result;
    result.status = nebis::RecordStatus::success;
    result.response.body.assign(12 << 20, 'x');
    server.pause();
    const auto late = leave(&result, in_seconds(1));
    server.resume();
    ASSERT_FALSE(late);
    EXPECT_EQ(late.error().code(), "redis-timeout");
    EXPECT_TRUE(enter(in_seconds(60)));
}

INSTANTIATE_TEST_SUITE_P(Clients, RedisBridge, testing::Values("lettuce", "jedis"));

}  // namespace
