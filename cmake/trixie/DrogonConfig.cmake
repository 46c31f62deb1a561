# Drogon::Drogon from the folder that tools/newer-libraries fills. Another project can use it with -DDrogon_DIR=<this folder>.
cmake_path(SET NEBIS_TRIXIE NORMALIZE "${CMAKE_CURRENT_LIST_DIR}/../../build/deps/trixie/usr")

# nebis_trixie_library(<target> <library>...): a program that links it runs on the C library of Debian 13.
function(nebis_trixie_library target)
    set(folder "${NEBIS_TRIXIE}/lib/${CMAKE_LIBRARY_ARCHITECTURE}")
    file(GLOB loader "${folder}/ld-linux*.so.*")
    list(TRANSFORM ARGN REPLACE ".+" "${folder}/lib\\0.so" OUTPUT_VARIABLE files)
    add_library(${target} INTERFACE IMPORTED)
    target_include_directories(${target} INTERFACE "${NEBIS_TRIXIE}/include" "${NEBIS_TRIXIE}/include/jsoncpp")
    target_link_libraries(${target} INTERFACE ${files})
    target_link_options(${target} INTERFACE "LINKER:--allow-shlib-undefined,--disable-new-dtags,--dynamic-linker=${loader}")
endfunction()

if(NOT TARGET Drogon::Drogon)
    nebis_trixie_library(Drogon::Drogon drogon trantor jsoncpp)
endif()
