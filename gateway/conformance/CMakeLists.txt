# `nebis conformance`: probe.cpp sends the requests, checks.cpp judges the responses, and rules.cpp has the checklists.
nebis_library(nebis_gateway_conformance STATIC checks.cpp probe.cpp rules.cpp)
target_include_directories(nebis_gateway_conformance PRIVATE ${NEBIS_PRIVATE_INCLUDES})
target_link_libraries(nebis_gateway_conformance PUBLIC nebis_gateway_callers)
