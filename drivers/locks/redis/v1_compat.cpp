// SPDX-License-Identifier: Apache-2.0
#include "v1_compat.hpp"

#include "base/digest.hpp"
#include "redis_client/errors.hpp"
#include "scripts.hpp"

#include <algorithm>
#include <exception>
#include <string>
#include <utility>
#include <vector>

namespace nebis::redis {
namespace {

Call call_of(const Script& script, std::string_view key, const Owner& owner) {
    // Version 1 compares the lock's value with its own request id. This mark never equals one.
    std::string mark = "nebis:" + base::to_hex(owner.bytes);
    return {&script, {"idempotent:" + std::string(key)}, {std::move(mark)}};
}

/// Takes and releases Nebis' own lock first. Only its holder takes the version 1 lock of the same key.
class V1Session final : public GateSession {
public:
    V1Session(std::unique_ptr<GateSession> inner, std::unique_ptr<Router> line)
        : inner_(std::move(inner)), line_(std::move(line)) {}

    void enter(std::span<const EnterRequest> in, std::span<Result<EnterOutcome>> out, Deadline deadline) override {
        inner_->enter(in, out, deadline);
        std::vector<std::size_t> granted;
        for (std::size_t i = 0; i < in.size(); ++i)
            if (out[i] && out[i]->kind == EnterOutcome::Kind::granted && !in[i].key.empty()) granted.push_back(i);
        if (granted.empty()) return;
        const auto replies = run(
            granted.size(),
            [&](std::size_t i) {
                const EnterRequest& one = in[granted[i]];
                Call call = call_of(Scripts::all().v1_take, one.key, one.owner);
                call.arguments.push_back(std::to_string(std::max<std::int64_t>(one.lease_millis, 1)));
                return call;
            },
            deadline);
        std::vector<LeaveRequest> refused;
        for (std::size_t i = 0; i < granted.size(); ++i) {
            const std::size_t row = granted[i];
            if (!replies[i]) {
                // An attempt needs both locks. If the version 1 lock was taken despite the error, it will expire.
                out[row] = replies[i].error();
            } else if (*replies[i] > 0) {
                out[row]->kind = EnterOutcome::Kind::held;
                out[row]->remaining_millis = *replies[i];
            } else {
                continue;
            }
            refused.push_back({in[row].trace_id, in[row].owner, nullptr, 0, {}});
        }
        give_back(refused, deadline);
    }

    void leave(std::span<const LeaveRequest> in, std::span<Result<bool>> out, Deadline deadline) override {
        inner_->leave(in, out, deadline);
        std::vector<const LeaveRequest*> named;
        for (const LeaveRequest& one : in)
            if (!one.key.empty()) named.push_back(&one);
        // Ignore failures: a version 1 lock that is left behind expires by itself.
        (void)run(
            named.size(),
            [&](std::size_t i) {
                const LeaveRequest& one = *named[i];
                Call call = call_of(Scripts::all().v1_leave, one.key, one.owner);
                // Version 1 has no record table. The key stays for this long, so that it refuses repeats.
                if (one.result && one.result_ttl_millis > 0 && is_terminal(one.result->status))
                    call.arguments.push_back(std::to_string(one.result_ttl_millis));
                return call;
            },
            deadline);
    }

    void renew(std::span<const LockRenewRequest> in, std::span<Result<bool>> out, Deadline deadline) override {
        inner_->renew(in, out, deadline);
        std::vector<const LockRenewRequest*> named;
        for (const LockRenewRequest& one : in)
            if (!one.key.empty()) named.push_back(&one);
        (void)run(
            named.size(),
            [&](std::size_t i) {
                const LockRenewRequest& one = *named[i];
                Call call = call_of(Scripts::all().renew, one.key, one.owner);
                call.arguments.push_back(std::to_string(std::max<std::int64_t>(one.lease_millis, 1)));
                return call;
            },
            deadline);
    }

    Result<void> evict(std::string_view trace_id, const Owner* take, std::int64_t lease_millis,
                       Deadline deadline) override {
        return inner_->evict(trace_id, take, lease_millis, deadline);
    }

private:
    /// Runs `count` calls and returns the number that each script returned.
    template <class Make>
    std::vector<Result<std::int64_t>> run(std::size_t count, Make make, Deadline deadline) noexcept {
        std::vector<Result<std::int64_t>> numbers(count, Error(ErrorKind::internal, "not set"));
        if (count == 0) return numbers;
        try {
            std::vector<Call> calls;
            calls.reserve(count);
            for (std::size_t i = 0; i < count; ++i) calls.push_back(make(i));
            std::vector<Result<Reply>> replies(count, Error(ErrorKind::internal, "not set"));
            line_->run(calls, replies, deadline);
            for (std::size_t i = 0; i < count; ++i) {
                if (!replies[i])
                    numbers[i] = std::move(replies[i]).error();
                else if (replies[i]->kind != Reply::Kind::integer || replies[i]->integer < 0)
                    numbers[i] = Error(ErrorKind::maybe_applied, "Redis returned an unexpected reply to a script")
                                     .with_code("redis-protocol");
                else
                    numbers[i] = replies[i]->integer;
            }
        } catch (const std::exception& thrown) {  // out of memory, or no thread for a name lookup
            for (auto& one : numbers)
                one = Error(ErrorKind::maybe_applied, "not enough resources to send a request to Redis", thrown.what());
        }
        return numbers;
    }

    void give_back(const std::vector<LeaveRequest>& refused, Deadline deadline) {
        if (refused.empty()) return;
        std::vector<Result<bool>> left(refused.size(), false);
        inner_->leave(refused, left, deadline);
    }

    const std::unique_ptr<GateSession> inner_;
    const std::unique_ptr<Router> line_;
};

}  // namespace

std::unique_ptr<GateSession> with_v1_locks(std::unique_ptr<GateSession> inner, std::unique_ptr<Router> line) {
    return std::make_unique<V1Session>(std::move(inner), std::move(line));
}

}  // namespace nebis::redis
