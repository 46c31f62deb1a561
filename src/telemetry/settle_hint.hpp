// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string_view>

namespace nebis::telemetry {

/// The hint of each log line about a held key. The Spring starter's EngineLog replaces it with its own tools.
inline constexpr std::string_view settle_hint = "settle it on the dashboard, or with `nebis records settle`";
/// A line for each of thousands of records would overflow the log's queue. This many ids fit into a line's detail.
inline constexpr std::size_t max_ids_in_line = 64;

}  // namespace nebis::telemetry
