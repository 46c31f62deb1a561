// SPDX-License-Identifier: Apache-2.0
#include "runtime/reporting/background_resolver.hpp"

#include "runtime/backend/parallel.hpp"
#include "runtime/maintenance/abandoned_requests.hpp"

#include <algorithm>

namespace nebis::runtime {

bool is_due_for_question(const Record& record, std::chrono::milliseconds first_pause) {
    constexpr StoreMillis longest_pause = 3'600'000;
    const bool asked = record.lease_expire_time > record.update_time;
    const StoreMillis pause = asked ? std::min(record.update_time - record.create_time, longest_pause) : 0;
    return record.now >= record.lease_expire_time &&
           record.now - record.update_time >= std::max<StoreMillis>(pause, first_pause.count());
}

BackgroundResolver::BackgroundResolver(EngineContext& engine, const NoteStore& notes)
    : engine_(engine), notes_(notes), next_pass_(Clock::now() + engine.settings.scheduler.interval) {}

void BackgroundResolver::run(const std::vector<std::shared_ptr<OperationState>>& operations) {
    if (engine_.settings.scheduler.enabled && Clock::now() >= next_pass_) {
        next_pass_ = Clock::now() + engine_.settings.scheduler.interval;
        for (const auto& operation : operations) {
            const auto is_same = [&](const Scan& scan) { return scan.operation.lock() == operation; };
            const bool asks = operation->settings.on_unknown == OnUnknown::ask && operation->rules.resolver;
            if (!(asks || operation->abandoned.is_open()) || std::ranges::any_of(scans_, is_same)) continue;
            for (const Shard& shard : operation->shards.all())
                if (shard.admin && shard.admin->supported()) scans_.push_back({operation, shard.admin});
        }
    }
    // The scans take turns, so that a slow resolver does not hold up the others.
    const auto until = Clock::now() + std::chrono::milliseconds(500);
    while (!scans_.empty() && Clock::now() < until && !engine_.drain.closed()) {
        Scan scan = std::move(scans_.front());
        scans_.pop_front();
        const auto more = continue_scan(scan, until);
        if (more && *more) scans_.push_back(std::move(scan));
        if (!more)
            engine_.telemetry->log->write({.level = telemetry::Level::warn,
                                           .message = "unknown outcomes cannot be resolved now; recovery tries again",
                                           .error_kind = to_string(more.error().kind()),
                                           .detail = more.error().text()});
    }
}

Result<void> BackgroundResolver::ask_together(const OperationState& operation, const std::vector<Question>& questions) {
    std::vector<Result<std::string>> answers(questions.size(), std::string());
    for_each_in_parallel(questions.size(), questions.size(), [&](std::size_t i) {
        answers[i] = answer_question(engine_, notes_, operation, questions[i]);
    });
    for (const auto& answer : answers)
        if (!answer) return answer.error();
    return {};
}

Result<bool> BackgroundResolver::continue_scan(Scan& scan, Clock::time_point until) {
    const auto operation = scan.operation.lock();
    if (!operation) return false;
    const bool has_steps = !operation->settings.steps.empty();
    RecordQuery query{.operation = operation->stored_name,
                      .statuses = {RecordStatus::unknown},
                      .oldest_first = true,
                      .after = scan.after,
                      .limit = 200};
    if (has_steps) query.statuses.push_back(RecordStatus::processing);  // its owner may have died
    const auto page =
        scan.table->run([&](AdminSession& session, Deadline deadline) { return session.list(query, deadline); });
    if (!page) return page.error();
    // A late owner gets time to store its own result.
    const auto first_pause = std::max(operation->settings.lease, engine_.settings.scheduler.interval / 2);
    const std::size_t at_once = has_steps ? AbandonedRunner::max_threads : 1;
    std::vector<Question> due;
    for (const Record& record : *page) {
        scan.after = {record.create_time, record.trace_id};
        if (has_steps ? is_abandoned(record, first_pause) : is_due_for_question(record, first_pause))
            due.push_back({{}, record.operation, record.trace_id, record.version, "recovery asked the resolver"});
        if (due.empty() || (due.size() < at_once && &record != &page->back())) continue;
        if (auto asked = ask_together(*operation, std::exchange(due, {})); !asked) return asked.error();
        if (Clock::now() >= until) return true;
    }
    return page->size() == query.limit;
}

}  // namespace nebis::runtime
