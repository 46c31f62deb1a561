// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/branch.hpp"

namespace nebis::branch {

/// The response status of a record that a cancel wrote. A status is stored even when the body is not.
inline constexpr int cancelled_status = 410;

/// What is durably known about one of a branch's records.
struct PhaseState {
    enum class Kind : std::uint8_t {
        absent,     ///< no record, or one whose attempt had no effect
        done,       ///< `text` is the body's result
        cancelled,  ///< a cancel wrote the record
        rejected,   ///< `text` is the body's refusal
        invalid,    ///< the engine refused the request
        in_progress,
        unavailable,
    };
    Kind kind = Kind::unavailable;
    std::string text = {};
};

/// One of a branch's operations.
class Phase {
public:
    /// With `may_repeat`, the handler may run again after an unknown outcome.
    static Result<Phase> open(const Engine& engine, Policy policy, Handler handler, bool may_repeat);

    PhaseState run(const Request& request) const { return run(request, handler_); }
    /// Stores `cancelled_status` instead of running the handler, unless the record has a result or a running attempt.
    PhaseState cancel(const Request& request) const;
    PhaseState read(const Request& request) const;

private:
    Phase(Engine engine, Operation operation, Handler handler)
        : engine_(std::move(engine)), operation_(std::move(operation)), handler_(std::move(handler)) {}

    PhaseState run(const Request& request, const Handler& handler) const;

    Engine engine_;
    Operation operation_;
    Handler handler_;
};

}  // namespace nebis::branch
