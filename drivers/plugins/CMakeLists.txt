set(library library.cpp PRIVATE_LINK ${CMAKE_DL_LIBS})
if(NEBIS_PORTABLE)
    set(library no_library.cpp)
endif()
nebis_driver(plugins EXPORT plugins REGISTERS plugins::add_to
    SOURCES extensions.cpp host.cpp loader.cpp ${library})
target_include_directories(nebis_plugins PRIVATE "${Nebis_SOURCE_DIR}/bindings/c/include")
