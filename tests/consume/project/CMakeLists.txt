# A stranger's project. With NEBIS_SOURCE it takes Nebis as a subdirectory. Otherwise it finds the installed one.
cmake_minimum_required(VERSION 4.4)
project(consumer LANGUAGES CXX)

set(NEBIS_SOURCE "" CACHE PATH "Nebis' sources, for add_subdirectory")
set(COMPONENTS core sqlite http starter conformance CACHE STRING "What is asked of find_package; empty: no component")

if(NEBIS_SOURCE)
    add_subdirectory("${NEBIS_SOURCE}" nebis EXCLUDE_FROM_ALL)
elseif(COMPONENTS)
    find_package(Nebis 0.1 CONFIG REQUIRED COMPONENTS ${COMPONENTS})
else()
    find_package(Nebis CONFIG REQUIRED)
endif()

add_executable(by_hand by_hand.cpp)
target_link_libraries(by_hand PRIVATE Nebis::core Nebis::sqlite Nebis::http)

if(TARGET Nebis::starter)
    add_executable(consumer main.cpp)
    target_link_libraries(consumer PRIVATE Nebis::core Nebis::sqlite Nebis::http Nebis::starter)

    # The starter brings every driver into the shared object.
    add_library(plugin MODULE plugin.cpp)
    target_link_libraries(plugin PRIVATE Nebis::starter Nebis::http)
    target_link_options(plugin PRIVATE LINKER:--no-undefined)
    add_executable(plugin_host plugin_host.cpp)
    target_link_libraries(plugin_host PRIVATE ${CMAKE_DL_LIBS})
endif()

if(TARGET Nebis::conformance)
    add_executable(driver_test driver_test.cpp)
    target_link_libraries(driver_test PRIVATE Nebis::conformance Nebis::memory)
endif()
