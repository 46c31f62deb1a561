if(TARGET Nebis::redis)
    set(redis_host host/redis_host.cpp)
endif()
nebis_library(nebis_c_objects OBJECT
    async_calls.cpp queued_call.cpp calls.cpp engine.cpp errors.cpp inputs.cpp locations.cpp lock_check.cpp outputs.cpp
    atomic_call.cpp operators.cpp renames.cpp steps.cpp step_transaction.cpp write_marks.cpp
    logins.cpp own_transaction.cpp policy.cpp ready_queue.cpp records.cpp repeats.cpp resolver.cpp rules.cpp blocking_call.cpp
    host/hosts.cpp host/sql_host.cpp ${redis_host}
    consumers/consumer.cpp consumers/delivery.cpp consumers/failures.cpp consumers/functions.cpp consumers/messages.cpp)
get_target_property(objects nebis_c_objects NEBIS_OBJECTS)
target_include_directories(nebis_c_objects PRIVATE . include ${NEBIS_PRIVATE_INCLUDES} "${Nebis_SOURCE_DIR}/adapters/common"
                                                   "${Nebis_SOURCE_DIR}/adapters/http" "${Nebis_SOURCE_DIR}/adapters/messaging")
target_link_libraries(nebis_c_objects PRIVATE Nebis::starter Nebis::http Nebis::messaging nebis_dashboard)
target_link_libraries(nebis_c_objects PRIVATE Nebis::plain_sql)

# For other bindings and for tests, which link the C API into themselves.
add_library(nebis_c_static STATIC ${objects})
target_include_directories(nebis_c_static PUBLIC include)
target_link_libraries(nebis_c_static PRIVATE Nebis::starter Nebis::http Nebis::messaging nebis_dashboard)

add_library(nebis_c SHARED ${objects})
add_library(Nebis::c ALIAS nebis_c)
target_include_directories(nebis_c PUBLIC "$<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>"
                                          "$<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>")
target_link_libraries(nebis_c PRIVATE "$<BUILD_INTERFACE:Nebis::starter>" "$<BUILD_INTERFACE:Nebis::http>"
                                      "$<BUILD_INTERFACE:Nebis::messaging>" "$<BUILD_INTERFACE:nebis_dashboard>")
# An engine's threads may outlive nebis_close, so the library is never unloaded.
target_link_options(nebis_c PRIVATE "LINKER:--version-script=${CMAKE_CURRENT_SOURCE_DIR}/exports.map" "LINKER:-z,nodelete")
if(NEBIS_SPRING_ONLY)  # a source that was wrongly left out must fail here, not in the JVM
    target_link_options(nebis_c PRIVATE "LINKER:-z,defs")
endif()
set_target_properties(nebis_c PROPERTIES OUTPUT_NAME nebis EXPORT_NAME c SOVERSION 1 VERSION 1.0.0
                                         LIBRARY_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/lib"
                                         LINK_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/exports.map")
nebis_install_component_(c nebis_c "${CMAKE_CURRENT_SOURCE_DIR}/include" "" "")

if(TARGET Nebis::redis)
    target_compile_definitions(nebis_c_objects PRIVATE NEBIS_WITH_REDIS)
    foreach(target IN ITEMS nebis_c_objects nebis_c_static nebis_c)
        target_link_libraries(${target} PRIVATE "$<BUILD_INTERFACE:Nebis::redis>" "$<BUILD_INTERFACE:Nebis::redis_store>")
    endforeach()
endif()
