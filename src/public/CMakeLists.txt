nebis_core_part(public
    SOURCES codec.cpp error.cpp extend.cpp fallible.cpp gate.cpp idempotent.cpp inner_failures.cpp refusals.cpp store.cpp
            version.cpp)
set_property(SOURCE version.cpp PROPERTY COMPILE_DEFINITIONS NEBIS_VERSION="${Nebis_VERSION}")
