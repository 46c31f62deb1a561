# shellcheck shell=bash
# Redis and Valkey as the store and as the lock. The tests start the redis-server that comes first on the PATH.
redis_tests='^(redis_conformance_test$|redis_store_conformance_test$|RedisStoreSetup\.|RedisStoreReplica\.)'

# The minimum version. conda-forge starts at 6.2.
bin=$(debian_server bullseye redis-tools redis-server lua-cjson lua-bitop liblua5.1-0 libssl1.1)
run_tests "Redis 6.0 (Debian 11)" "PATH=$bin:$PATH" "LD_LIBRARY_PATH=$bin/../lib/$(uname -m)-linux-gnu" -- -R "$redis_tests"

for package in redis-server=6.2 redis-server=8 valkey-server=9; do
    bin=$(conda_server "${package/-server=/-}" "$package")
    run_tests "$("$bin/redis-server" --version | cut -d' ' -f1-3) ($package)" "PATH=$bin:$PATH" -- -R "$redis_tests"
done
