set(installed nebis)
if(NEBIS_INSTALL)
    list(APPEND installed nebis_libraries)
endif()
nebis_script_test(consume.installed
    COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/run" installed "${Nebis_SOURCE_DIR}" "${Nebis_BINARY_DIR}"
    NEEDS ${installed} LABELS integration)
nebis_script_test(consume.sqlite_alone
    COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/run" sqlite_alone "${Nebis_SOURCE_DIR}" "${Nebis_BINARY_DIR}"
    LABELS integration TIMEOUT 900 LONG)
nebis_script_test(consume.add_subdirectory
    COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/run" add_subdirectory "${Nebis_SOURCE_DIR}" "${Nebis_BINARY_DIR}"
    LABELS integration TIMEOUT 3600 PROCESSORS 2 LONG)
set(recipes "${CMAKE_CURRENT_SOURCE_DIR}/recipes_test.py" "${Nebis_BINARY_DIR}")
nebis_script_test(consume.recipes COMMAND ${recipes} Installed NEEDS ${installed} nebis_c LABELS integration)
nebis_script_test(consume.default_target COMMAND ${recipes} DefaultTarget LABELS integration)
nebis_script_test(consume.fetch_content COMMAND ${recipes} FromSource.test_fetch_content LABELS long TIMEOUT 3600 PROCESSORS 2)
nebis_script_test(consume.installed_examples COMMAND ${recipes} InstalledExamples NEEDS ${installed} nebis_c
                  LABELS long TIMEOUT 1200)
nebis_script_test(consume.drogon_from_git COMMAND ${recipes} FromSource.test_drogon_example
                  LABELS long TIMEOUT 3600 PROCESSORS 2)
nebis_script_test(consume.subdirectory_recipe COMMAND ${recipes} FromSource.test_subdirectory
                  LABELS long TIMEOUT 3600 PROCESSORS 2)
if(NEBIS_BATCHES)
    nebis_script_test(consume.compile_alone COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/compile_alone" "${Nebis_BINARY_DIR}"
                      LABELS integration TIMEOUT 10800 SERIAL LONG)
endif()
nebis_script_test(consume.install_flags
    COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/install_flags" "${Nebis_SOURCE_DIR}" LABELS integration)
