# shellcheck shell=bash
# Redis and Valkey as the store and as the lock. The tests start the redis-server that comes first on the PATH.
# 6.2 is the oldest Redis on conda-forge.
for package in redis-server=6.2 redis-server=8 valkey-server=9; do
    bin=$(conda_server "${package/-server=/-}" "$package")
    run_tests "$("$bin/redis-server" --version | cut -d' ' -f1-3) ($package)" "PATH=$bin:$PATH" -- \
        -R '^(redis_conformance_test$|redis_store_conformance_test$|RedisStoreSetup\.|RedisStoreReplica\.)'
done
