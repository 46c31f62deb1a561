// SPDX-License-Identifier: Apache-2.0
#ifndef NEBIS_HOST_REDIS_H
#define NEBIS_HOST_REDIS_H

/// Connections to Redis that the program opens, for a section with `driver=redis` (see host.h). The section keeps its
/// usual keys. Nebis follows Sentinels and Cluster slots itself, and asks for a connection to each server that it
/// needs.

#include "nebis/host.h"

#ifdef __cplusplus
extern "C" {
#endif

/// The server to connect to. No string is null.
typedef struct nebis_redis_endpoint {
    size_t size;
    const char* host;  ///< the path of a Unix socket if `port` is 0
    int port;
    int sentinel;  ///< not 0 for a Sentinel, which may have another login
    int tls;       ///< this and the following are the section's keys of the same names
    const char* tls_ca_file;
    const char* tls_cert_file;
    const char* tls_key_file;
    const char* tls_server_name;
} nebis_redis_endpoint;

/// A connection carries RESP2 to one server and belongs to Nebis alone. **It must never reconnect or resend.**
/// Every function returns within its timeout. Any thread may call them, but only one at a time for each connection.
typedef struct nebis_host_redis {
    size_t size;
    /// Connects to database 0, and logs in unless the section has the password. On failure, writes the reason to
    /// `message` and returns NEBIS_TIMEOUT, NEBIS_UNAVAILABLE, or NEBIS_MISCONFIGURED for a refused certificate.
    /// If the server refused the login, returns NEBIS_INVALID with its error reply, such as "WRONGPASS invalid ...".
    nebis_status (*connect)(void* context, const nebis_redis_endpoint* endpoint, int64_t timeout_millis,
                            uint64_t* connection, char* message, size_t message_size);
    /// Sends one or more whole commands. After a failure, Nebis assumes that they may have run.
    nebis_status (*send)(void* context, uint64_t connection, nebis_bytes commands, int64_t timeout_millis);
    /// Waits for at least one byte; a timeout of 0 only looks. Returns NEBIS_TIMEOUT if none came, which leaves the
    /// connection usable, and NEBIS_UNAVAILABLE if it is closed.
    nebis_status (*receive)(void* context, uint64_t connection, char* buffer, size_t capacity, size_t* received,
                            int64_t timeout_millis);
    /// Closes the connection without waiting. Replies may be outstanding, so it must not be used again.
    void (*close)(void* context, uint64_t connection);
} nebis_host_redis;

#ifdef __cplusplus
}
#endif

#endif
