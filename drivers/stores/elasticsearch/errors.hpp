// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "json.hpp"
#include "nebis/error.hpp"

namespace nebis::elasticsearch {

inline constexpr const char* index_missing = "elasticsearch-no-table";
inline constexpr const char* index_exists = "elasticsearch-index-exists";

Error invalid_setting(const std::string& what, std::string hint);
/// For an index that could lose or hide records.
Error unsafe_index(std::string message, std::string hint);
Error unexpected_reply();

/// Explains an error of the HTTP client.
Error transport_error(const Error& error, const std::string& address);
/// Classifies the `error` member of a reply or of a bulk item. An unknown failure is `maybe_applied`.
Error server_error(std::int64_t status, const Json& error);

Error with_kind(const Error& error, ErrorKind kind);
/// A call that changes no record is never `maybe_applied`.
Error of_a_read(const Error& error);

}  // namespace nebis::elasticsearch
