// SPDX-License-Identifier: Apache-2.0
#ifndef NEBIS_HOST_H
#define NEBIS_HOST_H

// Lets an engine reach its servers through your program's own client libraries. See bindings/c/README.md.
//
// Nebis calls these functions from several threads at once. One of them may be a thread of yours that is inside a Nebis
// function, with a transaction open. They must return within `timeout_millis`, and must not call the engine.

#include "nebis/nebis.h"

#ifdef __cplusplus
extern "C" {
#endif

// NOLINTBEGIN(modernize-*): this header is C

/// Collects the result of a callback. Valid until the callback returns.
typedef struct nebis_sql_reply nebis_sql_reply;

typedef enum nebis_sql_purpose {
    NEBIS_SQL_REQUEST = 0,     ///< claims and reads; the caller may already hold a connection of your pool
    NEBIS_SQL_FINISH = 1,      ///< results of handlers that have run
    NEBIS_SQL_RENEWAL = 2,     ///< must get a connection even if handlers hold the whole pool
    NEBIS_SQL_MAINTENANCE = 3  ///< start-up, recovery, clean-up and reports; may take long
} nebis_sql_purpose;

/// Connections to MySQL, MariaDB, PostgreSQL, H2 or TiDB, for a data source with "driver=host-sql".
typedef struct nebis_host_sql {
    size_t size;
    /// Returns a connection to the primary server, in auto-commit mode and outside your transactions. Returns null
    /// after `nebis_sql_fail` if connecting failed, and without it if all connections are in use. If your login goes on
    /// in the background, you may return null after `nebis_sql_running` once it has taken about 200 ms. You are then
    /// asked again, with short timeouts, for as long as the request waits for a slow server.
    void* (*borrow)(void* context, nebis_sql_purpose purpose, int64_t timeout_millis, nebis_sql_reply* reply);
    /// Runs the statements in order, and never one of them twice. For each, report the rows of its last result set and
    /// then `nebis_sql_done`. At the first failure, call `nebis_sql_fail` and return.
    void (*run)(void* context, void* connection, const nebis_statement* const* statements, size_t count,
                int64_t timeout_millis, nebis_sql_reply* reply);
    /// Takes a connection back. If `discard` is nonzero, close it, because it may still hold a transaction or a lock.
    void (*give_back)(void* context, void* connection, int discard);
    /// May be null. With it, a slow statement keeps its connection: when its time is up, `run` reports
    /// the results so far, calls `nebis_sql_running`, and lets the statements go on. This function waits longer, and
    /// reports all results again in the same way. With a timeout of 0, start no further statement, and close the
    /// connection after `give_back`: at once with `discard`, and otherwise when its statement has ended.
    void (*resume)(void* context, void* connection, int64_t timeout_millis, nebis_sql_reply* reply);
} nebis_host_sql;

typedef enum nebis_sql_phase {
    NEBIS_SQL_AUTO_COMMIT = 0,
    NEBIS_SQL_IN_TRANSACTION = 1,
    NEBIS_SQL_ENDS_TRANSACTION = 2  ///< the statements include its COMMIT or ROLLBACK
} nebis_sql_phase;

/// Within `run`: how its statements relate to a transaction. Only those on MySQL, MariaDB and TiDB are marked. If your
/// driver may change servers between auto-committed statements, turn auto-commit off for a transaction.
nebis_sql_phase nebis_sql_phase_of(const nebis_sql_reply* reply);
/// Adds a row to the current statement's result. A binary column is NEBIS_BYTES, and a boolean is NEBIS_INTEGER.
void nebis_sql_add_row(nebis_sql_reply* reply, const nebis_parameter* values, size_t count);
/// Ends the current statement's result with its update count.
void nebis_sql_done(nebis_sql_reply* reply, int64_t changed);
/// Reports a failure. `sqlstate` may be null. `sent` is zero only if the statement certainly did not reach the server.
void nebis_sql_fail(nebis_sql_reply* reply, const char* sqlstate, int vendor_code, const char* message, int sent);
/// For a host that has `resume`: reports that the next statement, or the login, has not been answered yet.
void nebis_sql_running(nebis_sql_reply* reply);

/// Your connections for one section of the configuration. Set `sql` or `redis`, and keep it valid until `release`.
typedef struct nebis_host_section {
    size_t size;
    const char* section;  ///< "datasources.primary", "lock" or "locks.NAME"
    void* context;        ///< the first argument of each callback
    /// Called once, after the last other callback; may be null. That is after `nebis_close` has returned if a callback
    /// is still running then, or a call has not been freed.
    void (*release)(void* context);
    const nebis_host_sql* sql;
    const struct nebis_host_redis* redis;
} nebis_host_section;

/// Like `nebis_open`. The list `hosts` ends with a null pointer and may be null. The hosts are also released if this
/// function fails, unless it returns NEBIS_MISUSE.
nebis_status nebis_open_with_hosts(const nebis_options* options, const nebis_host_section* const* hosts,
                                   nebis_engine** engine);

/// Nonzero if this library has its own store or lock driver of that name, such as "postgres".
int nebis_has_driver(const char* name);

// NOLINTEND(modernize-*)

#ifdef __cplusplus
}
#endif

#endif
