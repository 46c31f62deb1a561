// SPDX-License-Identifier: Apache-2.0
#include "runtime/backend/store_client.hpp"

#include "base/failpoint.hpp"
#include "base/owner_id.hpp"
#include "base/resource_errors.hpp"
#include "nebis/split.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace nebis::runtime {
namespace {

/// The server is there and says at once that it has no room: that costs nobody a time-out, and it still reads.
bool is_full(const Error& error) noexcept { return error.code().ends_with("-full"); }

/// Asked now, the store could only fail, and would be blamed for it: that is how calls end that slept in a pause of
/// this process, or were kept by another one.
Error no_time_left() { return base::error_of(ErrorKind::overloaded, "no time is left to ask the store"); }

template <class Outcome>
Result<Outcome> unset() {
    return Error(ErrorKind::internal, "no result set");  // by the driver; short, because it is made for every row
}

/// The rows of one kind inside a batch, as the driver wants them, and back.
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
    void spread(std::span<Job* const> jobs) {
        for (std::size_t i = 0; i < jobs.size(); ++i) static_cast<StoreJob*>(jobs[i])->out = std::move(out[i]);
    }
    const Error* trouble(std::size_t& failed) const {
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
    StoreMillis heard() const {
        for (const auto& one : out)
            if (one) return one->now;
        return 0;
    }
};

constexpr unsigned urgent_group = 1;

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

/// The queue's workers may outlive the line when a driver is stuck, so what carries holds the line.
class StoreClient::BatchCarrier final : public BatchRunner {
public:
    explicit BatchCarrier(std::weak_ptr<StoreClient> line) : line_(std::move(line)) {}
    void carry(std::span<Job* const> batch) noexcept override {
        if (const auto line = line_.lock()) return line->carry(batch);
        for (Job* job : batch) job->fail(base::error_of(ErrorKind::unavailable, "the engine is closed"));
    }
    void overdue(Deadline deadline) noexcept override {
        if (const auto line = line_.lock()) {
            const Error why = base::error_of(ErrorKind::unavailable, "the driver keeps no deadline");
            line->count_failure(&why, Clock::now(), deadline);
        }
    }
    void refused() noexcept override {
        if (const auto line = line_.lock()) line->watch_.metrics().overloaded.add();
    }

private:
    const std::weak_ptr<StoreClient> line_;
};

std::shared_ptr<StoreClient> StoreClient::make(std::shared_ptr<Store> store, Options options, base::TimerQueue& timers,
                                               ClientMetrics watch) {
    std::shared_ptr<StoreClient> line(new StoreClient(std::move(store), std::move(options), std::move(watch)));
    if (line->direct()) return line;
    BatchQueue::Options queue;
    queue.what = "store '" + line->options_.data_source + "'";
    queue.slots = static_cast<unsigned>(line->traits_.max_sessions);
    queue.batch_max = line->traits_.batch_max;
    queue.queue_max = line->options_.queue_max;
    // Begin and finish in one transaction would deadlock between two nodes where batches wait for rows; a store that
    // has one writer, or never waits, may mix them, and saves a commit.
    queue.group = {
        0,
        line->traits_.one_commit_for_begin_and_finish ? static_cast<unsigned char>(0) : static_cast<unsigned char>(2),
        urgent_group,
        3,
        4,
        5,
        6,
        7};
    queue.urgent = urgent_group;
    // An attempt that can't renew its lease loses it, and one that can't write down its end becomes UNKNOWN. There is
    // one of each for an attempt, and those who would begin more are refused.
    queue.always_taken = 1U << StoreJob::renews | 1U << StoreJob::finishes;
    queue.arm = [&timers, weak = std::weak_ptr<StoreClient>(line)](Deadline when) {
        timers.at(when, [weak] {
            if (const auto alive = weak.lock()) alive->queue_->sweep(Clock::now());
        });
    };
    line->queue_ = std::make_unique<BatchQueue>(std::make_shared<BatchCarrier>(line), std::move(queue));
    return line;
}

StoreClient::StoreClient(std::shared_ptr<Store> store, Options options, ClientMetrics watch)
    : store_(std::move(store)),
      options_(std::move(options)),
      traits_([this] {
          StoreTraits traits = store_->traits();
          if (options_.max_sessions) traits.max_sessions = *options_.max_sessions;
          traits.max_sessions = std::clamp<std::size_t>(traits.max_sessions, 1, 64);
          traits.batch_max = std::clamp<std::size_t>(std::min(traits.batch_max, options_.batch_max), 1, 4096);
          return traits;
      }()),
      response_limit_(
          store_->response_limit().value_or(ResponseLimit{std::numeric_limits<std::size_t>::max(), {}}).bytes),
      watch_(std::move(watch)),
      sessions_(store_),
      breaker_(options_.breaker_failures, options_.breaker_open) {}

StoreClient::~StoreClient() { stop(); }

void StoreClient::stop() {
    if (queue_) queue_->stop();
}

ClientStats StoreClient::state() const {
    ClientStats state;
    if (queue_) state.waiting = queue_->depth(), state.busy = queue_->busy();
    state.idle = sessions_.idle();
    state.breaker = breaker_.state();
    return state;
}

// ---- health

StoreClient::NewKeys StoreClient::new_keys() const noexcept {
    const std::size_t failed = failed_begins_.load(std::memory_order_relaxed);
    return failed > 0 && failed >= options_.breaker_failures ? last_failure_.load(std::memory_order_relaxed)
                                                             : NewKeys::work;
}

void StoreClient::begin_failed(const Error& error) noexcept {
    // These are about one record or one moment.
    const ErrorKind kind = error.kind();
    if (kind == ErrorKind::corrupt || kind == ErrorKind::rejected_input || error.code() == shard_moved ||
        (kind == ErrorKind::overloaded && !is_full(error)))
        return;
    last_failure_.store(is_outage(error) ? NewKeys::unavailable : NewKeys::refused, std::memory_order_relaxed);
    failed_begins_.fetch_add(1, std::memory_order_relaxed);
}

/// Writes a record and removes it. An instance that is not ready gets no requests that could show a recovery.
bool StoreClient::try_new_key(StoreSession& session, Deadline deadline) {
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
    begin_worked();
    const auto purged = session.purge(HealthProbe::key, outcome->version, deadline);  // otherwise clean-up removes it
    return purged || !is_outage(purged.error());
}

void StoreClient::knock(Deadline deadline) {
    if (new_keys() != NewKeys::work) {
        // A job gets a session only from this line's `carry`.
        StoreJob::Other work = [this](StoreSession* session, const Error*, Deadline until) {
            return session && try_new_key(*session, until);
        };
        return knock_.send(*this,
                           std::make_shared<StoreJob>(telemetry::StoreOp::other, std::move(work), deadline, nullptr));
    }
    if (!direct()) knock_.send(*this, std::make_shared<StoreJob>(FindRequest{HealthProbe::key}, deadline, nullptr));
}

std::optional<Error> StoreClient::admit() {
    const auto now = Clock::now();
    if (breaker_.allow(now)) return std::nullopt;
    Error away(ErrorKind::unavailable, "store '" + options_.data_source + "' is away", {},
               "calls are let through again as soon as it answers (breaker.open-millis)");
    // Callers who gave up open the breaker, too. But their time may have gone by in our queue, or in a pause of this
    // process: for their word alone nobody runs without a record.
    const Deadline until = away_until_.load(std::memory_order_acquire);
    if (until == Deadline{}) return away;
    if (!base::process_was_paused(now, until)) return std::move(away).with_code(std::string(store_away));
    // Nor for an old failure. Until he who was let through has an answer, others ask for themselves.
    if (breaker_.state() == CircuitBreaker::State::half_open) return std::nullopt;
    return away;
}

void StoreClient::count_failure(const Error* why, Clock::time_point now, Deadline deadline) {
    grace_.failed();
    if (why && is_full(*why)) return;
    if (breaker_.failed(now, deadline)) watch_.away(why);
}

void StoreClient::judge(bool ok, bool wrote, const Error* why, Deadline deadline) {
    if (!ok) {
        const auto now = Clock::now();
        away_until_.store(std::min(now, deadline) + options_.breaker_open, std::memory_order_release);
        return count_failure(why, now, deadline);
    }
    away_until_.store({}, std::memory_order_release);
    if (wrote && grace_.troubled()) grace_.wrote(Clock::now());
    if (breaker_.succeeded()) watch_.back();
}

bool StoreClient::in_grace(std::chrono::milliseconds lease, Clock::time_point now) const noexcept {
    return grace_.spares(lease, now);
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
    watch_.called(op, 1, {}, out ? nullptr : &out.error());
    if (bad || grace_.troubled()) judge(!bad, op != telemetry::StoreOp::find, bad ? &out.error() : nullptr, deadline);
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
    if (job->deadline() <= Clock::now()) return no_time_left();  // before the breaker lets its one probe through
    if (auto refused = admit()) return refused;
    if (!queue_) {
        Job* const alone = job.get();
        job->take();
        carry({&alone, 1});
        job->finish();
        return std::nullopt;
    }
    return queue_->run(job);
}

bool StoreClient::queue_after(const std::shared_ptr<Job>& before, const std::shared_ptr<StoreJob>& job) {
    return job->deadline() > Clock::now() && !admit() && queue_->queue_after(before, job);
}

void StoreClient::submit(const std::shared_ptr<StoreJob>& job) {
    // Renewals come at their own slow pace and are the first that must get through: they pass an open breaker, and
    // close it.
    if (auto refused = job->kind() == StoreJob::renews ? std::nullopt : admit()) {
        std::exchange(job->sink, nullptr)->job_done(job, std::move(refused));
        return;
    }
    if (queue_) return queue_->submit(job);
    Job* const alone = job.get();
    job->take();
    carry({&alone, 1});
    job->finish();
    std::exchange(job->sink, nullptr)->job_done(job, std::nullopt);
}

std::optional<Error> StoreClient::with_session(Deadline deadline, std::function<bool(StoreSession&, Deadline)> work,
                                               telemetry::StoreOp op) {
    auto trouble = std::make_shared<std::optional<Error>>();
    auto job = std::make_shared<StoreJob>(
        op,
        StoreJob::Other([trouble, work = std::move(work)](StoreSession* session, const Error* error, Deadline until) {
            if (session) return work(*session, until);
            *trouble = *error;
            return false;
        }),
        deadline, nullptr);
    if (auto lost = run(job)) return lost;
    return *trouble;
}

void StoreClient::carry(std::span<Job* const> batch) noexcept {
    bool sent = false;
    try {
        carry(batch, sent);
    } catch (const std::exception& fault) {
        const Error why = base::resource_error(fault, sent ? ErrorKind::maybe_applied : ErrorKind::overloaded);
        for (Job* job : batch)
            if (static_cast<StoreJob*>(job)->unanswered()) job->fail(why);
    }
}

/// `sent`: the driver has been asked for something.
void StoreClient::carry(std::span<Job* const> batch, bool& sent) {
    Deadline deadline = batch.front()->deadline();
    for (const Job* job : batch) deadline = std::max(deadline, job->deadline());

    const auto in_time = [&](Clock::time_point now) {
        if (now < deadline) return true;
        for (Job* job : batch) job->fail(no_time_left());
        return false;
    };
    const auto taken = Clock::now();
    if (!in_time(taken)) return;
    // A failure that is still news stays so while its answer is awaited; an old one doesn't become news again.
    Deadline until = away_until_.load(std::memory_order_acquire);
    if (until != Deadline{} && until < deadline && !base::process_was_paused(taken, until))
        away_until_.compare_exchange_strong(until, deadline);
    auto session = sessions_.take(std::min(deadline, taken + options_.session_wait));
    if (!session) {
        judge(false, false, &session.error(), deadline);
        for (Job* job : batch) job->fail(session.error());
        return;
    }
    StoreSession& with = **session;
    if (!clock_.known()) {
        const auto asked = Clock::now();
        if (!in_time(asked)) return sessions_.give_back(*std::move(session));
        const auto now = with.now(deadline);
        const auto heard = Clock::now();
        if (now) {
            clock_.heard(*now, asked, heard);
        } else if (heard >= deadline) {  // a begin without a not-after would claim its key though nobody waits for it
            judge(!is_outage(now.error()), false, &now.error(), deadline);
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
    std::optional<Error> why;
    const auto started = Clock::now();
    grace_.waited(taken, started);
    if (!in_time(started)) return sessions_.give_back(*std::move(session));
    watch_.carries(batch, started);
    auto called = [&](telemetry::StoreOp op, const auto& part) {
        const auto received = Clock::now();
        grace_.waited(taken, received);
        rows += part.in.size();
        std::size_t bad = 0;
        const Error* const error = part.trouble(bad);
        if (error) why = *error;
        failed += bad;
        if (const StoreMillis told = part.heard()) clock_.heard(told, started, received);
        watch_.called(op, part.in.size(), received - started, error ? error : part.any_error());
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
        begin.not_after = clock_.at(begin_jobs[i]->deadline());
        // It may have waited out an outage in the queue.
        if (in_grace(std::chrono::milliseconds(begin.lease_millis), started))
            begin.take_over_lease = begin.lapse = false;
    }
    finishes.gather(finish_jobs);
    renews.gather(renew_jobs);
    finds.gather(find_jobs);
    sent = true;
    if (!begins.in.empty() && !finishes.in.empty()) {
        with.write(finishes.in, finishes.out, begins.in, begins.out, deadline);
    } else if (!begins.in.empty()) {
        with.begin(begins.in, begins.out, deadline);
    } else if (!finishes.in.empty()) {
        with.finish(finishes.in, finishes.out, deadline);
    }
    if (!finishes.in.empty()) {
        base::failpoint("finish-sent");
        called(telemetry::StoreOp::finish, finishes);
        finishes.spread(finish_jobs);
    }
    if (!begins.in.empty()) {
        called(telemetry::StoreOp::begin, begins);
        begins.spread(begin_jobs);
    }
    if (!renew_jobs.empty()) {
        with.renew(renews.in, renews.out, deadline);
        called(telemetry::StoreOp::renew, renews);
        for (std::size_t i = 0; i < renews.out.size(); ++i)
            if (!renews.out[i])
                watch_.failed("a store failed to renew a lease", renews.out[i].error(), renews.in[i].trace_id);
        renews.spread(renew_jobs);
    }
    if (!find_jobs.empty()) {
        with.find(finds.in, finds.out, deadline);
        called(telemetry::StoreOp::find, finds);
        finds.spread(find_jobs);
    }
    bool well = true;
    for (Job* job : of_kind(StoreJob::others)) {
        auto& other = static_cast<StoreJob&>(*job);
        const auto asked = Clock::now();
        const bool done = std::get<StoreJob::Other>(other.in)(&with, nullptr, job->deadline());
        const auto received = Clock::now();
        grace_.waited(taken, received);
        other.answered = true;
        if (!done && !why) why = Error(ErrorKind::unavailable, "store '" + options_.data_source + "' failed");
        watch_.called(other.op, 1, received - asked, done ? nullptr : &*why);
        well = done && well;
    }
    judge(well && (failed == 0 || failed < rows), find_jobs.empty(), why ? &*why : nullptr, deadline);
    if (failed == 0 && well) sessions_.give_back(*std::move(session));
}

}  // namespace nebis::runtime
