# shellcheck shell=bash
# etcd as the lock. The tests start the etcd that comes first on the PATH.
# conda-forge has only etcd 3.4. To test yet another release, set NEBIS_ETCD_BIN to the folder that holds its `etcd`.
bin=$(debian_server trixie etcd-server)
for bin in "$bin" ${NEBIS_ETCD_BIN:+"$NEBIS_ETCD_BIN"}; do
    run_tests "$("$bin/etcd" --version | sed -n 1p)" "PATH=$bin:$PATH" -- -R '^(etcd_conformance_test$|EtcdUsers\.)'
done
