# How much each source of the product is optimized, and whether the C API needs it. The lists hold patterns for the start
# of a path. A source in neither of the first two lists gets -O2 in a release build.

# Code that runs for every request gets -O3 and more inlining, which more than doubles its compile time.
set(NEBIS_REQUEST_PATH
    "src/(base|identify|payload|protocol|public|telemetry)/"
    "src/runtime/(admission|attempt|backend|call|duplicates)/"
    "src/runtime/(context/(operation_state|shard_map)|engine/(engine|run_))"
    "drivers/(common/toolkit|locks/local|stores/memory)/"
    "adapters/http/"
    "bindings/c/(async_calls|(atomic|blocking|queued)_call|calls|errors|inputs|outputs|ready_queue)"
    "gateway/(net|proxy|upstream)/"
    "gateway/setup/(engine_request|paths|router)")

# Code that runs only at start-up or for an operator gets -O1.
set(NEBIS_RARELY_RUN "src/(admin|config|crash_test)/" "drivers/conformance/" "dashboard/" "gateway/(admin|conformance|demo)/")

# Code that the C API never reaches. `make install-spring` and the portable library leave it out, by NEBIS_C_API_ONLY.
set(NEBIS_BEYOND_C_API
    "src/admin/(copy/|erase/|consumers/parked[.]|checkup|drain|key_explainer|reseal|split|trial)"
    "src/(branch|crash_test)/"
    "src/config/reference_page"
    "adapters/http/(net/|branch|chunks|cors|dispatcher|failure_log|route[._]|server)"
    "adapters/messaging/(consumer[.]|consumer_loop|held_messages|signals)"
    "drivers/starter/connections")

# nebis_library(<target> <STATIC|OBJECT> <cpp>...): a library of the product, compiled as the lists above say.
# A unity batch has one set of flags, so each further kind of source becomes the object library <target>_<kind>. A static
# library contains those objects. The property NEBIS_OBJECTS names all of them.
# No target is made if NEBIS_C_API_ONLY leaves no source.
function(nebis_library target type)
    foreach(source IN LISTS ARGN)
        nebis_kind_of_(kind "${source}")
        list(APPEND sources_${kind} "${source}")
    endforeach()
    # The extra kinds come last, so that builds with and without them share their other objects.
    set(kinds hot plain cold)
    if(NOT NEBIS_C_API_ONLY)
        list(APPEND kinds hot_extra plain_extra cold_extra)
    endif()
    foreach(kind IN LISTS kinds)
        if(NOT sources_${kind})
            continue()
        elseif(NOT TARGET ${target})
            set(part ${target})
            add_library(${part} ${type} ${sources_${kind}})
        else()
            set(part ${target}_${kind})
            add_library(${part} OBJECT ${sources_${kind}})
            target_include_directories(${part} PRIVATE $<TARGET_PROPERTY:${target},INCLUDE_DIRECTORIES>)
            target_compile_definitions(${part} PRIVATE $<TARGET_PROPERTY:${target},COMPILE_DEFINITIONS>)
            target_link_libraries(${part} PRIVATE Boost::json)  # marks its headers as system headers
            if(type STREQUAL "STATIC")
                target_sources(${target} PRIVATE $<TARGET_OBJECTS:${part}>)
            endif()
        endif()
        target_link_libraries(${part} PRIVATE $<BUILD_INTERFACE:nebis_flags>)
        nebis_position_independent_(${part})
        nebis_optimize(${part} ${kind})
        nebis_build_on_demand_(${part})
        set_property(TARGET ${target} APPEND PROPERTY NEBIS_OBJECTS $<TARGET_OBJECTS:${part}>)
    endforeach()
endfunction()

# nebis_optimize(<target> <hot|plain|cold>)
function(nebis_optimize target kind)
    # In a build for tests, optimizing pays only for the request path, and for what a fuzzer runs many times.
    if(kind MATCHES "^cold" OR (kind MATCHES "^plain" AND NOT NEBIS_SANITIZE MATCHES "fuzzer"))
        target_compile_options(${target} PRIVATE ${NEBIS_UNOPTIMIZED})
    endif()
    if(kind MATCHES "^cold")
        target_compile_options(${target} PRIVATE $<$<CONFIG:Release>:-O1>)
    elseif(kind MATCHES "^plain")
        target_compile_options(${target} PRIVATE $<$<CONFIG:Release>:-O2>)
    elseif(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
        # g++ stops inlining once a file has grown by 40 %, and then even the move of a string is a call.
        target_compile_options(${target} PRIVATE $<$<CONFIG:Release>:--param=inline-unit-growth=300>)
    endif()
endfunction()

function(nebis_kind_of_ result source)
    cmake_path(ABSOLUTE_PATH source)
    file(RELATIVE_PATH path "${Nebis_SOURCE_DIR}" "${source}")
    set(kind plain)
    foreach(pattern IN LISTS NEBIS_REQUEST_PATH)
        if(path MATCHES "^${pattern}")
            set(kind hot)
        endif()
    endforeach()
    foreach(pattern IN LISTS NEBIS_RARELY_RUN)
        if(path MATCHES "^${pattern}")
            set(kind cold)
        endif()
    endforeach()
    foreach(pattern IN LISTS NEBIS_BEYOND_C_API)
        if(path MATCHES "^${pattern}")
            string(APPEND kind _extra)
            break()
        endif()
    endforeach()
    set(${result} ${kind} PARENT_SCOPE)
endfunction()

# A project that takes Nebis in builds only the libraries that it links, unless it installs them all.
function(nebis_build_on_demand_ target)
    if(NOT PROJECT_IS_TOP_LEVEL AND NOT NEBIS_INSTALL)
        set_target_properties(${target} PROPERTIES EXCLUDE_FROM_ALL ON)
    endif()
endfunction()

# Users link the static libraries into shared objects. Without the second option, -fPIC would keep the compiler from
# inlining functions that have external linkage.
function(nebis_position_independent_ target)
    set_target_properties(${target} PROPERTIES POSITION_INDEPENDENT_CODE ON)
    if(NOT NEBIS_PORTABLE)  # there, symbols are hidden
        target_compile_options(${target} PRIVATE -fno-semantic-interposition)
    endif()
endfunction()
