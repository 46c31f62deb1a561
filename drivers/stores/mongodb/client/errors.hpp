// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/document.hpp"

namespace nebis::mongodb {

/// A `misconfigured` error with the code "mongodb-" + `code`.
Error setup_error(const std::string& code, std::string message, std::string hint, std::string detail = {});

/// Converts a failed reply, a write error or a write concern error. The server's own message is left out, because it
/// can quote keys and bodies. A failure of a write that was sent is `maybe_applied` unless the server refused it.
Error server_error(View failure, bool wrote);
/// The same for a failure without a reply.
Error client_error(const bson_error_t& failure, bool wrote);

/// True if the same read may succeed on a new connection or the next primary.
bool is_transient(const Error& error);

}  // namespace nebis::mongodb
