// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/admin.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// Settles, purges or asks about many records. `plan` is the dry run, and `apply` performs exactly that plan:
///
///     auto plan = bulk::plan(admin, {.file = bulk::File{.bytes = csv}, .outcome = bulk::Outcome::happened});
///     // Show plan->count and plan->rows, and let the operator confirm.
///     auto summary = bulk::apply(admin, *plan, {.actor = "ops", .source = "cli", .reason = "bank statement"});
///
/// **Threads**: safe. **Time**: both block until they are done or stopped, which can take minutes.
namespace nebis::bulk {

inline constexpr std::size_t max_records = 100'000;                   ///< in one plan
inline constexpr std::size_t max_file_bytes = std::size_t{32} << 20;  ///< also of its text after unpacking
/// A bank books a payment a little after it was sent.
inline constexpr std::chrono::milliseconds default_booking_delay = std::chrono::minutes(1);

enum class Verb : std::uint8_t { settle, purge, ask };
/// `skip` is only for `File::outcomes`, and ignores the row.
enum class Outcome : std::uint8_t { happened, refused, did_not_happen, skip };

/// A record that the operator picked. It is left alone if it no longer has the given version and status.
struct Selected {
    std::string id;
    std::optional<std::uint64_t> version = {};
    std::optional<RecordStatus> status = {};
};

/// A file whose rows name records: CSV or an .xlsx workbook, also inside a .zip or .gz file. A column is given by its
/// title in any case, or by its number from 1.
struct File {
    std::string bytes;  ///< as saved, not decoded
    /// "WHAT" or "WHAT=COLUMN", such as "order=Reference". WHAT is a business field, or id, key, caller, tenant,
    /// operation, path or request-id. A record must match all; amounts are compared as numbers. Empty: the one column
    /// whose values identify records.
    std::vector<std::string> match = {};
    std::string outcome_column = {};  ///< the default is "outcome", unless `Request::outcome` is set
    /// What that column's values mean, such as {"PAID", happened}. The outcomes' own names need no entry.
    std::vector<std::pair<std::string, Outcome>> outcomes = {};
    std::string encoding = {};  ///< an iconv name; empty: UTF-8, UTF-16, GB18030 or Windows-1252 is detected
    char delimiter = 0;         ///< 0: detected
    /// The name of a workbook's sheet or of a file in an archive. Empty: the largest that has the named columns.
    std::string sheet = {};
    /// What 1 in a record's amount is in the file, as a power of ten: "0.01" if the records have cents. Empty: "1".
    std::string amount_unit = {};
    bool negative_amounts = false;  ///< the file writes a payment as "-12.50" or "12.50 DR"
    /// A file that would need more memory than this is refused with the code "too-large". 0: only the limits apply.
    std::size_t max_memory_bytes = 0;
};

/// The arguments of `settled_response`. In each text, `{{NAME}}` stands for the row's cell in that column, or else for
/// a WHAT of the record (see `File::match`); `{{record.NAME}}` is always the latter. Values are escaped in a JSON, XML
/// or form body. A body that is only `{{NAME}}` is that cell as it is.
struct ResponseTemplate {
    std::string status = {};  ///< such as "201" or "{{code}}"; empty: 200, or 422 for a refusal
    std::optional<std::string> body = {};
    std::vector<Header> headers = {};
};

/// Give a selection, a filter or a file. A file can also have a filter, which limits the records that it may match.
struct Request {
    Verb verb = Verb::settle;
    std::vector<Selected> selection = {};
    /// All matches; `cursor` and `limit` are ignored. `settle` and `ask` take UNKNOWN records, and PROCESSING ones
    /// whose lease has ended. `purge` needs a condition, and takes these two statuses only if the filter names them.
    /// If `response_status` covers a 5xx status, `settle` takes those stored server errors instead of open records.
    std::optional<RecordFilter> filter = {};
    std::optional<File> file = {};

    std::optional<Outcome> outcome = {};  ///< for `settle`: that of all records; empty: from the file's column
    ResponseTemplate response = {};       ///< for `happened`, and for `outcome = refused`
    ResponseTemplate refusal = {};        ///< for the rows that the outcome column marks as refused
    bool again = false;                   ///< also take the records that would be reported as "handled-before"
    /// For `settle` with a file: also settle the records of `Plan::unmentioned` as not having happened. The filter's
    /// time range must be the time that the file covers. `Balance::holds` says why records stay unknown instead.
    bool free_unmentioned = false;
    /// How long after the end of an attempt its payment may still be booked.
    std::chrono::milliseconds booking_delay = default_booking_delay;
    /// The operator knows that the file is complete, although its rows cannot show that. It lifts the holds
    /// "no-late-row", "no-early-row" and "not-checked", but none for which the file shows damage.
    bool complete = false;
    /// What the operator has checked: rows that are no payment of an unknown outcome, as "12", "12-15" or "Sheet!12",
    /// and the ids of successful records that do not belong in the file. See `Balance::Item::name`.
    std::vector<std::string> explained = {};
    bool rows_repaired = false;  ///< `Resolution::rows_repaired` for all records that happened
};

/// What will be or was done about one record, or one row of the file.
struct Row {
    enum class State : std::uint8_t {
        ready,      ///< `apply` will act on it
        unchanged,  ///< needs no action. Codes: "already-done", "repeated-row", "skipped"
        unmatched,  ///< no record was found. Code: "no-record"
        /// Left alone, and the operator should look. Codes: "ambiguous", "altered-value", "bad-row", "bad-outcome",
        /// "bad-response", "conflict", "mentioned", "other-amount", "stale", "still-running", "open", "no-resolver",
        /// "rows-missing", and "handled-before": it ran again after an operator freed its key, or an operator settled
        /// it and this is a purge; also the codes of `Balance::Hold`. In a summary: "stale", "undecided", "unanswered",
        /// "failed", "uncertain".
        problem,
    };
    State state = State::ready;
    std::size_t line = 0;        ///< in the file, from 1; 0 without a file
    std::string value = {};      ///< the cell that was matched, or else the record's key
    std::string record_id = {};  ///< empty unless there is exactly one record
    std::string code = {};       ///< for `ready`: "happened", "refused", "did-not-happen", "purge" or "ask"
    std::string message = {};    ///< the cause and the remedy; empty for `ready`
};

/// How a file was read.
struct FileInfo {
    std::string encoding;  ///< "XLSX" for a workbook
    char delimiter = ',';
    std::size_t header_line = 0;  ///< 0: it has no header
    std::vector<std::string> columns = {};
    std::vector<std::string> match = {};  ///< as "WHAT=COLUMN"
    std::string outcome_column = {};
    std::string sheet = {};                ///< the one that has the rows; empty for a plain CSV file
    std::vector<std::string> sheets = {};  ///< all that can be chosen
};

/// Both sides of a statement, and why it does not free some of the records that it does not mention.
struct Balance {
    struct Total {
        std::size_t count = 0;
        std::string sum = {};  ///< in the file's unit; empty if no amounts are compared, or none can be read
    };
    /// A row or a record that the other side lacks.
    struct Item {
        std::string name;  ///< for `Request::explained`
        std::string value, amount;
    };
    /// A condition for freeing that is not met. A record can have several.
    struct Hold {
        /// "unexplained-row"; "cut-off", "missing-payments" or "not-checked" if the file may not be whole; "no-range",
        /// "after-file", "no-late-row" or "no-early-row" if it may not cover the attempt.
        std::string code;
        std::size_t records = 0;
        std::string message = {}, remedy = {};
    };

    // The file's rows, without titles and totals.
    Total matched = {};      ///< they belong to a record
    Total unpaid = {};       ///< their outcome is "did-not-happen" or "refused"
    Total explained = {};    ///< by the operator
    Total foreign = {};      ///< they have no record, and cannot be the payment of an unknown outcome
    Total unexplained = {};  ///< they have no record, and may be one

    // The records of the time range.
    Total succeeded_listed = {}, succeeded_missing = {};  ///< the payments that the file must have
    Total unknown_listed = {}, unknown_unlisted = {};

    std::vector<Item> unexplained_rows = {}, missing_records = {};  ///< at most 10,000 each
    std::vector<Hold> holds = {};                                   ///< only with `Request::free_unmentioned`
    std::chrono::milliseconds booking_delay{0};
    /// Set if most amounts differ, and would be equal with this `File::amount_unit` and `File::negative_amounts`.
    std::string suggested_unit = {};
    bool suggested_negative = false;
};

struct Plan {
    Verb verb = Verb::settle;
    std::size_t count = 0;                                      ///< the `ready` rows: the number to confirm
    std::size_t happened = 0, refused = 0, did_not_happen = 0;  ///< the parts of `count`, for `settle`
    std::size_t unchanged = 0, unmatched = 0, problems = 0;     ///< the other rows
    std::size_t not_in_file = 0;  ///< for `settle` and `ask`: open records that no row names
    /// 32 hex digits, equal for plans that make the same changes. A server can plan again and compare, and so need not
    /// keep a plan while the operator reads it.
    std::string digest;
    std::optional<FileInfo> file;
    std::vector<std::string> warnings;
    std::vector<Row> rows;

    struct Example {
        Row row;
        Response response;
    };
    std::vector<Example> examples;  ///< the first response for `happened`, and the first for `refused`

    struct Steps;
    std::shared_ptr<const Steps> steps;  ///< for Nebis' own use

    // With a file, `settle` and `ask` put each unknown outcome into one group: a `ready` row, or one of these two.

    /// The file may be about these records, so they stay unknown. The code is that of the row, "mentioned", that of a
    /// `Balance::Hold`, or "no-value" if the record lacks the value that the file is matched by.
    std::vector<Row> doubtful = {};
    std::vector<Row> unmentioned = {};  ///< nothing in the file resembles these
    /// With `Request::free_unmentioned`: their number. It is not part of `count`, and needs its own confirmation.
    std::size_t to_free = 0;
    StoreMillis from = 0, to = 0;         ///< the filter's time range; 0: no limit
    std::optional<Balance> balance = {};  ///< for `settle` with a file
};

/// `count` is the plan's `count` and `to_free`, and equals `done` + `stale` + `undecided` + `failed` + `remaining`.
struct Summary {
    Verb verb = Verb::settle;
    std::size_t count = 0;
    std::size_t done = 0;
    std::size_t stale = 0;       ///< changed since the plan, and left alone
    std::size_t undecided = 0;   ///< `ask`: the resolver does not know
    std::size_t failed = 0;      ///< the rows "failed", "uncertain" and "unanswered"
    std::size_t remaining = 0;   ///< not tried, because of `stopped` or `error`; plan again to continue
    bool stopped = false;        ///< the stop token ended it early
    std::optional<Error> error;  ///< the failure that ended it
    /// Instances may replay purged or replaced responses from memory for this long. `apply` does not wait for that.
    std::chrono::milliseconds cached_for{0};
    std::vector<Row> rows;  ///< the records that were tried and are not done
};

/// For the audit log, which gets one entry for each record.
struct Author {
    std::string actor, source, reason;
};

struct Control {
    /// Called on the caller's thread after each batch. `plan` reports the records that it has read, with a total of 0.
    std::function<void(std::size_t done, std::size_t total)> progress = {};
    std::stop_token stop = {};  ///< the current batch is completed, with its audit entries
};

/// Changes nothing. **Errors**: those of `Admin`; `rejected_input` with the code "invalid", "stopped",
/// "too-large" if memory is short, or "column-needed" if the operator must choose a column; the hint lists them.
Result<Plan> plan(const Admin& admin, const Request& request, const Control& control = {});

/// Acts on each record only if it is still as the plan saw it, so applying a plan twice is harmless.
/// **Errors**: only before the first change, such as "reason-missing". A later one is in the summary.
Result<Summary> apply(const Admin& admin, const Plan& plan, const Author& author, const Control& control = {});

/// Reads a file's header without a store, so that a form can offer its columns. `match` stays empty.
Result<FileInfo> inspect(const File& file);

/// Reads "happened", "refused", "did-not-happen" or "skip". **Errors**: `rejected_input` "invalid".
Result<Outcome> parse_outcome(std::string_view name);
/// Reads "0s", "90s", "15m", "24h" or "2d". **Errors**: `rejected_input` "invalid".
Result<std::chrono::milliseconds> parse_booking_delay(std::string_view text);
std::string_view to_string(Outcome outcome) noexcept;
std::string_view to_string(Verb verb) noexcept;

// The JSON has each member above under its own name, and enumerators as text. A row is
//   {"state": "problem", "line": 7, "value": "1.23E+17", "record_id": "", "code": "altered-value", "message": "..."}
// `rows` has at most `max_rows` of each state, and "rows_truncated" says whether any were left out.

/// {"encoding", "delimiter", "header_line", "columns", "match", "outcome_column", "sheet", "sheets"}
std::string to_json(const FileInfo& file);
/// {"verb", "count", "happened", "refused", "did_not_happen", "unchanged", "unmatched", "problems", "not_in_file",
/// "digest", "file" or null, "warnings", "examples", "rows", "rows_truncated", "doubtful" and
/// "unmentioned" (each {"count", "rows"}), "to_free", "from" and "to" (a time or null), "balance" or null}. The
/// balance has "booking_delay_millis" in place of `booking_delay`. An example is {"row",
/// "status", "headers": [{"name", "value"}], "body" (its first 4 KiB), "tombstone"}.
std::string to_json(const Plan& plan, std::size_t max_rows = 1'000);
/// {"verb", "count", "done", "stale", "undecided", "failed", "remaining", "stopped", "error" (a text or null),
/// "cached_for_millis", "rows", "rows_truncated"}
std::string to_json(const Summary& summary, std::size_t max_rows = 1'000);

}  // namespace nebis::bulk
