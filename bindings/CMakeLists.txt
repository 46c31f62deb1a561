add_subdirectory(c)
if(NEBIS_PORTABLE)
    nebis_portable_library()
endif()
