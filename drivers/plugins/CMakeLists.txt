nebis_driver(plugins EXPORT plugins SOURCES extensions.cpp host.cpp library.cpp loader.cpp PRIVATE_LINK ${CMAKE_DL_LIBS})
target_include_directories(nebis_plugins PRIVATE "${Nebis_SOURCE_DIR}/bindings/c/include")
