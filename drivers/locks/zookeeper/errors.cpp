// SPDX-License-Identifier: Apache-2.0
#include "errors.hpp"

#include <zookeeper/zookeeper.h>

#include <string>

namespace nebis::zookeeper {

Error error_of(int code, bool sent, bool write) {
    const std::string detail = std::string(::zerror(code)) + " (" + std::to_string(code) + ")";
    switch (code) {
        case ZNOAUTH:
        case ZINVALIDACL:
            return Error(ErrorKind::misconfigured, "the ZooKeeper user lacks a required permission", detail,
                         "`lock.username` must own the nodes below `key-prefix`, and the digest scheme must be "
                         "allowed; see docs/stores.md")
                .with_code("zookeeper-right");
        case ZAUTHFAILED:
        case ZSESSIONCLOSEDREQUIRESASLAUTH:
            return Error(ErrorKind::misconfigured, "ZooKeeper rejected the login", detail,
                         "check `lock.username` and `lock.password`; only the digest scheme is supported")
                .with_code("zookeeper-login");
        case ZNOCHILDRENFOREPHEMERALS:
            return Error(ErrorKind::misconfigured, "the root node for locks cannot have children", detail,
                         "`key-prefix` points to an ephemeral node; remove the node or choose another prefix")
                .with_code("zookeeper-root");
        case ZTHROTTLEDOP:
            return Error(ErrorKind::overloaded, "ZooKeeper is overloaded", detail, "check its load")
                .with_code("zookeeper-busy");
        case ZNOTEMPTY:
            return Error(ErrorKind::misconfigured, "a lock's node has children that Nebis did not create", detail,
                         "choose another `key-prefix`, or remove them")
                .with_code("zookeeper-foreign");
        case ZNOTREADONLY:  // refused as a whole: by a server without a leader, or one that the session has left
        case ZSESSIONMOVED:
            return Error(ErrorKind::unavailable, "ZooKeeper cannot serve this session", detail,
                         "a majority of its members must be running and able to reach each other")
                .with_code("zookeeper-session");
        default: break;
    }
    if (!sent || !write)
        return Error(ErrorKind::unavailable, "the request to ZooKeeper failed", detail,
                     "check `lock.address`, that ZooKeeper is running and listens there, and its load")
            .with_code("zookeeper-lost");
    return Error(ErrorKind::maybe_applied, "the reply from ZooKeeper was lost", detail,
                 "check ZooKeeper's load, its log and the network")
        .with_code("zookeeper-lost");
}

Error timed_out(bool write) {
    return Error(write ? ErrorKind::maybe_applied : ErrorKind::unavailable, "ZooKeeper timed out", {},
                 "check its load, its disk sync latency and the network")
        .with_code("zookeeper-timeout");
}

}  // namespace nebis::zookeeper
