// SPDX-License-Identifier: Apache-2.0
#include "parked/review.hpp"

#include "nebis/messaging_source.hpp"

#include <set>

namespace nebis::messaging {
namespace {

class ParkedReview {
public:
    ParkedReview(Consumer::State& consumer, const admin::ParkedIndex& index, const ReviewHooks& hooks)
        : consumer_(consumer), processor_(consumer.processor), index_(index), hooks_(hooks) {}

    Result<void> run() {
        auto requests = index_.requests();
        if (!requests) return std::move(requests).error();
        requests_ = *std::move(requests);
        auto entries = index_.entries();
        if (!entries) return std::move(entries).error();
        entries_ = *std::move(entries);

        auto reviewed = review_at_broker(consumer_, [this](const Message& message) { return visit(message); });
        end_removal(reviewed.has_value());
        const bool complete = reviewed && status_ && !hooks_.stopping();
        if (complete) end_unseen();
        auto written = index_.write(changes_);
        if (!reviewed) return reviewed;
        if (!status_) return status_;
        return written && complete ? index_.set_reviewed() : written;
    }

private:
    using Clock = std::chrono::steady_clock;

    /// One message that is being worked on.
    struct Job {
        std::string name;
        admin::ParkedEntry entry;
        std::optional<admin::ParkedRequest> request = {};
    };

    /// Consumers may share a dead-letter queue.
    bool is_own(const Message& message) const {
        const auto agrees = [&](std::string_view header, const std::string& own) {
            return message.header(header).empty() || message.header(header) == own;
        };
        return agrees(operation_header, processor_.operation().name()) && agrees(group_header, processor_.group());
    }

    std::string trace_id_of(const Message& message) const {
        return consumer_.find_trace_id ? consumer_.find_trace_id(message) : find_trace_id(processor_, message);
    }

    bool visit(const Message& message) {
        end_removal(true);
        if (status_ && Clock::now() >= next_write_) {
            status_ = index_.write(changes_);
            if (status_) status_ = hooks_.keep_alive();
            next_write_ = Clock::now() + std::chrono::seconds(1);
        }
        if (!status_ || hooks_.stopping() || !is_own(message)) return false;
        const std::string name = admin::parked_name(entry_of(index_, message).message);
        // A review that was interrupted may have left a second copy.
        if (removed_.contains(name)) return true;
        if (kept_.contains(name)) return false;

        auto known = entries_.extract(name);
        const bool listed = known && known.mapped().message.last_result != "not-found";
        Job job = start(name, listed ? known.mapped() : entry_of(index_, message, trace_id_of(message)));
        job.entry.message.virtual_host = index_.queue().virtual_host;
        if (!listed && index_.has_own_names()) changes_.entries[index_.shared_name(job.entry.message)].reset();
        const bool remove = job.request ? carry_out(job, message) : take_up(job, message);
        if (removed_.size() + kept_.size() < max_listed_parked) (remove ? removed_ : kept_).insert(name);
        if (remove)
            removing_ = std::move(job);
        else
            finish(std::move(job), false);
        return remove;
    }

    Job start(const std::string& name, admin::ParkedEntry entry) {
        Job job{name, std::move(entry)};
        if (auto request = requests_.extract(name)) {
            job.request = std::move(request.mapped());
            changes_.taken_requests.push_back(name);
        }
        return job;
    }

    bool carry_out(Job& job, const Message& message) {
        if (job.request->action == ParkedAction::discard) return true;
        return resend(job, {.message = &message, .forced = job.request->action == ParkedAction::force_resend});
    }

    bool take_up(Job& job, const Message& message) {
        const auto settled = index_.settled_status(job.entry);
        if (!settled) status_ = settled.error();
        if (!settled || !*settled) return false;
        if (resend(job, {.message = &message})) return true;
        const std::string& result = job.entry.message.last_result;
        return is_terminal(**settled) && (result == "rejected" || result == "expired");
    }

    void postpone(admin::ParkedEntry& entry) const {
        const RetryRules delays{.min_delay = consumer_.settings.retry.min_delay, .max_delay = std::chrono::hours(1)};
        entry.next_try = unix_millis() + delays.delay(entry.tries++).count();
    }

    bool resend(Job& job, const Try& attempt) {
        admin::ParkedEntry& entry = job.entry;
        // The try is stored first, so that a message which crashes the process is not tried again at once.
        postpone(entry);
        changes_.entries[job.name] = entry;
        status_ = index_.write(changes_);
        const Decision decision = status_ ? hooks_.process(attempt) : Decision{.reason = "unavailable"};
        if (decision.action == Action::acknowledge) return true;
        entry.message.last_result = decision.reason;
        if (!decision.detail.empty()) entry.message.detail = decision.detail;
        // The record is final now, but it may be about another message, or no operator has settled it.
        if (decision.reason == "rejected" || decision.reason == "mismatch" || decision.reason == "maybe-duplicate")
            entry.trace_id.clear();
        return false;
    }

    /// The broker removes a message after `visit` has returned, so the result is known only at the next step.
    void end_removal(bool removed) {
        if (!removing_) return;
        if (!removed) removing_->entry.message.last_result = "broker-error";
        finish(*std::exchange(removing_, std::nullopt), removed);
    }

    void finish(Job job, bool removed) {
        if (job.request) {
            job.entry.answered = job.request->id;
            AuditEntry& audit = changes_.audits.emplace_back(std::move(job.request->audit));
            audit.result = removed ? "done" : "failed";
            if (!removed) audit.detail += "; " + job.entry.message.last_result;
        }
        auto& change = changes_.entries[job.name];
        change.reset();
        if (!removed) change = std::move(job.entry);
    }

    /// Another reader may be hiding a message, so one review does not prove that it is gone.
    void end_unseen() {
        constexpr std::uint32_t misses_before_answer = 3;
        // RocketMQ hides the messages of a review that crashed for five minutes.
        constexpr std::chrono::milliseconds longest_hiding = std::chrono::minutes(6);
        const StoreMillis now = unix_millis();
        for (auto& [name, entry] : entries_) {
            if (std::exchange(entry.message.last_result, "not-found") != "not-found") {
                entry.missing_since = now;
                entry.tries = 0;
            }
            postpone(entry);
            const bool stays_queued = entry.tries < misses_before_answer && requests_.erase(name) > 0;
            const bool gone = !stays_queued && now - entry.missing_since > longest_hiding.count();
            Job job = start(name, std::move(entry));
            const bool resent = job.request && job.request->action != ParkedAction::discard;
            finish(std::move(job), gone && !resent);
        }
        for (auto& [name, request] : requests_) {
            changes_.taken_requests.push_back(name);
            changes_.audits.emplace_back(std::move(request.audit)).result = "stale";
        }
    }

    Consumer::State& consumer_;
    const Processor& processor_;
    const admin::ParkedIndex& index_;
    const ReviewHooks& hooks_;
    std::map<std::string, admin::ParkedEntry> entries_;     ///< of the messages not seen yet
    std::map<std::string, admin::ParkedRequest> requests_;  ///< likewise
    std::set<std::string> removed_, kept_;
    std::optional<Job> removing_;
    admin::ParkedIndex::Changes changes_;
    Clock::time_point next_write_ = Clock::now() + std::chrono::seconds(1);
    Result<void> status_;  ///< after an error of the store, the remaining messages are left as they are
};

}  // namespace

Result<void> review_at_broker(Consumer::State& consumer, const std::function<bool(const Message&)>& remove) {
    // The wait is limited, because the running review may itself wait for the handler that calls this.
    const std::unique_lock turn(consumer.reviewing, std::chrono::system_clock::now() + consumer.settings.timeout);
    return consumer.make_source()->review_parked(remove);
}

Result<void> review_and_act(Consumer::State& consumer, const admin::ParkedIndex& index, const ReviewHooks& hooks) {
    return ParkedReview(consumer, index, hooks).run();
}

}  // namespace nebis::messaging
