// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/bulk.hpp"

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

namespace nebis::dashboard {

/// The right to read a file. A server reads one at a time, which bounds its memory. Dropping it lets the next one in.
using FileTurn = std::shared_ptr<void>;

/// One action on many records. Its thread makes the plan, waits for the confirmation and applies that plan, because
/// each can take longer than a proxy waits for a response. **Threads**: safe. **Errors**: throws `Refusal`.
class BulkJob {
public:
    enum class State : std::uint8_t { planning, planned, applying, finished, failed, expired };

    /// It keeps `turn` until the plan is made.
    BulkJob(Admin admin, bulk::Request request, std::string actor, FileTurn turn);
    /// Stops the work, and waits for the current batch.
    ~BulkJob();

    const std::string& id() const { return id_; }
    const std::string& actor() const { return actor_; }
    State state() const;
    /// The rows of the plan that it holds in memory.
    std::size_t rows() const;

    /// Starts applying the plan if it has these two counts. A repeated call does nothing.
    void confirm(std::size_t count, std::size_t to_free, bulk::Author author);
    /// Ends the work after the current batch, or discards a plan that is not confirmed yet.
    void stop();
    /// Waits briefly for running work to end, so that a small job needs no polling.
    std::string json(std::size_t max_rows) const;

private:
    void run(bulk::Request request, const std::stop_token& destroyed);
    void plan_and_apply(bulk::Request request);
    void fail(const Error& error);

    const Admin admin_;
    const std::string id_, actor_;
    std::stop_source stop_;
    FileTurn turn_;  ///< used only by the thread

    mutable std::mutex mutex_;  ///< guards the members from `state_` to `error_`
    mutable std::condition_variable_any changed_;
    State state_ = State::planning;
    std::size_t done_ = 0;
    std::shared_ptr<const bulk::Plan> plan_;
    std::optional<bulk::Author> author_;  ///< set by the confirmation
    std::optional<bulk::Summary> summary_;
    std::optional<Error> error_;

    std::jthread thread_;
};

/// The jobs of one server. **Threads**: safe. **Errors**: throws `Refusal`.
class BulkJobs {
public:
    /// Makes room by dropping the idle jobs that were used least recently.
    std::shared_ptr<BulkJob> start(const Admin& admin, bulk::Request request, const std::string& actor, FileTurn turn);
    /// Refuses the request if another file takes more than a few seconds.
    FileTurn wait_to_read_file();
    /// A job is visible only to the operator who started it.
    std::shared_ptr<BulkJob> find(std::string_view id, const std::string& actor);
    void confirm(const std::shared_ptr<BulkJob>& job, std::size_t count, std::size_t to_free, bulk::Author author);

private:
    void check_running_limit() const;

    // The jobs use these three, so they are destroyed last. A job must not wait for `mutex_`.
    std::mutex file_mutex_;
    std::condition_variable file_read_;
    bool reading_file_ = false;  ///< guarded by `file_mutex_`

    std::mutex mutex_;
    std::vector<std::shared_ptr<BulkJob>> jobs_;  ///< guarded by `mutex_`; the most recently used is last
};

}  // namespace nebis::dashboard
