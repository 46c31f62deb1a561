nebis_test(race_test
    SOURCES joiners_test.cpp local_cache_test.cpp old_news_test.cpp one_key_test.cpp processes_test.cpp purging_test.cpp
            queue_test.cpp renewer_test.cpp waking_processes_test.cpp waking_test.cpp
    LINK nebis_strawman Nebis::core Nebis::memory Nebis::sqlite Nebis::local
    LABELS race)

# One of the processes that share a SQLite file in processes_test.
nebis_program(race_worker SOURCES race_worker.cpp LINK nebis_strawman Nebis::core Nebis::sqlite Nebis::local)
# The process in which duplicates wait, in waking_processes_test.
nebis_program(waiting_worker SOURCES waiting_worker.cpp LINK Nebis::core Nebis::memory Nebis::sqlite Nebis::local GTest::gtest)
foreach(program IN ITEMS race_worker waiting_worker race_test)
    target_include_directories(${program} PRIVATE "${Nebis_SOURCE_DIR}/tests")
endforeach()
target_compile_definitions(race_test PRIVATE
    RACE_WORKER="$<TARGET_FILE:race_worker>" WAITING_WORKER="$<TARGET_FILE:waiting_worker>")
add_dependencies(race_test race_worker waiting_worker)
