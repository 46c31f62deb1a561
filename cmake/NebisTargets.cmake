# The functions that every CMakeLists.txt uses.

set(NEBIS_CMAKE_DIR "${CMAKE_CURRENT_LIST_DIR}")
set(NEBIS_INSTALL_CMAKE_DIR "${CMAKE_INSTALL_LIBDIR}/cmake/Nebis")
set(NEBIS_PRIVATE_INCLUDES "${Nebis_SOURCE_DIR}/src" "${Nebis_SOURCE_DIR}/drivers/common")
set(NEBIS_SUITES_MARK "# The remaining suites.")  # nebis_test_suites inserts its settings before this line
if(PROJECT_IS_TOP_LEVEL)
    add_custom_target(generated_sources)
endif()

include(NebisSources)

# nebis_core_part(<name> SOURCES <cpp>... [LINK <third-party library>...])
# Compiles one folder as the object library nebis_<name> and adds it to Nebis::core.
function(nebis_core_part name)
    cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;LINK")
    nebis_check_arguments_("nebis_core_part(${name})")
    set(target nebis_${name})
    nebis_library(${target} OBJECT ${arg_SOURCES})
    if(NOT TARGET ${target})
        return()
    endif()
    target_include_directories(${target} PRIVATE "${Nebis_SOURCE_DIR}/include" ${NEBIS_PRIVATE_INCLUDES})
    target_link_libraries(${target} PRIVATE Boost::json Threads::Threads ${arg_LINK})
    get_target_property(objects ${target} NEBIS_OBJECTS)
    target_sources(nebis_core PRIVATE ${objects})
    target_link_libraries(nebis_core PRIVATE ${arg_LINK})
endfunction()

# nebis_core(): declares Nebis::core. Called once, before its parts.
function(nebis_core)
    add_library(nebis_core STATIC)
    add_library(Nebis::core ALIAS nebis_core)
    set_target_properties(nebis_core PROPERTIES EXPORT_NAME core)
    nebis_build_on_demand_(nebis_core)
    target_include_directories(nebis_core PUBLIC "$<BUILD_INTERFACE:${Nebis_SOURCE_DIR}/include>"
                                                 "$<BUILD_INTERFACE:${Nebis_SOURCE_DIR}/adapters/libraries/include>"
                                                 "$<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>")
    target_compile_features(nebis_core PUBLIC cxx_std_20)
    target_link_libraries(nebis_core PUBLIC Boost::json Threads::Threads)
    nebis_install_component_(core nebis_core "${Nebis_SOURCE_DIR}/include" ""
                             "Threads;OpenSSL;ZLIB;EXPAT;yaml-cpp CONFIG;prometheus-cpp CONFIG")
endfunction()

# nebis_driver(<name> EXPORT <component> SOURCES <cpp>... [LINK <library>...] [PRIVATE_LINK <library>...]
#              [NEEDS <component>...] [PACKAGES <find_package arguments, one quoted string each>...]
#              [REGISTERS <namespace>::<function>])
# Makes the static library nebis_<name>, exported as Nebis::<component>: a store, lock, adapter, a client that
# several of them share, the starter or the conformance suites. Its public headers are in include/ beside its
# CMakeLists.txt. It links Nebis::core; NEEDS links other components too: any for the starter, drivers/common/ for drivers.
# REGISTERS names the function that adds it to `Drivers`, for `Engine::open(file)` without the starter; see drivers/linked/.
function(nebis_driver name)
    cmake_parse_arguments(PARSE_ARGV 1 arg "" "EXPORT;REGISTERS" "SOURCES;LINK;PRIVATE_LINK;NEEDS;PACKAGES")
    nebis_check_arguments_("nebis_driver(${name})")
    if(arg_REGISTERS AND NOT NEBIS_PORTABLE)
        nebis_keep_function_(flag ${arg_REGISTERS})
        list(APPEND arg_LINK ${flag})
        list(APPEND arg_NEEDS linked_drivers)
    endif()
    set(target nebis_${name})
    nebis_library(${target} STATIC ${arg_SOURCES})
    add_library(Nebis::${arg_EXPORT} ALIAS ${target})
    set_target_properties(${target} PROPERTIES EXPORT_NAME ${arg_EXPORT})
    target_include_directories(${target} PUBLIC "$<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>"
                                                "$<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>"
                                         PRIVATE ${NEBIS_PRIVATE_INCLUDES} "${CMAKE_CURRENT_SOURCE_DIR}")
    list(TRANSFORM arg_NEEDS PREPEND Nebis:: OUTPUT_VARIABLE needs)
    target_link_libraries(${target} PUBLIC nebis_core ${needs} ${arg_LINK} PRIVATE ${arg_PRIVATE_LINK})
    nebis_install_component_(${arg_EXPORT} ${target} "${CMAKE_CURRENT_SOURCE_DIR}/include" "core;${arg_NEEDS}"
                             "${arg_PACKAGES}")
endfunction()

# nebis_program(<name> SOURCES <cpp>... [LINK <library>...]): a program in build/<preset>/bin/<name>.
function(nebis_program name)
    cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;LINK")
    nebis_check_arguments_("nebis_program(${name})")
    add_executable(${name} ${arg_SOURCES})
    target_include_directories(${name} PRIVATE "${Nebis_SOURCE_DIR}/include" ${NEBIS_PRIVATE_INCLUDES})
    target_link_libraries(${name} PRIVATE nebis_flags ${arg_LINK})
endfunction()

# nebis_test(<name> SOURCES <cpp>... [LINK <library>...] LABELS <unit|parser|race|kill|integration|regress|golden|long>...
#            [SERIAL] [PROCESSORS <places of ctest's -j>] [TOGETHER] [ENVIRONMENT <NAME=value>...]
#            [LONG] [TIMEOUT <seconds of one case>])
# A GoogleTest program (its main comes from gmock_main) whose cases become tests named Suite.Case. TOGETHER: one test
# named as the program, all cases in one process, for those that share servers which take long to start.
# LONG, or the label `long`, puts it into `make test-long`. Any other test has its group from tests/groups.cmake, and its
# TIMEOUT from tests/seconds.txt. Without NEBIS_BUILD_TESTS it does nothing.
function(nebis_test name)
    if(NOT NEBIS_BUILD_TESTS)
        return()
    endif()
    cmake_parse_arguments(PARSE_ARGV 1 arg "SERIAL;TOGETHER;LONG" "TIMEOUT;PROCESSORS" "SOURCES;LINK;LABELS;ENVIRONMENT")
    nebis_check_arguments_("nebis_test(${name})")
    nebis_test_defaults_()
    nebis_program(${name} SOURCES ${arg_SOURCES} LINK ${arg_LINK} GTest::gmock_main GTest::gmock GTest::gtest)
    target_compile_options(${name} PRIVATE ${NEBIS_UNOPTIMIZED})
    target_include_directories(${name} PRIVATE "${Nebis_SOURCE_DIR}/tests")
    set_target_properties(${name} PROPERTIES NEBIS_LONG ${arg_LONG})
    set_property(GLOBAL APPEND PROPERTY NEBIS_GOOGLETEST_TESTS ${name})
    nebis_built_for_test_(${name})
    nebis_built_by_presets_(${name})
    if(arg_TOGETHER)
        nebis_add_test_(${name})
        return()
    endif()
    # gtest_discover_tests loses the semicolons of a list in a property, so the properties are set by a file of ours
    # that ctest reads after the discovery.
    set(properties "ENVIRONMENT [==[${arg_ENVIRONMENT}]==]")
    if(arg_SERIAL)
        string(APPEND properties " RUN_SERIAL TRUE")
    endif()
    if(arg_PROCESSORS)
        string(APPEND properties " PROCESSORS ${arg_PROCESSORS}")
    endif()
    gtest_discover_tests(${name} DISCOVERY_MODE PRE_TEST DISCOVERY_TIMEOUT 60)
    set(file "${CMAKE_CURRENT_BINARY_DIR}/${name}_properties.cmake")
    file(WRITE "${file}" "if(${name}_TESTS)\n"
                         "    set_tests_properties(\${${name}_TESTS} PROPERTIES ${properties})\n"
                         "endif()\n"
                         "${NEBIS_SUITES_MARK}\n"
                         "if(${name}_TESTS)\n"
                         "    set_tests_properties(\${${name}_TESTS} PROPERTIES TIMEOUT ${arg_TIMEOUT} COST ${cost_}\n"
                         "                         LABELS [==[${arg_LABELS}]==])\n"
                         "    unset(${name}_TESTS)\n"
                         "endif()\n")
    set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES "${file}")
endfunction()

# nebis_test_suites(<program> SUITES <suite>... LABELS <label>... [TIMEOUT <seconds of one case>])
# Gives these suites of a nebis_test program their own labels and time limit. They stay in the program's group.
function(nebis_test_suites name)
    if(NOT NEBIS_BUILD_TESTS)
        return()
    endif()
    cmake_parse_arguments(PARSE_ARGV 1 arg "" "TIMEOUT" "SUITES;LABELS")
    nebis_check_arguments_("nebis_test_suites(${name})")
    set(file "${CMAKE_CURRENT_BINARY_DIR}/${name}_properties.cmake")
    get_target_property(arg_LONG ${name} NEBIS_LONG)
    if(NOT EXISTS "${file}" OR "long" IN_LIST arg_LABELS)
        message(FATAL_ERROR "nebis_test_suites(${name}): a TOGETHER or long suite needs a program of its own")
    endif()
    nebis_test_defaults_()
    nebis_built_by_presets_(${name})
    # ctest adds to a test's labels instead of replacing them, so these cases are taken off the program's list.
    string(CONFIGURE [[
if(@name@_TESTS)
    foreach(suite @arg_SUITES@)
        set(cases ${@name@_TESTS})
        list(FILTER cases INCLUDE REGEX "^([A-Za-z0-9_]+/)?${suite}[.]")
        if(NOT cases)  # not an error, because a program of another group may be out of date
            message(WARNING "@name@ has no suite ${suite}; rebuild it, or correct its nebis_test_suites call")
            continue()
        endif()
        list(REMOVE_ITEM @name@_TESTS ${cases})
        set_tests_properties(${cases} PROPERTIES TIMEOUT @arg_TIMEOUT@ COST @cost_@ LABELS "@arg_LABELS@")
    endforeach()
endif()
]] text @ONLY)
    file(READ "${file}" rest)
    string(REPLACE "${NEBIS_SUITES_MARK}" "${text}${NEBIS_SUITES_MARK}" text "${rest}")
    file(WRITE "${file}" "${text}")
endfunction()

# nebis_script_test(<name> COMMAND <command> <argument>... LABELS <label>... [SERIAL]
#                   [PROCESSORS <places of ctest's -j>] [ENVIRONMENT <NAME=value>...] [NEEDS <target>...]
#                   [LONG] [TIMEOUT <seconds>])
# Anything that passes by exiting with 0; runs in the build folder. Its group builds the command if that is a target, the
# targets in $<TARGET_FILE:…> and $<TARGET_FILE_DIR:…>, and those in NEEDS.
function(nebis_script_test name)
    if(NOT NEBIS_BUILD_TESTS)
        return()
    endif()
    cmake_parse_arguments(PARSE_ARGV 1 arg "SERIAL;LONG" "TIMEOUT;PROCESSORS" "COMMAND;LABELS;ENVIRONMENT;NEEDS")
    nebis_check_arguments_("nebis_script_test(${name})")
    nebis_test_defaults_()
    if(IS_DIRECTORY "${Nebis_SOURCE_DIR}/build/deps/usr/include")  # for tests that call the compiler themselves
        list(APPEND arg_ENVIRONMENT "CPLUS_INCLUDE_PATH=${Nebis_SOURCE_DIR}/build/deps/usr/include")
    endif()
    list(GET arg_COMMAND 0 program)
    if(TARGET "${program}")
        nebis_built_by_presets_("${program}")
        list(APPEND arg_NEEDS "${program}")
    endif()
    string(REGEX MATCHALL "<TARGET_FILE(_DIR)?:[^>]+" named "${arg_COMMAND};${arg_ENVIRONMENT}")
    list(TRANSFORM named REPLACE "^<[A-Z_]+:" "")
    nebis_built_for_test_(${named} ${arg_NEEDS})
    nebis_add_test_(${arg_COMMAND})
endfunction()

# nebis_fuzz(<name> SOURCES <cpp with LLVMFuzzerTestOneInput>... [LINK <library>...] [CORPUS <folder>])
# With the preset fuzz: a libFuzzer program. With every other preset: a test (labels unit, parser) that feeds it the files of
# its corpus once, so that a crash file found by the fuzzer is a regression test as soon as it is committed; and for a
# second new inputs made of them. `make test-long` does the same with a new seed.
function(nebis_fuzz name)
    cmake_parse_arguments(PARSE_ARGV 1 arg "" "CORPUS" "SOURCES;LINK")
    nebis_check_arguments_("nebis_fuzz(${name})")
    if(NEBIS_SANITIZE MATCHES "fuzzer")
        nebis_program(${name} SOURCES ${arg_SOURCES} LINK ${arg_LINK})
        target_link_options(${name} PRIVATE -fsanitize=fuzzer)
        set_property(GLOBAL APPEND PROPERTY NEBIS_FUZZ_TESTS ${name})
    else()
        nebis_program(${name} SOURCES ${arg_SOURCES} "${NEBIS_CMAKE_DIR}/fuzz_replay.cpp" LINK ${arg_LINK})
        target_compile_options(${name} PRIVATE ${NEBIS_UNOPTIMIZED})
        if(NEBIS_BUILD_TESTS AND arg_CORPUS)
            cmake_path(ABSOLUTE_PATH arg_CORPUS)
            nebis_script_test(${name}.corpus COMMAND ${name} --seconds 1 --seed 1 "${arg_CORPUS}" LABELS unit parser)
            nebis_script_test(${name}.new_seed COMMAND ${name} --seconds 1 "${arg_CORPUS}" LABELS unit LONG)
        endif()
    endif()
endfunction()

# nebis_protobuf(<target> <proto> [MESSAGES_ONLY]): compiles a .proto file and its gRPC services into a target, which
# includes them as "<name>.pb.h" and "<name>.grpc.pb.h". The generated sources join the target's unity batch, so that
# gRPC's headers are read once.
function(nebis_protobuf target proto)
    cmake_path(GET proto STEM name)
    cmake_path(ABSOLUTE_PATH proto)
    cmake_path(GET proto PARENT_PATH folder)
    set(out "${CMAKE_CURRENT_BINARY_DIR}/${target}_proto")
    file(MAKE_DIRECTORY "${out}")
    set(sources "${out}/${name}.pb.cc")
    set(services "")
    if(NOT ARGN STREQUAL "MESSAGES_ONLY")
        list(APPEND sources "${out}/${name}.grpc.pb.cc")
        set(services "--grpc_out=${out}" "--plugin=protoc-gen-grpc=$<TARGET_FILE:gRPC::grpc_cpp_plugin>")
    endif()
    list(TRANSFORM sources REPLACE "cc$" "h" OUTPUT_VARIABLE headers)
    add_custom_command(OUTPUT ${sources} ${headers} DEPENDS "${proto}" VERBATIM
        COMMAND protobuf::protoc "-I${folder}" "--cpp_out=${out}" "--python_out=${out}" ${services} "${proto}")
    target_sources(${target} PRIVATE ${sources})
    if(PROJECT_IS_TOP_LEVEL)  # the lint reads these files before anything is compiled
        add_custom_target(${target}_${name}_sources DEPENDS ${sources})
        add_dependencies(${target} ${target}_${name}_sources)
        add_dependencies(generated_sources ${target}_${name}_sources)
    endif()
    target_include_directories(${target} SYSTEM PRIVATE "${out}")
endfunction()

# nebis_finish(): the steps that need every target; the last line of the root CMakeLists.txt.
function(nebis_finish)
    if(PROJECT_IS_TOP_LEVEL)
        # The targets of the build presets. googletest_tests is every GoogleTest program.
        foreach(kind IN ITEMS sanitize unit coverage fuzz googletest)
            string(TOUPPER ${kind} upper)
            nebis_add_collection_(${kind}_tests NEBIS_${upper}_TESTS)
        endforeach()
    endif()
    if(NEBIS_BUILD_TESTS)
        nebis_add_group_targets_()
    endif()
    if(NOT NEBIS_INSTALL)
        return()
    endif()
    get_property(libraries GLOBAL PROPERTY NEBIS_LIBRARIES)
    add_custom_target(nebis_libraries)
    add_dependencies(nebis_libraries ${libraries})
    include(CMakePackageConfigHelpers)
    get_property(NEBIS_COMPONENTS GLOBAL PROPERTY NEBIS_COMPONENTS)
    include("${NEBIS_CMAKE_DIR}/NebisPkgConfig.cmake")
    foreach(component IN LISTS NEBIS_COMPONENTS)
        nebis_install_pkg_config_(${component})
    endforeach()
    configure_package_config_file("${NEBIS_CMAKE_DIR}/NebisConfig.cmake.in" "${Nebis_BINARY_DIR}/NebisConfig.cmake"
                                  INSTALL_DESTINATION "${NEBIS_INSTALL_CMAKE_DIR}" NO_SET_AND_CHECK_MACRO)
    write_basic_package_version_file("${Nebis_BINARY_DIR}/NebisConfigVersion.cmake" COMPATIBILITY AnyNewerVersion)
    install(FILES "${Nebis_BINARY_DIR}/NebisConfig.cmake" "${Nebis_BINARY_DIR}/NebisConfigVersion.cmake"
            DESTINATION "${NEBIS_INSTALL_CMAKE_DIR}" COMPONENT nebis)
    install(DIRECTORY "${Nebis_SOURCE_DIR}/adapters/libraries/include/" DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}"
            COMPONENT nebis)
    configure_file("${NEBIS_CMAKE_DIR}/boost_version.hpp.in" "${Nebis_BINARY_DIR}/components/boost_version.hpp" @ONLY)
    install(FILES "${Nebis_BINARY_DIR}/components/boost_version.hpp"
            DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}/nebis/detail" COMPONENT nebis)
    install(FILES "${Nebis_SOURCE_DIR}/LICENSE" DESTINATION "${CMAKE_INSTALL_DOCDIR}" COMPONENT nebis)
endfunction()

# ---- the helpers' helpers ------------------------------------------------------------------------------------------

macro(nebis_check_arguments_ who)
    if(arg_UNPARSED_ARGUMENTS)
        message(FATAL_ERROR "${who}: what is '${arg_UNPARSED_ARGUMENTS}'?")
    endif()
    if(arg_KEYWORDS_MISSING_VALUES)
        message(FATAL_ERROR "${who}: nothing follows ${arg_KEYWORDS_MISSING_VALUES}")
    endif()
endmacro()

# Sets `result` to the linker flag that takes nebis::<namespace>::<function>(Drivers&) from its static library.
function(nebis_keep_function_ result function)
    string(REPLACE "::" ";" names "nebis::${function}")
    set(symbol _ZN)
    foreach(name IN LISTS names)
        string(LENGTH ${name} length)
        string(APPEND symbol ${length}${name})
    endforeach()
    set(${result} "-Wl,--undefined=${symbol}ERNS_7DriversE" PARENT_SCOPE)
endfunction()

# A target that builds the targets in a global property.
function(nebis_add_collection_ target property)
    get_property(members GLOBAL PROPERTY ${property})
    list(REMOVE_DUPLICATES members)
    add_custom_target(${target})
    if(members)
        add_dependencies(${target} ${members})
    endif()
endfunction()

macro(nebis_test_defaults_)
    if(NOT arg_LABELS)
        message(FATAL_ERROR "${name}: a test needs LABELS")
    endif()
    file(RELATIVE_PATH folder_ "${Nebis_SOURCE_DIR}" "${CMAKE_CURRENT_SOURCE_DIR}")
    if(folder_ IN_LIST NEBIS_LABELLED_PARSER OR name IN_LIST NEBIS_LABELLED_PARSER)
        list(APPEND arg_LABELS parser)
        list(REMOVE_DUPLICATES arg_LABELS)
    endif()
    list(APPEND arg_ENVIRONMENT "NEBIS_SERVERS_CACHE=${PROJECT_BINARY_DIR}/server-cache")  # empty databases, made once
    if("long" IN_LIST arg_LABELS)
        set(groups_ long)
    elseif(arg_LONG)
        nebis_groups_by_label_(groups_ ${arg_LABELS})
        list(APPEND groups_ long)
    elseif(arg_TIMEOUT)
        message(FATAL_ERROR "${name}: only a long test takes TIMEOUT. Put its usual time into tests/seconds.txt.")
    else()
        nebis_groups_of_(groups_ ${name} "${folder_}" ${arg_LABELS})
        list(APPEND arg_ENVIRONMENT RC_PARAMS=seed=1)  # RapidCheck generates the same values in every run
    endif()
    list(TRANSFORM groups_ PREPEND group- OUTPUT_VARIABLE group_labels_)
    list(APPEND arg_LABELS ${group_labels_} test-${name})
    if(NOT arg_TIMEOUT)
        nebis_time_limit_(arg_TIMEOUT ${name})
    endif()
    # Sanitized and unoptimized programs are slow, so the limits grow with them.
    if(NEBIS_SANITIZE)
        math(EXPR arg_TIMEOUT "${arg_TIMEOUT} * 4")
    elseif(CMAKE_CXX_FLAGS_DEBUG MATCHES "-O0" AND CMAKE_BUILD_TYPE STREQUAL "Debug")
        math(EXPR arg_TIMEOUT "${arg_TIMEOUT} * 2")
    endif()
    # ctest starts tests in order of cost, and a fresh build has no measured times, so the time limit stands in for them.
    # Tests that take several of ctest's places go first: later, smaller tests would take each place that comes free.
    set(cost_ ${arg_TIMEOUT})
    if(arg_PROCESSORS)
        math(EXPR cost_ "${cost_} + 10000")
    elseif(arg_TOGETHER OR arg_COMMAND)  # these run many cases
        math(EXPR cost_ "${cost_} + 1")
    endif()
endmacro()

# A limit only detects a hang, so it is ten times the test's usual time.
function(nebis_time_limit_ result test)
    set(table "${Nebis_SOURCE_DIR}/tests/seconds.txt")
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${table}")
    file(STRINGS "${table}" row REGEX "^${test} ")
    set(usual 30)
    if(row MATCHES " ([0-9]+)$")
        set(usual ${CMAKE_MATCH_1})
    endif()
    math(EXPR limit "${usual} * 10")
    set(${result} ${limit} PARENT_SCOPE)
endfunction()

# The test's own target, test-<name>, and its groups build these targets.
macro(nebis_built_for_test_)
    set_property(GLOBAL APPEND PROPERTY NEBIS_TEST_NAMES ${name})
    set_property(GLOBAL APPEND PROPERTY NEBIS_TEST_${name}_NEEDS ${ARGN})
    foreach(group_ IN LISTS groups_)
        set_property(GLOBAL APPEND PROPERTY NEBIS_GROUP_${group_}_TESTS ${ARGN})
    endforeach()
endmacro()

# The presets that run a test by one of its labels build what it runs.
macro(nebis_built_by_presets_ program)
    if(arg_LABELS MATCHES "(^|;)(unit|parser|race|kill)(;|$)")
        set_property(GLOBAL APPEND PROPERTY NEBIS_SANITIZE_TESTS ${program})
    endif()
    if("unit" IN_LIST arg_LABELS)
        set_property(GLOBAL APPEND PROPERTY NEBIS_UNIT_TESTS ${program})
    endif()
    if(arg_LABELS MATCHES "(^|;)(unit|regress)(;|$)")
        set_property(GLOBAL APPEND PROPERTY NEBIS_COVERAGE_TESTS ${program})
    endif()
endmacro()

# One command as a test, by the arguments of the function that asks for it.
macro(nebis_add_test_)
    add_test(NAME ${name} COMMAND ${ARGN} WORKING_DIRECTORY "${CMAKE_BINARY_DIR}")
    set_tests_properties(${name} PROPERTIES TIMEOUT ${arg_TIMEOUT} COST ${cost_} LABELS "${arg_LABELS}"
                                            ENVIRONMENT "${arg_ENVIRONMENT}")
    if(arg_SERIAL)
        set_tests_properties(${name} PROPERTIES RUN_SERIAL TRUE)
    endif()
    if(arg_PROCESSORS)
        set_tests_properties(${name} PROPERTIES PROCESSORS ${arg_PROCESSORS})
    endif()
endmacro()

# One component of the installed package: library, headers, its export file, and the file that finds what it needs.
function(nebis_install_component_ component target headers needs packages)
    if(NOT NEBIS_INSTALL)
        return()
    endif()
    set_property(GLOBAL APPEND PROPERTY NEBIS_COMPONENTS ${component})
    set_property(GLOBAL APPEND PROPERTY NEBIS_LIBRARIES ${target})
    install(TARGETS ${target} EXPORT Nebis-${component} ARCHIVE DESTINATION "${CMAKE_INSTALL_LIBDIR}" COMPONENT nebis
                                                       LIBRARY DESTINATION "${CMAKE_INSTALL_LIBDIR}" COMPONENT nebis)
    if(IS_DIRECTORY "${headers}")
        install(DIRECTORY "${headers}/" DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}" COMPONENT nebis
                FILES_MATCHING PATTERN "*.hpp" PATTERN "*.h")
    endif()
    install(EXPORT Nebis-${component} NAMESPACE Nebis:: FILE Nebis-${component}-targets.cmake
            DESTINATION "${NEBIS_INSTALL_CMAKE_DIR}" COMPONENT nebis)
    list(REMOVE_DUPLICATES needs)
    list(REMOVE_ITEM needs "")
    set(text "set(_nebis_needs ${needs})\n")
    foreach(package IN LISTS packages)
        string(APPEND text "find_dependency(${package})\n")
    endforeach()
    file(WRITE "${Nebis_BINARY_DIR}/components/Nebis-${component}-needs.cmake" "${text}")
    install(FILES "${Nebis_BINARY_DIR}/components/Nebis-${component}-needs.cmake"
            DESTINATION "${NEBIS_INSTALL_CMAKE_DIR}" COMPONENT nebis)
endfunction()
