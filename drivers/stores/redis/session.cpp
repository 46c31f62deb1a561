// SPDX-License-Identifier: Apache-2.0
#include "session.hpp"

#include "backlog.hpp"
#include "batches.hpp"
#include "maintenance.hpp"
#include "redis_client/errors.hpp"
#include "round_trip.hpp"
#include "row.hpp"
#include "script_calls.hpp"
#include "script_replies.hpp"
#include "toolkit/batch_fallback.hpp"
#include "toolkit/recovery_cutoff.hpp"

#include <utility>
#include <vector>

namespace nebis::redis::records {
namespace {

class Session final : public StoreSession, public BacklogCensus {
public:
    Session(std::unique_ptr<Router> line, std::shared_ptr<Shared> shared)
        : asking_(std::move(line)), shared_(std::move(shared)) {}

    void begin(std::span<const BeginRequest> in, std::span<Result<BeginOutcome>> out, Deadline deadline) override {
        write({}, {}, in, out, deadline);
    }

    void finish(std::span<const FinishRequest> in, std::span<Result<FinishOutcome>> out, Deadline deadline) override {
        write(in, out, {}, {}, deadline);
    }

    void write(std::span<const FinishRequest> finishes, std::span<Result<FinishOutcome>> finished_out,
               std::span<const BeginRequest> begins, std::span<Result<BeginOutcome>> begun_out,
               Deadline deadline) override {
        // A key that the server has forgotten looks new. Running attempts may still finish.
        if (!begins.empty() && shared_->retention.objects())
            if (const auto objection = shared_->retention.review(asking_, names(), deadline)) {
                driver::fill(std::exchange(begun_out, {}), *objection);
                begins = {};
                if (finishes.empty()) return;
            }
        const auto failed =
            guarded([&] { write_batch(asking_, names(), finishes, finished_out, begins, begun_out, deadline); });
        if (!failed) return;
        driver::fill(finished_out, *failed);
        driver::fill(begun_out, *failed);
    }

    void renew(std::span<const RenewRequest> in, std::span<Result<RenewOutcome>> out, Deadline deadline) override {
        if (in.empty()) return;
        const auto failed = guarded([&] {
            std::vector<Call> calls;
            for (const auto& one : in) calls.push_back(renew_call(names(), one));
            auto replies = asking_.run(calls, deadline);
            for (std::size_t i = 0; i < in.size(); ++i)
                out[i] = replies[i] ? renewed(*replies[i], member_of(in[i].trace_id))
                                    : Result<RenewOutcome>(std::move(replies[i]).error());
        });
        if (failed) driver::fill(out, *failed);
    }

    void find(std::span<const FindRequest> in, std::span<Result<FindOutcome>> out, Deadline deadline) override {
        if (in.empty()) return;
        const auto failed = guarded([&] {
            std::vector<Call> calls;
            std::vector<std::string> members;
            for (const auto& one : in) {
                members.push_back(member_of(one.trace_id));
                calls.push_back(find_call(names(), members.back()));
            }
            auto replies = asking_.run(calls, deadline);
            for (std::size_t i = 0; i < in.size(); ++i)
                out[i] = replies[i] ? found(*replies[i], members[i])
                                    : Result<FindOutcome>(of_a_read(std::move(replies[i]).error()));
        });
        if (failed) driver::fill(out, of_a_read(*failed));
    }

    Result<std::vector<Record>> recover(const RecoverRequest& request, Deadline deadline) override {
        const auto horizon = driver::recovery_horizon(*this, deadline);
        if (!horizon) return horizon.error();
        std::vector<Record> moved;
        const Chore chore{[&](std::size_t bucket) { return names().leases(bucket); },
                          [&](const std::string& member) { return lapse_call(names(), member, request, *horizon); },
                          [&](const Answer& answer, std::string_view member) {
                              if (answer.code() != 1 || answer.size() != 3) return;
                              // An unreadable row is moved to UNKNOWN too, but is not returned to the caller.
                              if (auto record = read_record(answer.at(2).text, member, answer.now()))
                                  moved.push_back(*std::move(record));
                          }};
        auto done = go_round(asking_, names(), chore, shared_->rounds.recover, request.limit, deadline);
        if (!done) return std::move(done).error();
        // Recovery runs at short intervals and delays no request. The next claim reports an objection.
        (void)shared_->retention.review(asking_, names(), deadline);
        return moved;
    }

    Result<std::size_t> clean(const CleanRequest& request, Deadline deadline) override {
        const Chore chore{[&](std::size_t bucket) { return names().expiries(bucket); },
                          [&](const std::string& member) { return clean_call(names(), member); },
                          [](const Answer&, std::string_view) {}};
        return go_round(asking_, names(), chore, shared_->rounds.clean, request.limit, deadline);
    }

    Result<Backlog> backlog(Deadline deadline) override {
        Result<Backlog> counted{Backlog{}};
        if (const auto failed = guarded([&] { counted = count_open(asking_, names(), deadline); }))
            return of_a_read(*failed);
        return counted;
    }

    Result<bool> purge(std::string_view trace_id, std::uint64_t version, Deadline deadline) override {
        auto reply = asking_.run_one(purge_call(names(), trace_id, version), deadline);
        if (!reply) return std::move(reply).error();
        const Answer answer(*reply);
        if (!answer.good()) return strange();
        if (answer.is_damaged()) return answer.damage(member_of(trace_id));
        return answer.code() == 1;
    }

    Result<StoreMillis> now(Deadline deadline) override {
        auto reply = asking_.run_one(now_call(names()), deadline);
        if (!reply) return of_a_read(std::move(reply).error());
        const Answer answer(*reply);
        if (!answer.good()) return of_a_read(strange());
        return answer.now();
    }

    Result<std::string> key_rule(std::string_view operation, std::string_view digest, bool accept,
                                 Deadline deadline) override {
        auto reply = asking_.run_one(rule_call(names(), operation, digest, accept), deadline);
        if (!reply) return std::move(reply).error();
        if (reply->kind != Reply::Kind::text) return strange();
        return std::move(reply->text);
    }

private:
    const Names& names() const noexcept { return shared_->names; }

    Asking asking_;
    const std::shared_ptr<Shared> shared_;
};

}  // namespace

std::unique_ptr<StoreSession> make_session(std::unique_ptr<Router> line, std::shared_ptr<Shared> shared) {
    return std::make_unique<Session>(std::move(line), std::move(shared));
}

}  // namespace nebis::redis::records
