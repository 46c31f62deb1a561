// SPDX-License-Identifier: Apache-2.0
#include "runtime/context/open_claims.hpp"

#include "runtime/context/operation_state.hpp"
#include "telemetry/settle_hint.hpp"

#include <algorithm>
#include <map>
#include <span>
#include <utility>
#include <vector>

namespace nebis::runtime {
namespace {

using telemetry::max_ids_in_line;

std::string_view abandoned_claim_message(OpenClaims::Stage stage) {
    switch (stage) {
        case OpenClaims::Stage::claiming: return "gave up on requests that did not run; their keys may stay claimed";
        case OpenClaims::Stage::unused: return "gave up on requests that did not run; their keys stay claimed";
        case OpenClaims::Stage::running: return "gave up on requests that are still running";
        case OpenClaims::Stage::recording: break;
    }
    return "gave up on results that are not stored";
}

void log_abandoned_claims(telemetry::Log& log, const OperationState& operation, const OpenClaims::Progress& progress,
                          std::span<const std::string> record_ids) {
    const config::OperationSettings& settings = operation.settings;
    const bool holds_keys =
        settings.mode != Mode::atomic && settings.steps.empty() && settings.on_unknown != OnUnknown::retry;
    std::string message(abandoned_claim_message(progress.stage));
    if (holds_keys && progress.stage >= OpenClaims::Stage::running) message += "; their keys will be held";
    std::string detail = "record ids:";
    for (const std::string& id : record_ids) detail.append(" ").append(id);
    log.write({.level = telemetry::Level::error,
               .message = message,
               .operation = *operation.name,
               .outcome = progress.stage == OpenClaims::Stage::recording ? to_string(progress.result) : "",
               .status = progress.response_status,
               .count = record_ids.size(),
               .detail = detail,
               .hint = holds_keys ? telemetry::settle_hint : ""});
}

}  // namespace

void OpenClaims::Entry::open() noexcept {
    if (is_open_) return advance({});
    const std::lock_guard lock(list_.mutex_);
    is_open_ = true;
    is_logged_ = false;
    progress_ = {};
    previous_ = nullptr;
    next_ = std::exchange(list_.first_, this);
    if (next_) next_->previous_ = this;
}

void OpenClaims::Entry::advance(const Progress& progress) noexcept {
    if (!is_open_ || progress == progress_) return;
    const std::lock_guard lock(list_.mutex_);
    progress_ = progress;
    is_logged_ = false;
}

void OpenClaims::Entry::close() noexcept {
    if (!std::exchange(is_open_, false)) return;
    const std::lock_guard lock(list_.mutex_);
    (previous_ ? previous_->next_ : list_.first_) = next_;
    if (next_) next_->previous_ = previous_;
}

void OpenClaims::Entry::give_up(telemetry::Log& log) noexcept {
    const bool lacks_write = is_open_ && (progress_.stage == Stage::unused || progress_.stage == Stage::recording);
    close();
    if (!lacks_write || is_logged_) return;
    try {
        const std::string id = telemetry::key_hash(trace_id_);
        log_abandoned_claims(log, operation_, progress_, {&id, 1});
    } catch (const std::bad_alloc&) {  // recovery still reports the record
    }
}

std::size_t OpenClaims::log_all(telemetry::Log& log) noexcept {
    const std::lock_guard lock(mutex_);
    std::size_t count = 0;
    for (const Entry* entry = first_; entry; entry = entry->next_) ++count;
    try {
        std::map<std::pair<const OperationState*, Progress>, std::vector<std::string>> groups;
        for (Entry* entry = first_; entry; entry = entry->next_)
            if (!std::exchange(entry->is_logged_, true))
                groups[{&entry->operation_, entry->progress_}].push_back(telemetry::key_hash(entry->trace_id_));
        for (const auto& [group, ids] : groups)
            for (std::size_t at = 0; at < ids.size(); at += max_ids_in_line)
                log_abandoned_claims(log, *group.first, group.second,
                                     std::span(ids).subspan(at, std::min(max_ids_in_line, ids.size() - at)));
    } catch (const std::bad_alloc&) {  // recovery still reports the records
    }
    return count;
}

}  // namespace nebis::runtime
