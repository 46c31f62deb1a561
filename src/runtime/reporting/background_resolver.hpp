// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/context/engine_context.hpp"
#include "runtime/context/operation_state.hpp"
#include "runtime/reporting/note_store.hpp"
#include "runtime/reporting/questions.hpp"

#include <chrono>
#include <deque>
#include <memory>
#include <vector>

namespace nebis::runtime {

/// Whether the resolver should be asked about an UNKNOWN record now. Each question renews the record's lease, so the
/// record itself holds the back-off for the whole fleet: the pause is its age at the last question, up to an hour.
bool is_due_for_question(const Record& record, std::chrono::milliseconds first_pause);

/// Asks the resolvers of `on-unknown: ask` about UNKNOWN records, once in each scheduler interval.
/// **Threads**: one at a time.
class BackgroundResolver {
public:
    using Clock = std::chrono::steady_clock;

    BackgroundResolver(EngineContext& engine, const NoteStore& notes);

    /// Starts or continues a pass. It returns after half a second and the questions that are then open.
    void run(const std::vector<std::shared_ptr<OperationState>>& operations);

private:
    /// The position of a pass in one table of one operation.
    struct Scan {
        std::weak_ptr<OperationState> operation;
        std::shared_ptr<AdminClient> table;
        std::optional<RecordPosition> after = {};
    };

    Result<void> ask_together(const OperationState& operation, const std::vector<Question>& questions);
    /// Returns true if the table may have more records.
    Result<bool> continue_scan(Scan& scan, Clock::time_point until);

    EngineContext& engine_;
    const NoteStore& notes_;
    Clock::time_point next_pass_;
    std::deque<Scan> scans_;
};

}  // namespace nebis::runtime
