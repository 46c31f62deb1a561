# The starter's JUnit tests are in bindings/java. They need a JDK, and a JVM cannot load a sanitized library.
if(NOT TARGET nebis_jni OR NEBIS_SANITIZE)
    return()
endif()
set(maven "${Nebis_SOURCE_DIR}/tools/maven")

# Compiles all Java modules once, and runs one class so that Maven has downloaded its test runner. A test that requires the
# fixture `java` only reads the classes and the downloads, so such tests can run side by side.
nebis_script_test(spring.compile
    COMMAND "${maven}" test -Dtest=NativeRulesTest -Dsurefire.failIfNoSpecifiedTests=false
            "-Dnebis.library.path=$<TARGET_FILE:nebis_jni>"
    LABELS integration TIMEOUT 900)
set_tests_properties(spring.compile PROPERTIES FIXTURES_SETUP java)

# nebis_junit_test(<name> TAGS <JUnit tag expression> LABEL <label> SERVERS <server>... [MODULES <Maven module>...]
#                  [OPTIONS <Maven option>...] [PROCESSORS <places of ctest's -j>])
# The matching classes of the starter and the further modules, in one Maven run on servers of its own.
function(nebis_junit_test name)
    cmake_parse_arguments(PARSE_ARGV 1 arg "" "TAGS;LABEL;PROCESSORS" "SERVERS;MODULES;OPTIONS")
    list(PREPEND arg_MODULES starter)
    list(JOIN arg_MODULES "," modules)
    if(NOT arg_PROCESSORS)
        set(arg_PROCESSORS 0)
    endif()
    nebis_script_test(spring.${name}
        COMMAND "${Nebis_SOURCE_DIR}/tools/servers" run --strict ${arg_SERVERS} --
                "${maven}" -Pcompiled --projects ${modules} --also-make --fail-at-end test "-Dgroups=${arg_TAGS}"
                -DfailIfNoTests=true -DtempDir=surefire-${name} "-Dnebis.library.path=$<TARGET_FILE:nebis_jni>"
                "-Dnebis.program=$<TARGET_FILE:nebis>" ${arg_OPTIONS}
        LABELS ${arg_LABEL} TIMEOUT 2400 PROCESSORS ${arg_PROCESSORS})
    set_tests_properties(spring.${name} PROPERTIES FIXTURES_REQUIRED java)
endfunction()

# Separate runs cannot see each other's records, and none of them is so long that CI waits for it alone.
set(usual TAGS "!brokers & !rocketmq & !seata & !crashes & !long & !virtual" LABEL integration)
set(downstream ${usual} OPTIONS -Dnebis.skipLibraryTests=true)
nebis_junit_test(libraries ${usual} MODULES cloud-starter spring-test SERVERS redis mariadb mysql postgres)
nebis_junit_test(connections ${downstream} MODULES bridge-tests
                 SERVERS redis redis-tls mariadb mariadb-tls mysql postgres postgres-pgpool)
nebis_junit_test(transactions ${downstream} MODULES transaction-tests SERVERS mariadb mysql postgres)
nebis_junit_test(applications ${downstream} MODULES application-tests reactive-tests kotlin-tests
                 SERVERS redis mariadb mysql postgres)
nebis_junit_test(examples ${downstream} MODULES :nebis-example-steps :nebis-example-recipes :nebis-example-notices
                 :nebis-example-operator
                 SERVERS mysql postgres rabbitmq)
# These servers use processor time even while they are idle.
nebis_junit_test(brokers TAGS "(brokers | rocketmq | seata) & !long" LABEL integration PROCESSORS 2
                 SERVERS kafka rabbitmq rocketmq seata postgres)

# nebis_module_test(<name> MODULE <Maven module> TAG <JUnit tag> SERVERS <server>...): classes that the starter lacks.
function(nebis_module_test name)
    cmake_parse_arguments(PARSE_ARGV 1 arg "" "MODULE;TAG" "SERVERS")
    nebis_script_test(spring.${name}
        COMMAND "${Nebis_SOURCE_DIR}/tools/servers" run --strict ${arg_SERVERS} --
                "${maven}" -Pcompiled --projects ${arg_MODULE} --also-make test -Dgroups=${arg_TAG} -DtempDir=surefire-${name}
                "-Dnebis.library.path=$<TARGET_FILE:nebis_jni>" "-Dnebis.program=$<TARGET_FILE:nebis>"
        LABELS integration TIMEOUT 1800 PROCESSORS 2)
    set_tests_properties(spring.${name} PROPERTIES FIXTURES_REQUIRED java)
endfunction()

nebis_module_test(crashes MODULE spring-test TAG crashes SERVERS redis mysql postgres postgres-pgbouncer)
nebis_module_test(entry_points MODULE :nebis-example-rpc TAG rpc SERVERS mariadb postgres rabbitmq seata)

nebis_junit_test(brokers_long TAGS "brokers & long" LABEL long PROCESSORS 2 SERVERS kafka rabbitmq)
nebis_junit_test(rocketmq_long TAGS "rocketmq & long" LABEL long PROCESSORS 2 SERVERS rocketmq)
nebis_junit_test(topologies TAGS "topologies" LABEL long
                 SERVERS redis-acl redis-tls redis-sentinel redis-cluster postgres-tls mariadb-tls)

# Further combinations of servers, pools and drivers for cases that spring.connections runs.
nebis_script_test(spring.variants
    COMMAND "${Nebis_SOURCE_DIR}/tools/servers" run --strict mariadb postgres --
            "${maven}" -Pcompiled --projects bridge-tests --also-make test -Dgroups=variants -DtempDir=surefire-variants
            "-Dnebis.library.path=$<TARGET_FILE:nebis_jni>"
    LABELS long TIMEOUT 1200)
set_tests_properties(spring.variants PROPERTIES FIXTURES_REQUIRED java)

nebis_script_test(spring.virtual_threads
    COMMAND "${Nebis_SOURCE_DIR}/tools/servers" run --strict postgres --
            "${CMAKE_CURRENT_SOURCE_DIR}/virtual_threads.py" "$<TARGET_FILE:nebis_jni>"
    LABELS integration TIMEOUT 1200 PROCESSORS 2 TIER 2)
set_tests_properties(spring.virtual_threads PROPERTIES FIXTURES_REQUIRED java)

# The drivers' conformance suites, in a program that starts a JVM for its connections.
find_library(NEBIS_JVM jvm HINTS "${NEBIS_JNI_INCLUDE}/../lib/server" REQUIRED)
get_target_property(jni_sources nebis_jni SOURCES)
list(TRANSFORM jni_sources PREPEND "${Nebis_SOURCE_DIR}/bindings/java/jni/")
nebis_test(bridge_conformance_test SOURCES bridge_conformance.cpp ${jni_sources}
           LINK nebis_c_static nebis_test_servers Nebis::conformance Nebis::redis_store nebis_faultproxy "${NEBIS_JVM}"
           LABELS integration TIMEOUT 900 TOGETHER
           ENVIRONMENT "NEBIS_BRIDGE_TARGET=${Nebis_SOURCE_DIR}/bindings/java/bridge-tests/target")
target_include_directories(bridge_conformance_test PRIVATE "${Nebis_SOURCE_DIR}/bindings")
target_include_directories(bridge_conformance_test SYSTEM PRIVATE "${NEBIS_JNI_INCLUDE}" "${NEBIS_JNI_INCLUDE}/linux")
set_tests_properties(bridge_conformance_test PROPERTIES FIXTURES_REQUIRED java)
nebis_script_test(spring.bridge_redis_groups COMMAND bridge_conformance_test LABELS long TIMEOUT 900 SERIAL
    ENVIRONMENT "NEBIS_BRIDGE_TARGET=${Nebis_SOURCE_DIR}/bindings/java/bridge-tests/target"
                "NEBIS_BRIDGE_SERVERS=lettuce:redis-sentinel lettuce:redis-cluster jedis:redis jedis:redis-sentinel jedis:redis-cluster")
set_tests_properties(spring.bridge_redis_groups PROPERTIES FIXTURES_REQUIRED java)

# Tier 2 has the scene with duplicates, kills of instances and servers, and both kinds of connection.
foreach(scene IN ITEMS orders hosts checkout slow slow-gateway chain rpc seata)
    set(tier 3)
    if(scene STREQUAL "orders")
        set(tier 2)
    endif()
    nebis_script_test(spring.${scene}
        COMMAND "${Nebis_SOURCE_DIR}/examples/spring/scenes/run" ${scene} --short --library $<TARGET_FILE:nebis_jni>
                --nebis $<TARGET_FILE:nebis> --logs "${CMAKE_CURRENT_BINARY_DIR}/${scene}"
        NEEDS nebis-faultproxy LABELS integration TIMEOUT 900 PROCESSORS 2 TIER ${tier})
    # Each scene starts several JVMs at once, so they take turns.
    set_tests_properties(spring.${scene} PROPERTIES FIXTURES_REQUIRED java RESOURCE_LOCK scene)
endforeach()

set(embedded "${Nebis_SOURCE_DIR}/tests/admin/embedded_test.py" $<TARGET_FILE:nebis>)
nebis_script_test(spring.dashboard
    COMMAND "${Nebis_SOURCE_DIR}/tools/servers" run --strict postgres -- ${embedded} $<TARGET_FILE:nebis_jni>
    LABELS integration TIMEOUT 900 ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
nebis_script_test(spring.portable_library COMMAND "${Nebis_SOURCE_DIR}/tools/portable" linux-x86_64 LABELS long TIMEOUT 3600 PROCESSORS 2)
nebis_script_test(spring.dashboard_portable
    COMMAND "${Nebis_SOURCE_DIR}/tools/servers" run --strict mysql -- ${embedded}
            "${Nebis_SOURCE_DIR}/build/portable/linux-x86_64/libnebis.so"
    LABELS long TIMEOUT 900 ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
set_tests_properties(spring.portable_library PROPERTIES FIXTURES_SETUP portable)
set_tests_properties(spring.dashboard PROPERTIES FIXTURES_REQUIRED java)
set_tests_properties(spring.dashboard_portable PROPERTIES FIXTURES_REQUIRED "java;portable")

foreach(release IN ITEMS 0.4.0 0.5.0 0.6.0 0.7.0 0.8.0 0.9.0)
    nebis_script_test(compat.${release}.spring COMMAND "${Nebis_SOURCE_DIR}/tests/compat/run" $<TARGET_FILE_DIR:nebis> ${release} spring
        NEEDS nebis_jni LABELS integration TIMEOUT 300)
    set_tests_properties(compat.${release}.spring PROPERTIES FIXTURES_REQUIRED java)
endforeach()
nebis_script_test(compat.lower_defaults
    COMMAND "${Nebis_SOURCE_DIR}/tests/compat/lower-defaults/run" $<TARGET_FILE:nebis_jni>
            "${Nebis_SOURCE_DIR}/bindings/java/starter/target/classes"
    LABELS integration TIMEOUT 900)
set_tests_properties(compat.lower_defaults PROPERTIES FIXTURES_REQUIRED java)

nebis_script_test(spring.installed
    COMMAND "${Nebis_SOURCE_DIR}/tools/servers" run --strict postgres redis --
            "${CMAKE_CURRENT_SOURCE_DIR}/installed_test.py" "$<TARGET_FILE:nebis_jni>" "$<TARGET_FILE:nebis>"
    LABELS integration TIMEOUT 1800 PROCESSORS 2)
nebis_script_test(spring.installed_versions
    COMMAND "${Nebis_SOURCE_DIR}/tools/servers" run --strict postgres redis --
            "${CMAKE_CURRENT_SOURCE_DIR}/installed_test.py" "$<TARGET_FILE:nebis_jni>" "$<TARGET_FILE:nebis>"
    LABELS integration TIMEOUT 1800 PROCESSORS 2 TIER 3
    ENVIRONMENT NEBIS_ALL_BOOT_VERSIONS=1)
# Two Maven processes must not download the same file at once.
set_tests_properties(spring.compile spring.installed spring.installed_versions PROPERTIES RESOURCE_LOCK maven)
