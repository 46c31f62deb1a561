# How everything is compiled. Nothing here leaks into the installed package: the flags travel on the interface
# target nebis_flags, which is linked as $<BUILD_INTERFACE:…>.

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # there are no modules, and the scan would turn batches off

# Most of a compilation is reading headers: a batch of sources takes far less time than each alone. In another project,
# these variables apply only to Nebis's own targets.
option(NEBIS_BATCHES "Compile sources in batches; off: each alone" ON)
set(CMAKE_UNITY_BUILD ${NEBIS_BATCHES})
set(CMAKE_UNITY_BUILD_BATCH_SIZE 32)

if(PROJECT_IS_TOP_LEVEL)
    if(NEBIS_BATCHES)
        # Clones share objects that name their sources alike.
        add_compile_options("-ffile-prefix-map=${CMAKE_SOURCE_DIR}/=")
    endif()

    set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
    set(CMAKE_RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/bin")
    set(CMAKE_ARCHIVE_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/lib")

    option(NEBIS_CCACHE "Compile through ccache whenever it is installed" ON)
    if(NEBIS_CCACHE AND NOT NEBIS_COVERAGE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
        # Build folders, clones and worktrees share their objects: paths count from the root of the sources.
        set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_ABSSTDERR=1
                                        CCACHE_SLOPPINESS=pch_defines,time_macros CCACHE_PCH_EXTSUM=1
                                        "${CMAKE_CURRENT_LIST_DIR}/compiler_launcher")
        if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")  # CMake would also name the header, by a path that ccache hashes whole
            set(CMAKE_CXX_COMPILE_OPTIONS_USE_PCH -Xclang -include-pch -Xclang <PCH_FILE>)
        endif()
    endif()
    find_program(NEBIS_MOLD mold)
    if(NEBIS_MOLD AND NOT NEBIS_PORTABLE)
        add_link_options(-fuse-ld=mold)
    endif()
    if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND NOT NEBIS_PORTABLE)
        # std::format needs arithmetic that the system's libgcc_s may lack, so that is linked statically. The unwinder is not.
        string(APPEND CMAKE_CXX_STANDARD_LIBRARIES " -lgcc")
    endif()

    if(NEBIS_SANITIZE MATCHES "fuzzer")
        # Every file is instrumented, only the programs made by nebis_fuzz get libFuzzer's main.
        string(REPLACE "fuzzer" "fuzzer-no-link" _nebis_sanitize "${NEBIS_SANITIZE}")
    else()
        set(_nebis_sanitize "${NEBIS_SANITIZE}")
    endif()
    if(_nebis_sanitize)
        add_compile_options(-fsanitize=${_nebis_sanitize} -fno-omit-frame-pointer)
        add_link_options(-fsanitize=${_nebis_sanitize})
    endif()
    if(NEBIS_SANITIZE MATCHES "undefined")
        add_compile_options(-fno-sanitize-recover=all)
    endif()
    if(NEBIS_SANITIZE MATCHES "thread")
        # TSan knows no fences; Asio has a switch for that.
        add_compile_definitions(BOOST_ASIO_DISABLE_FENCED_BLOCK)
    endif()
    if(NEBIS_COVERAGE)
        add_compile_options(--coverage -fprofile-update=atomic)
        add_link_options(--coverage)
    endif()
endif()

# For tests, examples and other code that takes longer to compile than to run.
set(NEBIS_UNOPTIMIZED $<$<CONFIG:Debug>:-O0>)
if(NOT PROJECT_IS_TOP_LEVEL OR NOT CMAKE_CXX_FLAGS_DEBUG MATCHES "-O[^0]")  # each further set of flags costs a precompiled header
    set(NEBIS_UNOPTIMIZED "")
endif()

# Linked by the few that read files of the sources when they run. An absolute path on everybody's command line would keep
# clones from sharing objects.
add_library(nebis_source_dir INTERFACE)
target_compile_definitions(nebis_source_dir INTERFACE NEBIS_SOURCE_DIR="${CMAKE_CURRENT_SOURCE_DIR}")

# Sources that have private names in common with others of their target.
function(nebis_compile_alone)
    set_source_files_properties(${ARGN} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
endfunction()

add_library(nebis_flags INTERFACE)
target_compile_features(nebis_flags INTERFACE cxx_std_23)
target_compile_options(nebis_flags INTERFACE -Wall -Wextra -Wpedantic -Wno-mismatched-new-delete)
set(_nebis_werror ${NEBIS_WERROR})
if(NEBIS_WERROR STREQUAL "AUTO")
    # CI keeps the sources free of warnings with its compiler and libraries. Those of others must not stop a build.
    cmake_host_system_information(RESULT _nebis_system QUERY DISTRIB_ID DISTRIB_VERSION_ID)
    list(APPEND _nebis_system ${CMAKE_SYSTEM_PROCESSOR} ${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION})
    string(COMPARE EQUAL "${_nebis_system}" "debian;12;x86_64;GNU;16.2.0" _nebis_werror)
endif()
if(_nebis_werror)
    target_compile_options(nebis_flags INTERFACE -Werror -Werror=invalid-pch)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    # At -O3 it reports its own clean-up of nested aggregates; the preset dev keeps this warning.
    target_compile_options(nebis_flags INTERFACE $<$<CONFIG:Release>:-Wno-maybe-uninitialized>)
    if(NEBIS_BATCHES)
        # It takes the sources of a batch for headers.
        target_compile_options(nebis_flags INTERFACE -Wno-subobject-linkage)
    endif()
    if(NEBIS_SANITIZE OR NEBIS_COVERAGE)
        # Instrumented code confuses the flow analysis; the plain builds keep these warnings.
        target_compile_options(nebis_flags INTERFACE -Wno-maybe-uninitialized -Wno-stringop-overflow -Wno-tsan)
    endif()
endif()
