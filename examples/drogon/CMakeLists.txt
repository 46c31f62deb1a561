cmake_minimum_required(VERSION 4.4)
project(drogon_orders LANGUAGES CXX)

find_package(Nebis CONFIG REQUIRED)
find_package(Drogon CONFIG REQUIRED)

add_executable(drogon_orders main.cpp orders.cpp)
target_link_libraries(drogon_orders PRIVATE Nebis::starter Nebis::http Drogon::Drogon)
