// SPDX-License-Identifier: Apache-2.0
#ifndef NEBIS_OPERATORS_H
#define NEBIS_OPERATORS_H

/// The dashboard and the admin API, inside your own program. They use the engine's store, on connections of their own.
/// All functions are thread-safe, and may block.

#include "nebis/nebis.h"

#ifdef __cplusplus
extern "C" {
#endif

/// Checks the settings under `dashboard`, before your own HTTP server starts to listen. `on_loopback` is nonzero if
/// only this machine can reach that server; otherwise a login must be set. Free `*base_path` with `nebis_free`.
nebis_status nebis_open_dashboard(nebis_engine* engine, int on_loopback, char** base_path);
/// Answers one HTTP request for the page or the API. It reads `method`, `headers`, `body`, and in `path` the request
/// target as it was sent. Read at most 1 MiB of the body. `peer` is the IP address of the socket's other end; never
/// take it from a header. Free `*response` with `nebis_free_dashboard_response`.
nebis_status nebis_serve_dashboard(nebis_engine* engine, const nebis_request* request, const char* peer,
                                   const nebis_response** response);
void nebis_free_dashboard_response(const nebis_response* response);

/// Sends a POST of the admin API, such as "records/list", as an operator who needs no login. `actor` is for the audit
/// log. For "records/ID/settle", `result` may give the outcome as for `nebis_settle`; otherwise it is null.
/// Free the JSON in `*answer` with `nebis_free`. After an error, `nebis_last_error_code` is the problem's `code`.
nebis_status nebis_call_admin_api(nebis_engine* engine, const char* path, nebis_bytes json, const char* actor,
                                  const nebis_result* result, char** answer);

// NOLINTBEGIN(modernize-*): this header is C

typedef enum nebis_value_form {
    NEBIS_NO_VALUE = 1,   ///< a success needs no body, so an operator need not give one
    NEBIS_JSON_VALUE = 2  ///< every operator tool refuses a success whose body is not JSON
} nebis_value_form;

/// If your program could not replay `response` as a success, writes why into `objection`, with a final zero, in at most
/// `size` bytes. It runs on any thread, and is not called after `nebis_close` has returned.
typedef void (*nebis_value_check)(void* context, const nebis_response* response, char* objection, size_t size);

// NOLINTEND(modernize-*)

/// Declares what an operator may give as this operation's success. `check` may be null; it is asked only by this
/// engine's own dashboard and admin API. A response with a header that begins with "Nebis-" is not checked.
nebis_status nebis_declare_values(nebis_operation* operation, nebis_value_form form, nebis_value_check check,
                                  void* context);

#ifdef __cplusplus
}
#endif

#endif
