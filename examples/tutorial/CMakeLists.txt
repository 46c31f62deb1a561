# [function]
cmake_minimum_required(VERSION 4.4)
project(shop LANGUAGES CXX)

find_package(Nebis CONFIG REQUIRED)

add_executable(charge charge.cpp)
target_link_libraries(charge PRIVATE Nebis::starter)
# [/function]

# [http]
add_executable(server server.cpp)
target_link_libraries(server PRIVATE Nebis::starter Nebis::http)
# [/http]

# [postgres]
find_package(PostgreSQL REQUIRED)
add_executable(orders orders.cpp)
target_link_libraries(orders PRIVATE Nebis::starter Nebis::http PostgreSQL::PostgreSQL)
# [/postgres]

add_executable(payments payments.cpp)
target_link_libraries(payments PRIVATE Nebis::starter)
