// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/login.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

/// Connection options for the Redis gate (redis.hpp) and the Redis store (redis_store.hpp).
namespace nebis::redis {

enum class Topology : std::uint8_t {
    single,  ///< one server; of several addresses the lock uses the first that responds, and the store allows only one
    sentinel,  ///< the addresses are Sentinels, which report the master of `master_name`
    cluster,   ///< the addresses are some nodes of a Redis Cluster; the others are discovered
};

/// An ACL user. The password never appears in logs or errors. Connecting fails with `misconfigured` if the password
/// file is unreadable or empty.
struct Credentials {
    std::string username = {};       ///< empty: the user `default`
    std::string password = {};       ///< if empty and there is no file, AUTH is not sent
    std::string password_file = {};  ///< read for each connection, so a new password needs no restart
    LoginSource current_login = {};
};

struct Tls {
    bool enabled = false;          ///< the certificate and its name are always verified
    std::string ca_file = {};      ///< PEM; empty: the system's authorities
    std::string cert_file = {};    ///< the client certificate (PEM), if the server requires one
    std::string key_file = {};     ///< its private key (PEM)
    std::string server_name = {};  ///< for SNI and the certificate check; empty: the address's host
};

class Transport;

struct Options {
    /// "host:port", "[v6]:port" or "unix:/path".
    std::vector<std::string> addresses = {"127.0.0.1:6379"};
    Topology topology = Topology::single;
    std::string master_name = "mymaster";  ///< for `sentinel`
    Credentials credentials = {};
    Credentials sentinel_credentials = {};  ///< for the Sentinels themselves
    Tls tls = {};
    int database = 0;             ///< the database number; must be 0 in a Cluster
    std::string key_prefix = {};  ///< the prefix of every key; only letters, digits and . _ : - /
    bool results = true;          ///< gate: cache finished results, so that most duplicates do not reach the store
    bool wake = true;             ///< gate: notify waiting duplicates in other processes when a lock is released
    /// Gate: also take the lock `idempotent:<key>` that version 1 (the original Java component) uses, so that old and
    /// new instances exclude each other during a rolling upgrade. Requires `fail-open: false`.
    bool v1_compat = false;
    /// The time limit for connecting, including name lookup, TLS and AUTH. A call's deadline may be earlier.
    std::chrono::milliseconds connect_timeout{500};
    /// Set by the C API if the program opens the connections (host_redis.h). Null: Nebis opens its own sockets.
    std::shared_ptr<const Transport> transport = {};
    /// Gate: `atomic` operations take no lock and use only the result cache; see docs/stores.md.
    bool cache_only = false;
    /// Gate: those operations do not use the result cache either. A purge still removes what others have cached.
    bool skip_atomic = false;
};

}  // namespace nebis::redis
