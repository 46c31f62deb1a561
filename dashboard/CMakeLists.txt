# The page, bundled and embedded as C++. Packages and output stay in the build folder, so build folders share nothing.
set(out "${CMAKE_CURRENT_BINARY_DIR}")
set(embedded no_page.cpp)

if(NEBIS_BUILD_DASHBOARD)
    set(embedded "${out}/assets.cpp")
    set(manifests package.json package-lock.json .npmrc)
    list(TRANSFORM manifests PREPEND "${CMAKE_CURRENT_SOURCE_DIR}/")
    add_custom_command(OUTPUT "${out}/packages.stamp"
                       COMMAND "${CMAKE_COMMAND}" -E copy ${manifests} "${out}"
                       COMMAND "${NEBIS_NPM}" ci --omit=dev --prefer-offline --loglevel=error
                       COMMAND "${CMAKE_COMMAND}" -E touch "${out}/packages.stamp"
                       DEPENDS ${manifests} WORKING_DIRECTORY "${out}" VERBATIM
                       COMMENT "Installing the dashboard's npm packages (-DNEBIS_BUILD_DASHBOARD=OFF builds without them)")
    add_custom_command(OUTPUT "${embedded}" "${out}/page/licenses.txt"
                       COMMAND "${NEBIS_NODE}" "${CMAKE_CURRENT_SOURCE_DIR}/build.mjs" "${out}"
                       DEPENDS build.mjs tsconfig.json "${out}/packages.stamp" DEPFILE "${out}/assets.d" VERBATIM
                       COMMENT "Bundling the dashboard")
    set_source_files_properties("${embedded}" PROPERTIES COMPILE_OPTIONS -Wno-overlength-strings)
    if(NEBIS_INSTALL)
        install(FILES "${out}/page/licenses.txt" DESTINATION "${CMAKE_INSTALL_DOCDIR}" RENAME LICENSE.dashboard
                COMPONENT nebis)
    endif()
endif()

add_library(nebis_dashboard_assets STATIC "${embedded}")
set_target_properties(nebis_dashboard_assets PROPERTIES UNITY_BUILD OFF DISABLE_PRECOMPILE_HEADERS ON)
nebis_position_independent_(nebis_dashboard_assets)
target_include_directories(nebis_dashboard_assets PUBLIC "${Nebis_SOURCE_DIR}")
target_link_libraries(nebis_dashboard_assets PRIVATE nebis_flags)

add_subdirectory(site)
