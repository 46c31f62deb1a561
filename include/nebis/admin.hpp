// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/admin_store.hpp"
#include "nebis/analysis.hpp"
#include "nebis/engine.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// What operators do with the records of a fleet: list, find, settle and purge. `nebis records` and the dashboard use
/// it.
namespace nebis {

/// Why a record is or was UNKNOWN.
struct UnknownCause {
    /// "exception", "upstream-failure", "lost-owner", or "unrecorded" if the handler ended but left no note.
    std::string kind;
    std::string exception_type = {};
    std::string detail = {};  ///< without keys, credentials and bodies, as in the log
    std::string request_id = {};
    std::string method = {};
    std::string path = {};

    std::string summary() const;  ///< one English sentence
};

/// One call of a step.
struct StepView {
    std::string name;
    std::string item = {};
    std::string record_id = {};  ///< empty if the step has no record; its status, attempts and times are unset then
    RecordStatus status = RecordStatus::processing;
    bool awaits_outcome = false;
    std::uint32_t attempts = 0;
    StoreMillis create_time = 0, update_time = 0;

    // These are known only while the request is open.
    bool started = false;
    bool failure_is_final = false;  ///< the request has acted on its failure, so a retry gets that failure again
    std::string difference = {};    ///< "skipped" or "arguments" if the last attempt differed here from an earlier one
    bool may_have_effect = false;   ///< it has or may have happened, and is neither a lookup nor optional
};

/// How far a request with steps has got.
struct RequestProgress {
    bool unfinished = false;  ///< its last attempt has stopped without a result
    /// A retry would continue it. False after `resume_until`, or if the code no longer has one of its steps.
    bool resumable = false;
    StoreMillis resume_until = 0;
    std::vector<StepView> steps = {};  ///< only their names, except from `show` and the filter `unfinished`
    bool truncated = false;            ///< items of a loop may be missing
    std::string run = {};              ///< links the request's record to those of its steps
    bool has_time_limit = true;        ///< false: `resume_until` is the end of the year 9999
    bool stopped = false;              ///< a retry alone does not help; see `stop_reason`
    std::string stop_reason = {};
    bool has_difference = false;      ///< see `Admin::accept_difference`
    bool undoing = false;             ///< the callback for abandoned requests has started to undo it
    bool purge_changes_keys = false;  ///< after a purge its steps have new keys, so other systems see no repeat
    /// The record ids of the refused undo steps that have stopped it. `Admin::settle` may change their outcomes.
    std::vector<std::string> refused_undos = {};
};

/// The effects that were not undone when a request with steps failed. They have a record of their own, whose operation
/// is the request's with a "!". It stays open until `Admin::acknowledge` closes it.
struct StandingEffects {
    struct Effect {
        std::string step, item;
        std::string key;  ///< the step's key, which the other system may know
    };
    std::string record_id;  ///< of the request, which may have expired
    std::size_t count = 0;
    std::vector<Effect> effects = {};  ///< the first 100
};

/// The request to which a step belongs.
struct StepParent {
    std::string record_id;
    std::string item;
    std::string trace_id, run;
    /// Set by `Admin::show`: the request is unfinished, and this step was settled by hand or may have no usable value.
    bool correctable = false;
    std::string key = {};        ///< empty if the store has only its digest
    std::string operation = {};  ///< empty if no instance has announced it
    bool is_open = false;        ///< set by `Admin::show`; the step cannot be purged then
};

/// What the retries of a method get in place of a response: its return value, whose JSON is the stored body.
struct ReturnValue {
    bool is_void = false;
    std::string shape = {};  ///< such as "Transfer {number: String}"; empty if no instance has described it
    bool has_status = true;  ///< false: retries do not see the response's status and headers
    std::vector<std::string> refusal_types = {};  ///< the exceptions that a step's refusal may have; empty: any
};

/// A record as an operator sees it.
struct RecordView {
    std::string id;  ///< 16 hex digits; `key_hash` in the log
    Record record;   ///< has its bodies only if `Admin::show` returned it
    /// False if the store has only a digest of the tenant, the caller and the key; any of them may be empty then.
    bool readable = false;
    std::string tenant, caller, key;
    std::string data_source, table;
    bool archived = false;
    bool has_resolver = false;
    std::optional<UnknownCause> cause;
    std::string bodies_error;  ///< why `show` could not read the bodies, such as a missing seal key
    std::string method = {}, path = {}, request_id = {};  ///< of the request that claimed the key, if they were stored
    std::vector<Header> fields = {};                      ///< the business fields
    std::optional<int> response_status = {};              ///< of the stored response, if it has one
    /// It can be settled: it is UNKNOWN, or PROCESSING with a lease that has ended, except in `atomic` mode. It is
    /// false for a request with steps, whose steps are settled instead.
    bool awaits_outcome = false;
    std::optional<RequestProgress> progress = {};  ///< set for a request with steps
    std::optional<StepParent> parent = {};         ///< set for a step
    std::optional<StandingEffects> standing = {};
    /// How a gateway named the attempt to its service, such as the id of its `receipt`.
    std::vector<Header> forwarded = {};
    /// Set by `Admin::show`: an operator gave it its response, which `Admin::settle` can replace. False for a step.
    bool correctable = false;
    /// The method's own transaction has rolled back, or may have. See `Resolution::rows_repaired`.
    bool rows_missing = false;
    std::optional<ReturnValue> return_value = {};  ///< set if its operation is a method

    bool is_unfinished() const noexcept { return progress && progress->unfinished; }
    bool awaits_acknowledgement() const noexcept { return standing && !is_final(record.status); }
    /// It is a finished request whose retries get a 5xx response. That does not show whether the request had its
    /// effect, so it can be settled.
    bool has_server_error() const noexcept {
        return !archived && !parent && is_terminal(record.status) && response_status.value_or(0) / 100 == 5;
    }
};

struct RecordFilter {
    std::string operation = {};
    std::vector<RecordStatus> statuses = {};
    StoreMillis from = 0, to = 0;  ///< see RecordQuery
    bool oldest_first = false;
    bool archive = false;
    std::string cursor = {};  ///< `RecordPage::next` of the same filter
    std::size_t limit = 50;   ///< 1 to 1,000

    // These have no index. With one of them, a page can be short or empty although `next` is set.
    std::string caller = {};
    std::string contains = {};         ///< a part of the key, the path or a business field's value
    std::vector<Header> fields = {};   ///< business fields that must have these values, in any case
    std::string response_status = {};  ///< such as "500", "5xx" or "409,5xx"
    bool unsettled = false;            ///< only those with `awaits_outcome`; `operation` then includes its steps
    bool unfinished = false;           ///< only the requests with steps that have stopped without a result
    bool standing = false;             ///< only the records with `RecordView::awaits_acknowledgement`
};

struct RecordCount {
    std::size_t records = 0;
    bool complete = true;  ///< false: there may be more
};

struct RecordPage {
    std::vector<RecordView> records;
    std::string next;         ///< the cursor of the next page; empty at the end. It holds no key.
    std::size_t scanned = 0;  ///< the records that a search has read one by one
    bool truncated = false;   ///< a search found more records than it returns
};

/// Who acts, on what, and why.
struct Action {
    std::string record_id;
    std::uint64_t seen_version = 0;                ///< the action is stale if the record has another version
    std::optional<RecordStatus> seen_status = {};  ///< or another status; see `Admin::purge`
    std::string actor = {};
    std::string source = {};
    std::string reason = {};
    bool dry_run = false;  ///< check everything, but change nothing and write no audit entry
    /// The operator has left out this part of the response, so a correction keeps the stored one. A correction with an
    /// empty body and no status removes the response.
    bool omits_status = false, omits_body = false;
};

struct ActionResult {
    enum class Kind : std::uint8_t {
        done,
        stale,      ///< the record is not as the operator saw it; nothing changed
        undecided,  ///< `ask_again`: the resolver does not know
        queued,     ///< `ask_again`: no instance has answered yet; one may still do so within a minute
    };
    Kind kind = Kind::done;
    std::optional<RecordView> current;  ///< the record now, without bodies; empty if it is gone
    /// Other instances may replay a purged or replaced response from memory for this long.
    std::chrono::milliseconds cached_for{0};
    /// For a stale action: what the audit log says of an earlier try of the same action by the same actor.
    enum class EarlierTry : std::uint8_t { none, applied, uncertain };
    EarlierTry earlier_try = EarlierTry::none;
};

std::string_view to_string(ActionResult::EarlierTry earlier) noexcept;

struct KeyRuleChange {
    std::string stored, accepted;  ///< digests; equal if there was nothing to accept
    std::string rule;              ///< the accepted rule in words
};

/// An optional interface of an OutcomeResolver. `Admin::ask_again` calls it instead of `OutcomeResolver::resolve`.
class RecordResolver {
public:
    virtual ~RecordResolver() = default;
    virtual Resolution resolve_record(const RecordView& record, Deadline deadline) = 0;
};

/// Works on all tables that the engine's configuration names or that an instance of the fleet has announced. The audit
/// table, the search index and the summaries are in the default data source.
///
/// **Threads**: safe; a cheap handle. **Time**: every call blocks, for at most a few steps of 5 s each.
/// **Errors**: the store's; `unsupported` for a store without AdminStore; `admin_tables_missing` before the migration,
/// except from `list`, `search`, `show`, `operations` and `status`; and `rejected_input` with the code
/// "record-not-found", "reason-missing", "no-resolver", "rows-missing" or "invalid".
class Admin {
public:
    explicit Admin(Engine engine);
    /// Opens an engine that serves no request and runs no maintenance.
    /// `log` receives its JSON log lines; the default is stderr.
    static Result<Admin> open(const Configuration& configuration, const Drivers& drivers,
                              std::function<void(const std::string& line)> log = {});
    const Engine& engine() const noexcept;

    /// Lists records across all tables, by creation time.
    Result<RecordPage> list(const RecordFilter& filter) const;
    /// Counts up to 1,000 matches, for about a second at most. The filter's `cursor` and `limit` are ignored.
    Result<RecordCount> count(const RecordFilter& filter) const;
    /// Finds records by key, business field, request id, record id or the `instance` of a problem answer. The first
    /// call uses the search index and reads the open records; without a match, it also reads the newest ones. The index
    /// may lack records, so the result is complete only if `next` is empty. Pass it as `cursor` to read the next part
    /// of the tables. Records may repeat on later pages. Those that only mention the text are left out of a page that
    /// has a record of that name.
    Result<RecordPage> search(std::string_view text, std::string_view cursor = {}) const;
    /// Returns a record with its bodies. It finds what the first call of `search` finds, and what this Admin has listed
    /// or found recently.
    Result<RecordView> show(std::string_view record_id) const;
    /// Adds one page of existing records to the search index. Start with an empty cursor; `records` stays empty.
    Result<RecordPage> reindex(std::string_view cursor) const;

    /// Sets the outcome of an UNKNOWN record. `resolution.response` is what duplicates get; see `settled_response`.
    /// A refusal cannot have an HTTP status below 400. If it ends a request with steps, their effects are listed as
    /// `StandingEffects`, as they are by a purge.
    /// With the `seen_status` of a finished step, it replaces that step's value while its request is unfinished. The
    /// outcome itself can change only if an operator had settled it, or for one of `RequestProgress::refused_undos`.
    /// With the `seen_status` of a record that `has_server_error`, it replaces that error, also in the lock service.
    /// With that of a `correctable` record, it replaces the response, but not the outcome.
    Result<ActionResult> settle(const Action& action, const Resolution& resolution) const;
    /// Lets the next retry of a stopped request differ from its earlier attempts as the last one did. Further steps
    /// then run although the skipped or changed ones have finished, which can repeat an effect.
    Result<ActionResult> accept_difference(const Action& action) const;
    /// Closes a record of `StandingEffects`. The request and its answer stay as they are.
    Result<ActionResult> acknowledge(const Action& action) const;
    /// Deletes a record and its cached response, so that its key can run again. See `Engine::purge`.
    /// A record keeps its version when it finishes or is settled. So without `seen_status`, the action is stale for
    /// every finished record.
    Result<ActionResult> purge(const Action& action) const;
    /// Has the operation's resolver decide an UNKNOWN record: here if this engine has it, else on an instance that
    /// does. For an unfinished request with steps, it runs the callback for abandoned requests.
    Result<ActionResult> ask_again(const Action& action) const;
    /// Makes a changed key rule the fleet's. It is the rule of `policy` if that is given; else the one with which an
    /// instance was last refused; else the one in the configuration. `action` needs no record. If an instance
    /// was refused because its configuration hides existing records, that change is accepted instead.
    Result<KeyRuleChange> accept_key_rule(const std::string& name, const Policy* policy, const Action& action) const;
    /// The action of every correction is "correct", and its detail ends with the outcome. The entries of a request
    /// include those that have settled its steps.
    Result<std::vector<AuditEntry>> audit(const AuditQuery& query) const;

    /// Returns the fleet's figures for the last `range`, of one operation or of all.
    Result<Stats> stats(std::chrono::milliseconds range, std::string_view operation = {}) const;
    Result<std::vector<OperationInfo>> operations() const;
    /// Probes the stores and counts the open records. An unavailable store is reported, and is no error.
    FleetStatus status() const;

    struct State;
    State& state() const noexcept { return *state_; }  ///< for Nebis' own use

private:
    std::shared_ptr<State> state_;
};

/// Builds the response for a record that is settled as happened or refused. Without a status and a body, duplicates
/// learn only that the request is done. The default status is 200, and the default content type is guessed.
/// **Errors**: `rejected_input` "invalid" for a bad status, a bad header, or a body that the status cannot have.
Result<Response> settled_response(std::optional<int> status, std::optional<std::string> body,
                                  std::vector<Header> headers = {});

/// Returns the header that gives a settled refusal an exception type, such as "com.shop.CardRefused".
/// **Errors**: `rejected_input` "invalid".
Result<Header> exception_type_header(std::string_view type);

/// Reads a status name in any case. **Errors**: `rejected_input` "invalid", with the names.
Result<RecordStatus> parse_record_status(std::string_view name);
/// Reads "90s", "15m", "24h" or "7d". **Errors**: `rejected_input` "invalid".
Result<std::chrono::milliseconds> parse_time_range(std::string_view text);
/// Reads a time before now ("15m"), a date, or an ISO 8601 time, which is UTC unless it has an offset.
/// **Errors**: `rejected_input` "invalid".
Result<StoreMillis> parse_time(std::string_view text);
/// Returns "2026-01-31T09:30:00.000Z".
std::string format_time(StoreMillis time);

// The JSON of the admin API and of `-o json`. It is valid UTF-8 whatever the records hold.

/// A JSON string, with every character escaped that could control a terminal.
std::string to_json(std::string_view text);
/// `bodies`: whether to include the stored request and response.
std::string to_json(const RecordView& record, bool bodies = false);
std::string to_json(const ActionResult& result);
std::string to_json(const AuditEntry& entry);
std::string to_json(const Stats& stats);
std::string to_json(const OperationInfo& operation);
std::string to_json(const FleetStatus& status);

/// A JSON array.
template <class T>
std::string to_json(const std::vector<T>& items) {
    std::string text = "[";
    for (const T& item : items) text.append(text.size() > 1 ? "," : "").append(to_json(item));
    return text + "]";
}

}  // namespace nebis
