// SPDX-License-Identifier: Apache-2.0
#include "runtime/backend/gate_client.hpp"

#include "base/resource_errors.hpp"
#include "payload/cache_only.hpp"

#include <algorithm>
#include <utility>

namespace nebis::runtime {
namespace {

constexpr std::chrono::milliseconds hold_time{5};

/// The result of a row that the driver leaves unset. The text is short, because one is created for every row.
Error unset() { return {ErrorKind::internal, "no result set"}; }

/// Sends the jobs of one kind. Returns how many failed because of an outage.
template <class Request, class Outcome, class Call>
std::size_t send_kind(std::span<Job* const> jobs, Call call) {
    std::vector<Request> in;
    std::vector<Result<Outcome>> out;
    in.reserve(jobs.size());
    out.reserve(jobs.size());
    for (Job* job : jobs) {
        in.push_back(std::get<Request>(static_cast<GateJob*>(job)->in));
        out.push_back(unset());
    }
    call(std::span<const Request>(in), std::span<Result<Outcome>>(out));
    std::size_t failed = 0;
    for (std::size_t i = 0; i < jobs.size(); ++i) {
        if (!out[i] && is_outage(out[i].error())) ++failed;
        static_cast<GateJob*>(jobs[i])->out = std::move(out[i]);
    }
    return failed;
}

/// Like `send_kind`, but the jobs that use only the cache are sent apart from those that lock.
template <class Request, class Outcome, class Method>
std::size_t send_by_use(std::span<Job* const> jobs, GateSession& session, Method method, Deadline deadline) {
    std::vector<Job*> locking, caching;
    for (Job* job : jobs) (static_cast<GateJob*>(job)->cache_only ? caching : locking).push_back(job);
    const auto send = [&](std::span<Job* const> some, GateSession& to) {
        return send_kind<Request, Outcome>(some, [&](auto in, auto out) { (to.*method)(in, out, deadline); });
    };
    const std::size_t failed = locking.empty() ? 0 : send(locking, session);
    return failed + (caching.empty() ? 0 : send(caching, payload::without_locks(session)));
}

}  // namespace

void GateJob::fail(const Error& error) {
    switch (kind()) {
        case enters: out.emplace<Result<EnterOutcome>>(error); break;
        case leaves:
        case renews: out.emplace<Result<bool>>(error); break;
        default:
            std::get<Other>(in)(nullptr, &error, deadline());
            answered = true;
            break;
    }
}

bool GateJob::leads_on() const noexcept {
    const auto* const entered = std::get_if<Result<EnterOutcome>>(&out);
    return entered && *entered && (*entered)->kind == EnterOutcome::Kind::granted;
}

std::shared_ptr<GateClient> GateClient::make(std::shared_ptr<Gate> gate, const ClientOptions& options,
                                             base::TimerQueue& timers, ClientMetrics reporter) {
    std::shared_ptr<GateClient> client(new GateClient(std::move(gate), options, std::move(reporter)));
    if (!client->direct()) client->create_queue(client, {.what = "lock service"}, timers);
    client->schedule_held_ = [&timers, weak = std::weak_ptr(client)] {
        timers.at(Clock::now() + hold_time, [weak] {
            if (const auto alive = weak.lock()) alive->submit_held();
        });
    };
    return client;
}

void GateClient::probe(Deadline deadline) {
    if (direct()) return;
    GateJob::Other work([](GateSession* session, const Error*, Deadline until) {
        if (!session) return false;
        const auto evicted = session->evict(HealthProbe::key, nullptr, 0, until);
        return evicted.has_value() || !is_outage(evicted.error());
    });
    probe_.send(*this, std::make_shared<GateJob>(std::move(work), deadline, nullptr));
}

std::optional<Error> GateClient::admit() {
    if (breaker_.allow(Clock::now())) return std::nullopt;
    return Error(ErrorKind::unavailable, "the lock service is unavailable", {},
                 "calls resume when it responds again; see breaker.open-millis");
}

void GateClient::count_failure(const Error* cause, Clock::time_point now, Deadline deadline) {
    if (breaker_.failed(now, deadline)) reporter_.outage_began(cause);
}

template <class Outcome, class Request, class Call>
Result<Outcome> GateClient::directly(telemetry::StoreOp op, const Request& request, Deadline deadline, Call call) {
    auto session = sessions_.take(deadline);
    if (!session) return session.error();
    Result<Outcome> out = unset();
    call(**session, std::span<const Request>(&request, 1), std::span<Result<Outcome>>(&out, 1), deadline);
    const bool bad = !out && is_outage(out.error());
    if (bad)
        reporter_.called(op, 1, {}, &out.error());
    else
        sessions_.give_back(*std::move(session));
    return out;
}

Result<EnterOutcome> GateClient::enter(const EnterRequest& request, Deadline deadline) {
    return directly<EnterOutcome>(telemetry::StoreOp::enter, request, deadline,
                                  [](auto& s, auto in, auto out, Deadline d) { s.enter(in, out, d); });
}
Result<bool> GateClient::leave(const LeaveRequest& request, Deadline deadline) {
    return directly<bool>(telemetry::StoreOp::leave, request, deadline,
                          [](auto& s, auto in, auto out, Deadline d) { s.leave(in, out, d); });
}
Result<bool> GateClient::renew(const LockRenewRequest& request, Deadline deadline) {
    return directly<bool>(telemetry::StoreOp::renew, request, deadline,
                          [](auto& s, auto in, auto out, Deadline d) { s.renew(in, out, d); });
}

std::optional<Error> GateClient::run(const std::shared_ptr<GateJob>& job) {
    if (auto refused = admit()) return refused;
    if (queue_) return queue_->run(job);
    run_unqueued(job.get());
    return std::nullopt;
}

void GateClient::submit(const std::shared_ptr<GateJob>& job) {
    if (auto refused = admit()) {
        if (job->sink) std::exchange(job->sink, nullptr)->job_done(job, std::move(refused));
        return;
    }
    if (queue_) return queue_->submit(job);
    run_unqueued(job.get());
    if (job->sink) std::exchange(job->sink, nullptr)->job_done(job, std::nullopt);
}

void GateClient::submit_soon(std::shared_ptr<GateJob> job) {
    if (const std::lock_guard lock(held_mutex_); schedule_held_ && queue_) {
        if (held_.empty()) schedule_held_();
        held_.push_back(std::move(job));
        return;
    }
    submit(job);
}

void GateClient::submit_held() noexcept {
    std::vector<std::shared_ptr<GateJob>> jobs;
    {
        const std::lock_guard lock(held_mutex_);
        jobs.swap(held_);
    }
    try {
        if (!jobs.empty() && !admit()) queue_->submit_together({jobs.begin(), jobs.end()});
    } catch (const std::exception&) {  // out of memory; the locks expire
    }
}

void GateClient::stop() {
    {
        const std::lock_guard lock(held_mutex_);
        schedule_held_ = nullptr;
    }
    submit_held();
    ClientBase::stop();
}

Result<void> GateClient::evict(std::string_view trace_id, const Owner* take, std::int64_t lease_millis,
                               Deadline deadline) {
    struct Shared {
        std::string trace_id;
        std::optional<Owner> owner;
        Result<void> result;
    };
    auto shared = std::make_shared<Shared>();
    shared->trace_id = trace_id;
    if (take) shared->owner = *take;
    auto job = std::make_shared<GateJob>(
        GateJob::Other([shared, lease_millis](GateSession* session, const Error* error, Deadline until) {
            if (!session) return shared->result = *error, false;
            shared->result =
                session->evict(shared->trace_id, shared->owner ? &*shared->owner : nullptr, lease_millis, until);
            return shared->result.has_value() || !is_outage(shared->result.error());
        }),
        deadline, shared);
    if (auto lost = run(job)) return *lost;
    return shared->result;
}

void GateClient::run_batch(std::span<Job* const> batch) noexcept {
    try {
        send(batch);
    } catch (const std::exception& fault) {
        const Error cause = base::resource_error(fault, ErrorKind::maybe_applied);
        for (Job* job : batch)
            if (static_cast<GateJob*>(job)->unanswered()) job->fail(cause);
    }
}

void GateClient::send(std::span<Job* const> batch) {
    const Deadline deadline = latest_deadline(batch);
    auto session = sessions_.take(std::min(deadline, Clock::now() + options_.session_wait));
    if (!session) {
        count_failure(&session.error(), Clock::now(), deadline);
        for (Job* job : batch) job->fail(session.error());
        return;
    }
    // A batch holds jobs of one kind, because each kind has its own group in the queue.
    const auto sent = Clock::now();
    reporter_.record_pool_wait(batch, sent);
    auto op = telemetry::StoreOp::enter;
    std::size_t failed = 0;
    switch (batch.front()->kind()) {
        case GateJob::enters:
            failed = send_by_use<EnterRequest, EnterOutcome>(batch, **session, &GateSession::enter, deadline);
            break;
        case GateJob::leaves:
            op = telemetry::StoreOp::leave;
            failed = send_by_use<LeaveRequest, bool>(batch, **session, &GateSession::leave, deadline);
            break;
        case GateJob::renews:
            op = telemetry::StoreOp::renew;
            failed = send_kind<LockRenewRequest, bool>(
                batch, [&](auto in, auto out) { (*session)->renew(in, out, deadline); });
            break;
        default:
            op = telemetry::StoreOp::other;
            for (Job* job : batch) {
                auto& other = static_cast<GateJob&>(*job);
                if (!std::get<GateJob::Other>(other.in)(session->get(), nullptr, job->deadline())) ++failed;
                other.answered = true;
            }
            break;
    }
    const Error failure(ErrorKind::unavailable, "the lock service failed");
    const auto received = Clock::now();
    reporter_.called(op, batch.size(), received - sent, failed == 0 ? nullptr : &failure);
    if (op == telemetry::StoreOp::enter) reporter_.record_lock_wait(batch, sent, received);
    if (failed == batch.size())
        count_failure(&failure, Clock::now(), deadline);
    else if (breaker_.succeeded())
        reporter_.outage_ended();
    if (failed == 0) sessions_.give_back(*std::move(session));
}

}  // namespace nebis::runtime
