# To run one: tests/integration/dtm/outcomes_test.py build/dev/bin/dtm_test_service build/dev/bin/nebis [-k NAME]
nebis_program(dtm_test_service SOURCES service.cpp LINK Nebis::http Nebis::starter)
set(programs $<TARGET_FILE:dtm_test_service> $<TARGET_FILE:nebis>)
nebis_script_test(dtm.outcomes COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/outcomes_test.py" ${programs}
                  LABELS integration ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
nebis_script_test(dtm.kills COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/kills_test.py" ${programs} AtEachCall
                  LABELS integration ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
nebis_script_test(dtm.kills_inside COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/kills_test.py" ${programs} AtEachFailpoint
                  LABELS long TIMEOUT 1800 ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
