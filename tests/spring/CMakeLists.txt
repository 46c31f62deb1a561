# The starter's JUnit tests are in bindings/java. They need a JDK and Maven, and a JVM cannot load a sanitized library.
find_program(NEBIS_JAVAC javac)
find_program(NEBIS_MAVEN mvn)
if(NOT TARGET nebis_c OR NOT NEBIS_JAVAC OR NOT NEBIS_MAVEN OR NEBIS_SANITIZE)
    return()
endif()
set(maven "${Nebis_SOURCE_DIR}/tools/maven")

# Compiles all Java modules, and runs one class so that Maven has downloaded its test runner. The tests only read the classes
# and the downloads, so they can run side by side.
file(GLOB poms CONFIGURE_DEPENDS "${Nebis_SOURCE_DIR}/bindings/java/pom.xml" "${Nebis_SOURCE_DIR}/bindings/java/*/pom.xml"
     "${Nebis_SOURCE_DIR}/*/spring/pom.xml" "${Nebis_SOURCE_DIR}/examples/spring/*/pom.xml")
list(TRANSFORM poms REPLACE "pom.xml$" "src/*" OUTPUT_VARIABLE patterns)
file(GLOB_RECURSE java_inputs CONFIGURE_DEPENDS ${patterns} "${Nebis_SOURCE_DIR}/drivers/stores/*.sql")
list(APPEND java_inputs ${poms} "${Nebis_SOURCE_DIR}/docs/nebis.schema.json" "${Nebis_SOURCE_DIR}/bindings/java/starter/write-metadata")
file(CONFIGURE OUTPUT java_inputs.txt CONTENT "@java_inputs@" @ONLY)  # changes when a file is deleted
set(compiled "${Nebis_SOURCE_DIR}/bindings/java/starter/target/all-modules-compiled")  # `mvn clean` deletes it
add_custom_command(OUTPUT "${compiled}" COMMENT "Compiling the Java modules" VERBATIM
    COMMAND "${maven}" test -Dtest=NativeRulesTest -Dsurefire.failIfNoSpecifiedTests=false
            "-Dnebis.library.path=$<TARGET_LINKER_FILE:nebis_c>"
    COMMAND "${CMAKE_COMMAND}" -E touch "${compiled}"
    DEPENDS ${java_inputs} "${CMAKE_CURRENT_BINARY_DIR}/java_inputs.txt")
add_custom_target(java_classes ALL DEPENDS "${compiled}")
add_dependencies(java_classes nebis_c)

# tools/run-tests looks up here which servers a class needs. A line has the modules, the tags and the servers of one run.
set(runs "${Nebis_BINARY_DIR}/junit-runs.txt")
file(WRITE "${runs}" "")

# nebis_junit_test(<name> MODULES <Maven module>... TAGS <JUnit tag expression> SERVERS <server>...
#                  [OPTIONS <Maven option>...] LABELS <label>... [<further argument of nebis_script_test>...])
# The matching classes of the modules, in one Maven run on servers of its own.
function(nebis_junit_test name)
    cmake_parse_arguments(PARSE_ARGV 1 arg "" "TAGS" "SERVERS;MODULES;OPTIONS;LABELS")
    file(APPEND "${runs}" "${arg_MODULES}	${arg_TAGS}	${arg_SERVERS}
")
    list(JOIN arg_MODULES "," modules)
    nebis_script_test(spring.${name}
        COMMAND "${Nebis_SOURCE_DIR}/tools/servers" run --strict ${arg_SERVERS} --
                "${maven}" -Pcompiled --projects ${modules} --also-make --fail-at-end test "-Dgroups=${arg_TAGS}"
                -DtempDir=surefire-${name} "-Dnebis.library.path=$<TARGET_LINKER_FILE:nebis_c>"
                "-Dnebis.program=$<TARGET_FILE:nebis>" ${arg_OPTIONS}
        NEEDS java_classes LABELS ${arg_LABELS})
endfunction()

# Separate runs cannot see each other's records, and can share the machine.
set(usual LABELS integration TAGS "!brokers & !rocketmq & !seata & !crashes & !long & !virtual" OPTIONS -DfailIfNoTests=true)
set(downstream ${usual} -Dnebis.skipLibraryTests=true)
set(databases redis mariadb mysql postgres)
nebis_junit_test(libraries ${usual} MODULES starter cloud-starter spring-test SERVERS ${databases})
nebis_junit_test(connections ${downstream} MODULES bridge-tests
                 SERVERS redis redis-tls mariadb mariadb-tls mysql postgres postgres-pgpool)
nebis_junit_test(transactions ${downstream} MODULES transaction-tests SERVERS mariadb mysql postgres)
# This module is too large for one run, so its classes are divided by their first letter.
nebis_junit_test(applications_a_to_h ${downstream} "-Dsurefire.includes=%regex[.*/[A-H][A-Za-z0-9]*Test.class]"
                 MODULES application-tests SERVERS ${databases})
nebis_junit_test(applications_i_to_z ${downstream} "-Dsurefire.includes=%regex[.*/[I-Z][A-Za-z0-9]*Test.class]"
                 MODULES application-tests SERVERS ${databases})
nebis_junit_test(reactive ${downstream} MODULES reactive-tests kotlin-tests SERVERS ${databases})
nebis_junit_test(examples ${downstream}
                 MODULES :nebis-example-steps :nebis-example-recipes :nebis-example-notices :nebis-example-operator
                 SERVERS mysql postgres rabbitmq)
nebis_junit_test(crashes MODULES spring-test TAGS crashes SERVERS redis mysql postgres postgres-pgbouncer
                 LABELS integration PROCESSORS 2)
nebis_junit_test(entry_points MODULES :nebis-example-rpc TAGS rpc SERVERS mariadb postgres rabbitmq seata
                 LABELS integration PROCESSORS 2)

# Brokers use processor time even while they are idle.
set(starter MODULES starter OPTIONS -DfailIfNoTests=true)
nebis_junit_test(brokers ${starter} TAGS "brokers & !long" SERVERS kafka rabbitmq postgres LABELS integration PROCESSORS 2)
nebis_junit_test(rocketmq ${starter} TAGS "rocketmq & !long" SERVERS rocketmq postgres LABELS integration PROCESSORS 2)
nebis_junit_test(global_transactions ${starter} TAGS "seata & !long" SERVERS seata postgres LABELS integration)

set(long LABELS long TIMEOUT 2400)
nebis_junit_test(brokers_long ${starter} TAGS "brokers & long" SERVERS kafka rabbitmq ${long} PROCESSORS 2)
nebis_junit_test(rocketmq_long ${starter} TAGS "rocketmq & long" SERVERS rocketmq ${long} PROCESSORS 2)
nebis_junit_test(topologies ${starter} TAGS "topologies"
                 SERVERS redis-acl redis-tls redis-sentinel redis-cluster postgres-tls mariadb-tls ${long})

# Further combinations of servers, pools and drivers for cases that spring.connections runs.
nebis_junit_test(variants MODULES bridge-tests TAGS variants SERVERS mariadb postgres LABELS long TIMEOUT 1200)

nebis_script_test(spring.virtual_threads
    COMMAND "${Nebis_SOURCE_DIR}/tools/servers" run --strict postgres --
            "${CMAKE_CURRENT_SOURCE_DIR}/virtual_threads.py" "$<TARGET_LINKER_FILE:nebis_c>"
    NEEDS java_classes LABELS integration PROCESSORS 2)

# The drivers' conformance suites, in a program that starts a JVM for its connections.
file(REAL_PATH "${NEBIS_JAVAC}" javac)
cmake_path(GET javac PARENT_PATH jdk_bin)
find_path(NEBIS_JNI_INCLUDE jni.h HINTS "$ENV{JAVA_HOME}/include" "${jdk_bin}/../include" REQUIRED)
find_library(NEBIS_JVM jvm HINTS "${NEBIS_JNI_INCLUDE}/../lib/server" REQUIRED)
nebis_test(bridge_conformance_test SOURCES bridge_conformance.cpp
           LINK nebis_c_static nebis_test_servers Nebis::conformance Nebis::redis_store nebis_faultproxy "${NEBIS_JVM}"
           LABELS integration TOGETHER
           ENVIRONMENT "NEBIS_BRIDGE_TARGET=${Nebis_SOURCE_DIR}/bindings/java/bridge-tests/target")
add_dependencies(bridge_conformance_test java_classes)
target_compile_definitions(bridge_conformance_test PRIVATE NEBIS_LIBRARY="$<TARGET_LINKER_FILE:nebis_c>")
target_include_directories(bridge_conformance_test PRIVATE "${Nebis_SOURCE_DIR}/bindings")
target_include_directories(bridge_conformance_test SYSTEM PRIVATE "${NEBIS_JNI_INCLUDE}" "${NEBIS_JNI_INCLUDE}/linux")
nebis_script_test(spring.bridge_redis_groups COMMAND bridge_conformance_test LABELS long TIMEOUT 900 SERIAL
    ENVIRONMENT "NEBIS_BRIDGE_TARGET=${Nebis_SOURCE_DIR}/bindings/java/bridge-tests/target"
                "NEBIS_BRIDGE_SERVERS=lettuce:redis-sentinel lettuce:redis-cluster jedis:redis jedis:redis-sentinel jedis:redis-cluster")

# `make test-all` has the scene with duplicates, kills of instances and servers, and both kinds of connection.
foreach(scene IN ITEMS orders hosts checkout slow slow-gateway chain rpc seata)
    set(length LONG TIMEOUT 900)
    if(scene STREQUAL "orders")
        set(length "")
    endif()
    nebis_script_test(spring.${scene}
        COMMAND "${Nebis_SOURCE_DIR}/examples/spring/scenes/run" ${scene} --short --library $<TARGET_LINKER_FILE:nebis_c>
                --nebis $<TARGET_FILE:nebis> --logs "${CMAKE_CURRENT_BINARY_DIR}/${scene}"
        NEEDS nebis-faultproxy java_classes LABELS integration PROCESSORS 2 ${length})
    # Each scene starts several JVMs at once, so they take turns.
    set_tests_properties(spring.${scene} PROPERTIES RESOURCE_LOCK scene)
endforeach()

set(embedded "${Nebis_SOURCE_DIR}/tests/admin/embedded_test.py" $<TARGET_FILE:nebis>)
nebis_script_test(spring.dashboard
    COMMAND "${Nebis_SOURCE_DIR}/tools/servers" run --strict postgres -- ${embedded} $<TARGET_LINKER_FILE:nebis_c>
    NEEDS java_classes LABELS integration ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
nebis_script_test(spring.portable_library COMMAND "${Nebis_SOURCE_DIR}/tools/portable" linux-x86_64 LABELS long TIMEOUT 3600 PROCESSORS 2)
nebis_script_test(spring.dashboard_portable
    COMMAND "${Nebis_SOURCE_DIR}/tools/servers" run --strict mysql -- ${embedded}
            "${Nebis_SOURCE_DIR}/build/portable/linux-x86_64/libnebis.so"
    NEEDS java_classes LABELS long TIMEOUT 900 ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
set_tests_properties(spring.portable_library PROPERTIES FIXTURES_SETUP portable)
set_tests_properties(spring.dashboard_portable PROPERTIES FIXTURES_REQUIRED portable)

foreach(release IN ITEMS 0.4.0 0.5.0 0.6.0 0.7.0 0.8.0 0.9.0)
    nebis_script_test(compat.${release}.spring COMMAND "${Nebis_SOURCE_DIR}/tests/compat/run" $<TARGET_FILE_DIR:nebis> ${release} spring
        NEEDS nebis_c java_classes LABELS integration)
endforeach()
nebis_script_test(compat.lower_defaults
    COMMAND "${Nebis_SOURCE_DIR}/tests/compat/lower-defaults/run" $<TARGET_LINKER_FILE:nebis_c>
            "${Nebis_SOURCE_DIR}/bindings/java/starter/target/classes"
    NEEDS java_classes LABELS integration)

nebis_script_test(spring.installed
    COMMAND "${Nebis_SOURCE_DIR}/tools/servers" run --strict postgres redis --
            "${CMAKE_CURRENT_SOURCE_DIR}/installed_test.py" "$<TARGET_LINKER_FILE:nebis_c>" "$<TARGET_FILE:nebis>"
    LABELS integration PROCESSORS 2)
nebis_script_test(spring.installed_versions
    COMMAND "${Nebis_SOURCE_DIR}/tools/servers" run --strict postgres redis --
            "${CMAKE_CURRENT_SOURCE_DIR}/installed_test.py" "$<TARGET_LINKER_FILE:nebis_c>" "$<TARGET_FILE:nebis>"
    LABELS integration TIMEOUT 1800 PROCESSORS 2 LONG
    ENVIRONMENT NEBIS_ALL_BOOT_VERSIONS=1)
# Two Maven processes must not download the same file at once.
set_tests_properties(spring.installed spring.installed_versions PROPERTIES RESOURCE_LOCK maven)
