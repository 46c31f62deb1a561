// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/context/engine_context.hpp"
#include "runtime/context/operation_state.hpp"
#include "runtime/reporting/background_resolver.hpp"
#include "runtime/reporting/note_store.hpp"
#include "runtime/reporting/summarizer.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

namespace nebis::runtime {

/// Writes what operators need to the store, on its own thread or through `tick`: operations, summaries, search entries
/// and the causes of unknown outcomes. It also asks the resolvers and runs the canary. No request waits for it.
/// **Threads**: safe.
class Reporter {
public:
    using Clock = std::chrono::steady_clock;
    using Operations = std::vector<std::shared_ptr<OperationState>>;

    /// `canary` may be null.
    Reporter(std::shared_ptr<EngineContext> context, const NoteStore& notes, std::function<Operations()> operations,
             std::shared_ptr<OperationState> canary);
    ~Reporter() { stop(); }

    void run_in_background();
    /// Runs what is due. Returns when it should be called next.
    Clock::time_point tick();
    /// Writes what is left, for at most a second or two.
    void stop();

private:
    Result<void> report(Clock::time_point now);
    Result<void> write_notes(const Operations& operations, bool summaries, Deadline deadline);
    bool is_announced(const std::shared_ptr<OperationState>& operation);
    Result<void> review_notes(const Operations& operations, Deadline deadline);
    Result<void> write_entries(Deadline deadline);
    Result<void> maintain_index(Clock::time_point now);
    void collect(const Operations& operations);
    void handle_result(const Result<void>& result);

    const std::shared_ptr<EngineContext> context_;
    const config::ReportingSettings& settings_;
    telemetry::RecordFeed& feed_;
    const NoteStore& notes_;
    const std::function<Operations()> operations_;
    const std::shared_ptr<OperationState> canary_;

    std::mutex working_;  ///< guards all below
    Summarizer summarizer_;
    BackgroundResolver resolver_{*context_, notes_};
    std::map<std::string, std::weak_ptr<OperationState>> announced_;
    Operations newly_announced_;                            ///< their old keys may have ended
    std::vector<telemetry::RecordFeed::Unknown> unknowns_;  ///< taken from the feed, but not written yet
    std::string names_;                                     ///< likewise
    Clock::time_point next_round_, next_summary_, next_announcement_, next_expiry_, next_canary_, index_ready_, retry_;
    Clock::time_point next_review_;
    bool failing_ = false, stopped_ = false;
    std::thread thread_;
};

}  // namespace nebis::runtime
