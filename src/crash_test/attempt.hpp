// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"
#include "runtime/attempt/call_probe.hpp"

#include <chrono>
#include <condition_variable>
#include <deque>
#include <optional>
#include <string>
#include <vector>

namespace nebis::crash_test {

/// What the test needs to know of a protected call.
struct CallKind {
    bool is_outermost = true;
    bool is_step = false;
    bool is_lookup = false;
    bool is_atomic = false;
    bool is_hooked = false;
    bool has_steps = false;
    bool repeats_unknown = false;  ///< it has `on-unknown: retry`
    bool has_resolver = false;
    bool is_in_transaction = false;  ///< of an `atomic` caller
};

/// A place where a request can be interrupted.
struct Point {
    std::string operation;
    std::size_t round = 0;  ///< the number of earlier calls of that operation in the request
    runtime::CallStage stage = runtime::CallStage::start;
    CallKind kind;

    bool operator==(const Point& other) const {
        return operation == other.operation && round == other.round && stage == other.stage;
    }
};

struct Fault {
    Point point;
    bool dies = true;  ///< otherwise the handler fails there

    std::string text() const;
};

/// What the engine has answered to one request.
struct Reply {
    /// The worst first.
    enum class Kind : std::uint8_t { held, stopped, mismatch, failed, in_progress, ran, replayed, no_call };

    Kind kind = Kind::no_call;
    bool is_refusal = false;     ///< the client is told of a failure
    bool has_no_result = false;  ///< by the operation's settings, a repeat learns only that the request is done
    bool is_unprotected = false;
    std::string detail = {};  ///< the text of an error

    std::string_view name() const;
};

/// The record of a handler that has started.
struct ClaimedRecord {
    const runtime::OperationState* operation;
    std::string trace_id;
};

/// One sending of the request. It notes the points that its calls pass, and interrupts them at its faults.
///
/// After a death, each call stops at its next point. A call whose handler waits for a stopped one stops with it. The
/// test then expires their leases, retries, counts, and only afterwards lets them end. A step in a transaction ends
/// sooner, because only its request's handler can roll that back. **Threads**: safe.
class Attempt final : public runtime::CallProbe, public std::enable_shared_from_this<Attempt> {
public:
    /// `at_result` is called once the effects of an outermost handler should be visible, before its caller goes on.
    Attempt(std::vector<Fault> faults, std::function<void()> at_result)
        : faults_(std::move(faults)), at_result_(std::move(at_result)) {}

    std::shared_ptr<runtime::CallWatch> watch(const runtime::OperationState& operation, const Request& request,
                                              std::weak_ptr<runtime::Call> call) override;
    /// The user's function has returned or thrown.
    void request_ended(std::string error);

    /// Waits until the attempt has ended, or has died and stopped. Returns false at the limit.
    bool wait(std::chrono::milliseconds limit);
    /// Does what the servers and the clock do after a kill.
    Result<void> expire_leases();
    /// Lets the stopped steps inside a transaction end. Returns false if there are none.
    bool release_steps_in_transactions();
    /// Lets the stopped calls end.
    void release();

    bool has_died() const;
    bool met_all_faults() const;
    std::vector<Point> points() const;
    std::vector<ClaimedRecord> records() const;
    Reply reply() const;

private:
    class Watch;
    struct Entry {
        Point point;  ///< the last one that it has reached
        const runtime::OperationState* operation;
        std::weak_ptr<runtime::Call> call;
        const void* request_of_step = nullptr;
        std::vector<const Entry*> callers = {};
        bool began_after_death = false;  ///< a parallel step may; it stops before it holds anything
        bool is_in_handler = false, has_died = false, has_stopped = false;
        std::function<void()> end = {};
        std::optional<Reply> reply = {};
    };

    runtime::Interruption reach(Entry& entry, runtime::CallStage stage);
    bool is_at_rest(const Entry& entry) const;

    mutable std::mutex mutex_;
    std::condition_variable changed_;
    std::vector<Fault> faults_;  ///< those that are still to come, in order
    const std::function<void()> at_result_;
    std::deque<Entry> entries_;
    std::vector<ClaimedRecord> records_;
    std::vector<Point> points_;
    std::optional<std::string> request_error_;  ///< set when the function has ended; empty if it returned
    bool has_died_ = false, is_released_ = false;
};

}  // namespace nebis::crash_test
