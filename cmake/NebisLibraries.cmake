# Finds the libraries of adapters/libraries/ for their tests, examples and benchmarks. Nebis itself needs none of them.
# Sets NEBIS_HAS_LIBRARIES if all are there.
if(NEBIS_SANITIZE OR NOT EXISTS "${Nebis_SOURCE_DIR}/build/deps/trixie/.complete")
    return()
endif()
set(Drogon_DIR "${CMAKE_CURRENT_LIST_DIR}/trixie")
find_package(Drogon CONFIG REQUIRED)

find_package(PkgConfig QUIET)
if(PKG_CONFIG_FOUND)
    pkg_check_modules(httplib QUIET IMPORTED_TARGET cpp-httplib)
    pkg_check_modules(pqxx QUIET IMPORTED_TARGET libpqxx)
endif()
find_path(NEBIS_SOCI_INCLUDE soci/soci.h)
find_path(NEBIS_NLOHMANN_INCLUDE nlohmann/json.hpp)
if(httplib_FOUND AND pqxx_FOUND AND NEBIS_SOCI_INCLUDE AND NEBIS_NLOHMANN_INCLUDE AND NEBIS_WITH_GRPC)
    set(NEBIS_HAS_LIBRARIES ON)
    # libpqxx 6 includes <ciso646>, which has a #warning.
    set_property(TARGET PkgConfig::pqxx APPEND PROPERTY INTERFACE_COMPILE_OPTIONS -Wno-cpp)
endif()
