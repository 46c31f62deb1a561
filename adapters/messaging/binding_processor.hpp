// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "expiry_guard.hpp"

namespace nebis::messaging {

/// The parts of a processor for the C API, whose program makes the requests and runs the handler itself.
struct BindingProcessor {
    /// The result has no handler, so do not call its `process`.
    static Processor make(const Engine& engine, const Operation& operation, std::string group);
    static ExpiryGuard& expiry(const Processor& processor);
    /// The virtual host or namespace that the processor was made for; empty if it has none.
    static const std::string& origin(const Processor& processor);
    /// Updates the metrics, and logs a dead letter.
    static void count(const Processor& processor, const Message& message, const Decision& decision);
};

}  // namespace nebis::messaging
