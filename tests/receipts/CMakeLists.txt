set(environment PYTHONDONTWRITEBYTECODE=1)

# A time limit covers all cases of a run, so each run stays short.
nebis_script_test(receipts.django COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/run" -k Postgres -k Sqlite -k Mariadb
    LABELS integration ENVIRONMENT ${environment})
nebis_script_test(receipts.express_and_go COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/run" -k Express5 -k Go -k Versions
    LABELS integration ENVIRONMENT ${environment})
foreach(module IN ITEMS django_watching node_watching faults)
    nebis_script_test(receipts.${module} COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/run" -k ${module}_test.Watched
        LABELS integration ENVIRONMENT ${environment})
endforeach()
nebis_script_test(receipts.middleware_long
    COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/run" -k Mysql -k Express4 -k Settings -k OutsideTheCheckout
    LABELS integration TIMEOUT 900 ENVIRONMENT ${environment} LONG)
nebis_script_test(receipts.watching_long COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/run" -k Further
    LABELS integration TIMEOUT 1800 ENVIRONMENT ${environment} LONG)

if(TARGET nebis)
    set(day "${Nebis_SOURCE_DIR}/examples/receipts/run" $<TARGET_FILE:nebis>)
    nebis_script_test(receipts.day COMMAND ${day} --short --only deadlock error-after-commit worker-killed gateway-killed
                      LABELS integration ENVIRONMENT ${environment})
    nebis_script_test(receipts.day_long COMMAND ${day} LABELS integration long TIMEOUT 1800 ENVIRONMENT ${environment})
    foreach(release IN ITEMS 0.6.0 0.7.0 0.9.0)
        nebis_script_test(compat.${release}.receipts
            COMMAND "${Nebis_SOURCE_DIR}/tests/compat/run" $<TARGET_FILE_DIR:nebis> ${release} receipts
            LABELS integration ENVIRONMENT ${environment})
    endforeach()
endif()
