nebis_core_part(branch SOURCES branch.cpp branch_request.cpp phase.cpp)
