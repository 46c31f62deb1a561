// SPDX-License-Identifier: Apache-2.0
// Plans an action from the rows of a file.
#include "admin/bulk/attributes.hpp"
#include "admin/bulk/matcher.hpp"
#include "admin/bulk/planner.hpp"
#include "admin/bulk/reconciliation.hpp"
#include "admin/sheets/cells.hpp"
#include "admin/sheets/decoding.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace nebis::bulk {
namespace {

/// An upper estimate for a finished record that a row names.
constexpr std::size_t memory_per_record = 1'500;

class FilePlan {
public:
    FilePlan(Planner& planner, Sheet sheet)
        : planner_(planner), request_(planner.request), file_(*request_.file), sheet_(std::move(sheet)) {}

    Result<void> run() {
        const auto format = AmountFormat::of(file_);
        if (!format) return format.error();
        const auto explained = Explained::parse(request_.explained);
        if (!explained) return explained.error();
        if (auto chosen = choose_outcome_column(); !chosen) return chosen;
        if (auto read = read_records(); !read) return read;
        const Matcher matcher(sheet_, columns_, planner_.candidates.records(), *format);
        if (*format != AmountFormat{} && !columns_.empty() && !matcher.compares_amounts())
            return sheet_.column_needed("the unit or sign of amounts is given, but no amounts are compared",
                                        "also match the amount, as in 'amount=COLUMN'");
        const auto header = std::ranges::find(sheet_.rows, sheet_.info.header_line, &CsvRow::line);
        if (const auto match = matcher.find(*header); !match.records.empty() || !match.doubt.empty())
            sheet_.drop_header();
        if (auto prepared = planner_.prepare_responses(&sheet_); !prepared) return prepared;
        std::optional<Statement> statement;
        std::optional<Reconciliation> reconciliation;
        if (request_.verb != Verb::purge && !columns_.empty()) {
            const auto known_outcome = [this](const CsvRow& row) {
                const auto outcome = outcome_of(row);
                return outcome ? std::optional(*outcome) : std::nullopt;
            };
            statement.emplace(sheet_, columns_.front(), matcher, *explained, known_outcome,
                              outcome_column_ || checked_column_);
            reconciliation.emplace(planner_, sheet_, columns_, *statement, *explained);
        }
        planner_.plan.rows.reserve(sheet_.rows.size());
        for (const CsvRow& row : sheet_.rows) {
            Matcher::Match match = matcher.find(row);
            if (reconciliation) reconciliation->add(row, match);
            if (auto added = add_row(row, std::move(match)); !added) return added;
        }
        // A pending payment may be the repeat of a voided one.
        for (const auto& [view, line] : skipped_)
            if (!planner_.settles_as_happened(*view)) planner_.dispute(*view, line);
        if (auto checked = check_status_columns(); !checked) return checked;
        describe();
        if (!reconciliation) return {};
        auto reconciled = reconciliation->finish();
        drop_rows_with_mentions();
        return reconciled;
    }

private:
    Result<void> choose_outcome_column() {
        if (request_.verb != Verb::settle) return {};
        if (request_.outcome) {
            if (const auto column = sheet_.column("outcome")) checked_column_ = *column;
            return {};
        }
        if (file_.outcome_column.empty() && !sheet_.has_title("outcome"))
            return sheet_.column_needed("an outcome is required", "give one for all rows, or name the outcome column");
        const auto column = sheet_.column(file_.outcome_column.empty() ? "outcome" : file_.outcome_column);
        if (!column) return column.error();
        outcome_column_ = *column;
        for (const auto& [value, outcome] : file_.outcomes)
            if (meanings_.emplace(folded_name(value), outcome).first->second != outcome)
                return bad_input("the value " + in_quotes(value) + " is given two outcomes");
        return {};
    }

    /// A test for records that some cell may name. It keeps a scan of a large table small.
    Candidates::Keep mentioned() const {
        const auto hash = [](std::string_view text) { return std::hash<std::string>()(loose_form(text)); };
        std::vector<std::size_t> cells;
        cells.reserve(max_csv_cells - sheet_.others.budget_left.cells);
        for (const CsvRow& row : sheet_.rows) std::ranges::transform(row.cells, std::back_inserter(cells), hash);
        std::ranges::sort(cells);
        std::vector<std::string> matched;
        matched.reserve(file_.match.size());
        for (const std::string& text : file_.match) matched.push_back(folded_name(MatchRule(text).what));
        return [hash, matched = std::move(matched), cells = std::move(cells)](const RecordView& view) {
            const auto has = [&](std::string_view value) {
                return !value.empty() && std::ranges::binary_search(cells, hash(value));
            };
            for (const std::string& what : matched) {
                const auto field =
                    std::ranges::find_if(view.fields, [&](const Header& one) { return folded_name(one.name) == what; });
                const std::string_view value = field == view.fields.end() ? attribute_of(view, what) : field->value;
                if (!is_amount(value) || &what == &matched.back()) return has(value);
            }
            return has(view.id) || has(view.key) || std::ranges::any_of(view.fields, has, &Header::value);
        };
    }

    /// `settle` and `ask` also need finished records: a row may be about one of those, and not about an open record
    /// with the same value.
    Result<void> read_records() {
        Candidates& candidates = planner_.candidates;
        Result<void> fits;
        const Candidates::Keep keep = [&, is_mentioned = mentioned()](const RecordView& view) {
            if (!fits || !is_mentioned(view)) return false;
            fits = sheet_.others.budget_left.take_memory(memory_per_record);
            return fits.has_value();
        };
        const bool purging = request_.verb == Verb::purge;
        RecordFilter filter = planner_.filter();
        auto complete = candidates.scan(filter, purging ? keep : nullptr);
        if (complete && planner_.errors.replaces_unknown()) {
            filter.response_status.clear();
            filter.statuses = {RecordStatus::processing, RecordStatus::unknown};
            complete = candidates.scan(filter, keep);
        }
        if (complete && !purging) {
            const std::size_t open = candidates.seen();
            complete = candidates.scan_finished(filter, [&](const RecordView& view) {
                if (request_.verb == Verb::settle && !planner_.errors.replaces_unknown() && view.has_server_error())
                    ++planner_.unselected_errors;
                return keep(view);
            });
            if (complete && !*complete)
                planner_.plan.warnings.push_back(
                    "the rows were compared with all open records, but only with the newest " +
                    std::to_string(candidates.seen() - open) +
                    " finished ones; filter by operation and time to cover the incident");
        }
        if (!complete) return std::move(complete).error();
        if (!fits) return fits;
        auto columns = choose_columns(sheet_, file_.match, candidates.records(), candidates.fields());
        if (!columns && candidates.seen() == 0) {  // no column can match
            planner_.plan.warnings.emplace_back("there are no records to match the file with");
            return {};
        }
        if (!columns) return std::move(columns).error();
        columns_ = *std::move(columns);
        return {};
    }

    Result<Outcome> outcome_of(const CsvRow& row) const {
        if (checked_column_)
            if (const auto own = parse_outcome(row.cell(*checked_column_)); own && *own != request_.outcome)
                return bad_input("the row says " + in_quotes(to_string(*own)), "give no outcome for all rows");
        if (!outcome_column_) return request_.outcome.value_or(Outcome::happened);
        const std::string_view cell = bare_cell(row.cell(*outcome_column_));
        if (const auto meaning = meanings_.find(folded_name(cell)); meaning != meanings_.end()) return meaning->second;
        if (auto named = parse_outcome(cell)) return named;
        return bad_input(cell.empty() ? "the outcome is empty" : "the meaning of " + in_quotes(cell) + " is not known",
                         "map it to happened, refused, did-not-happen or skip");
    }

    /// Removes the records that the row cannot be about. If all are finished, one stands for them.
    void narrow(std::vector<const RecordView*>& records, Outcome outcome) const {
        if (request_.verb == Verb::purge) return;
        const auto finished = [](const RecordView* view) { return has_known_outcome(*view); };
        const auto failed = [](const RecordView* view) {
            const RecordStatus status = view->record.status;
            return has_known_outcome(*view) && (status == RecordStatus::fail || status == RecordStatus::rejected);
        };
        // A payment belongs to a stored error only if no other record accounts for it.
        const auto is_error = [&](const RecordView* view) { return planner_.errors.may_settle(*view, outcome); };
        if (std::ranges::all_of(records, finished) && std::ranges::any_of(records, is_error)) {
            std::erase_if(records, [&](const RecordView* view) {
                return failed(view) || view->response_status.value_or(0) / 100 == 4;
            });
            if (std::ranges::all_of(records, is_error)) return;
            std::erase_if(records, is_error);
        }
        if (std::ranges::all_of(records, finished))
            records = {outcome == Outcome::happened ? std::ranges::min(records, {}, failed)
                                                    : std::ranges::max(records, {}, failed)};
        else if (request_.verb == Verb::ask)
            std::erase_if(records, finished);
        else if (outcome == Outcome::happened)
            std::erase_if(records, failed);
    }

    static std::string describe_several(const std::vector<const RecordView*>& records) {
        std::string text = "several records match:";
        for (const RecordView* view : std::span(records).first(std::min<std::size_t>(records.size(), 3)))
            text += " " + view->id + " (" + view->record.operation + ", " +
                    folded_name(nebis::to_string(view->record.status)) + ")";
        return text + "; filter by operation, match a second column, or use the id";
    }

    /// For a row without a value of its own, such as a closing line.
    static std::string text_of(const CsvRow& row) {
        std::string text;
        for (const std::string& cell : row.cells)
            if (!bare_cell(cell).empty() && text.size() < 200)
                text.append(text.empty() ? "" : " ").append(bare_cell(cell));
        return text;
    }

    /// A row that mentions a record is reported as that problem, and not also as a row without a record.
    void drop_rows_with_mentions() {
        std::set<std::size_t> lines;
        for (const Row& row : planner_.plan.rows)
            if (row.code == "mentioned") lines.insert(row.line);
        std::erase_if(planner_.plan.rows,
                      [&](const Row& row) { return row.state == Row::State::unmatched && lines.contains(row.line); });
    }

    bool may_change(const std::vector<const RecordView*>& records) const {
        return request_.verb == Verb::purge || std::ranges::any_of(records, [](const RecordView* view) {
                   return !has_known_outcome(*view) || view->has_server_error();
               });
    }

    Result<void> add_row(const CsvRow& cells, Matcher::Match match) {
        if (cells.line <= sheet_.info.header_line && match.records.empty()) return {};
        Row row{.line = cells.line,
                .value = std::string(bare_cell(cells.cell(columns_.empty() ? 0 : columns_.front().column)))};
        const auto report = [&](Row::State state, const char* code, std::string message) {
            if (match.records.size() == 1) row.record_id = match.records.front()->id;
            const Row& added = planner_.plan.rows.emplace_back(with_state(row, state, code, std::move(message)));
            for (const RecordView* view : match.records) {
                if (state == Row::State::problem) planner_.dispute(*view, row.line);
                planner_.doubt(*view, added);
            }
            return Result<void>();
        };
        if (row.value.empty()) row.value = text_of(cells);
        // A short row that names no record is a footer. A long one may have the value in another column.
        if (std::string flaw = sheet_.irregularity(cells);
            !flaw.empty() && (!match.records.empty() || cells.cells.size() >= sheet_.usual_cells))
            return report(Row::State::problem, "bad-row", std::move(flaw));
        if (!match.doubt.empty()) return report(Row::State::problem, match.code, match.doubt);
        if (match.records.empty()) return report(Row::State::unmatched, "no-record", "no record matches");
        if (cells.is_hidden && may_change(match.records))
            return report(Row::State::problem, "bad-row", "the row is hidden in the workbook; show it, or delete it");
        const auto outcome = outcome_of(cells);
        if (!outcome && std::ranges::all_of(match.records, [](auto* view) { return has_known_outcome(*view); }))
            return report(Row::State::unchanged, "already-done", "the record is finished already");
        if (!outcome) return report(Row::State::problem, "bad-outcome", outcome.error().text());
        if (*outcome == Outcome::skip) {
            for (const RecordView* view : match.records) skipped_.emplace_back(view, row.line);
            return report(Row::State::unchanged, "skipped", "its outcome is 'skip'");
        }
        narrow(match.records, *outcome);
        if (match.records.size() > 1) return report(Row::State::problem, "ambiguous", describe_several(match.records));
        if (const RecordView& view = *match.records.front();
            !has_known_outcome(view) || planner_.errors.may_settle(view, *outcome))
            open_rows_.push_back(&cells);
        return planner_.consider(row, *match.records.front(), *outcome, &cells);
    }

    bool is_status_column(std::size_t column) const {
        const std::string title = folded_name(sheet_.info.columns[column]);
        constexpr std::array words{"status", "state", "outcome", "result", "状态", "结果"};
        return std::ranges::any_of(words, [&](const char* word) { return title.ends_with(word); });
    }

    /// Refuses one outcome for rows whose statuses differ. All rows count, because the only open record may be that of
    /// the only failed payment.
    Result<void> check_status_columns() const {
        if (request_.verb != Verb::settle || !request_.outcome || open_rows_.empty()) return {};
        for (std::size_t column = 0; column < sheet_.info.columns.size(); ++column) {
            if (!is_status_column(column)) continue;
            std::map<std::string, std::string_view> statuses;  // by their folded form
            const auto add = [&](const CsvRow& row) {
                const std::string_view cell = bare_cell(row.cell(column));
                // `outcome_of` compares such a word with the outcome, row by row.
                const bool is_checked = column == checked_column_ && parse_outcome(cell);
                statuses.emplace(folded_name(is_checked ? std::string_view(to_string(*request_.outcome)) : cell), cell);
            };
            for (const CsvRow* row : open_rows_) add(*row);
            for (const CsvRow& row : sheet_.rows) {
                const bool has_status = row.line > sheet_.info.header_line && !bare_cell(row.cell(column)).empty();
                if (has_status && sheet_.irregularity(row).empty()) add(row);
            }
            if (statuses.size() > 1)
                return bad_input("one outcome cannot fit all rows, because the column " +
                                     in_quotes(sheet_.name_of(column)) + " has both " +
                                     in_quotes(statuses.begin()->second) + " and " +
                                     in_quotes(statuses.rbegin()->second),
                                 "name it as the outcome column, and map each of its values to an outcome");
        }
        return {};
    }

    /// A column that repeats a few words may be a status under another title.
    void warn_of_ignored_statuses() {
        for (std::size_t column = 0; column < sheet_.info.columns.size(); ++column) {
            if (is_status_column(column)) continue;
            std::set<std::string_view> values;
            for (const CsvRow* row : open_rows_) values.insert(bare_cell(row->cell(column)));
            const auto is_word = [](std::string_view value) {
                return !value.empty() && value.find_first_of("0123456789") == std::string_view::npos;
            };
            const bool repeats_words =
                values.size() <= 5 && values.size() * 2 <= open_rows_.size() && std::ranges::all_of(values, is_word);
            if (values.size() > 1 && repeats_words)
                planner_.plan.warnings.push_back("all rows get the same outcome, although the column " +
                                                 in_quotes(sheet_.name_of(column)) + " has both " +
                                                 in_quotes(*values.begin()) + " and " + in_quotes(*values.rbegin()));
        }
    }

    void describe() {
        FileInfo& info = planner_.plan.file.emplace(sheet_.info);
        for (const MatchColumn& one : columns_) info.match.push_back(one.what + "=" + sheet_.name_of(one.column));
        info.outcome_column = outcome_column_ ? sheet_.name_of(*outcome_column_) : "";
        for (const std::string& name : sheet_.others.unread)
            planner_.plan.warnings.push_back(in_quotes(name) + " in the archive cannot be read");
        if (request_.verb == Verb::purge) return;
        if (request_.outcome) warn_of_ignored_statuses();
        for (const std::string& field : planner_.candidates.fields())
            if (sheet_.has_title(field) && std::ranges::count(columns_, field, &MatchColumn::what) == 0)
                planner_.plan.warnings.push_back("the business field " + in_quotes(field) +
                                                 " is not compared with the column of that name");
    }

    Planner& planner_;
    const Request& request_;
    const File& file_;
    Sheet sheet_;
    std::vector<MatchColumn> columns_;
    std::optional<std::size_t> outcome_column_;
    std::optional<std::size_t> checked_column_;  ///< has outcomes that must agree with the one for all rows
    std::map<std::string, Outcome> meanings_;
    std::vector<const CsvRow*> open_rows_;
    std::vector<std::pair<const RecordView*, std::size_t>> skipped_;  ///< with the line of the skipped row
};

}  // namespace

Result<void> plan_file(Planner& planner) {
    auto sheet = Sheet::read(*planner.request.file);
    if (!sheet) return std::move(sheet).error();
    return FilePlan(planner, *std::move(sheet)).run();
}

}  // namespace nebis::bulk
