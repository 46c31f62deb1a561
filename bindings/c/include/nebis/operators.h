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
/// Without a login, the API needs a token, and the log names its file. This gives the page's `url` with that token if
/// stderr is a terminal, and otherwise unchanged. Print it there, and never log it. Free `*link` with `nebis_free`.
nebis_status nebis_dashboard_link(nebis_engine* engine, const char* url, char** link);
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

/// Tells operators which JSON a success needs. `shape` is a text such as "Transfer {number: String}", of which 2,000
/// bytes are kept. `has_status` is zero if your program ignores a success's status and headers.
nebis_status nebis_describe_values(nebis_operation* operation, const char* shape, int has_status);

/// Names the exception types with which an operator may settle a step as refused. The list ends with a null pointer.
nebis_status nebis_declare_refusal_types(nebis_operation* operation, const char* const* types);

/// Sets `*held` to nonzero if the request's record is UNKNOWN, and it is too early for a retry. That lasts until the
/// record or its held step is settled. If a retry could get further with its steps, it lasts for as long as the request
/// had been open at its last attempt, and at most five minutes. It claims nothing, asks no resolver, and blocks.
nebis_status nebis_is_held(nebis_operation* operation, const nebis_request* request, int* held);

// ---- for a program that names its operations after its code. These functions block.

/// Stores from which code each operation has come. Each line has the operation's name in the store, a tab, and any
/// text. An empty text deletes the entry. The list ends with a null pointer.
nebis_status nebis_note_sources(nebis_engine* engine, const char* const* lines);
/// Returns those lines, of all programs that share the store. There are none without `key-rule-guard`.
nebis_status nebis_list_sources(nebis_engine* engine, char** lines);
/// For a new operation that may be one of those whose code is gone. Fails with the code "records-hidden" if a record
/// of theirs could still answer a retry, unless that is accepted. The list ends with a null pointer.
nebis_status nebis_check_renamed(nebis_operation* operation, const char* const* gone);

#ifdef __cplusplus
}
#endif

#endif
