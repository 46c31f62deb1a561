# The layers of Nebis::core, lowest first. A layer includes only those before it; tools/lint/arrows checks that.
foreach(layer IN ITEMS base public protocol telemetry identify payload config runtime admin branch crash_test)
    add_subdirectory(${layer})
endforeach()
