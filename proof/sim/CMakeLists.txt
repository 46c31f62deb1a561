# Sanitizers define the same functions of the C library as the simulator does.
if(NEBIS_SANITIZE)
    return()
endif()

# The texts of core's marks, so that those never reached can be named.
file(GLOB_RECURSE marked CONFIGURE_DEPENDS "${Nebis_SOURCE_DIR}/src/*.cpp")
set(mark_texts "")
foreach(source IN LISTS marked)
    file(STRINGS "${source}" lines REGEX "NEBIS_COVER\\(\"")
    foreach(line IN LISTS lines)
        string(REGEX REPLACE ".*NEBIS_COVER\\((\"[^\"]*\")\\).*" "\\1" text "${line}")
        list(APPEND mark_texts "${text}")
    endforeach()
endforeach()
list(REMOVE_DUPLICATES mark_texts)
list(LENGTH mark_texts mark_count)
list(JOIN mark_texts ",\n" mark_texts)
file(CONFIGURE OUTPUT mark_texts.inc CONTENT "@mark_texts@\n" @ONLY)

add_library(nebis_simulator STATIC
    bank.cpp child.cpp clients.cpp coordinator.cpp evidence.cpp gate_server.cpp instance.cpp interpose_chance.cpp
    interpose_threads.cpp interpose_time.cpp knobs.cpp marks.cpp model_gate.cpp model_runner.cpp model_store.cpp
    record_server.cpp run.cpp schedule.cpp settings.cpp shrink.cpp slow_commits.cpp straw_run.cpp tally.cpp troubles.cpp wire.cpp
    workloads/all.cpp workloads/bookings.cpp workloads/checkouts.cpp workloads/messages.cpp workloads/orders.cpp workloads/payments.cpp
    workloads/generated.cpp workloads/step_evidence.cpp
    programs/generator.cpp programs/undo_generator.cpp programs/handlers.cpp programs/oracle.cpp programs/program.cpp programs/request_log.cpp programs/shop.cpp)
nebis_compile_alone(model_store.cpp settings.cpp straw_run.cpp)
target_compile_definitions(nebis_simulator PRIVATE NEBIS_COVER_COUNT=${mark_count})
target_include_directories(nebis_simulator PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}" ${NEBIS_PRIVATE_INCLUDES}
                                           PRIVATE "${CMAKE_CURRENT_BINARY_DIR}")
target_link_libraries(nebis_simulator PRIVATE nebis_flags OpenSSL::Crypto prometheus-cpp::core
                                      PUBLIC nebis_checker nebis_strawman Nebis::core Nebis::local ${CMAKE_DL_LIBS})

nebis_program(nebis-sim SOURCES main.cpp LINK nebis_simulator CLI11::CLI11)

nebis_test(simulator_test SOURCES flaws_test.cpp settings_test.cpp simulator_test.cpp slow_store_test.cpp programs/oracle_test.cpp programs/step_rules_test.cpp
           LINK nebis_simulator LABELS unit)
nebis_script_test(sim.kept_seeds COMMAND nebis-sim --replay "${CMAKE_CURRENT_SOURCE_DIR}/seeds.txt" --jobs 1
                  LABELS unit)
