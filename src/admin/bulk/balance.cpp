// SPDX-License-Identifier: Apache-2.0
#include "admin/bulk/balance.hpp"

#include "admin/sheets/cells.hpp"
#include "admin/sheets/decoding.hpp"

#include <algorithm>
#include <utility>

namespace nebis::bulk {
namespace {

constexpr std::size_t max_balance_items = 10'000, max_item_value_bytes = 200;

/// Finishing an attempt also ends its lease. A record that was written by hand may have none.
StoreMillis attempts_end(const Record& record) {
    return record.lease_expire_time > 0 ? record.lease_expire_time : record.update_time;
}

/// No record has this time, except for its first attempt. A version is at least the microseconds of its claim.
StoreMillis last_attempt_start(const Record& record) {
    if (record.attempts <= 1) return record.create_time;
    const auto claimed = static_cast<StoreMillis>(record.version / 1'000);
    return claimed >= record.create_time ? std::min(claimed, attempts_end(record)) : attempts_end(record);
}

std::string place_of(const Statement::Entry& entry) {
    return "line " + std::to_string(entry.row->line) + (entry.sheet.empty() ? "" : " of " + in_quotes(entry.sheet));
}

std::string retention_text(std::chrono::milliseconds retention) {
    const auto seconds = std::chrono::ceil<std::chrono::seconds>(retention).count();
    return seconds % 3'600 == 0 ? std::to_string(seconds / 3'600) + " h" : std::to_string(seconds) + " s";
}

void add_item(std::vector<Balance::Item>& items, std::string name, std::string_view value, std::string amount) {
    if (items.size() < max_balance_items)
        items.push_back({std::move(name), std::string(value.substr(0, max_item_value_bytes)), std::move(amount)});
}

}  // namespace

void Balancer::Tally::add(std::string_view amount) {
    ++count;
    if (!amount.empty()) sum.add(amount);
}

Balancer::Balancer(Planner& planner, Statement& statement, const Explained& explained)
    : planner_(planner), statement_(statement), explained_(explained), filter_(planner.filter()) {
    balance_.booking_delay = planner.request.booking_delay;
    const std::deque<RecordView>& records = planner.candidates.records();
    const auto is_of_first = [&](const RecordView& view) {
        return view.record.operation == records.front().record.operation;
    };
    if (!records.empty() && std::ranges::all_of(records, is_of_first))
        filter_.operation = records.front().record.operation;
    filter_.unsettled = filter_.unfinished = filter_.standing = filter_.oldest_first = false;
    if (planner.errors.replaces_unknown()) filter_.response_status.clear();
}

void Balancer::note_listed(const RecordView& view) {
    listed_ids_.insert(view.id);
    earliest_ = std::min(earliest_, view.record.create_time);
    // A finished record may have been settled long after its payment, and a running one has a lease in the future.
    latest_ = std::max(latest_,
                       view.awaits_outcome && !view.has_resolver ? attempts_end(view.record) : view.record.create_time);
}

bool Balancer::claim(const RecordView& view) {
    if (listed_ids_.contains(view.id)) return true;
    if (!statement_.claim(view)) return false;
    note_listed(view);
    return true;
}

void Balancer::add_mention(const RecordView& view, std::size_t line) {
    claim(view);
    // If its own row has paid the record, the line is another payment.
    if (!planner_.settles_as_happened(view) && statement_.claim_line(view, line)) note_listed(view);
}

StoreMillis Balancer::file_end(const Record& record) const {
    return filter_.to == 0 ? record.now : std::min(filter_.to, record.now);
}

StoreMillis Balancer::booked_by(const Record& record) const {
    return attempts_end(record) + balance_.booking_delay.count();
}

bool Balancer::must_be_listed(const RecordView& view) const {
    constexpr int first_error_status = 400;
    const bool succeeded =
        view.record.status == RecordStatus::success && view.response_status.value_or(0) < first_error_status;
    return succeeded && booked_by(view.record) <= file_end(view.record) &&
           !letters_and_digits(statement_.value_of(view)).empty() && !explained_.has_record(view.id);
}

void Balancer::read_open_records() {
    Tally listed, unlisted;
    for (const RecordView& view : planner_.candidates.records()) {
        if (has_known_outcome(view)) continue;
        const auto retention = planner_.operation(view).info.retention;
        const StoreMillis start = filter_.from != 0 ? filter_.from : view.record.create_time;
        if (start + retention.count() <= view.record.now) passed_retention_ = retention;
        const bool is_listed = claim(view);
        if (view.awaits_outcome) (is_listed ? listed : unlisted).add(statement_.amount_of(view));
    }
    balance_.unknown_listed = listed.total();
    balance_.unknown_unlisted = unlisted.total();
}

Result<void> Balancer::read_finished_records(const Mentions& mentions) {
    Tally listed, missing;
    const auto count = [&](const RecordView& view, bool is_listed) {
        std::string amount = statement_.amount_of(view);
        (is_listed ? listed : missing).add(amount);
        if (!is_listed) add_item(balance_.missing_records, view.id, statement_.value_of(view), std::move(amount));
    };
    // A payer may have put the value into a text. If there are many such records, the file is incomplete in any case.
    constexpr std::size_t max_sought = 2'000;
    std::deque<RecordView> sought;
    std::vector<std::string> values;
    const auto compare = [&](const RecordView& view) {
        const bool is_listed = claim(view);
        if (!must_be_listed(view)) return false;
        if (is_listed || sought.size() == max_sought || !is_distinctive(statement_.value_of(view)))
            count(view, is_listed);
        else
            values.push_back(letters_and_digits(statement_.value_of(sought.emplace_back(view))));
        return false;
    };
    const auto all = planner_.candidates.scan_finished(filter_, compare);
    if (!all) return all.error();
    read_all_finished_ = *all;
    if (passed_retention_ && filter_.from != 0) {
        RecordFilter archived = filter_;
        archived.archive = true;
        const auto older = planner_.candidates.scan_finished(archived, compare);
        if (!older && !admin::lacks_admin_tables(older.error())) return older.error();
        if (older && !*older) read_all_finished_ = false;
    }
    const auto found = mentions.find(values);
    for (std::size_t i = 0; i < sought.size(); ++i) {
        const auto mention = found.find(values[i]);
        const bool in_table =
            mention != found.end() && mention->second.is_word && mention->second.source->sheet.empty();
        const bool is_listed = in_table && statement_.claim_line(sought[i], mention->second.source->line);
        if (is_listed) note_listed(sought[i]);
        count(sought[i], is_listed);
    }
    balance_.succeeded_listed = listed.total();
    balance_.succeeded_missing = missing.total();
    return {};
}

Result<void> Balancer::read_other_records() {
    const auto read = planner_.candidates.scan_newest({.operation = filter_.operation}, [&](const RecordView& view) {
        claim(view);
        return false;
    });
    return read ? Result<void>() : read.error();
}

void Balancer::index_open_rows() {
    open_by_amount_.clear();
    open_of_any_size_ = first_open_ = nullptr;
    for (const Entry& entry : statement_.entries()) {
        if (entry.state != Entry::State::open) continue;
        if (!first_open_) first_open_ = &entry;
        if (!entry.amount.empty())
            for (std::string& amount : statement_.payable_amounts(entry))
                open_by_amount_.emplace(std::move(amount), &entry);
        if (!open_of_any_size_ && (entry.amount.empty() || !statement_.amounts_are_reliable()))
            open_of_any_size_ = &entry;
    }
}

const Statement::Entry* Balancer::possible_payment(const RecordView& view) const {
    const std::string amount = statement_.amount_of(view);
    if (amount.empty()) return first_open_;
    const auto same = open_by_amount_.find(amount);
    return same == open_by_amount_.end() ? open_of_any_size_ : same->second;
}

void Balancer::add_wholeness_holds(std::vector<Balance::Hold>& holds) const {
    if (statement_.cut_line() > 0)
        holds.push_back({"cut-off", 1, "the file seems to be cut off in line " + std::to_string(statement_.cut_line()),
                         "download it again; if that line is whole, mark it as explained"});
    if (const std::size_t missing = balance_.succeeded_missing.count; missing > 0)
        holds.push_back({"missing-payments", 1,
                         "the file lacks " + std::to_string(missing) + " of " +
                             std::to_string(missing + balance_.succeeded_listed.count) +
                             " payments that are known to have succeeded",
                         "export all pages and accounts; if a record does not belong in it, mark it as explained"});
    if (!read_all_finished_ && !planner_.request.complete)
        holds.push_back({"not-checked", 1, "the time range has too many finished records to check the file",
                         "take a shorter time range, or confirm that the file is complete"});
}

void Balancer::add_coverage_holds(const Record& record, std::vector<Balance::Hold>& holds) const {
    if (filter_.from == 0 || filter_.to == 0)
        holds.push_back({"no-range", 1, "the time that the file covers is not stated", "give its start and its end"});
    else if (booked_by(record) > file_end(record))
        holds.push_back(
            {"after-file", 1, "the payment may have been booked after the end of the file",
             "use a file that ends at " + format_time(needed_end_) + " or later, or state a shorter booking delay"});
    // The times of the rows say little while known payments are missing.
    if (planner_.request.complete || balance_.succeeded_missing.count > 0) return;
    const std::string unless = "; if you know that it is complete, confirm that";
    if (latest_ < last_attempt_start(record))
        holds.push_back({"no-late-row", 1, "no row is as late as the attempt, so the export may lag",
                         "export the file again after a later payment" + unless});
    else if (balance_.succeeded_listed.count == 0 && earliest_ > attempts_end(record))
        holds.push_back({"no-early-row", 1, "no row is as early as the attempt, so the file may lack a page",
                         "export the file from an earlier time" + unless});
}

std::vector<Balance::Hold> Balancer::holds_of(const RecordView& view) const {
    std::vector<Balance::Hold> holds;
    if (possible_payment(view))
        holds.push_back(
            {"unexplained-row", 1, "a row without a record may be the payment",
             std::string(statement_.compares_amounts() ? "" : "compare the amounts too, or ") +
                 (passed_retention_
                      ? "check that each such row names another order, and mark it as explained"
                      : "use a file with intact references, or check each such row and mark it as explained")});
    add_wholeness_holds(holds);
    add_coverage_holds(view.record, holds);
    return holds;
}

void Balancer::judge_unmentioned(const std::vector<const RecordView*>& unmentioned) {
    for (const RecordView* const view : unmentioned) {
        const Row row{.value = std::string(statement_.value_of(*view)), .record_id = view->id};
        const auto holds = planner_.request.free_unmentioned ? holds_of(*view) : std::vector<Balance::Hold>();
        if (holds.empty()) {
            planner_.add_unmentioned(*view, row);
            continue;
        }
        const Entry* const payment = possible_payment(*view);
        planner_.doubt(*view, as_problem(row, holds.front().code,
                                         payment ? place_of(*payment) + " may be its payment" : holds.front().message));
        for (const Balance::Hold& hold : holds) {
            const auto same = std::ranges::find(balance_.holds, hold.code, &Balance::Hold::code);
            if (same == balance_.holds.end())
                balance_.holds.push_back(hold);
            else
                ++same->records;
        }
    }
}

void Balancer::judge_unpaid_rows() {
    for (const RecordView& view : planner_.candidates.records()) {
        if (!planner_.settles_as_unpaid(view)) continue;
        const Entry* const payment = possible_payment(view);
        const bool same_size =
            payment && !payment->amount.empty() && magnitude(payment->amount) == magnitude(statement_.amount_of(view));
        if (filter_.to != 0 && view.record.attempts > 1 && booked_by(view.record) > file_end(view.record))
            planner_.withhold(view, "after-file", "a later attempt may have been booked after the end of the file");
        else if (same_size || (payment && planner_.request.free_unmentioned))
            planner_.withhold(view, "unexplained-row", place_of(*payment) + " may be its payment");
    }
}

void Balancer::count_rows() {
    std::unordered_set<std::string> sizes;  // of the records that may lack their payment; "" is any size
    for (const RecordView& view : planner_.candidates.records())
        if (view.awaits_outcome && !planner_.settles_as_happened(view)) sizes.emplace(statement_.amount_of(view));
    const bool any_size_fits = sizes.contains("") || !statement_.amounts_are_reliable();
    const auto is_sought = [&](const std::string& amount) { return sizes.contains(amount); };
    Tally matched, unpaid, explained, foreign, unexplained;
    for (const Entry& entry : statement_.entries()) {
        const bool fits =
            any_size_fits || entry.amount.empty() || std::ranges::any_of(statement_.payable_amounts(entry), is_sought);
        switch (entry.state) {
            case Entry::State::matched: matched.add(entry.amount); break;
            case Entry::State::unpaid: unpaid.add(entry.amount); break;
            case Entry::State::explained: explained.add(entry.amount); break;
            case Entry::State::open:
                if (sizes.empty() || !fits) {
                    foreign.add(entry.amount);
                    break;
                }
                unexplained.add(entry.amount);
                add_item(balance_.unexplained_rows, Explained::name_of(entry.sheet, entry.row->line),
                         statement_.value_of(entry), entry.amount);
        }
    }
    balance_.matched = matched.total();
    balance_.unpaid = unpaid.total();
    balance_.explained = explained.total();
    balance_.foreign = foreign.total();
    balance_.unexplained = unexplained.total();
}

void Balancer::add_warnings() {
    std::vector<std::string>& warnings = planner_.plan.warnings;
    if (passed_retention_ && balance_.unexplained.count > 0)
        warnings.push_back("the file starts before the retention of " + retention_text(*passed_retention_) +
                           ", so the records of its successful payments may have been cleaned up. Mark the rows that "
                           "name other orders as explained. For the future, raise the retention or keep an archive");
    if (!statement_.compares_amounts()) return;
    constexpr std::size_t max_named = 10;
    std::size_t unreadable = 0;
    std::string lines;
    for (const Entry& entry : statement_.entries())
        if (entry.amount.empty() && ++unreadable <= max_named)
            lines += (lines.empty() ? "" : ", ") + Explained::name_of(entry.sheet, entry.row->line);
    if (unreadable > max_named) lines += ", and " + std::to_string(unreadable - max_named) + " more";
    if (unreadable > 0) warnings.push_back("the sums leave out these lines, whose amounts cannot be read: " + lines);
}

Result<void> Balancer::finish(const std::vector<const RecordView*>& unmentioned, const Mentions& mentions) {
    read_open_records();
    if (auto read = read_finished_records(mentions); !read) return read;
    index_open_rows();
    const auto is_at_stake = [&](const RecordView& view) { return planner_.settles_as_unpaid(view); };
    const bool frees = !unmentioned.empty() || std::ranges::any_of(planner_.candidates.records(), is_at_stake);
    if (frees && first_open_) {
        if (auto read = read_other_records(); !read) return read;
        index_open_rows();
    }
    for (const RecordView* const view : unmentioned) needed_end_ = std::max(needed_end_, booked_by(view->record));
    judge_unmentioned(unmentioned);
    judge_unpaid_rows();
    count_rows();
    add_warnings();
    if (const auto format = statement_.better_format()) {
        balance_.suggested_unit = format->unit();
        balance_.suggested_negative = format->negative;
    }
    planner_.plan.balance = std::move(balance_);
    return {};
}

}  // namespace nebis::bulk
