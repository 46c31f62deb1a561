// SPDX-License-Identifier: Apache-2.0
#include "admin/bulk/reconciliation.hpp"

#include "admin/bulk/attributes.hpp"
#include "admin/sheets/cells.hpp"
#include "admin/sheets/decoding.hpp"
#include "base/ascii.hpp"

#include <algorithm>
#include <iterator>
#include <set>
#include <span>

namespace nebis::bulk {
namespace {

/// Payers leave out the prefix of "SO-1002". Empty if the value has another form, or too few digits.
std::string number_part(std::string_view value) {
    const std::string folded = letters_and_digits(value);
    const std::string digits = folded.substr(std::min(folded.size(), folded.find_first_of("0123456789")));
    return digits.size() >= 4 && std::ranges::all_of(digits, base::is_digit) ? digits : std::string();
}

}  // namespace

Reconciliation::Reconciliation(Planner& planner, const Sheet& sheet, const std::vector<MatchColumn>& matched,
                               Statement& statement, const Explained& explained)
    : planner_(planner),
      sheet_(sheet),
      identifying_(matched.front()),
      statement_(statement),
      balancer_(planner, statement, explained) {
    anywhere_.reserve(max_file_bytes - sheet.others.budget_left.bytes);
    std::size_t reference_bytes = 0;
    for (const CsvRow& row : sheet.rows) reference_bytes += row.cell(identifying_.column).size();
    references_.reserve(reference_bytes);
    // Short order numbers and amounts in cents look alike.
    const std::deque<RecordView>& records = planner.candidates.records();
    if (identity_of(identifying_.what, records) != Identity::unclear) return;
    for (const MatchColumn& one : std::span(matched).subspan(1))
        if (identity_of(one.what, records) == Identity::unclear) alternatives_.push_back(one.what);
}

void Reconciliation::add(const CsvRow& row, const Matcher::Match& match) {
    const std::string_view cell = bare_cell(row.cell(identifying_.column));
    Mentions::Source source{.line = row.line, .damaged = !sheet_.irregularity(row).empty()};
    named_.insert(match.records.begin(), match.records.end());
    if (match.records.empty()) {
        references_.add({row.line, {std::string(cell)}}, {.line = row.line});
    } else {
        source.own_value = letters_and_digits(cell);
        listed_.emplace(source.own_value, row.line);
    }
    statement_.add(row, match);
    anywhere_.add(row, std::move(source));
}

std::vector<std::string> Reconciliation::values_of(const RecordView& view) const {
    std::vector<std::string> values{std::string(attribute_of(view, identifying_.what))};
    if (named_.contains(&view)) return values;  // its own row may have the others
    if (std::string number = as_spreadsheet_number(values.front()); number != values.front())
        values.push_back(std::move(number));
    for (const std::string& what : alternatives_) values.emplace_back(attribute_of(view, what));
    for (const std::string& what : other_attributes_)
        if (const std::string_view value = attribute_of(view, what); is_distinctive(value)) values.emplace_back(value);
    return values;
}

std::optional<Reconciliation::Finding> Reconciliation::best_finding(const RecordView& view, const Found& found) const {
    const std::vector<std::string> values = values_of(view);
    const std::string own = letters_and_digits(values.front());
    std::optional<Finding> best;
    const auto consider = [&](const auto& mentions, const std::string& value, bool may_be_clear) {
        const auto mention = mentions.find(letters_and_digits(value));
        if (mention == mentions.end()) return;
        const bool is_clear = may_be_clear && mention->second.is_word;
        if (!best || (is_clear && !best->is_clear)) best = {*mention->second.source, value, is_clear};
    };
    consider(found.in_references, values.front(), true);
    for (const std::string& value : values)
        consider(found.anywhere, value, &value == &values.front() && is_distinctive(value));
    consider(found.in_references, number_part(values.front()), false);
    if (best) return best;
    if (const auto listed = listed_.find(own); listed != listed_.end())
        return Finding{.source = {.line = listed->second}, .value = values.front(), .is_own_row = true};
    return std::nullopt;
}

void Reconciliation::report(const RecordView& view, const Finding& finding) {
    const Mentions::Source& source = finding.source;
    const std::string place =
        source.sheet.empty() ? "this line" : "line " + std::to_string(source.line) + " of " + in_quotes(source.sheet);
    const Row row = as_problem({.line = source.sheet.empty() ? source.line : 0,
                                .value = std::string(attribute_of(view, identifying_.what)),
                                .record_id = view.id},
                               "mentioned",
                               place + (finding.is_clear ? " mentions " : " may be about ") + in_quotes(finding.value) +
                                   "; read it, and settle the record by its id");
    planner_.doubt(view, row);
    if (finding.is_clear && source.sheet.empty()) balancer_.add_mention(view, source.line);
    // Another line does not change what a row says has happened. It may show that a voided payment was repeated.
    if (finding.is_own_row || planner_.settles_as_happened(view)) return;
    if (finding.is_clear || planner_.request.verb == Verb::settle) planner_.dispute(view, source.line);
    if (finding.is_clear) planner_.plan.rows.push_back(row);
}

Result<void> Reconciliation::check_freeing() const {
    if (!sheet_.others.unread.empty())
        return bad_input(
            in_quotes(sheet_.others.unread.front()) + " in the archive cannot be read, and may mention records",
            "unpack the archive, and use only the file with the rows");
    std::set<std::string_view> operations;
    for (const RecordView& view : planner_.candidates.records()) operations.insert(view.record.operation);
    if (operations.size() > 1)
        return bad_input("the file cannot be complete for both " + in_quotes(*operations.begin()) + " and " +
                             in_quotes(*operations.rbegin()),
                         "filter by the operation that it covers");
    return {};
}

Result<void> Reconciliation::finish() {
    const std::deque<RecordView>& records = planner_.candidates.records();
    other_attributes_ = {"id", "key", "request-id"};
    for (const std::string& field : planner_.candidates.fields())
        if (identity_of(field, records) == Identity::distinctive) other_attributes_.push_back(field);
    for (const Table& table : sheet_.others.all)
        for (const CsvRow& row : table.rows) anywhere_.add(row, {table.name, row.line});

    statement_.add_continuations();

    std::vector<std::string> values, references;
    for (const RecordView& view : records) {
        if (!view.awaits_outcome) continue;
        const std::vector<std::string> own = values_of(view);
        std::ranges::transform(own, std::back_inserter(values), letters_and_digits);
        references.insert(references.end(), {letters_and_digits(own.front()), number_part(own.front())});
    }
    const Found found{anywhere_.find(values), references_.find(references)};

    std::vector<const RecordView*> unmentioned;
    for (const RecordView& view : records) {
        if (!view.awaits_outcome) continue;
        const Row row{.value = std::string(attribute_of(view, identifying_.what)), .record_id = view.id};
        const auto finding = best_finding(view, found);
        if (!named_.contains(&view) && !(finding && finding->is_clear)) ++planner_.plan.not_in_file;
        if (letters_and_digits(row.value).empty()) {
            planner_.doubt(view, as_problem({.value = view.key, .record_id = view.id}, "no-value",
                                            "the record has no " + identifying_.what + " to look for"));
        } else if (finding) {
            report(view, *finding);
        } else if (!named_.contains(&view)) {
            unmentioned.push_back(&view);
        }
    }
    if (planner_.request.free_unmentioned && !unmentioned.empty())
        if (auto checked = check_freeing(); !checked) return checked;
    if (planner_.request.verb == Verb::settle) return balancer_.finish(unmentioned, anywhere_);
    for (const RecordView* const view : unmentioned)
        planner_.add_unmentioned(*view, {.value = std::string(statement_.value_of(*view)), .record_id = view->id});
    return {};
}

}  // namespace nebis::bulk
