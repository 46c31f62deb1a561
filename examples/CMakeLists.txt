add_subdirectory(order_service)  # stays optimized, because the torture tests put it under load

add_compile_options(${NEBIS_UNOPTIMIZED})
add_subdirectory(gateway)

if(NOT NEBIS_BUILD_EXAMPLES)  # NEBIS_BUILD_DEMO needs only the README's program
    nebis_program(payments SOURCES tutorial/payments.cpp LINK Nebis::starter)
    return()
endif()

# The tutorial is a project of its own that calls find_package(Nebis). An empty package leaves it this build's targets.
set(Nebis_DIR "${CMAKE_CURRENT_BINARY_DIR}/empty_package")
file(CONFIGURE OUTPUT "${Nebis_DIR}/NebisConfig.cmake" CONTENT "")
add_subdirectory(tutorial)
foreach(program IN ITEMS charge server orders payments)
    target_link_libraries(${program} PRIVATE nebis_flags)
    set_target_properties(${program} PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)  # a reader has none
endforeach()
nebis_program(payments_fixed SOURCES tutorial/payments_fixed.cpp LINK Nebis::starter)

if(TARGET Drogon::Drogon)
    add_subdirectory(drogon)
    nebis_script_test(example.drogon COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/drogon/run" $<TARGET_FILE:drogon_orders> --kills 2
                      LABELS integration)
endif()
if(NEBIS_HAS_LIBRARIES)
    add_subdirectory(httplib)
    nebis_script_test(example.httplib
        COMMAND "${Nebis_SOURCE_DIR}/tools/servers" run --strict postgres -- "${CMAKE_CURRENT_SOURCE_DIR}/httplib/check"
                $<TARGET_FILE:httplib_orders>
        LABELS integration)
endif()

add_subdirectory(01_wrap_a_function)
add_subdirectory(02_http_server)
add_subdirectory(03_custom_key_generator)
add_subdirectory(04_asio_coroutine)
add_subdirectory(05_steps)
add_subdirectory(dtm)
if(NEBIS_BUILD_C_API)
    add_subdirectory(c)
endif()
add_subdirectory(guide)
if(NEBIS_WITH_KAFKA AND NEBIS_WITH_RABBITMQ AND NEBIS_WITH_ROCKETMQ)
    add_subdirectory(messaging)
endif()
if(NEBIS_WITH_GRPC)
    add_subdirectory(grpc)
endif()
if(NEBIS_WITH_COAP)
    add_subdirectory(coap)
endif()

nebis_script_test(example.tutorial
    COMMAND "${Nebis_SOURCE_DIR}/tools/servers" run --strict postgres -- "${CMAKE_CURRENT_SOURCE_DIR}/tutorial/check"
            $<TARGET_FILE_DIR:charge>
    NEEDS server orders nebis
    LABELS integration)
nebis_script_test(example.readme COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/tutorial/check-readme" $<TARGET_FILE:payments>
                                         $<TARGET_FILE:payments_fixed>
                  LABELS integration)
nebis_script_test(example.snippets COMMAND "${Nebis_SOURCE_DIR}/tools/snippets" LABELS golden)
