# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154  # tools/test-servers sets root and build
# Sourced by tools/test-servers: TiDB 8.4, which tools/servers builds with Go.

# The first start builds the server, which takes longer than a test waits.
"$root/tools/servers" run --strict tidb -- true

run_tests "TiDB 8.4" NEBIS_PLAIN_SQL_SERVER=tidb -- -R '^plain_sql_(conformance_)?test$'
run_tests "TiDB 8.4 through Connector/J" NEBIS_BRIDGE_SERVERS=tidb -- -R '^bridge_conformance_test$'
run_command "TiDB 8.4, the nebis program" python3 "$root/tests/integration/plain_sql/tidb_program.py" "$build/bin/nebis"
run_command "TiDB 8.4, claim: inside from Spring" "$root/tools/servers" run --strict tidb -- \
    "$root/tools/maven" --projects transaction-tests --also-make test -Dtest=TidbInside \
    -Dsurefire.failIfNoSpecifiedTests=false "-Dnebis.library.path=$(realpath "$build")/lib/libnebis.so"
