// SPDX-License-Identifier: Apache-2.0
#include "runtime/backend/store_client.hpp"

#include "base/failpoint.hpp"
#include "base/owner_id.hpp"
#include "base/resource_errors.hpp"
#include "nebis/detail/defaults.hpp"
#include "nebis/split.hpp"
#include "runtime/backend/refused_writes.hpp"

#include <algorithm>
#include <limits>
#include <thread>
#include <utility>

namespace nebis::runtime {
namespace {

/// For a call whose deadline passed while it was queued or the process was paused. Sending it would count as a failure
/// of the store.
Error no_time_left() {
    return base::error_of(ErrorKind::overloaded, "the time budget ran out before the store was called");
}

template <class Outcome>
Result<Outcome> unset() {
    return Error(ErrorKind::internal, "no result set");  // short, because one is created for every row
}

/// Converts between the jobs of one kind and the arrays that a driver takes.
template <class Request, class Outcome>
struct Rows {
    std::vector<Request> in;
    std::vector<Result<Outcome>> out;

    void gather(std::span<Job* const> jobs) {
        in.reserve(jobs.size());
        out.reserve(jobs.size());
        for (Job* job : jobs) {
            in.push_back(std::get<Request>(static_cast<StoreJob*>(job)->in));
            out.push_back(unset<Outcome>());
        }
    }
    void scatter(std::span<Job* const> jobs) {
        for (std::size_t i = 0; i < jobs.size(); ++i) static_cast<StoreJob*>(jobs[i])->out = std::move(out[i]);
    }
    const Error* outage(std::size_t& failed) const {
        const Error* found = nullptr;
        for (const auto& one : out)
            if (!one && is_outage(one.error())) ++failed, found = &one.error();
        return found;
    }
    const Error* any_error() const {
        for (const auto& one : out)
            if (!one) return &one.error();
        return nullptr;
    }
    std::size_t bytes_read_for_each() const {
        std::size_t bytes = 0;
        for (const auto& one : out)
            if (one && one->record && one->record->response) bytes += one->record->response->body.size();
        return bytes / out.size();
    }
    StoreMillis store_time() const {
        for (const auto& one : out)
            if (one) return one->now;
        return 0;
    }
};

constexpr unsigned urgent_group = 1;
constexpr std::chrono::milliseconds slow_commit{250};
constexpr std::chrono::seconds pause_after_refused_login{1};

/// Counts a session as in use for as long as it exists.
class InUse {
public:
    explicit InUse(std::atomic<unsigned>& count) noexcept : count_(count) { ++count_; }
    ~InUse() { --count_; }
    InUse(const InUse&) = delete;
    InUse& operator=(const InUse&) = delete;

private:
    std::atomic<unsigned>& count_;
};

/// A worker waits for a slow server as long as it takes, so that it needs no other connection. A caller that runs its
/// own batch waits only as long as it may itself.
Deadline wait_limit(std::span<Job* const> batch) noexcept {
    if (batch.front()->queued != Deadline{}) return Deadline::max();
    return std::ranges::max(batch, {}, [](const Job* job) { return job->limits().limit; })->limits().limit;
}

/// A claim that has waited in the queue is valid for no longer after it is sent than any other.
Deadline claim_deadline(const Job& job, Deadline sent) noexcept {
    return std::clamp(sent + job.limits().step, job.limits().first, job.deadline());
}

}  // namespace

void StoreJob::fail(const Error& error) {
    switch (kind()) {
        case begins: out.emplace<Result<BeginOutcome>>(error); break;
        case finishes: out.emplace<Result<FinishOutcome>>(error); break;
        case renews: out.emplace<Result<RenewOutcome>>(error); break;
        case finds: out.emplace<Result<FindOutcome>>(error); break;
        default:
            std::get<Other>(in)(nullptr, &error, deadline());
            answered = true;
            break;
    }
}

const Error* StoreJob::error() const {
    return std::visit(
        []<class Out>(const Out& result) -> const Error* {
            if constexpr (std::is_same_v<Out, std::monostate>)
                return nullptr;
            else
                return result ? nullptr : &result.error();
        },
        out);
}

std::shared_ptr<StoreClient> StoreClient::make(std::shared_ptr<Store> store, std::string data_source,
                                               const ClientOptions& options, base::TimerQueue& timers,
                                               ClientMetrics reporter) {
    std::shared_ptr<StoreClient> client(
        new StoreClient(std::move(store), std::move(data_source), options, std::move(reporter)));
    if (client->direct()) return client;
    BatchQueue::Options queue;
    queue.what = "store '" + client->data_source_ + "'";
    // If batches wait for row locks, begins and finishes in one transaction can deadlock between two instances. A store
    // that has one writer, or never waits, may mix them and saves a commit.
    const unsigned char finish_group = client->traits_.one_commit_for_begin_and_finish ? 0 : 2;
    queue.group = {0, finish_group, urgent_group, 3, 4, 5, 6, 7};
    queue.urgent = urgent_group;
    // An attempt that cannot renew loses its lease, and one that cannot finish becomes UNKNOWN. These jobs are bounded
    // by the number of attempts, because a full queue refuses begins.
    queue.always_taken = 1U << StoreJob::renews | 1U << StoreJob::finishes;
    queue.locks_row = queue.always_taken;
    client->create_queue(client, std::move(queue), timers);
    return client;
}

StoreClient::StoreClient(std::shared_ptr<Store> store, std::string data_source, const ClientOptions& options,
                         ClientMetrics reporter)
    : ClientBase(std::move(store), options, std::move(reporter)),
      data_source_(std::move(data_source)),
      response_limit_(
          driver_->response_limit().value_or(ResponseLimit{std::numeric_limits<std::size_t>::max(), {}}).bytes) {}

// ---- waiting for a slow server

StoreClient::Wait::~Wait() {
    if (!write_sent_) return;
    const auto now = Clock::now();
    client_.pace_.write_took(now - *write_sent_);
    client_.grace_->write_ended(*write_sent_, now);
    // Claims, results and renewals have a commit each. If those are slow, they must not also wait for each other.
    const bool commits_are_slow = client_.pace_.was_slow_lately(now) && client_.pace_.usual_write() >= slow_commit;
    if (client_.queue_ && client_.queue_->allow_extra_slot(commits_are_slow && !client_.options_.max_sessions))
        client_.has_extra_session_ = true;
}

void StoreClient::Wait::write(Deadline now) {
    client_.grace_->write_sent(now);
    write_sent_ = now;
}

void StoreClient::Wait::server_is_busy(Deadline sent, Deadline seen, const base::SlowCause& cause) {
    client_.pace_.busy(sent, seen, cause, client_.reporter_);
    client_.record_success();
}

void StoreClient::Wait::on_login_reply(Deadline now) noexcept {
    trust_server(now);
    client_.pace_.login_answered(now);
}

std::shared_ptr<const void> StoreClient::Wait::leave_unanswered() {
    if (!write_sent_) return nullptr;
    const auto end = [grace = client_.grace_, sent = *write_sent_](RecoveryGrace*) {
        grace->write_ended(sent, Clock::now());
    };
    client_.grace_->write_sent(*write_sent_);
    return {client_.grace_.get(), end};
}

/// False if a new claim would reach the store only shortly before its request gives up.
bool StoreClient::can_catch_up() const {
    const Clock::duration each = pace_.usual_write();
    if (!queue_ || each < std::chrono::milliseconds(10)) return true;
    const auto rounds = static_cast<std::int64_t>(queue_->depth() / (traits_.max_sessions * traits_.batch_max));
    return each * rounds < nebis::detail::max_wait_for_slow_store * 2 / 3;
}

// ---- health

StoreClient::NewKeys StoreClient::new_keys() const noexcept {
    const std::size_t failed = failed_begins_.load(std::memory_order_relaxed);
    return failed > 0 && failed >= options_.breaker_failures ? last_failure_.load(std::memory_order_relaxed)
                                                             : NewKeys::work;
}

void StoreClient::begin_failed(const Error& error) noexcept {
    // These errors concern one record or are momentary.
    const ErrorKind kind = error.kind();
    is_read_only_.store(refuses_only_writes(error), std::memory_order_relaxed);
    if (kind == ErrorKind::corrupt || kind == ErrorKind::rejected_input || error.code() == shard_moved ||
        (kind == ErrorKind::overloaded && !refuses_only_writes(error)))
        return;
    const bool is_away = is_outage(error) && !pace_.is_slow();
    last_failure_.store(is_away ? NewKeys::unavailable : NewKeys::refused, std::memory_order_relaxed);
    failed_begins_.fetch_add(1, std::memory_order_relaxed);
}

/// Writes a record and removes it. An instance that is not ready gets no requests that could show a recovery.
bool StoreClient::try_new_key(StoreSession& session, Deadline deadline, Deadline limit) {
    BeginRequest request;
    request.trace_id = HealthProbe::key;
    request.operation = HealthProbe::key;
    request.owner = base::new_owner_id();
    request.status = RecordStatus::marked;
    request.retention_millis = 1;
    Result<BeginOutcome> outcome = unset<BeginOutcome>();
    session.begin({&request, 1}, {&outcome, 1}, deadline);
    if (!outcome) {
        begin_failed(outcome.error());
        if (outcome.error().code() == shard_moved) begin_worked();  // this key belongs to another table
        return !is_outage(outcome.error());
    }
    if (outcome->kind != BeginOutcome::Kind::acquired) return true;
    if (Clock::now() <= limit) begin_worked();  // otherwise a request would have given up
    const auto purged = session.purge(HealthProbe::key, outcome->version, deadline);  // otherwise clean-up removes it
    return purged || !is_outage(purged.error());
}

void StoreClient::probe(const StoreDeadline& deadline) {
    if (new_keys() != NewKeys::work) {
        // Capturing `this` is safe: the job gets a session only from this client's `run_batch`.
        StoreJob::Other work = [this, limit = deadline.limit](StoreSession* session, const Error*, Deadline until) {
            return session && try_new_key(*session, until, limit);
        };
        return probe_.send(*this,
                           std::make_shared<StoreJob>(telemetry::StoreOp::other, std::move(work), deadline, nullptr));
    }
    if (!direct()) probe_.send(*this, std::make_shared<StoreJob>(FindRequest{HealthProbe::key}, deadline, nullptr));
}

std::optional<Error> StoreClient::admit(const StoreJob& job, Clock::time_point now) {
    if (job.kind() == StoreJob::begins && !can_catch_up()) {
        reporter_.metrics().overloaded.add();
        return Error(ErrorKind::overloaded,
                     "store '" + data_source_ + "' is too slow for the requests that wait for it", {},
                     "find out why its commits are slow, or reduce the request rate");
    }
    if (breaker_.allow(now)) return std::nullopt;
    Error refusal(ErrorKind::unavailable, "store '" + data_source_ + "' is unavailable", {},
                  "calls resume when it responds again; see breaker.open-millis");
    // Callers that time out also open the breaker, but their time may have passed in the queue or in a process pause.
    // That alone must not let a request run unprotected, so the error gets no code.
    const Deadline until = failure_recent_until_.load(std::memory_order_acquire);
    if (until == Deadline{}) return refusal;
    if (!base::process_was_paused(now, until)) return std::move(refusal).with_code(std::string(store_away));
    // Neither must an old failure. Until the half-open trial has a result, other calls try the store themselves.
    if (breaker_.state() == CircuitBreaker::State::half_open) return std::nullopt;
    return refusal;
}

void StoreClient::count_failure(const Error* cause, Clock::time_point now, Deadline deadline) {
    grace_->failed();
    if ((cause && refuses_only_writes(*cause)) || pace_.is_slow(now)) return;
    if (breaker_.failed(now, deadline)) reporter_.outage_began(cause);
}

void StoreClient::record_result(bool ok, bool wrote, const Error* cause, Deadline deadline) {
    if (!ok) {
        const auto now = Clock::now();
        if (!pace_.is_slow(now))
            failure_recent_until_.store(std::min(now, deadline) + options_.breaker_open, std::memory_order_release);
        return count_failure(cause, now, deadline);
    }
    if (wrote && grace_->troubled()) grace_->wrote(Clock::now());
    record_success();
}

void StoreClient::record_success() {
    failure_recent_until_.store({}, std::memory_order_release);
    if (breaker_.succeeded()) reporter_.outage_ended();
}

bool StoreClient::in_grace(std::chrono::milliseconds lease, Clock::time_point now) const noexcept {
    return grace_->spares(lease, now);
}

// ---- direct

template <class Outcome, class Request, class Call>
Result<Outcome> StoreClient::directly(telemetry::StoreOp op, const Request& request, Deadline deadline,
                                      Clock::time_point now, Call call) {
    auto session = sessions_.take(deadline);
    if (!session) return session.error();
    Result<Outcome> out = unset<Outcome>();
    call(**session, std::span<const Request>(&request, 1), std::span<Result<Outcome>>(&out, 1), deadline);
    const bool bad = !out && is_outage(out.error());
    if (out) clock_.heard(out->now, now, now);
    reporter_.called(op, 1, {}, out ? nullptr : &out.error());
    if (bad || grace_->troubled())
        record_result(!bad, op != telemetry::StoreOp::find, bad ? &out.error() : nullptr, deadline);
    if (!bad) sessions_.give_back(*std::move(session));
    return out;
}

Result<BeginOutcome> StoreClient::begin(BeginRequest request, Deadline deadline, Clock::time_point now) {
    request.not_after = clock_.at(deadline);
    return directly<BeginOutcome>(telemetry::StoreOp::begin, request, deadline, now,
                                  [](auto& s, auto in, auto out, Deadline d) { s.begin(in, out, d); });
}
Result<FinishOutcome> StoreClient::finish(const FinishRequest& request, Deadline deadline, Clock::time_point now) {
    return directly<FinishOutcome>(telemetry::StoreOp::finish, request, deadline, now,
                                   [](auto& s, auto in, auto out, Deadline d) { s.finish(in, out, d); });
}
Result<RenewOutcome> StoreClient::renew(const RenewRequest& request, Deadline deadline, Clock::time_point now) {
    return directly<RenewOutcome>(telemetry::StoreOp::renew, request, deadline, now,
                                  [](auto& s, auto in, auto out, Deadline d) { s.renew(in, out, d); });
}
Result<FindOutcome> StoreClient::find(const FindRequest& request, Deadline deadline, Clock::time_point now) {
    return directly<FindOutcome>(telemetry::StoreOp::find, request, deadline, now,
                                 [](auto& s, auto in, auto out, Deadline d) { s.find(in, out, d); });
}

// ---- through the queue

std::optional<Error> StoreClient::run(const std::shared_ptr<StoreJob>& job) {
    job->signs = &pace_.signs();
    const auto now = Clock::now();
    if (job->deadline() <= now) return no_time_left();  // before it uses up the breaker's one trial
    if (auto refused = admit(*job, now)) return refused;
    // A caller that stops waiting inside the driver leaves the reply unread, and costs a connection.
    if (queue_) return queue_->run(job, pace_.was_slow_lately(now));
    run_unqueued(job.get());
    return std::nullopt;
}

bool StoreClient::queue_after(const std::shared_ptr<Job>& before, const std::shared_ptr<StoreJob>& job) {
    job->signs = &pace_.signs();
    const auto now = Clock::now();
    return job->deadline() > now && !admit(*job, now) && queue_->queue_after(before, job);
}

void StoreClient::submit(const std::shared_ptr<StoreJob>& job) {
    job->signs = &pace_.signs();
    // Renewals are infrequent and urgent, so they bypass an open breaker. A successful one closes it.
    if (auto refused = job->kind() == StoreJob::renews ? std::nullopt : admit(*job, Clock::now())) {
        std::exchange(job->sink, nullptr)->job_done(job, std::move(refused));
        return;
    }
    if (queue_) return queue_->submit(job);
    run_unqueued(job.get());
    std::exchange(job->sink, nullptr)->job_done(job, std::nullopt);
}

bool StoreClient::try_run_now(const std::shared_ptr<StoreJob>& first, const std::shared_ptr<StoreJob>& second) {
    if (!queue_ || breaker_.state() != CircuitBreaker::State::closed || pace_.was_slow_lately(Clock::now()))
        return false;
    first->signs = &pace_.signs();
    if (second) second->signs = &pace_.signs();
    return queue_->try_run_now(first, second);
}

std::optional<Error> StoreClient::with_session(Deadline deadline, std::function<bool(StoreSession&, Deadline)> work,
                                               telemetry::StoreOp op) {
    auto failure = std::make_shared<std::optional<Error>>();
    auto job = std::make_shared<StoreJob>(
        op,
        StoreJob::Other([failure, work = std::move(work)](StoreSession* session, const Error* error, Deadline until) {
            if (session) return work(*session, until);
            *failure = *error;
            return false;
        }),
        deadline, nullptr);
    if (auto lost = run(job)) return lost;
    return *failure;
}

void StoreClient::run_batch(std::span<Job* const> batch) noexcept {
    bool sent = false;
    try {
        do send(batch, sent);
        while (await_free_connection(batch));
    } catch (const std::exception& fault) {
        const Error cause = base::resource_error(fault, sent ? ErrorKind::maybe_applied : ErrorKind::overloaded);
        for (Job* job : batch)
            if (static_cast<StoreJob*>(job)->unanswered()) job->fail(cause);
    }
}

/// A full server is alive, and so is a slow one at which a login has failed. Returns true if the batch, which has not
/// reached it, is to be sent again.
bool StoreClient::await_free_connection(std::span<Job* const> batch) {
    const auto error_of = [](Job* job) { return static_cast<StoreJob*>(job)->error(); };
    const auto all_have_code = [&](std::string_view end) {
        return std::ranges::all_of(
            batch,
            [end](const Error* error) {
                return error && error->kind() != ErrorKind::maybe_applied && error->code().ends_with(end);
            },
            error_of);
    };
    const bool is_full = all_have_code("-connections");
    if (!is_full && !(all_have_code("-connection") && pace_.was_slow_lately(Clock::now()))) return false;
    const auto may_wait = [](const Job* job) { return job->limits().limit > job->limits().first; };
    if (stopping_ || std::ranges::none_of(batch, may_wait)) return false;
    const auto now = Clock::now();
    if (is_full)
        pace_.busy(batch.front()->limits().since, now,
                   {"the server has no free connection", error_of(batch.front())->hint()}, reporter_);
    const auto pause = std::chrono::milliseconds(pause_after_refused_login) / 4;
    if (now + 2 * pause >= latest_deadline(batch)) return false;
    std::this_thread::sleep_for(pause);
    for (Job* job : batch) static_cast<StoreJob*>(job)->out = {};
    return true;
}

/// If a full or slow server gives no further session, the batch waits for one that is in use.
Result<std::unique_ptr<StoreSession>> StoreClient::take_session(std::span<Job* const> batch) {
    const auto can_share = [&] {
        const auto now = Clock::now();
        return sessions_in_use_ > 0 && now < next_login_.load() && now < latest_deadline(batch);
    };
    for (;;) {
        if (can_share())
            if (auto shared = sessions_.await(can_share)) return shared;
        Wait login(*this, wait_limit(batch));  // its trust in the server ends with the login
        auto session = sessions_.take(std::min(latest_deadline(batch), Clock::now() + options_.session_wait));
        if (session) return session;
        const bool is_alive =
            pace_.is_slow() || Clock::now() < pace_.signs().answered.load() + base::trust_in_busy_server;
        if (session.error().kind() != ErrorKind::overloaded && !is_alive) return session;
        next_login_ = Clock::now() + pause_after_refused_login;
        if (auto shared = sessions_.await(can_share)) return shared;
        if (sessions_in_use_ == 0 || Clock::now() >= latest_deadline(batch)) return session;
    }
}

/// Sets `sent` just before the requests go to the driver.
void StoreClient::send(std::span<Job* const> batch, bool& sent) {
    Wait wait(*this, wait_limit(batch));
    Deadline deadline;
    const auto in_time = [&](Clock::time_point now) {
        deadline = latest_deadline(batch);
        if (now < deadline) return true;
        for (Job* job : batch) job->fail(no_time_left());
        return false;
    };
    const auto taken = Clock::now();
    if (!in_time(taken)) return;
    // A recent failure stays recent until this batch has a result. An old one does not become recent again.
    Deadline until = failure_recent_until_.load(std::memory_order_acquire);
    if (until != Deadline{} && until < deadline && !base::process_was_paused(taken, until))
        failure_recent_until_.compare_exchange_strong(until, deadline);
    auto session = take_session(batch);
    if (!session) {
        record_result(false, false, &session.error(), deadline);
        for (Job* job : batch) job->fail(session.error());
        return;
    }
    const InUse in_use(sessions_in_use_);
    StoreSession& store = **session;
    if (!clock_.known()) {
        const auto requested = Clock::now();
        if (!in_time(requested)) return sessions_.give_back(*std::move(session));
        const auto now = store.now(deadline);
        const auto received = Clock::now();
        if (now) {
            clock_.heard(*now, requested, received);
        } else if (received >= deadline) {  // without a not-after, a late begin could claim its key
            record_result(!is_outage(now.error()), false, &now.error(), deadline);
            for (Job* job : batch) job->fail(now.error());
            return;
        }
    }

    auto of_kind = [&](unsigned kind) {
        const auto first =
            std::find_if(batch.begin(), batch.end(), [&](const Job* job) { return job->kind() == kind; });
        const auto last = std::find_if(first, batch.end(), [&](const Job* job) { return job->kind() != kind; });
        return batch.subspan(static_cast<std::size_t>(first - batch.begin()), static_cast<std::size_t>(last - first));
    };
    std::size_t failed = 0;
    std::size_t rows = 0;
    std::optional<Error> cause;
    const auto started = Clock::now();
    grace_->waited(taken, started);
    if (!in_time(started)) return sessions_.give_back(*std::move(session));
    reporter_.record_pool_wait(batch, started);
    auto called = [&](telemetry::StoreOp op, const auto& part) {
        const auto received = Clock::now();
        grace_->waited(taken, received);
        rows += part.in.size();
        std::size_t bad = 0;
        const Error* const error = part.outage(bad);
        if (error) cause = *error;
        failed += bad;
        if (const StoreMillis store_now = part.store_time()) {
            pace_.answered(received);
            clock_.heard(store_now, started, received);
        }
        reporter_.called(op, part.in.size(), received - started, error ? error : part.any_error());
    };

    Rows<BeginRequest, BeginOutcome> begins;
    Rows<FinishRequest, FinishOutcome> finishes;
    Rows<RenewRequest, RenewOutcome> renews;
    Rows<FindRequest, FindOutcome> finds;
    const auto begin_jobs = of_kind(StoreJob::begins);
    const auto finish_jobs = of_kind(StoreJob::finishes);
    const auto renew_jobs = of_kind(StoreJob::renews);
    const auto find_jobs = of_kind(StoreJob::finds);
    begins.gather(begin_jobs);
    for (std::size_t i = 0; i < begin_jobs.size(); ++i) {
        BeginRequest& begin = begins.in[i];
        auto& job = static_cast<StoreJob&>(*begin_jobs[i]);
        job.sent = started;
        begin.not_after = clock_.at(claim_deadline(job, started));
        if (job.latest_not_after != 0) begin.not_after = std::min(begin.not_after, job.latest_not_after);
        // The job may have been queued throughout an outage.
        if (in_grace(std::chrono::milliseconds(begin.lease_millis), started))
            begin.take_over_lease = begin.lapse = false;
    }
    finishes.gather(finish_jobs);
    renews.gather(renew_jobs);
    for (Job* job : renew_jobs) static_cast<StoreJob*>(job)->sent = started;
    finds.gather(find_jobs);
    if (!begin_jobs.empty() || !finish_jobs.empty() || !renew_jobs.empty()) wait.write(started);
    sent = true;
    if (!begins.in.empty() && !finishes.in.empty()) {
        store.write(finishes.in, finishes.out, begins.in, begins.out, deadline);
    } else if (!begins.in.empty()) {
        store.begin(begins.in, begins.out, deadline);
    } else if (!finishes.in.empty()) {
        store.finish(finishes.in, finishes.out, deadline);
    }
    if (!finishes.in.empty()) {
        base::failpoint("finish-sent");
        called(telemetry::StoreOp::finish, finishes);
        finishes.scatter(finish_jobs);
    }
    if (!begins.in.empty()) {
        answer_by_reading(store, begins.in, begins.out, deadline);
        called(telemetry::StoreOp::begin, begins);
        if (queue_) queue_->note_reply_bytes(begins.bytes_read_for_each());
        begins.scatter(begin_jobs);
    }
    if (!renew_jobs.empty()) {
        store.renew(renews.in, renews.out, deadline);
        called(telemetry::StoreOp::renew, renews);
        for (std::size_t i = 0; i < renews.out.size(); ++i)
            if (!renews.out[i])
                reporter_.failed("a store failed to renew a lease", renews.out[i].error(), renews.in[i].trace_id);
        renews.scatter(renew_jobs);
    }
    if (!find_jobs.empty()) {
        store.find(finds.in, finds.out, deadline);
        called(telemetry::StoreOp::find, finds);
        if (queue_) queue_->note_reply_bytes(finds.bytes_read_for_each());
        finds.scatter(find_jobs);
    }
    bool healthy = true;
    for (Job* job : of_kind(StoreJob::others)) {
        auto& other = static_cast<StoreJob&>(*job);
        const auto requested = Clock::now();
        const bool done = std::get<StoreJob::Other>(other.in)(&store, nullptr, job->deadline());
        const auto received = Clock::now();
        grace_->waited(taken, received);
        other.answered = true;
        // The work does not tell why it failed. Health probes must not open the breaker of a store that can replay.
        const bool is_full = is_read_only_.load(std::memory_order_relaxed) && failed_begins_ > 0;
        if (!done && !cause)
            cause = Error(ErrorKind::unavailable, "store '" + data_source_ + "' failed")
                        .with_code(is_full ? "store-full" : "");
        reporter_.called(other.op, 1, received - requested, done ? nullptr : &*cause);
        healthy = done && healthy;
    }
    record_result(healthy && (failed == 0 || failed < rows), find_jobs.empty(), cause ? &*cause : nullptr, deadline);
    const bool is_extra = has_extra_session_.load(std::memory_order_relaxed) && has_extra_session_.exchange(false);
    // On a full disk, a new session may not open.
    const bool is_usable = (failed == 0 && healthy) || (cause && cause->code().ends_with("-full"));
    if (is_usable && !is_extra) sessions_.give_back(*std::move(session));
}

}  // namespace nebis::runtime
