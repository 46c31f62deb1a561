nebis_test(gate_conformance_test SOURCES gate_conformance.cpp local_test.cpp LINK Nebis::conformance Nebis::local LABELS unit)
nebis_test(local_walk_test SOURCES local_walk_test.cpp LINK Nebis::local LABELS unit)
