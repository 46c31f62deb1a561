# clean_root_test.py and image_test.py need root and the packages, so `make test-package` runs them.
if(NOT NEBIS_SANITIZE AND NOT NEBIS_COVERAGE)
    nebis_script_test(packaging.bundle
        COMMAND "${Nebis_SOURCE_DIR}/tools/servers" run --strict postgres mariadb -- "${CMAKE_CURRENT_SOURCE_DIR}/bundle_test.py"
                $<TARGET_FILE:nebis_c>
        LABELS integration)
endif()
nebis_script_test(packaging.contents COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/contents_test.py" LABELS integration)
nebis_script_test(packaging.maven_bundle COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/maven_bundle_test.py" LABELS integration)
nebis_script_test(packaging.helm_rollback
    COMMAND "${Nebis_SOURCE_DIR}/tools/servers" run --strict etcd -- "${CMAKE_CURRENT_SOURCE_DIR}/helm_rollback_test.py"
    LABELS integration TIMEOUT 1800 LONG ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
