// SPDX-License-Identifier: Apache-2.0
#ifndef NEBIS_PLUGIN_H
#define NEBIS_PLUGIN_H

// The interface of a plug-in: a shared library that defines `nebis_plugin_entry`. See drivers/README.md.
//
// A plug-in links no Nebis library. It uses the types of nebis.h, but none of its functions. Nebis calls it from many
// threads at once. Arguments are valid until the function returns.
//
// Later versions only add enumerators, and members at the end of structs. Nebis reads only those members of
// `nebis_plugin` that its `version` has, so a plug-in works with every later release.

#include "nebis/nebis.h"

#ifdef __cplusplus
extern "C" {
#endif

// NOLINTBEGIN(modernize-*): this header is C

#define NEBIS_PLUGIN_VERSION 1

/// What Nebis does for a plug-in during one call. Use it on the calling thread, and pass it as the first argument.
typedef struct nebis_host nebis_host;
struct nebis_host {
    // These return bytes with a terminating zero. `data` is null if there is no such value.

    /// A value under `plugins.<name>.settings`. It stays valid until `close`.
    nebis_bytes (*setting)(nebis_host* host, const char* name);
    /// The scalar at a JSON pointer, such as "/order/id", in the request's JSON, XML, form or multipart body.
    nebis_bytes (*field)(nebis_host* host, const char* pointer);
    /// A header of the request. The name is case-insensitive, and a repeated header has no value.
    nebis_bytes (*header)(nebis_host* host, const char* name);
    /// A parameter of the route, such as "id" of /orders/{id}.
    nebis_bytes (*parameter)(nebis_host* host, const char* name);

    // These copy their argument.

    void (*set_key)(nebis_host* host, nebis_bytes key);
    /// The status must be 200 to 599. The limits are 100 headers and 16 MiB in total.
    void (*set_response)(nebis_host* host, const nebis_response* response);
    /// Says why the function fails. Callers and logs may see the text, so keep keys and secrets out of it.
    void (*set_error)(nebis_host* host, const char* message);
};

/// A duplicate that cannot be given a stored response.
typedef struct nebis_duplicate {
    nebis_bytes operation;
    nebis_outcome outcome;  ///< NEBIS_OUTCOME_IN_PROGRESS, NEBIS_OUTCOME_UNKNOWN or NEBIS_OUTCOME_DUPLICATE
    int64_t retry_after_millis;
    const nebis_request* request;
} nebis_duplicate;

/// A handler's exception.
typedef struct nebis_failure {
    nebis_bytes type;  ///< such as "std::runtime_error"
    nebis_bytes message;
} nebis_failure;

/// Each function may be null, but one of the last four must be set. `state` is what `open` stored, or null.
typedef struct nebis_plugin {
    uint32_t version;  ///< NEBIS_PLUGIN_VERSION

    /// Reads all settings. It must not wait for a server. A process may open a plug-in several times, also at once.
    nebis_status (*open)(nebis_host* host, void** state);
    /// Called once for each successful `open`, after all other calls with that state have returned.
    void (*close)(void* state);

    /// Calls `set_key` and returns NEBIS_OK, or returns NEBIS_INVALID if the request has no key. Any other status
    /// asks the caller to retry. It must not block.
    nebis_status (*generate_key)(void* state, nebis_host* host, const nebis_request* request);
    /// Calls `set_response` and returns NEBIS_OK. Otherwise the duplicate gets the standard refusal. It must not block.
    nebis_status (*produce_response)(void* state, nebis_host* host, const nebis_duplicate* duplicate);
    /// Returns what the failure says about the effect, or NEBIS_UNLISTED for no opinion. It must not block.
    nebis_certainty (*classify_exception)(void* state, nebis_host* host, const nebis_failure* failure);
    /// Returns NEBIS_DONE or NEBIS_REJECTED after `set_response`, NEBIS_NOT_EXECUTED if the effect did not happen and
    /// cannot happen later, or NEBIS_UNKNOWN. It may block.
    nebis_certainty (*resolve_outcome)(void* state, nebis_host* host, const nebis_question* question);
} nebis_plugin;

/// The one function that a plug-in exports. Its result must stay valid.
__attribute__((visibility("default"))) const nebis_plugin* nebis_plugin_entry(void);

// NOLINTEND(modernize-*)

#ifdef __cplusplus
}
#endif

#endif
