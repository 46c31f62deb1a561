// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace nebis::telemetry {

/// The hint of each log line about a held key. The Spring starter's EngineLog replaces it with its own tools.
inline constexpr std::string_view settle_hint = "settle it on the dashboard, or with `nebis records settle`";

}  // namespace nebis::telemetry
