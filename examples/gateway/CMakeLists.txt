if(NOT TARGET nebis OR NOT TARGET nebis_gateway)
    return()
endif()

# `make run`. The program starts the `nebis` in its own folder.
nebis_program(nebis-gateway-show SOURCES show.cpp traffic.cpp LINK nebis_order_launch Boost::json CLI11::CLI11)
add_dependencies(nebis-gateway-show nebis)
nebis_script_test(gateway_show COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/check" $<TARGET_FILE:nebis-gateway-show>
                  LABELS integration)
