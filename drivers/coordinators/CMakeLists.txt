# One library holds the keys under `coordinators` and the drivers that are built.
set(sources settings/loader.cpp settings/section.cpp)
set(libraries "")
set(packages "")
set(definitions "")
nebis_driver(coordinators EXPORT coordinators SOURCES ${sources} PRIVATE_LINK Threads::Threads ${libraries}
             PACKAGES Threads ${packages})
target_compile_definitions(nebis_coordinators PRIVATE ${definitions})
