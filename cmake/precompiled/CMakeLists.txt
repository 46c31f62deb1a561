# Precompiles the standard library, Boost.JSON and GoogleTest for every target that links nebis_flags. A compiler accepts
# only a header that was compiled with the same flags, so there is one for each set of flags. None of our own headers is
# included: what is precompiled changes only with the system's packages.
# This is a folder of its own because `cmake --fresh` deletes the objects of the root folder.

set(common_headers <algorithm> <array> <atomic> <charconv> <chrono> <condition_variable> <deque> <filesystem> <fstream>
    <functional> <future> <list> <map> <memory> <mutex> <optional> <random> <ranges> <set> <span> <string> <thread>
    <unordered_map> <variant> <vector> <boost/json.hpp>)
file(CONFIGURE OUTPUT empty.cpp CONTENT "")
get_property(googletest_programs GLOBAL PROPERTY NEBIS_GOOGLETEST_TESTS)

# gRPC brings -pthread along. For the compiler it only defines _REENTRANT, which would make g++ reject the headers.
if(TARGET re2::re2)
    get_property(re2_options TARGET re2::re2 PROPERTY INTERFACE_COMPILE_OPTIONS)
    list(REMOVE_ITEM re2_options -pthread)
    set_property(TARGET re2::re2 PROPERTY INTERFACE_COMPILE_OPTIONS ${re2_options})
endif()

# Precompiles the headers again whenever one of them, or the compiler, has changed.
function(nebis_track_inputs_ owner)
    set(header "${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/${owner}.dir/cmake_pch.hxx")
    set(sum "${header}${CMAKE_PCH_EXTENSION}.sum")
    set(stamp "${header}.inputs")
    string(TOUPPER "${CMAKE_BUILD_TYPE}" config)
    separate_arguments(flags UNIX_COMMAND "${CMAKE_CXX_COMPILER_ARG1} ${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_${config}}")
    set(definitions "$<TARGET_PROPERTY:${owner},COMPILE_DEFINITIONS>")
    set(includes "$<TARGET_PROPERTY:${owner},INCLUDE_DIRECTORIES>")
    set(compile "${CMAKE_CXX_COMPILER}" ${flags} -std=c++${CMAKE_CXX_STANDARD} "$<TARGET_PROPERTY:${owner},COMPILE_OPTIONS>"
                "$<$<BOOL:${definitions}>:-D$<JOIN:${definitions},$<SEMICOLON>-D>>"
                "$<$<BOOL:${includes}>:-I$<JOIN:${includes},$<SEMICOLON>-I>>")
    add_custom_target(${owner}_inputs
        COMMAND "${CMAKE_COMMAND}" "-DCOMPILE=${compile}" "-DHEADER=${header}" "-DSUM=${sum}" "-DSTAMP=${stamp}"
                -P "${CMAKE_CURRENT_SOURCE_DIR}/check_inputs.cmake"
        BYPRODUCTS "${sum}" "${stamp}" COMMENT "Checking the system headers" VERBATIM)
    add_dependencies(${owner} ${owner}_inputs)
    set_property(SOURCE "${header}.cxx" APPEND PROPERTY OBJECT_DEPENDS "${stamp}")

    # For an object, ccache hashes the .sum file in place of the precompiled header.
    if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_LAUNCHER MATCHES "CCACHE_PCH_EXTSUM")
        # A header that clang precompiled holds the path of its build folder, so each folder makes its own.
        set_target_properties(${owner} PROPERTIES CXX_COMPILER_LAUNCHER "")
    elseif(CMAKE_CXX_COMPILER_LAUNCHER)
        # ccache would go by the preprocessed headers, which do not show a changed macro.
        set_property(TARGET ${owner} PROPERTY CXX_COMPILER_LAUNCHER env "CCACHE_EXTRAFILES=${sum}" ${CMAKE_CXX_COMPILER_LAUNCHER})
    endif()
endfunction()

function(nebis_use_precompiled_headers_ target)
    get_property(options TARGET ${target} PROPERTY COMPILE_OPTIONS)
    get_property(position_independent TARGET ${target} PROPERTY POSITION_INDEPENDENT_CODE)
    list(REMOVE_DUPLICATES options)
    foreach(config IN ITEMS Debug Release)
        if(CMAKE_BUILD_TYPE AND NOT CMAKE_BUILD_TYPE STREQUAL config)
            list(FILTER options EXCLUDE REGEX "CONFIG:${config}")
        endif()
    endforeach()
    set(headers ${common_headers})
    set(libraries Boost::json)
    if(target IN_LIST googletest_programs)
        list(APPEND headers <gmock/gmock.h>)
        list(APPEND libraries GTest::gmock GTest::gtest)
    endif()

    string(REPLACE "${CMAKE_SOURCE_DIR}" "" key "${options} ${position_independent} ${libraries}")
    string(SHA1 key "${key}")
    string(SUBSTRING ${key} 0 8 key)
    set(owner nebis_headers_${key})
    if(NOT TARGET ${owner})
        add_library(${owner} OBJECT EXCLUDE_FROM_ALL "${CMAKE_CURRENT_BINARY_DIR}/empty.cpp")
        set_target_properties(${owner} PROPERTIES COMPILE_OPTIONS "${options}" UNITY_BUILD OFF
                                                  POSITION_INDEPENDENT_CODE "${position_independent}")
        target_link_libraries(${owner} PRIVATE nebis_flags ${libraries})
        target_precompile_headers(${owner} PRIVATE ${headers})
        nebis_track_inputs_(${owner})
    endif()
    target_compile_definitions(${target} PRIVATE $<TARGET_PROPERTY:Boost::json,INTERFACE_COMPILE_DEFINITIONS>)
    target_include_directories(${target} SYSTEM PRIVATE $<TARGET_PROPERTY:Boost::json,INTERFACE_INCLUDE_DIRECTORIES>)
    target_precompile_headers(${target} REUSE_FROM ${owner})
endfunction()

set(folders "${Nebis_SOURCE_DIR}")
while(folders)
    list(POP_FRONT folders folder)
    get_property(subfolders DIRECTORY "${folder}" PROPERTY SUBDIRECTORIES)
    list(REMOVE_ITEM subfolders "${CMAKE_CURRENT_SOURCE_DIR}")
    list(APPEND folders ${subfolders})
    get_property(targets DIRECTORY "${folder}" PROPERTY BUILDSYSTEM_TARGETS)
    foreach(target IN LISTS targets)
        get_property(type TARGET ${target} PROPERTY TYPE)
        get_property(libraries TARGET ${target} PROPERTY LINK_LIBRARIES)
        get_property(disabled TARGET ${target} PROPERTY DISABLE_PRECOMPILE_HEADERS)
        if(type MATCHES "EXECUTABLE|OBJECT|STATIC" AND libraries MATCHES "nebis_flags" AND NOT disabled)
            nebis_use_precompiled_headers_(${target})
        endif()
    endforeach()
endwhile()
