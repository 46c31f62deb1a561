// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"
#include "telemetry/log.hpp"

#include <cstddef>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>

namespace nebis::runtime {

class OperationState;

/// The keys that this engine has claimed and whose records it has still to finish. If it gives up on one, only the log
/// can tell an operator what became of the request. **Threads**: safe.
class OpenClaims {
public:
    enum class Stage : std::uint8_t {
        claiming,   ///< a claim was sent, and may commit
        unused,     ///< the handler will not run, so the key is being freed
        running,    ///< the handler has started
        recording,  ///< the handler has ended, and its result is being stored
    };
    struct Progress {
        Stage stage = Stage::claiming;
        RecordStatus result = RecordStatus::processing;  ///< for `recording`
        std::optional<int> response_status = {};         ///< the same, if there is a response
        friend auto operator<=>(const Progress&, const Progress&) = default;
    };

    /// One call's place in the list. The arguments must outlive it, and `trace_id` must not change while it is open.
    /// **Threads**: one at a time.
    class Entry {
    public:
        Entry(OpenClaims& list, const OperationState& operation, const std::string& trace_id) noexcept
            : list_(list), operation_(operation), trace_id_(trace_id) {}
        ~Entry() { close(); }
        Entry(const Entry&) = delete;
        Entry& operator=(const Entry&) = delete;

        void open() noexcept;
        /// Does nothing unless the entry is open.
        void advance(const Progress& progress) noexcept;
        /// The record needs nothing more from this call.
        void close() noexcept;
        /// Closes it at the end of its call. Logs an error if its last write has not succeeded.
        void give_up(telemetry::Log& log) noexcept;

    private:
        friend OpenClaims;

        OpenClaims& list_;
        const OperationState& operation_;
        const std::string& trace_id_;
        Entry *previous_ = nullptr, *next_ = nullptr;
        Progress progress_;
        bool is_open_ = false;
        bool is_logged_ = false;  ///< with its present progress
    };

    /// Logs the open claims as errors, except those that were logged before. Returns the number of all of them.
    std::size_t log_all(telemetry::Log& log) noexcept;

private:
    std::mutex mutex_;
    Entry* first_ = nullptr;
};

}  // namespace nebis::runtime
