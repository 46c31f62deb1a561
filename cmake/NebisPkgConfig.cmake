# pkg-config files: nebis.pc for the C API, and nebis-<component>.pc for each C++ library.

# The pkg-config packages of imported targets.
set(NEBIS_PC_PACKAGES
    CURL::libcurl=libcurl EXPAT::EXPAT=expat GTest::gtest=gtest OpenSSL::Crypto=libcrypto OpenSSL::SSL=libssl
    PostgreSQL::PostgreSQL=libpq SQLite3::SQLite3=sqlite3 ZLIB::ZLIB=zlib gRPC::grpc++=grpc++
    protobuf::libprotobuf=protobuf yaml-cpp=yaml-cpp yaml-cpp::yaml-cpp=yaml-cpp)
# Libraries without a usable pkg-config file.
set(NEBIS_PC_FLAGS Boost::json=-lboost_json Threads::Threads=-pthread prometheus-cpp::core=-lprometheus-cpp-core)

# Sets `out` to the value that `table` has for `key`, or to nothing.
function(nebis_pc_lookup_ out table key)
    string(REPLACE "+" "[+]" pattern "^${key}=")
    list(FILTER ${table} INCLUDE REGEX "${pattern}")
    list(TRANSFORM ${table} REPLACE "^[^=]*=" "")
    set(${out} "${${table}}" PARENT_SCOPE)
endfunction()

function(nebis_install_pkg_config_ component)
    get_target_property(target Nebis::${component} ALIASED_TARGET)
    set(name nebis)
    set(flags -lnebis)
    set(requires "")
    set(libraries "")
    if(NOT component STREQUAL "c")  # a static library, whose users link all that it needs
        set(name nebis-${component})
        set(flags -l${target})
        get_target_property(libraries ${target} LINK_LIBRARIES)
        list(FILTER libraries EXCLUDE REGEX "nebis_flags|^::@")
        list(REMOVE_DUPLICATES libraries)
    endif()
    foreach(library IN LISTS libraries)
        nebis_pc_lookup_(package NEBIS_PC_PACKAGES "${library}")
        nebis_pc_lookup_(flag NEBIS_PC_FLAGS "${library}")
        if(library MATCHES "^(Nebis::|nebis_)")
            get_target_property(other ${library} EXPORT_NAME)
            list(APPEND requires nebis-${other})
        elseif(package OR flag)
            list(APPEND requires ${package})
            list(APPEND flags ${flag})
        elseif(library MATCHES "^-Wl,")
            list(PREPEND flags ${library})
        elseif(library MATCHES "^[A-Za-z0-9_-]+$")
            list(APPEND flags -l${library})
        else()
            message(FATAL_ERROR "Add ${library}, which Nebis::${component} links, to ${CMAKE_CURRENT_FUNCTION_LIST_FILE}")
        endif()
    endforeach()
    list(JOIN requires " " requires)
    list(JOIN flags " " flags)
    # Relative to the file itself, so that the installation can be moved.
    file(RELATIVE_PATH headers "${CMAKE_INSTALL_FULL_LIBDIR}/pkgconfig" "${CMAKE_INSTALL_FULL_INCLUDEDIR}")
    file(WRITE "${Nebis_BINARY_DIR}/components/${name}.pc"
         "Name: ${name}\nDescription: ${PROJECT_DESCRIPTION}\nVersion: ${PROJECT_VERSION}\nRequires: ${requires}\n"
         "Cflags: -I\${pcfiledir}/${headers}\nLibs: -L\${pcfiledir}/.. ${flags}\n")
    install(FILES "${Nebis_BINARY_DIR}/components/${name}.pc" DESTINATION "${CMAKE_INSTALL_LIBDIR}/pkgconfig"
            COMPONENT nebis)
endfunction()
