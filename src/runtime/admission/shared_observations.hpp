// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/handler_pool.hpp"
#include "nebis/admin_store.hpp"
#include "runtime/admission/observation.hpp"
#include "telemetry/log_limit.hpp"
#include "telemetry/telemetry.hpp"

#include <atomic>

namespace nebis::runtime {

/// Lets the instances of an observed operation see each other's requests. Observations are notes and not records, so
/// enforcement never finds them. A request writes its note before it reads the others, so of two simultaneous requests
/// at least one sees the other. A failure only makes the counts incomplete. **Threads**: safe.
class SharedObservations {
public:
    static constexpr std::string_view topic = "observed";

    struct Notes {
        std::function<Result<void>(std::vector<Note> notes, Deadline deadline)> put;
        std::function<Result<std::vector<Note>>(const std::string& prefix, std::size_t limit, Deadline deadline)> get;
    };

    /// One request's note.
    struct Ticket {
        std::string name;
        std::vector<std::string> replaced = {};  ///< the notes of earlier requests that it would have taken over
    };

    SharedObservations(Notes notes, std::chrono::milliseconds retention,
                       std::shared_ptr<telemetry::Telemetry> telemetry, std::string operation);

    /// Reserves a place for a `begin`. There are few, so that a slow store delays few requests.
    bool try_enter();
    /// Returns what enforcement would have done. Sets `ticket` if `finish` must follow. It blocks.
    telemetry::Would begin(std::string_view trace_id, const Observation& own, const ObservationJudge& judge,
                           std::optional<Ticket>& ticket, Deadline deadline);
    /// It blocks.
    void finish(const Ticket& ticket, const Observation& own, Deadline deadline);
    /// For calls that must not block.
    Executor& threads() noexcept { return threads_; }

private:
    void report(std::string_view reason);

    const Notes notes_;
    const std::chrono::milliseconds retention_;
    const std::shared_ptr<telemetry::Telemetry> telemetry_;
    const std::string operation_;
    std::atomic<std::size_t> entered_{0};
    telemetry::LogLimit log_limit_;
    base::HandlerPool threads_{2};  ///< one admin session stays free
};

}  // namespace nebis::runtime
