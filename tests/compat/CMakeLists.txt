nebis_program(compat_user_0_1 SOURCES 0.1.0/user.cpp LINK Nebis::starter)
nebis_program(compat_user_0_2 SOURCES 0.2.0/user.cpp LINK Nebis::starter)
nebis_program(compat_user_0_3 SOURCES 0.3.0/user.cpp LINK Nebis::starter)
nebis_program(compat_user_0_4 SOURCES 0.4.0/user.cpp LINK Nebis::starter)
nebis_program(compat_user_0_5 SOURCES 0.5.0/user.cpp LINK Nebis::starter)
nebis_program(compat_user_0_6 SOURCES 0.6.0/user.cpp LINK Nebis::starter)
nebis_program(compat_user_0_7 SOURCES 0.7.0/user.cpp LINK Nebis::starter Nebis::http)
nebis_program(compat_user_0_8 SOURCES 0.8.0/user.cpp LINK Nebis::starter Nebis::http)
nebis_program(compat_user_0_9 SOURCES 0.9.0/user.cpp LINK Nebis::starter Nebis::messaging)
set(compat_users compat_user_0_1 compat_user_0_2 compat_user_0_3 compat_user_0_4 compat_user_0_5 compat_user_0_6 compat_user_0_7
                 compat_user_0_8 compat_user_0_9)
# The previous release's source is frozen, so a new warning in it cannot be fixed.
target_compile_options(compat_user_0_9 PRIVATE -w)
# It must compile with only the headers that it includes.
set_target_properties(compat_user_0_9 PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)

# A run also uses the programs of all earlier releases.
function(nebis_compat_test release part)
    nebis_script_test(compat.${release}.${part}
        COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/run" $<TARGET_FILE_DIR:nebis> ${release} ${part}
        NEEDS ${compat_users} nebis_c
        LABELS integration)
endfunction()

if(NEBIS_BUILD_APPS)
    foreach(part IN ITEMS sqlite postgres mariadb)
        nebis_compat_test(0.1.0 ${part})
    endforeach()
    if(TARGET nebis_gateway AND TARGET nebis_c)
        foreach(part IN ITEMS sqlite postgres mariadb)
            nebis_compat_test(0.2.0 ${part})
            nebis_compat_test(0.3.0 ${part})
            nebis_compat_test(0.4.0 ${part})
            nebis_compat_test(0.5.0 ${part})
            nebis_compat_test(0.6.0 ${part})
            nebis_compat_test(0.7.0 ${part})
            nebis_compat_test(0.8.0 ${part})
            nebis_compat_test(0.9.0 ${part})
        endforeach()
    endif()
endif()

if(TARGET nebis_c AND NOT NEBIS_SANITIZE)
    nebis_script_test(compat.0.9.0.c COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/run-c" $<TARGET_FILE_DIR:nebis_c> 0.9.0
                      NEEDS nebis_c LABELS integration)
endif()

add_subdirectory(upgrade)
