// SPDX-License-Identifier: Apache-2.0
#include "runtime/attempt/step_run.hpp"

#include <algorithm>
#include <utility>

namespace nebis::runtime {
namespace {

constexpr std::size_t max_step_calls = 10'000;
/// Each start rewrites the journal. Under earlier defaults, a longer request goes on without one and keeps its speed.
constexpr std::size_t max_unenforced_entries = 1'000;
constexpr std::size_t max_failure_bytes = std::size_t{16} * 1024;

/// Whether the request may have chosen a later step because of how an earlier one ended.
bool may_depend_on(StepKind later, StepKind earlier) {
    if (earlier == StepKind::optional) return false;
    return earlier != StepKind::independent || later == StepKind::ordered;
}

Error stopped_error(const std::string& why) {
    return Error(ErrorKind::unavailable, "the request is stopped, because " + why, {},
                 "see `nebis records list --unfinished`")
        .with_code("stopped");
}

}  // namespace

// ---- set-up

void StepRun::resume(payload::StoredSteps stored, Clock::time_point kept_until) {
    stored_ = std::move(stored);
    kept_until_ = kept_until;
}

void StepRun::track(Tracking tracking) {
    std::vector<Called> called;
    decltype(index_) index;
    for (const Entry& entry : tracking.journal.entries) {
        index.emplace(std::pair(entry.name, entry.item), called.size());
        called.push_back({.found = std::move(tracking.found.at(called.size()))});
    }
    const std::lock_guard lock(mutex_);
    tracking_ = std::move(tracking);
    called_ = std::move(called);
    index_ = std::move(index);
}

// ---- the rules for a start

std::string StepRun::name_of(std::size_t index) const { return "the step '" + journal_.entries[index].name + "'"; }

std::string StepRun::missing_value_of(std::size_t index) const {
    return "the stored value of " + name_of(index) + " is missing or cannot be read";
}

Error StepRun::misuse(const std::string& step, const char* what, const char* hint, const char* code) const {
    return Error(ErrorKind::misconfigured, "the step '" + settings_.operation + "." + step + "' " + what, {}, hint)
        .with_code(code);
}

std::optional<Error> StepRun::postpone(const std::string& why, const char* hint) {
    if (enforces()) return Error(ErrorKind::unavailable, why, {}, hint).with_code("unfinished");
    if (const auto report = std::exchange(tracking_.report_unenforced, nullptr)) report(why);  // once in an attempt
    return std::nullopt;
}

std::optional<Error> StepRun::stop(const std::string& why) {
    if (!enforces()) return postpone(why);
    return stopped_error(journal_.stop_reason = why);
}

/// Each attempt is judged anew.
void StepRun::note_action() {
    if (std::exchange(acted_, true)) return;
    journal_.stop_reason.clear();
    for (Entry& entry : journal_.entries) entry.difference = Entry::Difference::none;
}

/// A second call must be another try of the first one, and not the next turn of a loop.
std::optional<Error> StepRun::check_repeat(std::size_t index, const std::string& arguments) const {
    const Entry& entry = journal_.entries[index];
    const Seen seen = called_[index].ending.seen;
    if (seen == Seen::nothing) return std::nullopt;
    const bool has_failed = seen == Seen::failure || seen == Seen::unknown || seen == Seen::not_started;
    const bool is_same_call = stored_.enforced ? arguments == called_[index].arguments : !entry.item.empty();
    const bool replays_refusal = seen == Seen::refusal && enforces();
    if ((has_failed || replays_refusal) && is_same_call) return std::nullopt;
    return misuse(entry.name, entry.item.empty() ? "was called twice in one request" : "was called twice for one item",
                  "give each call of a loop its own item, and the tries of one call the same item and arguments",
                  "step-repeated");
}

std::optional<Error> StepRun::check_attempt() {
    if (!enforces()) return std::nullopt;
    if (!journal_.stop_reason.empty()) return stopped_error(journal_.stop_reason);
    if (!journal_.complete) return stop("it is not known which steps its earlier attempts have started");
    if (interrupted_) return postpone("the result of a step has not reached the request");
    if (!undoes_ && (journal_.undoing || !tracking_.may_resume)) return postpone("the request can only be undone");
    return std::nullopt;
}

std::optional<Error> StepRun::check_uncertain_steps(const Entry* next) {
    const StepKind kind = next ? next->kind : StepKind::ordered;
    const auto wait_for = [&](std::size_t index, const char* state, const char* hint) {
        const std::string waiting = next ? "the step '" + next->name + "' cannot start" : "the request cannot end";
        return postpone(waiting + " while " + name_of(index) + state, hint);
    };
    for (std::size_t i = 0; i < called_.size(); ++i) {
        const Entry& other = journal_.entries[i];
        const Ending& ending = called_[i].ending;
        if (&other == next || !may_depend_on(kind, other.kind)) continue;
        if (ending.seen == Seen::running && (other.kind != StepKind::lookup || kind == StepKind::ordered))
            return wait_for(i, " is running", "wait for it; steps that run in parallel need the kind `independent`");
        if (ending.seen == Seen::unknown || ending.seen == Seen::not_started || ending.unrecorded)
            return wait_for(i, " has no certain outcome", "");
        if (ending.value_missing) return stop(missing_value_of(i));
    }
    return std::nullopt;
}

bool StepRun::must_be_replayed(std::size_t index, const Entry* next) const {
    const Entry& entry = journal_.entries[index];
    const Called& called = called_[index];
    if (&entry == next || called.ending.seen != Seen::nothing) return false;
    if (entry.kind == StepKind::optional || entry.kind == StepKind::lookup) return false;
    const bool unknown = entry.state == State::started || called.found.lost;
    if (!unknown && (entry.state != State::finished || entry.may_be_skipped || undoes_)) return false;
    if (!next || next->kind == StepKind::ordered) return true;
    if (next->kind == StepKind::optional) return false;
    if (called.found.removed) return true;  // `next` may be its new name
    const bool was_added = std::ranges::count(journal_.first_names, next->name) == 0;
    return entry.kind == StepKind::ordered && !was_added;
}

std::optional<Error> StepRun::check_skipped_steps(const Entry* next) {
    std::optional<std::size_t> first;
    for (std::size_t i = 0; i < called_.size(); ++i) {
        if (!must_be_replayed(i, next)) continue;
        if (undoes_ && called_[i].found.lost) return stop("the record of " + name_of(i) + " is gone");
        if (undoes_) return postpone("the request cannot be undone while " + name_of(i) + " has no certain outcome");
        first = first.value_or(i);
        Entry& entry = journal_.entries[i];
        if (enforces() && entry.state == State::finished) entry.difference = Entry::Difference::skipped;
    }
    if (!first) return std::nullopt;
    const bool finished = journal_.entries[*first].state == State::finished;
    return stop("a retry came to " + (next ? "the step '" + next->name + "'" : "its end") + " without calling " +
                name_of(*first) + (finished ? ", which has finished" : ", whose outcome is unknown"));
}

std::optional<Error> StepRun::check_call(std::size_t index) {
    if (auto error = check_attempt()) return error;
    if (!tracking_.write || !journal_.complete) return std::nullopt;
    Entry& entry = journal_.entries[index];
    if (entry.state == State::not_started || entry.state == State::failed) {
        if (auto error = check_uncertain_steps(&entry)) return error;
        return check_skipped_steps(&entry);
    }
    const bool compares = (entry.state == State::started || entry.state == State::finished) &&
                          entry.kind != StepKind::optional && !entry.arguments.empty();
    if (!compares || entry.arguments == called_[index].arguments) return std::nullopt;
    if (auto error = check_uncertain_steps(&entry)) return error;  // that may be why they differ
    if (enforces()) entry.difference = Entry::Difference::arguments;
    return stop("a retry called " + name_of(index) + " with other arguments");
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
        called_.emplace_back();
        known = index_.emplace(std::pair(step.step, item), called_.size() - 1).first;
    }
    const std::size_t index = known->second;
    if (auto error = check_repeat(index, arguments)) return *std::move(error);
    journal_.entries[index].kind = step.step_kind;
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

Result<void> StepRun::note_start(std::size_t index) {
    if (closed_ || (!journal_.complete && kept_until_ && Clock::now() >= *kept_until_))
        return Error(ErrorKind::unavailable,
                     "the step did not start, because the time of its request's attempt is over");
    if (write_error_) return *write_error_;
    if (auto error = check_attempt()) return *std::move(error);
    Entry& entry = journal_.entries[index];
    // An unknown step has been settled as not executed. Under earlier rules, the request may have gone on without it.
    if (auto error = journal_.complete ? check_skipped_steps(&entry) : std::nullopt) return *std::move(error);
    // A notice of a delay must not keep the failed step from being tried again.
    const bool commits_failures = enforces() && entry.kind != StepKind::optional;
    for (std::size_t i = 0; commits_failures && i < called_.size(); ++i) {
        Entry& other = journal_.entries[i];
        const Called& called = called_[i];
        const bool failed_before = called.ending.seen == Seen::failure && called.changed_at < called_[index].changed_at;
        if (!failed_before || other.state != State::failed || !may_depend_on(entry.kind, other.kind)) continue;
        other.failure = called.ending.failure.refusal;
        other.failure.body.resize(std::min(other.failure.body.size(), max_failure_bytes));
        other.failure_types = called.ending.failure.own_types;
        other.state = State::failed_for_good;
    }
    entry.arguments = called_[index].arguments;
    entry.state = State::started;
    entry.wrote_nothing = entry.may_be_skipped = false;
    if (entry.kind != StepKind::optional) journal_.last_exception.clear();
    if (undoes_ && entry.kind != StepKind::lookup) journal_.undoing = true;
    must_write_ = must_write_ || (tracking_.write && journal_.complete);
    if (!stored_.enforced && called_.size() > max_unenforced_entries) journal_.complete = false;
    return {};
}

Result<void> StepRun::start(Id id) {
    {
        const std::lock_guard lock(mutex_);
        if (auto noted = note_start(id - 1); !noted) return noted;
    }
    return write_journal();
}

/// Parallel steps share a write.
Result<void> StepRun::write_journal() {
    const std::lock_guard one_at_a_time(writing_);
    std::unique_lock lock(mutex_);
    if (write_error_) return *write_error_;
    if (!must_write_) return {};
    Response journal = payload::journal_response(journal_);
    must_write_ = false;
    lock.unlock();
    Result<void> written = tracking_.write(std::move(journal));
    lock.lock();
    if (written) return {};
    return write_error_.emplace(std::move(written).error());
}

void StepRun::leave(Id id, Ending ending) {
    const std::lock_guard lock(mutex_);
    Entry& entry = journal_.entries.at(id - 1);
    Called& called = called_[id - 1];
    const bool had_result = entry.state == State::finished || entry.state == State::refused;
    if (ending.seen == Seen::not_started)
        entry.state = called.state_before;
    else if (ending.seen == Seen::unknown || ending.unrecorded)
        entry.state = had_result ? entry.state : State::started;
    else if (ending.seen != Seen::failure)
        entry.state = ending.seen == Seen::value ? State::finished : State::refused;
    else if (entry.state != State::failed_for_good)
        entry.state = State::failed;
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

std::optional<Error> StepRun::stop_at_unreadable_value(Id id) {
    const std::lock_guard lock(mutex_);
    if (id == 0 || id > called_.size()) return std::nullopt;
    const std::string why = missing_value_of(id - 1);
    // The request may catch the error of an optional step, and go on.
    if (journal_.entries[id - 1].kind == StepKind::optional)
        called_[id - 1].ending.value_missing = true;
    else
        journal_.stop_reason = why;
    return stopped_error(why);
}

void StepRun::interrupt() {
    const std::lock_guard lock(mutex_);
    interrupted_ = true;
}

// ---- the callback for an abandoned request

std::vector<std::pair<StepRun::Entry, StepRun::Found>> StepRun::earlier_steps() const {
    const std::lock_guard lock(mutex_);
    std::vector<std::pair<Entry, Found>> steps;
    steps.reserve(called_.size());
    for (std::size_t i = 0; i < called_.size(); ++i) steps.emplace_back(journal_.entries[i], called_[i].found);
    return steps;
}

bool StepRun::may_resume() const {
    const std::lock_guard lock(mutex_);
    return tracking_.may_resume && !journal_.undoing && !undoes_;
}

void StepRun::begin_undo() {
    const std::lock_guard lock(mutex_);
    undoes_ = true;
}

bool StepRun::has_acted() const {
    const std::lock_guard lock(mutex_);
    return acted_;
}

}  // namespace nebis::runtime
