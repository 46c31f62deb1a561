# Chooses the compiler of a new build folder, before project() would. CMAKE_CXX_COMPILER comes first, then the environment's
# CXX, then the preset's NEBIS_DEFAULT_COMPILER. CMake would take `c++`, which is often the system's older compiler.

# The Makefile configures afresh when CXX differs from this.
if(NOT DEFINED NEBIS_CXX)
    set(NEBIS_CXX "$ENV{CXX}" CACHE INTERNAL "The environment's CXX when this folder was first configured")
endif()
if(NOT CMAKE_CXX_COMPILER AND "$ENV{CXX}" STREQUAL "")
    find_program(CMAKE_CXX_COMPILER ${NEBIS_DEFAULT_COMPILER} REQUIRED)
endif()
