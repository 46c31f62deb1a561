add_library(nebis_checker STATIC history.cpp checker.cpp purges.cpp remains.cpp)
target_include_directories(nebis_checker PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(nebis_checker PRIVATE nebis_flags PUBLIC Nebis::core)

nebis_test(checker_test
    SOURCES checker_test.cpp excuses_test.cpp purges_test.cpp remains_test.cpp steps_test.cpp
    LINK nebis_checker
    LABELS unit)
