# The starter's JUnit tests are in bindings/java. They need a JDK, and a JVM cannot load a sanitized library.
if(NOT TARGET nebis_jni OR NEBIS_SANITIZE)
    return()
endif()
set(maven "${Nebis_SOURCE_DIR}/tools/maven")

# Compiles all Java modules once. A test that uses their classes requires the fixture `java`.
nebis_script_test(spring.compile COMMAND "${maven}" test-compile LABELS integration TIMEOUT 900)
set_tests_properties(spring.compile PROPERTIES FIXTURES_SETUP java)

# nebis_junit_test(<name> TAGS <JUnit tag expression> LABEL <label> SERVERS <server>...): the matching classes, in one JVM.
function(nebis_junit_test name)
    cmake_parse_arguments(PARSE_ARGV 1 arg "" "TAGS;LABEL" "SERVERS")
    nebis_script_test(spring.${name}
        COMMAND "${Nebis_SOURCE_DIR}/tools/servers" run ${arg_SERVERS} --
                "${maven}" --projects starter surefire:test "-Dgroups=${arg_TAGS}" -DfailIfNoTests=true
                -DtempDir=surefire-${name} "-Dnebis.library.path=$<TARGET_FILE:nebis_jni>"
                "-Dnebis.program=$<TARGET_FILE:nebis>"
        LABELS ${arg_LABEL} TIMEOUT 900 PROCESSORS 2
        ENVIRONMENT "NEBIS_SERVERS_CACHE=${PROJECT_BINARY_DIR}/server-cache")
    # Two Maven processes must not download the same file at once.
    set_tests_properties(spring.${name} PROPERTIES FIXTURES_REQUIRED java RESOURCE_LOCK maven)
endfunction()

nebis_junit_test(starter TAGS "!brokers & !rocketmq & !seata & !long" LABEL integration SERVERS redis mariadb postgres)
nebis_junit_test(brokers TAGS "brokers & !long" LABEL integration SERVERS kafka rabbitmq postgres)
nebis_junit_test(rocketmq TAGS "rocketmq & !long" LABEL integration SERVERS rocketmq)
nebis_junit_test(brokers_long TAGS "brokers & long" LABEL long SERVERS kafka rabbitmq)
nebis_junit_test(rocketmq_long TAGS "rocketmq & long" LABEL long SERVERS rocketmq)
nebis_junit_test(seata TAGS "seata" LABEL integration SERVERS seata postgres)
nebis_junit_test(topologies TAGS "topologies" LABEL long
                 SERVERS redis-acl redis-tls redis-sentinel redis-cluster postgres-tls mariadb-tls)

nebis_script_test(spring.transactions
    COMMAND "${Nebis_SOURCE_DIR}/tools/servers" run mariadb postgres --
            "${maven}" --projects transaction-tests --also-make test "-Dtest=io.nebis.transactions.*Test"
            -Dsurefire.failIfNoSpecifiedTests=false "-Dnebis.library.path=$<TARGET_FILE:nebis_jni>"
    LABELS integration TIMEOUT 900 PROCESSORS 2 ENVIRONMENT "NEBIS_SERVERS_CACHE=${PROJECT_BINARY_DIR}/server-cache")
set_tests_properties(spring.transactions PROPERTIES FIXTURES_REQUIRED java RESOURCE_LOCK maven)

nebis_script_test(spring.applications
    COMMAND "${Nebis_SOURCE_DIR}/tools/servers" run mariadb postgres redis --
            "${maven}" --projects application-tests --also-make test "-Dtest=io.nebis.applications.*Test"
            -Dsurefire.failIfNoSpecifiedTests=false "-Dnebis.library.path=$<TARGET_FILE:nebis_jni>"
    LABELS integration TIMEOUT 900 PROCESSORS 2 ENVIRONMENT "NEBIS_SERVERS_CACHE=${PROJECT_BINARY_DIR}/server-cache")
set_tests_properties(spring.applications PROPERTIES FIXTURES_REQUIRED java RESOURCE_LOCK maven)

nebis_script_test(spring.bridge
    COMMAND "${Nebis_SOURCE_DIR}/tools/servers" run mariadb mariadb-tls postgres redis redis-tls --
            "${maven}" --projects bridge-tests --also-make test "-Dtest=io.nebis.bridge.*Test"
            -Dsurefire.failIfNoSpecifiedTests=false "-Dnebis.library.path=$<TARGET_FILE:nebis_jni>"
    LABELS integration TIMEOUT 900 PROCESSORS 2 ENVIRONMENT "NEBIS_SERVERS_CACHE=${PROJECT_BINARY_DIR}/server-cache")
set_tests_properties(spring.bridge PROPERTIES FIXTURES_REQUIRED java RESOURCE_LOCK maven)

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
set_tests_properties(bridge_conformance_test PROPERTIES FIXTURES_REQUIRED java RESOURCE_LOCK maven)
nebis_script_test(spring.bridge_redis_groups COMMAND bridge_conformance_test LABELS long TIMEOUT 900 SERIAL
    ENVIRONMENT "NEBIS_BRIDGE_TARGET=${Nebis_SOURCE_DIR}/bindings/java/bridge-tests/target"
                "NEBIS_BRIDGE_SERVERS=lettuce:redis-sentinel lettuce:redis-cluster jedis:redis jedis:redis-sentinel jedis:redis-cluster")
set_tests_properties(spring.bridge_redis_groups PROPERTIES FIXTURES_REQUIRED java RESOURCE_LOCK maven)

nebis_script_test(spring.reactive
    COMMAND "${Nebis_SOURCE_DIR}/tools/servers" run postgres --
            "${maven}" --projects reactive-tests --also-make test "-Dtest=io.nebis.reactive.*Test"
            -Dsurefire.failIfNoSpecifiedTests=false "-Dnebis.library.path=$<TARGET_FILE:nebis_jni>"
            "-Dnebis.program=$<TARGET_FILE:nebis>"
    LABELS integration TIMEOUT 900 PROCESSORS 2 ENVIRONMENT "NEBIS_SERVERS_CACHE=${PROJECT_BINARY_DIR}/server-cache")
set_tests_properties(spring.reactive PROPERTIES FIXTURES_REQUIRED java RESOURCE_LOCK maven)

nebis_script_test(spring.orders
    COMMAND "${Nebis_SOURCE_DIR}/examples/spring/scenes/run" orders --short --library $<TARGET_FILE:nebis_jni>
            --nebis $<TARGET_FILE:nebis> --logs "${CMAKE_CURRENT_BINARY_DIR}/orders"
    LABELS integration TIMEOUT 900 PROCESSORS 2 ENVIRONMENT "NEBIS_SERVERS_CACHE=${PROJECT_BINARY_DIR}/server-cache")
# The lock keeps Maven from rewriting the classes while an instance starts.
set_tests_properties(spring.orders PROPERTIES FIXTURES_REQUIRED java RESOURCE_LOCK maven)

nebis_script_test(spring.cloud
    COMMAND "${maven}" --projects cloud-starter --also-make test "-Dtest=io.nebis.spring.cloud.*Test"
            -Dsurefire.failIfNoSpecifiedTests=false "-Dnebis.library.path=$<TARGET_FILE:nebis_jni>"
    LABELS integration TIMEOUT 900 PROCESSORS 2)
nebis_script_test(spring.chain
    COMMAND "${Nebis_SOURCE_DIR}/examples/spring/scenes/run" chain --short --library $<TARGET_FILE:nebis_jni>
            --nebis $<TARGET_FILE:nebis> --logs "${CMAKE_CURRENT_BINARY_DIR}/chain"
    LABELS integration TIMEOUT 900 PROCESSORS 2 ENVIRONMENT "NEBIS_SERVERS_CACHE=${PROJECT_BINARY_DIR}/server-cache")
set_tests_properties(spring.cloud spring.chain PROPERTIES FIXTURES_REQUIRED java RESOURCE_LOCK maven)

nebis_script_test(spring.checkout
    COMMAND "${Nebis_SOURCE_DIR}/examples/spring/scenes/run" seata --short --library $<TARGET_FILE:nebis_jni>
            --nebis $<TARGET_FILE:nebis> --logs "${CMAKE_CURRENT_BINARY_DIR}/checkout"
    LABELS integration TIMEOUT 900 PROCESSORS 2 ENVIRONMENT "NEBIS_SERVERS_CACHE=${PROJECT_BINARY_DIR}/server-cache")
set_tests_properties(spring.checkout PROPERTIES FIXTURES_REQUIRED java RESOURCE_LOCK maven)

nebis_script_test(spring.installed
    COMMAND "${Nebis_SOURCE_DIR}/tools/servers" run postgres redis --
            "${CMAKE_CURRENT_SOURCE_DIR}/installed_test.py" "$<TARGET_FILE:nebis_jni>" "$<TARGET_FILE:nebis>"
    LABELS integration TIMEOUT 900 PROCESSORS 2 ENVIRONMENT "NEBIS_SERVERS_CACHE=${PROJECT_BINARY_DIR}/server-cache")
set_tests_properties(spring.installed PROPERTIES RESOURCE_LOCK maven)
