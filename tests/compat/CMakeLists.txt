nebis_program(compat_user SOURCES user.cpp LINK Nebis::starter Nebis::http)
# The source is frozen, so a new warning in it cannot be fixed.
target_compile_options(compat_user PRIVATE -w $<$<CONFIG:Debug>:-O0>)

if(NEBIS_BUILD_APPS)
    foreach(part IN ITEMS api sqlite postgres mariadb)
        nebis_script_test(compat.${part}
            COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/run" ${part} $<TARGET_FILE:nebis> $<TARGET_FILE:compat_user>
            LABELS integration TIMEOUT 180 ENVIRONMENT "NEBIS_SERVERS_CACHE=${PROJECT_BINARY_DIR}/server-cache")
    endforeach()
endif()

add_subdirectory(upgrade)
