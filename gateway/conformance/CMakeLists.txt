# `nebis conformance`: probe.cpp sends the requests, checks.cpp judges the responses, and rules.cpp has the checklists.
add_library(nebis_gateway_conformance STATIC checks.cpp probe.cpp rules.cpp)
nebis_position_independent_(nebis_gateway_conformance)
target_include_directories(nebis_gateway_conformance PRIVATE ${NEBIS_PRIVATE_INCLUDES})
target_link_libraries(nebis_gateway_conformance PUBLIC nebis_gateway_callers PRIVATE nebis_flags)
