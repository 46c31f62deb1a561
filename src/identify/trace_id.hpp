// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace nebis::identify {

/// Width of the column `trace_id`.
inline constexpr std::size_t max_trace_id = 128;
/// The prefix of every hashed trace id. No readable trace id begins with it.
inline constexpr std::string_view hashed_tag = "sha256:";

/// The stored form of (tenant, principal, operation, key). Different tuples never have the same trace id.
///
/// The readable form is `tenant|principal|operation|key`. It is used if it is at most 128 bytes of printable ASCII, the
/// first three parts contain no '|', no part begins or ends with a space, and neither the tenant nor the key begins
/// with `hashed_tag`. Otherwise the trace id is `hashed_tag` and the hex SHA-256 of the parts, each with its length.
std::string make_trace_id(std::string_view tenant, std::string_view principal, std::string_view operation,
                          std::string_view key);

/// The trace id of a step's record, which is always hashed. `run` is that of its request's record.
std::string make_step_trace_id(std::string_view run, std::string_view step, std::string_view item);
/// The key that a step offers to another system. It does not change when the request's record is purged or fails.
std::string make_step_key(std::string_view parent_trace_id, std::string_view step, std::string_view item);

/// The name of a record in a lock service, which several record tables may share. It has the form of a hashed trace id.
std::string make_lock_name(std::string_view table_id, std::string_view trace_id);

}  // namespace nebis::identify
