// SPDX-License-Identifier: Apache-2.0
#include "runtime/maintenance/scheduler.hpp"

#include "base/failpoint.hpp"
#include "base/this_thread.hpp"
#include "payload/standing_entry.hpp"
#include "runtime/attempt/coordinator.hpp"
#include "runtime/attempt/write_marks.hpp"
#include "runtime/backend/admin_client.hpp"
#include "runtime/maintenance/cleanup_note.hpp"
#include "runtime/maintenance/ended_leases.hpp"
#include "runtime/maintenance/held_keys.hpp"
#include "runtime/maintenance/record_actions.hpp"
#include "runtime/maintenance/step_keeper.hpp"
#include "telemetry/settle_hint.hpp"

#include <algorithm>
#include <utility>

namespace nebis::runtime {
namespace {

using std::chrono::milliseconds;

constexpr auto pass_wait = std::chrono::seconds(5);
constexpr auto cleanup_poll = milliseconds(10);
constexpr auto longest_sleep = std::chrono::seconds(60);
constexpr auto keeper_turn = milliseconds(100);
constexpr auto error_pause = std::chrono::seconds(1);

std::int64_t wall_millis() {
    return std::chrono::duration_cast<milliseconds>(std::chrono::system_clock::now().time_since_epoch()).count();
}

/// A write that changes nothing: no record has that version.
bool accepts_writes(StoreSession& session, Deadline deadline) {
    const auto none = session.purge("nebis", 1, deadline);
    return none.has_value() || !is_outage(none.error());
}

}  // namespace

Scheduler::Scheduler(std::shared_ptr<EngineContext> context, FindOperation find, LongestLease longest,
                     ListOperations list)
    : context_(std::move(context)),
      find_(std::move(find)),
      longest_(std::move(longest)),
      list_(std::move(list)),
      keeper_(std::make_unique<StepKeeper>(*context_)) {}

Scheduler::~Scheduler() { stop(); }

void Scheduler::add(const Shard& shard, const std::string& table_name) {
    const config::SchedulerSettings& settings = context_->settings.scheduler;
    const auto cron = config::Cron::parse(settings.cron);  // checked when the configuration was read
    const auto zone = config::TimeZone::parse(settings.time_zone);
    if (!cron || !zone) return;
    Recovery::Rules recovery;
    recovery.interval = settings.interval.count();
    recovery.batch = settings.recovery_batch;
    const Cleanup::Rules cleanup{.percent = static_cast<Millis>(settings.cleanup_percent)};
    const std::lock_guard lock(mutex_);
    const auto now = Clock::now();
    tables_.push_back(
        std::make_shared<Table>(Table{table_name, shard.store, shard.admin, Recovery(recovery, millis_of(now)),
                                      Cleanup(cleanup, *cron, wall_millis(), *zone), now + settings.interval}));
    changed_.notify_all();
}

bool Scheduler::evict_later(std::shared_ptr<GateClient> gate, std::string trace_id, std::string lock_name) {
    if (!evictions_.add(std::move(gate), std::move(trace_id), std::move(lock_name))) return false;
    const std::lock_guard lock(mutex_);
    changed_.notify_all();
    return true;
}

// ---- passes

/// The grace period after an outage begins with the first successful write. An idle instance makes none but this one.
bool Scheduler::in_grace(StoreClient& store) {
    if (store.troubled()) (void)store.with_session(Clock::now() + pass_wait, accepts_writes);
    return store.in_grace(longest_(store));
}

Result<std::size_t> Scheduler::recover(StoreClient& store) {
    const config::SchedulerSettings& settings = context_->settings.scheduler;
    RecoverRequest request;
    request.limit = settings.recovery_batch;
    request.min_age_millis = settings.processing_timeout.count();
    if (!settings.own_rows_only) return recover(store, request);
    // Renewals act as an instance's heartbeat. Any instance may recover a row that has had none for this long.
    RecoverRequest abandoned = request;
    abandoned.min_age_millis = std::max(settings.processing_timeout, settings.own_rows_for).count();
    request.own_instance = context_->instance;
    auto own = recover(store, request);
    if (!own) return own;
    auto others = recover(store, abandoned);
    if (!others) return others;
    return *own + *others;
}

Result<std::size_t> Scheduler::recover(StoreClient& store, const RecoverRequest& request) {
    auto rows = std::make_shared<Result<std::vector<Record>>>(std::vector<Record>{});
    auto lost = store.with_session(
        Clock::now() + pass_wait,
        [rows, request, &store, lease = longest_(store)](StoreSession& session, Deadline deadline) {
            // The job may have been queued throughout an outage. It must still report whether the store is healthy.
            if (store.in_grace(lease)) return accepts_writes(session, deadline);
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
        if (payload::is_standing_entry(record.operation)) continue;
        const auto operation = find_(record.operation);
        const bool has_verdict = operation && (is_completed(record) || is_unwritten(record, *store.store()));
        if (const auto settled =
                has_verdict ? settle_by_mark(store, record.trace_id, operation->settings.retention) : std::nullopt) {
            using telemetry::RecoveredTo;
            operation->metrics.recoveries[settled == RecordStatus::fail ? RecoveredTo::retry : RecoveredTo::done].add();
            continue;
        }
        const bool has_steps = operation && !operation->settings.steps.empty();
        if (operation && !has_steps) operation->metrics.recoveries[telemetry::RecoveredTo::unknown].add();
        const bool is_held = !has_steps && (!operation || operation->settings.on_unknown != OnUnknown::retry);
        context_->telemetry->log->write({.level = telemetry::Level::warn,
                                         .message = has_steps ? "an attempt never ended; its request is unfinished"
                                                              : "an attempt never ended; its outcome is unknown",
                                         .operation = record.operation,
                                         .key_hash = telemetry::key_hash(record.trace_id),
                                         .attempt = record.attempts,
                                         .version = record.version,
                                         .store = store.data_source(),
                                         .hint = is_held ? telemetry::settle_hint : ""});
        context_->telemetry->feed.add(
            {.trace_id = record.trace_id, .version = record.version, .witness = "recovery", .kind = "lost-owner"});
        resolve_hooked(store, record);
    }
    return (*rows)->size();
}

/// `hooked`: the coordinator decides what the record becomes.
void Scheduler::resolve_hooked(StoreClient& store, const Record& record) {
    const auto operation = find_(record.operation);
    if (!operation || operation->settings.mode != Mode::hooked) return;
    auto resolution =
        std::make_shared<Resolution>(ask_coordinator(*operation->settings.transaction_hooks.object, record));
    if (resolution->kind == Resolution::Kind::dont_know) return;
    struct Shared {
        Record record;
        std::shared_ptr<Resolution> resolution;
    };
    auto shared = std::make_shared<Shared>(Shared{record, resolution});
    FinishRequest request;
    request.trace_id = shared->record.trace_id;
    request.version = record.version;
    request.owner = record.owner;
    request.from_processing = false;
    request.retention_millis = operation->settings.retention.count();
    request.status = resolution->kind == Resolution::Kind::happened ? RecordStatus::success : RecordStatus::fail;
    if (request.status == RecordStatus::success) request.response = &shared->resolution->response;
    const auto job = std::make_shared<StoreJob>(request, Clock::now() + pass_wait, shared);
    if (store.run(job)) return;  // the next duplicate asks the coordinator
    const auto& finished = std::get<Result<FinishOutcome>>(job->out);
    if (finished && finished->applied && request.status == RecordStatus::success)
        report_recorded(operation->settings.transaction_hooks.object.get(), record.outcome_ref);
}

Result<Scheduler::Cleaned> Scheduler::clean(StoreClient& store) {
    if (auto outage = keeper_->obstacle(store)) {
        store.reporter().failed("a store failed during clean-up", *outage);
        return *std::move(outage);
    }
    auto cleaned = std::make_shared<Result<Cleaned>>(Cleaned{});
    const CleanRequest request{context_->settings.scheduler.cleanup_batch};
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

void Scheduler::log_new_cautions(Table& table) {
    std::vector<std::string> cautions = table.store->store()->cautions();
    for (const std::string& caution : cautions)
        if (std::ranges::count(table.cautions, caution) == 0)
            table.store->reporter().log().write({.level = telemetry::Level::warn,
                                                 .message = "a store needs attention",
                                                 .store = table.store->data_source(),
                                                 .detail = caution});
    table.cautions = std::move(cautions);
}

/// Counts the backlog for metrics. It runs on the schedule, so that a scrape causes no query.
void Scheduler::count(Table& table) {
    auto counted =
        std::make_shared<Result<Backlog>>(Error(ErrorKind::unsupported, "this store cannot count its records"));
    auto lost =
        table.store->with_session(Clock::now() + pass_wait, [counted](StoreSession& session, Deadline deadline) {
            if (auto* const census = dynamic_cast<BacklogCensus*>(&session)) *counted = census->backlog(deadline);
            return counted->has_value() || !is_outage(counted->error());
        });
    const bool known = !lost && *counted;
    // Only an attempt that is older than its lease can have lost it, so a healthy fleet needs no further query.
    const auto is_old = [&](const Backlog::Open& open) {
        const auto operation = open.status == RecordStatus::processing ? find_(open.operation) : nullptr;
        return operation && operation->settings.mode != Mode::atomic &&
               open.oldest_millis >= operation->settings.lease.count();
    };
    Result<std::vector<Backlog::Open>> ended = std::vector<Backlog::Open>();
    if (known && std::ranges::any_of((*counted)->open, is_old)) {
        const auto sent = Clock::now();
        ended = table.admin->run(count_ended_leases);
        table.store->waited(sent, Clock::now());
    }
    std::vector<Backlog::Open> held = known ? count_held(table, **counted) : std::vector<Backlog::Open>();
    const std::lock_guard lock(mutex_);
    table.backlog = known ? std::optional(**counted) : std::nullopt;
    table.held_keys = std::move(held);
    table.ended_leases = known && ended ? std::optional(*std::move(ended)) : std::nullopt;
}

std::vector<Backlog::Open> Scheduler::count_held(Table& table, const Backlog& backlog) {
    std::vector<Backlog::Open> held;
    for (const Backlog::Open& open : backlog.open) {
        const auto operation = open.status == RecordStatus::unknown ? find_(open.operation) : nullptr;
        if (!operation || !operation->settings.steps.empty()) continue;
        const config::OperationSettings& settings = operation->settings;
        const auto sent = Clock::now();
        held.push_back(
            count_held_keys(*table.admin, open, {settings.on_unknown == OnUnknown::retry, settings.unknown_retention}));
        table.store->waited(sent, Clock::now());
    }
    return held;
}

Backlog::Open Scheduler::held_keys(const StoreClient& store, const Backlog::Open& unknown) {
    const std::lock_guard lock(mutex_);
    const auto at = std::ranges::find(tables_, &store, [](const auto& table) { return table->store.get(); });
    if (at == tables_.end()) return unknown;
    const auto held = std::ranges::find((*at)->held_keys, unknown.operation, &Backlog::Open::operation);
    return held == (*at)->held_keys.end() ? unknown : *held;
}

std::optional<std::vector<Backlog::Open>> Scheduler::ended_leases(const StoreClient& store) {
    const std::lock_guard lock(mutex_);
    const auto at = std::ranges::find(tables_, &store, [](const auto& table) { return table->store.get(); });
    return at == tables_.end() ? std::nullopt : (*at)->ended_leases;
}

std::optional<Backlog> Scheduler::backlog(const StoreClient& store) {
    const std::lock_guard lock(mutex_);
    const auto at = std::ranges::find(tables_, &store, [](const auto& table) { return table->store.get(); });
    return at == tables_.end() ? std::nullopt : (*at)->backlog;
}

/// Deletes one batch of expired spill files. Returns true if there may be more.
bool Scheduler::clean_spill_files() const {
    const std::size_t batch = context_->settings.scheduler.cleanup_batch;
    return context_->answer_files.clean(batch) >= batch;
}

std::vector<std::shared_ptr<Scheduler::Table>> Scheduler::copy_tables() {
    const std::lock_guard lock(mutex_);
    return tables_;
}

void Scheduler::start_keeper() {
    std::vector<Shard> shards;
    for (const auto& table : copy_tables()) shards.push_back({table->store, nullptr, {}, table->admin});
    keeper_->start(std::move(shards));
}

/// Gives the keeper a short turn if it has work. Returns false while its pass has not ended.
bool Scheduler::run_keeper(bool before_cleanup) {
    keeper_->set_operations(list_());
    const bool due = before_cleanup ? !keeper_->is_recent() : keeper_->next() <= Clock::now();
    if (due && !keeper_->is_running()) start_keeper();
    keeper_->run(Clock::now() + keeper_turn);
    return !keeper_->is_running();
}

void Scheduler::clean_on_schedule(Table& table) {
    const auto start = Clock::now();
    const auto cleaned = clean(*table.store);
    if (!cleaned) return table.cleanup.failed(wall_millis());
    const auto took = std::chrono::ceil<milliseconds>(Clock::now() - start);
    const bool files = clean_spill_files();
    table.cleanup.cleaned(wall_millis(), took.count(), cleaned->more || files);
    if (!cleaned->more && !files) note_cleanup(*table.admin, table.name, wall_millis());
}

/// A process that is down every night would otherwise keep expired responses for ever.
void Scheduler::catch_up_with_cleanup(Table& table) {
    const auto last_run = read_last_cleanup(*table.admin, table.name);
    const StoreMillis now = wall_millis();
    if (!last_run) note_cleanup(*table.admin, table.name, now);
    table.cleanup.catch_up(now, last_run.value_or(now));
}

Scheduler::Clock::time_point Scheduler::tick() {
    std::vector<std::shared_ptr<Table>> tables;
    if (context_->settings.scheduler.enabled) tables = copy_tables();
    const std::lock_guard one_at_a_time(working_);
    evictions_.repeat(*context_);
    Clock::time_point next = std::min(evictions_.next(), Clock::now() + longest_sleep);
    for (const auto& table : tables) {
        if (table->recovery.due(millis_of(Clock::now()))) {
            if (in_grace(*table->store)) {
                table->recovery.postponed(millis_of(Clock::now()));
            } else if (const auto rows = recover(*table->store)) {
                table->recovery.passed(millis_of(Clock::now()), *rows);
            } else {
                table->recovery.postponed(millis_of(Clock::now()));
            }
        }
        if (table->cleanup.may_have_missed_run(wall_millis())) catch_up_with_cleanup(*table);
        if (table->cleanup.due(wall_millis()) && run_keeper(true)) clean_on_schedule(*table);
        if (Clock::now() >= table->next_count) {
            log_new_cautions(*table);
            count(*table);
            table->next_count = Clock::now() + context_->settings.scheduler.interval;
        }
        next = std::min({next, table->next_count, Clock::time_point(milliseconds(table->recovery.next()))});
        const std::int64_t until_cleanup = table->cleanup.next() - wall_millis();
        if (until_cleanup < std::chrono::milliseconds(longest_sleep).count())
            next = std::min(next, Clock::now() + milliseconds(until_cleanup));
    }
    if (tables.empty()) return next;
    run_keeper(false);
    return std::min(next, std::max(keeper_->next(), Clock::now()));
}

Result<std::size_t> Scheduler::recover_now() {
    const auto tables = copy_tables();
    const std::lock_guard one_at_a_time(working_);
    std::size_t all = 0;
    for (const auto& table : tables) {
        const bool grace = in_grace(*table->store);  // owners renew and finish first
        for (std::size_t got = context_->settings.scheduler.recovery_batch;
             !grace && got >= context_->settings.scheduler.recovery_batch;) {
            const auto rows = recover(*table->store);
            if (!rows) return rows.error();
            all += got = *rows;
        }
        count(*table);
    }
    return all;
}

Result<std::size_t> Scheduler::clean_now() {
    const auto tables = copy_tables();
    const std::lock_guard one_at_a_time(working_);
    std::size_t all = 0;
    keeper_->set_operations(list_());
    start_keeper();
    for (const auto& table : tables) {
        for (bool more = true; more;) {
            if (!run_keeper(true)) continue;
            auto start = Clock::now();
            auto cleaned = clean(*table->store);
            // Another instance is cleaning. It pauses after each batch, so retry.
            for (const auto until = start + pass_wait;
                 !cleaned && cleaned.error().code() == "upkeep-elsewhere" && Clock::now() < until;) {
                std::this_thread::sleep_for(cleanup_poll);
                start = Clock::now();
                cleaned = clean(*table->store);
            }
            if (!cleaned) return cleaned.error();
            all += cleaned->rows;
            const bool files = clean_spill_files();
            more = cleaned->more || files;
            // The maintenance lock has no queue. Without a pause, other instances would never find it free.
            if (more) std::this_thread::sleep_for((Clock::now() - start) / 4);
        }
    }
    return all;
}

// ---- background thread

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
        Clock::time_point next = Clock::now() + error_pause;
        try {
            next = tick();
        } catch (const std::exception&) {  // for example out of memory; the work stays due
        }
        lock.lock();
        next = std::min(next, evictions_.next());  // one may have been added meanwhile
        if (!stopping_) changed_.wait_until(lock, std::max(next, Clock::now() + milliseconds(1)));
    }
}

void Scheduler::stop() { base::stop_thread(thread_, mutex_, changed_, stopping_); }

}  // namespace nebis::runtime
