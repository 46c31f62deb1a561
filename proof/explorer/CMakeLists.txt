# The explorer's parts are a library, so that the unit tests run a share of it.
add_library(nebis_explorer STATIC model_store.cpp search.cpp driver.cpp moves.cpp world.cpp checks.cpp words.cpp configs.cpp
                                  article.cpp states.cpp)
nebis_compile_alone(article.cpp)
target_include_directories(nebis_explorer PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}" "${Nebis_SOURCE_DIR}/include"
                                                 "${Nebis_SOURCE_DIR}/src")
target_link_libraries(nebis_explorer PRIVATE nebis_flags)

nebis_program(nebis-explore SOURCES main.cpp LINK nebis_explorer Nebis::core CLI11::CLI11)
set_property(GLOBAL APPEND PROPERTY NEBIS_GROUP_long_TESTS nebis-explore)  # only `make explore` and `make mutate` run it
# The picture of the states in proof/explorer/states.md: --update draws it, the test compares.
nebis_program(nebis-states SOURCES nebis_states.cpp LINK nebis_explorer Nebis::core CLI11::CLI11)
nebis_script_test(golden.states COMMAND nebis-states --check ${Nebis_SOURCE_DIR}/proof/explorer/states.md LABELS golden)
nebis_test(explorer_test SOURCES explorer_test.cpp acquittal_test.cpp LINK nebis_explorer Nebis::core LABELS unit)
# Apart, because it needs a store.
nebis_test(explorer_model_test SOURCES model_matches_test.cpp LINK nebis_explorer nebis_store_memory LABELS unit)
