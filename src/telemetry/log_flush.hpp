// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "telemetry/log.hpp"

#include <chrono>

namespace nebis::telemetry {

/// Waits up to `time` until the lines that were written so far have reached the receiver or were dropped.
void flush(Log& log, std::chrono::milliseconds time);

}  // namespace nebis::telemetry
