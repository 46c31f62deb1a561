# Chooses the compiler of a new build folder, before project() would. CMAKE_CXX_COMPILER comes first, then the environment's
# CXX, then the first of the preset's NEBIS_COMPILERS that works.

# An installed clang may be too old for Nebis, or for the system's standard library.
function(nebis_check_compiler_ result compiler)
    set(probe "${CMAKE_BINARY_DIR}/CMakeFiles/compiler_probe.cpp")
    file(WRITE "${probe}" "#if defined(__clang__) && __clang_major__ < 22\n#error too old\n#endif\n"
                          "#include <chrono>\n#include <expected>\n#include <print>\n")
    execute_process(COMMAND "${compiler}" -std=c++23 -fsyntax-only "${probe}" RESULT_VARIABLE failed OUTPUT_QUIET ERROR_QUIET)
    if(failed)
        set(${result} FALSE PARENT_SCOPE)
    endif()
endfunction()

# The Makefile configures afresh when CXX differs from this.
if(NOT DEFINED NEBIS_CXX)
    set(NEBIS_CXX "$ENV{CXX}" CACHE INTERNAL "The environment's CXX when this folder was first configured")
endif()
if(NOT CMAKE_CXX_COMPILER AND "$ENV{CXX}" STREQUAL "")
    find_program(_nebis_found NAMES ${NEBIS_COMPILERS} VALIDATOR nebis_check_compiler_ NO_CACHE)
    if(_nebis_found)
        set(CMAKE_CXX_COMPILER "${_nebis_found}" CACHE FILEPATH "The C++ compiler")
    endif()
endif()
