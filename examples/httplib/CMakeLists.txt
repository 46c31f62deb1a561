cmake_minimum_required(VERSION 4.4)
project(httplib_orders LANGUAGES CXX)

find_package(Nebis CONFIG REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(libraries REQUIRED IMPORTED_TARGET cpp-httplib libpqxx)

add_executable(httplib_orders main.cpp)
target_link_libraries(httplib_orders PRIVATE Nebis::starter Nebis::http PkgConfig::libraries soci_core soci_postgresql)
target_include_directories(httplib_orders SYSTEM PRIVATE ${PostgreSQL_INCLUDE_DIRS})
