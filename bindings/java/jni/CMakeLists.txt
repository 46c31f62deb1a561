# libnebis_jni.so: the C API for io.nebis.jni. It is built if a JDK is installed.
if(NOT NEBIS_JNI_INCLUDE)
    message(STATUS "No JDK found: libnebis_jni.so is not built")
    return()
endif()

add_library(nebis_jni MODULE native.cpp consumers.cpp hosts.cpp redis_host.cpp sql_host.cpp steps.cpp crashes.cpp operators.cpp
                              upcall.cpp)
target_include_directories(nebis_jni SYSTEM PRIVATE "${NEBIS_JNI_INCLUDE}" "${NEBIS_JNI_INCLUDE}/linux")
target_link_libraries(nebis_jni PRIVATE nebis_flags nebis_c_static)
target_link_options(nebis_jni PRIVATE "LINKER:--version-script=${CMAKE_CURRENT_SOURCE_DIR}/exports.map"
                                      "LINKER:-z,nodelete")
if(NEBIS_SPRING_ONLY)  # a source that was wrongly left out must fail here, not in the JVM
    target_link_options(nebis_jni PRIVATE "LINKER:-z,defs")
endif()
set_target_properties(nebis_jni PROPERTIES LIBRARY_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/lib"
                                           LINK_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/exports.map")
