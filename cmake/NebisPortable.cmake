# Takes the place of NebisParts.cmake for the portable library: the C API and the JNI glue in one file that needs only
# the operating system. No native driver is built. tools/portable supplies the compiler and the libraries.

if(NOT NEBIS_PORTABLE_PREFIXES)
    message(FATAL_ERROR "NEBIS_PORTABLE needs libraries that were built for its target; run tools/portable instead")
endif()
set(NEBIS_BUILD_C_API ON)
set(NEBIS_INSTALL OFF)

# Sources that the C API never reaches, as patterns for the start of their paths.
set(NEBIS_NOT_PORTABLE
    "src/admin/(bulk/|copy/|erase/|sheets/|consumers/parked[.]|action|checkup|detail_filter|drain)"
    "src/admin/(inputs|json|key_explainer|list|reseal|search|split|stat|step_records|trial)"
    "src/branch/"
    "src/config/reference_page"
    "adapters/http/(net/|branch|chunks|cors|dispatcher|failure_log|path|router|server)"
    "adapters/messaging/(consumer[.]|consumer_loop|held_messages|signals)"
    "drivers/starter/connections")

function(nebis_import_library_ target name)
    foreach(prefix IN LISTS NEBIS_PORTABLE_PREFIXES)
        if(EXISTS "${prefix}/lib/lib${name}.a")
            add_library(${target} STATIC IMPORTED)
            set_target_properties(${target} PROPERTIES IMPORTED_LOCATION "${prefix}/lib/lib${name}.a")
            include_directories(SYSTEM "${prefix}/include")
        endif()
    endforeach()
endfunction()
nebis_import_library_(Boost::json boost_json)
nebis_import_library_(EXPAT::EXPAT expat)
nebis_import_library_(OpenSSL::Crypto crypto)
nebis_import_library_(ZLIB::ZLIB zlib)
nebis_import_library_(prometheus-cpp::core prometheus-cpp)
nebis_import_library_(yaml-cpp yaml-cpp)
add_library(Threads::Threads INTERFACE IMPORTED)  # part of the C library on every target

add_compile_definitions(NEBIS_PORTABLE NDEBUG)
target_compile_options(nebis_flags INTERFACE -Wno-missing-designated-field-initializers -Wno-deprecated-declarations
                                             -Wno-nullability-completeness -Wno-unused)
if(WIN32)
    add_compile_definitions(WIN32_LEAN_AND_MEAN NOMINMAX)
    set(CMAKE_CXX_STANDARD_LIBRARIES "-lbcrypt")
else()
    add_compile_definitions(pthread_create=nebis_create_thread)  # see src/base/platform/posix_thread_stack.cpp
endif()

# nebis_portable_library(): the target nebis_portable. Called after the C API and the JNI glue are declared.
function(nebis_portable_library)
    if(NOT TARGET nebis_jni)
        message(FATAL_ERROR "The portable library needs a JDK's jni.h; run `tools/deps portable`")
    endif()
    set(c_api "${Nebis_SOURCE_DIR}/bindings/c")
    file(GLOB jni_sources "${Nebis_SOURCE_DIR}/bindings/java/jni/*.cpp")
    add_library(nebis_portable SHARED $<TARGET_OBJECTS:nebis_c_objects> ${jni_sources})
    target_link_libraries(nebis_portable PRIVATE nebis_flags nebis_c_static)
    target_include_directories(nebis_portable SYSTEM PRIVATE "${NEBIS_JNI_INCLUDE}" "${NEBIS_JNI_INCLUDE}/linux")
    target_include_directories(nebis_portable INTERFACE "${c_api}/include")
    set_target_properties(nebis_portable PROPERTIES OUTPUT_NAME nebis LIBRARY_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/bin")
    set_target_properties(nebis_c PROPERTIES OUTPUT_NAME nebis_without_jni EXCLUDE_FROM_ALL ON)

    # Everything is compiled as hidden, so the C API's headers are first read with an attribute that exports them.
    if(WIN32)
        set(push "clang attribute push(__attribute__((dllexport)), apply_to = function)")
        set(pop "clang attribute pop")
        set_target_properties(nebis_portable PROPERTIES PREFIX "")
        # Apart from this macro, Linux's jni_md.h fits every target.
        target_compile_definitions(nebis_portable PRIVATE "JNIEXPORT=__attribute__((dllexport))")
    else()
        set(push "GCC visibility push(default)")
        set(pop "GCC visibility pop")
    endif()
    file(GLOB headers RELATIVE "${c_api}/include" "${c_api}/include/nebis/*.h")
    list(REMOVE_ITEM headers nebis/plugin.h)
    set(handles "")
    if(APPLE)  # no version script hides the members of the handles there
        foreach(header IN LISTS headers)
            file(READ "${c_api}/include/${header}" text)
            string(REGEX MATCHALL "struct nebis_[a-z_]+ nebis_" found "${text}")
            foreach(declaration IN LISTS found)
                string(REGEX MATCH "nebis_[a-z_]+" name "${declaration}")
                string(APPEND handles "struct [[gnu::visibility(\"hidden\")]] ${name};\n")
            endforeach()
        endforeach()
    endif()
    list(TRANSFORM headers REPLACE ".+" "#include <\\0>\n")
    string(JOIN "" text "#include <stddef.h>\n#include <stdint.h>\n#pragma ${push}\n" ${headers} "#pragma ${pop}\n")
    file(CONFIGURE OUTPUT "${CMAKE_BINARY_DIR}/exported.h" CONTENT "${handles}${text}")
    target_compile_options(nebis_c_objects PRIVATE -include "${CMAKE_BINARY_DIR}/exported.h")

    if(APPLE)  # dyld never unloads a library that has thread-local variables
        target_link_options(nebis_portable PRIVATE "LINKER:-dead_strip" "LINKER:-install_name,@rpath/libnebis.dylib")
        set_target_properties(nebis_portable PROPERTIES NO_SONAME ON)
    elseif(NOT WIN32)
        set(script "${CMAKE_BINARY_DIR}/exports.map")
        file(READ "${c_api}/exports.map" versions)
        file(CONFIGURE OUTPUT "${script}" CONTENT "${versions}NEBIS_JNI { global: Java_io_nebis_jni_*; };\n")
        set_target_properties(nebis_portable PROPERTIES LINK_DEPENDS "${script}")
        target_link_options(nebis_portable PRIVATE "LINKER:--version-script=${script},--gc-sections,-z,nodelete,-z,defs")
    endif()
endfunction()
