// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/version.hpp"
#include "telemetry/log.hpp"
#include "telemetry/messages.hpp"
#include "telemetry/metrics.hpp"
#include "telemetry/record_feed.hpp"

#include <memory>
#include <string>

namespace nebis {
class Engine;
}

namespace nebis::telemetry {

/// The metrics, log and message catalogue of one engine. Shared with worker threads, which may outlive the engine when
/// a driver is stuck.
struct Telemetry {
    explicit Telemetry(const std::string& instance) : metrics(version(), instance) {}

    Metrics metrics;
    std::unique_ptr<Log> log = make_silent_log();
    Messages messages;
    RecordFeed feed{metrics.instance().search_skipped};
};

/// An adapter's access to the log of an engine. Valid while the engine exists.
struct EngineLog {
    Log& log;
    bool exception_text;  ///< the setting `log.exception-text`
};

/// Defined in runtime/engine/engine.cpp.
EngineLog log_of(const Engine& engine) noexcept;

}  // namespace nebis::telemetry
