# One program without GoogleTest, so that tools/portable can build it for every target.
add_library(platform_cases OBJECT main.cpp format_cases.cpp library_cases.cpp system_cases.cpp)
target_include_directories(platform_cases PRIVATE ${NEBIS_PRIVATE_INCLUDES} "${Nebis_SOURCE_DIR}/bindings/c/include")
target_link_libraries(platform_cases PRIVATE nebis_flags Nebis::core)

if(NEBIS_PORTABLE)
    nebis_program(platform_test SOURCES $<TARGET_OBJECTS:platform_cases> LINK nebis_portable Nebis::core)
    set_target_properties(platform_test PROPERTIES INSTALL_RPATH "$<IF:$<PLATFORM_ID:Darwin>,@loader_path,$ORIGIN>")
    return()
endif()

nebis_program(platform_test SOURCES $<TARGET_OBJECTS:platform_cases> LINK nebis_c_static Nebis::core)
nebis_script_test(platform.linux COMMAND platform_test LABELS integration)
nebis_script_test(platform.portable_sources COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/portable_sources_test.py" LABELS integration)

# The same on the code for macOS. The linker prefers these objects to those in Nebis::core, so the engine uses them too.
get_target_property(layer nebis_platform SOURCES)
list(TRANSFORM layer PREPEND "${Nebis_SOURCE_DIR}/src/base/platform/")
nebis_program(platform_generic_test SOURCES $<TARGET_OBJECTS:platform_cases> ${layer}
              "${Nebis_SOURCE_DIR}/src/base/platform/posix_thread_stack.cpp" LINK nebis_c_static Nebis::core)
target_compile_definitions(platform_generic_test PRIVATE NEBIS_GENERIC_POSIX)
nebis_script_test(platform.generic_posix COMMAND platform_generic_test LABELS integration)
