// SPDX-License-Identifier: Apache-2.0
#include "runtime/attempt/step_run.hpp"

#include <algorithm>
#include <utility>

namespace nebis::runtime {
namespace {

constexpr std::size_t max_step_calls = 10'000;
constexpr std::size_t max_failure_bytes = std::size_t{16} * 1024;

}  // namespace

// ---- set-up

void StepRun::resume(payload::StoredSteps stored, Clock::time_point kept_until) {
    stored_ = std::move(stored);
    kept_until_ = kept_until;
}

void StepRun::track(Tracking tracking) {
    std::vector<Called> called;
    called.reserve(tracking.found.size());
    decltype(index_) index;
    for (const Entry& entry : tracking.journal.entries) index.emplace(std::pair(entry.name, entry.item), index.size());
    std::unique_lock lock(mutex_);
    tracking_ = std::move(tracking);
    for (const Entry& entry : journal_.entries)
        called.push_back(new_call(entry.name, std::move(tracking_.found.at(called.size()))));
    called_ = std::move(called);
    index_ = std::move(index);
    lock.unlock();
    if (resumed()) declare_all();
}

void StepRun::declare_all() {
    if (!tracking_.find_step) return;
    for (const std::string& name : settings_.steps) {
        const auto step = tracking_.find_step(name);
        const std::lock_guard lock(mutex_);
        if (step) declare(*step);
    }
}

// ---- the checks before a start

Error StepRun::misuse(const std::string& step, const char* what, const char* hint, const char* code) const {
    return Error(ErrorKind::misconfigured, "the step '" + settings_.operation + "." + step + "' " + what, {}, hint)
        .with_code(code);
}

/// Each attempt is judged anew.
void StepRun::note_action() {
    if (std::exchange(acted_, true)) return;
    journal_.stop_reason.clear();
    for (Entry& entry : journal_.entries) {
        entry.difference = Entry::Difference::none;
        entry.is_refused_undo = false;
    }
}

/// A second call must be another try of the first one, and not the next turn of a loop.
std::optional<Error> StepRun::check_repeat(std::size_t index, const std::string& arguments) const {
    const Entry& entry = journal_.entries[index];
    const Seen seen = called_[index].ending.seen;
    if (seen == Seen::nothing) return std::nullopt;
    const bool has_failed = seen == Seen::failure || seen == Seen::unknown || seen == Seen::not_started;
    const bool replays_refusal = seen == Seen::refusal && has_record();
    if ((has_failed || replays_refusal) && arguments == called_[index].arguments) return std::nullopt;
    return misuse(entry.name,
                  entry.item.empty() ? "was called twice in one request, without an item that tells the calls apart"
                                     : "was called twice for one item",
                  "give each call of a loop its own item, and the tries of one call the same item and arguments",
                  "step-repeated");
}

std::optional<Error> StepRun::check_attempt() {
    return has_record() ? enforce(protocol::judge_attempt(request_facts())) : std::nullopt;
}

std::optional<Error> StepRun::check_call(std::size_t index) {
    if (auto error = check_attempt()) return error;
    if (!has_record() || !journal_.complete || protocol::repeats_earlier_call(facts_of(index))) return std::nullopt;
    return enforce(protocol::judge_call(request_facts(), step_facts(), index), index);
}

// ---- the call of a step

Result<StepRun::Id> StepRun::enter(const config::OperationSettings& step, const std::string& item,
                                   std::string arguments) {
    const std::lock_guard lock(mutex_);
    if (closed_)
        return misuse(step.step, "was called after its request had ended", "wait for the step in the handler",
                      "step-outside");
    note_action();
    auto known = index_.find({step.step, item});
    if (known == index_.end()) {
        if (called_.size() >= max_step_calls)
            return misuse(step.step, "exceeds the limit of 10000 steps in one request", "split the request",
                          "too-many-steps");
        // In this order, running out of memory leaves only an unused entry.
        journal_.entries.resize(called_.size() + 1);
        journal_.entries.back() = {step.step, item};
        called_.push_back(new_call(step.step, {}));
        known = index_.emplace(std::pair(step.step, item), called_.size() - 1).first;
    }
    const std::size_t index = known->second;
    if (auto error = check_repeat(index, arguments)) {
        // The first call has not undone all that it names, so the request must stay open.
        if (!step.undoes.empty() && arguments != called_[index].arguments) interrupted_ = true;
        return *std::move(error);
    }
    journal_.entries[index].kind = step.step_kind;
    declare(step);
    Called& called = called_[index];
    called.arguments = std::move(arguments);
    called.state_before = journal_.entries[index].state;
    called.changed_at = ++events_;
    called.ending.seen = Seen::not_started;
    if (auto error = check_call(index)) return *std::move(error);
    called.ending = {Seen::running};
    return static_cast<Id>(index + 1);
}

StepRun::Entry StepRun::entry(Id id) const {
    const std::lock_guard lock(mutex_);
    return journal_.entries.at(id - 1);
}

/// Notes what a retry must see again in order to reach this step.
void StepRun::fix_path_to(std::size_t index, const protocol::StepStart& start) {
    for (const std::size_t failed : start.final_failures) {
        Entry& other = journal_.entries[failed];
        const Called& called = called_[failed];
        other.failure = called.ending.failure.refusal;
        other.failure.body.resize(std::min(other.failure.body.size(), max_failure_bytes));
        other.failure_types = called.ending.failure.own_types;
        other.state = State::failed_for_good;
    }
    if (start.follows_failed_undo) journal_.entries[index].follows_failed_undo = true;
}

void StepRun::mark_started(Entry& entry, std::size_t index) const {
    entry.arguments = called_[index].arguments;
    entry.state = State::started;
    entry.wrote_nothing = entry.may_be_skipped = false;
    entry.returned = protocol::Returned::success;
}

Result<bool> StepRun::note_start(std::size_t index) {
    if (closed_ || (!journal_.complete && kept_until_ && Clock::now() >= *kept_until_))
        return Error(ErrorKind::unavailable,
                     "the step did not start, because the time of its request's attempt is over");
    if (write_error_) return *write_error_;
    if (auto error = check_attempt()) return *std::move(error);
    if (called_[index].is_second_run) return false;
    Entry& entry = journal_.entries[index];
    protocol::StepStart start;
    if (has_record() && journal_.complete) start = protocol::judge_start(request_facts(), step_facts(), index);
    if (auto error = enforce(start.obstacle, index)) return *std::move(error);
    if (has_record()) fix_path_to(index, start);
    mark_started(entry, index);
    if (callback_undoes_ && entry.kind != StepKind::lookup) journal_.undoing = true;
    const bool is_written = written_offer_ == index + 1 && start.is_plain() && !callback_undoes_;
    return has_record() && journal_.complete && !is_written;
}

Result<void> StepRun::start(Id id) {
    std::unique_lock lock(mutex_);
    // The step has its row, so a late copy of its claim inserts nothing, and writes no journal.
    if (unanswered_offer_ == id) unanswered_offer_ = 0;
    const auto needs_write = note_start(id - 1);
    if (!needs_write) return needs_write.error();
    return *needs_write ? write_journal(lock) : Result<void>();
}

void StepRun::leave(Id id, Ending ending) {
    const std::lock_guard lock(mutex_);
    Entry& entry = journal_.entries.at(id - 1);
    Called& called = called_[id - 1];
    if (written_offer_ == id) written_offer_ = 0;
    // An earlier attempt may have claimed the step, and died before it wrote the journal.
    const bool was_never_started = entry.state == State::not_started || entry.state == State::failed;
    if (was_never_started && ending.seen != Seen::not_started && has_record())
        fix_path_to(id - 1, protocol::judge_start(request_facts(), step_facts(), id - 1));
    const bool had_result = entry.state == State::finished || entry.state == State::refused;
    if (ending.seen == Seen::not_started)
        entry.state = called.state_before;
    else if (ending.seen == Seen::unknown || ending.unrecorded)
        entry.state = had_result ? entry.state : State::started;
    else if (ending.seen != Seen::failure)
        entry.state = ending.seen == Seen::value ? State::finished : State::refused;
    else if (entry.state != State::failed_for_good)
        entry.state = State::failed;
    if (ending.seen == Seen::value) entry.returned = ending.returned;
    called.ending = std::move(ending);
    called.changed_at = ++events_;
}

bool StepRun::set_wrote_nothing(Id id) {
    const std::lock_guard lock(mutex_);
    if (id == 0 || id > called_.size()) return false;
    journal_.entries[id - 1].wrote_nothing = true;
    return true;
}

bool StepRun::set_needs_no_value(Id id) {
    const std::lock_guard lock(mutex_);
    if (id == 0 || id > called_.size()) return false;
    called_[id - 1].ending.value_missing = false;
    return true;
}

std::optional<Error> StepRun::stop_at_unusable_result(Id id, Unusable unusable) {
    const std::lock_guard lock(mutex_);
    if (id == 0 || id > called_.size()) return std::nullopt;
    const std::string why = unusable == Unusable::value
                                ? missing_value_of(id - 1)
                                : "the rows of " + name_of(id - 1) + " were rolled back, and a replay would lack them";
    // The request may catch the error of an optional step, and go on.
    if (journal_.entries[id - 1].kind == StepKind::optional)
        called_[id - 1].ending.value_missing = true;
    else
        journal_.stop_reason = why;
    return stopped_error(why);
}

bool StepRun::allow_second_run(Id id) {
    const std::lock_guard lock(mutex_);
    if (id == 0 || id > called_.size() || !has_record()) return false;
    Called& called = called_[id - 1];
    const Entry& entry = journal_.entries[id - 1];
    const bool is_repeatable = called.position < declared_.size() && declared_[called.position].is_repeatable;
    const bool has_succeeded = entry.state == State::finished && entry.returned == protocol::Returned::success;
    if (!is_repeatable || !has_succeeded || called.is_second_run) return false;
    if (called.ending.seen == Seen::value) called.ending = {Seen::not_started};
    return called.is_second_run = true;
}

bool StepRun::is_second_run(Id id) const {
    const std::lock_guard lock(mutex_);
    return called_.at(id - 1).is_second_run;
}

void StepRun::interrupt() {
    const std::lock_guard lock(mutex_);
    interrupted_ = true;
}

// ---- an effect of the handler itself

Result<void> StepRun::mark_own_effect() {
    std::unique_lock lock(mutex_);
    if (closed_) return Error(ErrorKind::unavailable, "the request's attempt is over");
    journal_.own_effect = true;
    return has_record() ? write_journal(lock) : Result<void>();
}

void StepRun::set_own_effect(bool may_have_happened) {
    const std::lock_guard lock(mutex_);
    journal_.own_effect = may_have_happened;
}

void StepRun::set_commits_no_rows() {
    const std::lock_guard lock(mutex_);
    commits_no_rows_ = true;
}

bool StepRun::commits_no_rows() const {
    const std::lock_guard lock(mutex_);
    return commits_no_rows_;
}

// ---- the callback for an abandoned request

std::vector<std::pair<StepRun::Entry, StepRun::Found>> StepRun::earlier_steps() const {
    const std::lock_guard lock(mutex_);
    std::vector<std::pair<Entry, Found>> steps;
    steps.reserve(called_.size());
    const std::vector<bool> undone = protocol::undone_effects(step_facts());
    for (std::size_t i = 0; i < called_.size(); ++i)
        steps.emplace_back(journal_.entries[i], called_[i].found).second.undone = undone[i];
    return steps;
}

bool StepRun::may_resume() const {
    const std::lock_guard lock(mutex_);
    return tracking_.may_resume && !journal_.undoing && !callback_undoes_;
}

void StepRun::begin_undo() {
    const std::lock_guard lock(mutex_);
    callback_undoes_ = true;
}

bool StepRun::has_acted() const {
    const std::lock_guard lock(mutex_);
    return acted_;
}

}  // namespace nebis::runtime
