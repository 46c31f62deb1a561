// SPDX-License-Identifier: Apache-2.0
#include "request_log.hpp"

#include "payload/response_format.hpp"
#include "payload/step_journal.hpp"

#include <algorithm>

namespace nebis::sim::programs {
namespace {

/// The attempts of one request. Its key serves a new request after a result or a purge.
struct Attempts {
    std::uint64_t first = 0, last = 0;
    std::uint64_t last_freed = 0;  ///< the last one that left the key free
    RecordStatus status = RecordStatus::processing;
    bool purged = false;
    bool is_declined = false;  ///< its result lets other content take the key; not known if that is sealed

    bool contains(std::uint64_t attempt) const { return first <= attempt && attempt <= last; }
    bool is_over() const { return purged || is_terminal(status); }
};

std::vector<Attempts> split_into_requests(const proof::KeyHistory& history) {
    std::vector<Attempts> requests;
    for (const proof::RowChange& change : history.rows) {
        if (!change.after) {
            if (change.by_operator) requests.back().purged = true;
            continue;
        }
        const std::uint64_t version = change.after->version;
        if (requests.empty() || (requests.back().is_over() && version != requests.back().last))
            requests.push_back({.first = version});
        requests.back().last = version;
        requests.back().status = change.after->status;
        const auto response = payload::decode_response(change.after->response);
        requests.back().is_declined = response && payload::has_mark(*response, payload::declined_header);
        if (change.after->status == RecordStatus::fail) requests.back().last_freed = version;
    }
    return requests;
}

Ledger ledger_of(const RequestLog& log, const Attempts& attempts) {
    Ledger ledger;
    for (const auto& [attempt, entry] : log.entries)
        if (attempts.contains(attempt)) ledger.push_back(entry);
    return ledger;
}

bool has_effect(const Ledger& ledger) { return std::ranges::any_of(ledger, &LedgerEntry::is_effect); }

Ending ending_of(const RequestLog& log, std::uint64_t attempt, bool success) {
    if (log.has_undos && (!success || log.declined.contains(attempt))) return Ending::open;  // see `check_standing`
    if (success) return Ending::returned;
    if (log.cancelled.contains(attempt)) return Ending::open;
    return log.undone_by.contains(attempt) ? Ending::undone : Ending::threw;
}

std::optional<std::string> answer_of(const proof::Call& call) {
    if (call.told_only) return std::nullopt;
    const std::size_t prefix = call.answer.find(answer_prefix);
    return prefix == std::string::npos ? call.answer : call.answer.substr(prefix + answer_prefix.size());
}

/// Each request has succeeded, has no standing effect, or is listed; and only then is it listed.
std::string check_standing(const RequestLog& log, const Attempts& attempts, const Ledger& ledger) {
    if (!log.has_undos || !is_terminal(attempts.status) || log.cancelled.contains(attempts.last)) return {};
    const bool failed = attempts.status == RecordStatus::rejected || log.declined.contains(attempts.last);
    for (const LedgerEntry& entry : ledger)
        if (entry.invocation.step == coupon_step && !has_returned_coupon(ledger, entry.invocation.item))
            return "the request has ended, and its coupon was tried but not returned";
    const std::vector<Invocation> remaining = balance_of(ledger).remaining;
    const bool stands = failed && !remaining.empty();
    const auto entries = std::ranges::count_if(log.listed, [&](std::uint64_t one) { return attempts.contains(one); });
    if (entries == (stands ? 1 : 0)) return {};
    return entries == 0 ? "the request failed while an effect stands, and is not listed: " + remaining.front().label()
                        : "the request is listed without need";
}

/// From the moment that a step runs, each journal of its attempt must name it. A sealed journal is not checked.
bool stays_in_journal(const RequestLog::Start& start, const proof::KeyHistory& history) {
    const auto is_step = [&](const payload::JournalEntry& one) {
        return one.name == start.name && one.item == start.item;
    };
    for (std::size_t i = start.row_changes - 1; i < history.rows.size(); ++i) {
        const auto& row = history.rows[i].after;
        if (!row || row->version != start.attempt || row->status != RecordStatus::processing) continue;
        const auto response = payload::decode_response(row->response);
        if (response && response->status == payload::sealed_status) continue;
        const auto journal = response ? payload::decode_journal(response->body) : std::nullopt;
        if (!journal || std::ranges::none_of(journal->entries, is_step)) return false;
    }
    return true;
}

std::optional<proof::Violation> check_attempts(const RequestLog& log, const proof::KeyHistory& history,
                                               const Attempts& attempts) {
    const Ledger ledger = ledger_of(log, attempts);
    const auto violation = [&](int invariant, const std::string& what) {
        return proof::Violation{invariant, history.key,
                                what + "\n  program: " + describe(log.program) + "\n  ledger: " + describe(ledger)};
    };
    if (has_effect(ledger_of(log, {attempts.first, attempts.last_freed})))
        return violation(9, "the key was freed after an effect");
    if (!is_possible_run(log.program, ledger, Ending::open))
        return violation(1, "no uninterrupted run has these effects");
    const Ending recorded = ending_of(log, attempts.last, attempts.status == RecordStatus::success);
    if (is_terminal(attempts.status) && !is_possible_run(log.program, ledger, recorded))
        return violation(2,
                         "no uninterrupted run with these effects ends as " + std::string(to_string(attempts.status)));
    for (const proof::Call& call : history.calls) {
        const bool success = call.said == proof::Said::success;
        if (!attempts.contains(call.version) || (!success && call.said != proof::Said::rejected)) continue;
        if (!is_possible_run(log.program, ledger, ending_of(log, call.version, success), answer_of(call)))
            return violation(2, "no uninterrupted run with these effects answers '" + call.answer + "'" +
                                    (call.recorded ? "" : ", which was not recorded"));
    }
    const auto bookings = std::ranges::count_if(log.booked, [&](std::uint64_t one) { return attempts.contains(one); });
    if (log.has_rows && bookings != (attempts.status == RecordStatus::success ? 1 : 0))
        return violation(2, "the request is " + std::string(to_string(attempts.status)) + ", and was booked " +
                                std::to_string(bookings) + " times");
    if (attempts.is_declined && (has_effect(ledger) || bookings > 0))
        return violation(9, "other content may take the key after an effect");
    if (const std::string wrong = check_standing(log, attempts, ledger); !wrong.empty()) return violation(10, wrong);
    if (!attempts.is_over() && has_effect(ledger)) return violation(10, "the request never ended");
    return std::nullopt;
}

}  // namespace

bool may_need_operator(const RequestLog& log, const proof::KeyHistory& history, bool has_unknown_step) {
    const Attempts attempts = split_into_requests(history).back();
    const Ledger ledger = ledger_of(log, attempts);
    const bool owes_coupon = std::ranges::any_of(log.coupons, [&](const auto& asked) {
        return attempts.contains(asked.first) && !has_returned_coupon(ledger, asked.second);
    });
    const bool undo_went_wrong = std::ranges::any_of(ledger, [&](const LedgerEntry& entry) {
        return is_declared_undo(entry.invocation.step) && entry.exit == Exit::refused;
    });
    return log.has_undos && log.ran_at_rest && (undo_went_wrong || log.may_differ) &&
           (has_unknown_step || owes_coupon || !balance_of(ledger).remaining.empty());
}

bool keeps_throwing(const RequestLog& log, const proof::KeyHistory& history) {
    return !log.has_undos && split_into_requests(history).back().contains(log.threw_at_rest);
}

std::optional<proof::Violation> check_request(const RequestLog& log, const proof::KeyHistory& history) {
    for (const RequestLog::Start& start : log.starts)
        if (!stays_in_journal(start, history))
            return proof::Violation{9, history.key, "the journal lacks the step " + start.name + ", which has run"};
    for (const Attempts& attempts : split_into_requests(history))
        if (auto violation = check_attempts(log, history, attempts)) return violation;
    return std::nullopt;
}

}  // namespace nebis::sim::programs
