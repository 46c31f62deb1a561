// SPDX-License-Identifier: Apache-2.0
#include "runtime/maintenance/scheduler.hpp"

#include "base/failpoint.hpp"
#include "base/this_thread.hpp"
#include "runtime/attempt/coordinator.hpp"

#include <algorithm>
#include <utility>

namespace nebis::runtime {
namespace {

using std::chrono::milliseconds;

constexpr auto pass_wait = std::chrono::seconds(5);
constexpr auto its_turn = milliseconds(10);
constexpr auto longest_sleep = std::chrono::seconds(60);
constexpr auto broken_pause = std::chrono::seconds(1);

std::int64_t wall_millis() {
    return std::chrono::duration_cast<milliseconds>(std::chrono::system_clock::now().time_since_epoch()).count();
}

/// A write that changes nothing: no record has that version.
bool takes_writes(StoreSession& session, Deadline deadline) {
    const auto none = session.purge("nebis", 1, deadline);
    return none.has_value() || !is_outage(none.error());
}

}  // namespace

Scheduler::Scheduler(std::shared_ptr<EngineContext> services, FindOperation find, LongestLease longest)
    : services_(std::move(services)), find_(std::move(find)), longest_(std::move(longest)) {}

void Scheduler::add(std::shared_ptr<StoreClient> store) {
    const config::SchedulerSettings& settings = services_->settings.scheduler;
    const auto cron = config::Cron::parse(settings.cron);  // checked when the configuration was read
    if (!cron) return;
    Recovery::Rules recovery;
    recovery.interval = settings.interval.count();
    recovery.batch = settings.recovery_batch;
    const Cleanup::Rules cleanup{.percent = static_cast<Millis>(settings.cleanup_percent)};
    const std::lock_guard lock(mutex_);
    const auto now = Clock::now();
    care_.push_back(std::make_shared<Care>(Care{std::move(store), Recovery(recovery, millis_of(now)),
                                                Cleanup(cleanup, *cron, wall_millis()), now + settings.interval}));
    changed_.notify_all();
}

bool Scheduler::evict_later(std::shared_ptr<GateClient> gate, std::string trace_id) {
    if (!evictions_.add(std::move(gate), std::move(trace_id))) return false;
    const std::lock_guard lock(mutex_);
    changed_.notify_all();
    return true;
}

// ---- passes

/// The grace after an outage begins with the first write that works. An instance without requests makes none but this.
bool Scheduler::in_grace(StoreClient& store) {
    if (store.troubled()) (void)store.with_session(Clock::now() + pass_wait, takes_writes);
    return store.in_grace(longest_(store));
}

Result<std::size_t> Scheduler::recover(StoreClient& store) {
    const config::SchedulerSettings& settings = services_->settings.scheduler;
    RecoverRequest request;
    request.limit = settings.recovery_batch;
    request.min_age_millis = settings.processing_timeout.count();
    if (!settings.own_rows_only) return recover(store, request);
    // Renewals are an instance's heartbeat. A row that has had none for so long is no longer left to its instance.
    RecoverRequest given_up = request;
    given_up.min_age_millis = std::max(settings.processing_timeout, settings.own_rows_for).count();
    request.own_instance = services_->instance;
    auto own = recover(store, request);
    if (!own) return own;
    auto others = recover(store, given_up);
    if (!others) return others;
    return *own + *others;
}

Result<std::size_t> Scheduler::recover(StoreClient& store, const RecoverRequest& request) {
    auto rows = std::make_shared<Result<std::vector<Record>>>(std::vector<Record>{});
    auto lost = store.with_session(
        Clock::now() + pass_wait,
        [rows, request, &store, lease = longest_(store)](StoreSession& session, Deadline deadline) {
            // It may have waited out an outage in the queue. Its answer still has to tell whether the store is well.
            if (store.in_grace(lease)) return takes_writes(session, deadline);
            *rows = session.recover(request, deadline);
            return rows->has_value() || !is_outage(rows->error());
        },
        telemetry::StoreOp::recover);
    if (lost) return *std::move(lost);
    if (!*rows) {
        store.reporter().failed("a store failed during recovery", rows->error());
        return rows->error();
    }
    if (!(*rows)->empty()) base::failpoint("in-recovery");
    for (const Record& record : **rows) {
        const auto operation = find_(record.operation);
        if (operation) operation->metrics.recoveries[telemetry::RecoveredTo::unknown].add();
        services_->telemetry->log->write({.level = telemetry::Level::warn,
                                          .message = "an attempt never ended; its outcome is unknown",
                                          .operation = record.operation,
                                          .key_hash = telemetry::key_hash(record.trace_id),
                                          .attempt = record.attempts,
                                          .version = record.version,
                                          .store = store.data_source()});
        decide(store, record);
    }
    return (*rows)->size();
}

/// `hooked`: the coordinator decides what the record becomes.
void Scheduler::decide(StoreClient& store, const Record& record) {
    const auto operation = find_(record.operation);
    if (!operation || operation->settings.mode != Mode::hooked) return;
    auto resolution =
        std::make_shared<Resolution>(ask_coordinator(*operation->settings.transaction_hooks.object, record));
    if (resolution->kind == Resolution::Kind::dont_know) return;
    struct Kept {
        Record record;
        std::shared_ptr<Resolution> resolution;
    };
    auto kept = std::make_shared<Kept>(Kept{record, resolution});
    FinishRequest request;
    request.trace_id = kept->record.trace_id;
    request.version = record.version;
    request.owner = record.owner;
    request.from_processing = false;
    request.retention_millis = operation->settings.retention.count();
    request.status = resolution->kind == Resolution::Kind::happened ? RecordStatus::success : RecordStatus::fail;
    if (request.status == RecordStatus::success) request.response = &kept->resolution->response;
    (void)store.run(
        std::make_shared<StoreJob>(request, Clock::now() + pass_wait, kept));  // else the next duplicate asks
}

Result<Scheduler::Cleaned> Scheduler::clean(StoreClient& store) {
    auto cleaned = std::make_shared<Result<Cleaned>>(Cleaned{});
    const CleanRequest request{services_->settings.scheduler.cleanup_batch};
    auto lost = store.with_session(
        Clock::now() + pass_wait,
        [cleaned, request](StoreSession& session, Deadline deadline) {
            const auto rows = session.clean(request, deadline);
            if (rows)
                *cleaned = Cleaned{*rows, *rows >= request.limit || (*rows > 0 && Clock::now() >= deadline)};
            else
                *cleaned = rows.error();
            return rows || !is_outage(rows.error());
        },
        telemetry::StoreOp::clean);
    if (lost) return *std::move(lost);
    if (!*cleaned) {
        if (cleaned->error().code() != "upkeep-elsewhere")
            store.reporter().failed("a store failed during clean-up", cleaned->error());
        return *cleaned;
    }
    if ((*cleaned)->rows > 0) base::failpoint("in-cleanup");
    store.reporter().metrics().cleaned.add((*cleaned)->rows);
    return *cleaned;
}

/// For metrics: at this pace, because a scrape must cost the store nothing.
void Scheduler::count(Care& care) {
    auto counted = std::make_shared<Result<Backlog>>(Error(ErrorKind::unsupported, "this store doesn't count"));
    auto lost = care.store->with_session(Clock::now() + pass_wait, [counted](StoreSession& session, Deadline deadline) {
        if (auto* const census = dynamic_cast<BacklogCensus*>(&session)) *counted = census->backlog(deadline);
        return counted->has_value() || !is_outage(counted->error());
    });
    const std::lock_guard lock(mutex_);
    care.backlog.reset();
    if (!lost && *counted) care.backlog = **counted;
}

std::optional<Backlog> Scheduler::backlog(const StoreClient& store) {
    const std::lock_guard lock(mutex_);
    const auto at = std::ranges::find(care_, &store, [](const auto& one) { return one->store.get(); });
    return at == care_.end() ? std::nullopt : (*at)->backlog;
}

/// A batch of large answers that nobody needs any more goes beside a batch of records. True: there may be more.
bool Scheduler::more_files() const {
    const std::size_t batch = services_->settings.scheduler.cleanup_batch;
    return services_->answer_files.clean(batch) >= batch;
}

Scheduler::Clock::time_point Scheduler::tick() {
    std::vector<std::shared_ptr<Care>> care;
    if (services_->settings.scheduler.enabled) {
        const std::lock_guard lock(mutex_);
        care = care_;
    }
    const std::lock_guard one_at_a_time(working_);
    evictions_.repeat(*services_);
    Clock::time_point next = std::min(evictions_.next(), Clock::now() + longest_sleep);
    for (const auto& one : care) {
        if (one->recovery.due(millis_of(Clock::now()))) {
            if (in_grace(*one->store)) {
                one->recovery.postponed(millis_of(Clock::now()));
            } else if (const auto rows = recover(*one->store)) {
                one->recovery.passed(millis_of(Clock::now()), *rows);
            } else {
                one->recovery.postponed(millis_of(Clock::now()));
            }
        }
        if (one->cleanup.due(wall_millis())) {
            const auto start = Clock::now();
            if (const auto cleaned = clean(*one->store)) {
                const auto took = std::chrono::ceil<milliseconds>(Clock::now() - start);
                const bool files = more_files();
                one->cleanup.cleaned(wall_millis(), took.count(), cleaned->more || files);
            } else {
                one->cleanup.failed(wall_millis());
            }
        }
        if (Clock::now() >= one->counts_at) {
            count(*one);
            one->counts_at = Clock::now() + services_->settings.scheduler.interval;
        }
        next = std::min({next, one->counts_at, Clock::time_point(milliseconds(one->recovery.next()))});
        const std::int64_t until_cleanup = one->cleanup.next() - wall_millis();
        if (until_cleanup < std::chrono::milliseconds(longest_sleep).count())
            next = std::min(next, Clock::now() + milliseconds(until_cleanup));
    }
    return next;
}

Result<std::size_t> Scheduler::recover_now() {
    std::vector<std::shared_ptr<Care>> care;
    {
        const std::lock_guard lock(mutex_);
        care = care_;
    }
    const std::lock_guard one_at_a_time(working_);
    std::size_t all = 0;
    for (const auto& one : care) {
        const bool grace = in_grace(*one->store);  // its owners renew and finish first
        for (std::size_t got = services_->settings.scheduler.recovery_batch;
             !grace && got >= services_->settings.scheduler.recovery_batch;) {
            const auto rows = recover(*one->store);
            if (!rows) return rows.error();
            all += got = *rows;
        }
        count(*one);
    }
    return all;
}

Result<std::size_t> Scheduler::clean_now() {
    std::vector<std::shared_ptr<Care>> care;
    {
        const std::lock_guard lock(mutex_);
        care = care_;
    }
    const std::lock_guard one_at_a_time(working_);
    std::size_t all = 0;
    for (const auto& one : care) {
        for (bool more = true; more;) {
            auto cleaned = clean(*one->store);
            // Another instance's batch is a matter of milliseconds.
            for (const auto until = Clock::now() + pass_wait;
                 !cleaned && cleaned.error().code() == "upkeep-elsewhere" && Clock::now() < until;
                 cleaned = clean(*one->store))
                std::this_thread::sleep_for(its_turn);
            if (!cleaned) return cleaned.error();
            all += cleaned->rows;
            const bool files = more_files();
            more = cleaned->more || files;
        }
    }
    return all;
}

// ---- its thread

void Scheduler::run_in_background() {
    const std::lock_guard lock(mutex_);
    if (stopping_ || thread_.joinable()) return;
    thread_ = std::thread([this] { loop(); });
}

void Scheduler::loop() {
    base::is_engine_thread = true;
    std::unique_lock lock(mutex_);
    while (!stopping_) {
        lock.unlock();
        Clock::time_point next = Clock::now() + broken_pause;
        try {
            next = tick();
        } catch (const std::exception&) {  // out of memory, say: what was due is due still
        }
        lock.lock();
        next = std::min(next, evictions_.next());  // one may have come since
        if (!stopping_) changed_.wait_until(lock, std::max(next, Clock::now() + milliseconds(1)));
    }
}

void Scheduler::stop() {
    std::thread thread;
    {
        const std::lock_guard lock(mutex_);
        stopping_ = true;
        thread.swap(thread_);
        changed_.notify_all();
    }
    if (thread.joinable()) thread.join();
}

}  // namespace nebis::runtime
