// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

/// What happened, as seen from outside: what clients asked and were told, which effects came about, how the rows
/// changed. Each source is written by somebody who does not trust the others. The checker (checker.hpp) judges it.
namespace nebis::proof {

using Micros = std::int64_t;  ///< microseconds of one wall clock: everything runs on one machine

/// What a client was told.
enum class Said : std::uint8_t {
    success,       ///< done: the business answer
    rejected,      ///< refused for good by the business
    mismatch,      ///< same key, other request
    in_progress,   ///< somebody else is at it
    unknown,       ///< nobody knows
    not_executed,  ///< surely nothing happened *in this attempt*
    unavailable,   ///< try later
    lost,          ///< no answer: the connection broke or the time was up
    surprise,      ///< an answer that this request can't get
    duplicate,     ///< `mark`: seen inside the window; nothing is replayed
};
std::string_view to_string(Said said) noexcept;

/// One request of a client and its answer.
struct Call {
    std::string logical;  ///< the id inside the payload; same id = same wish
    int instance = 0;     ///< which one was asked
    Micros sent = 0;
    Micros answered = 0;
    Said said = Said::lost;
    bool replayed = false;
    bool recorded = true;       ///< false: a true answer whose record was still being written
    bool told_only = false;     ///< that it is done: the answer itself was too large to be kept
    bool unprotected = false;   ///< it says that it ran without a record: `on-store-failure: allow`
    std::string answer;         ///< status, kept headers, body: what must be equal byte for byte
    std::uint64_t version = 0;  ///< fencing token of the record that answered; 0: not told
};

/// One entry of the effect ledger: the deed itself.
struct Effect {
    std::string logical;
    std::uint64_t token = 0;  ///< the fencing token of the attempt that did it; 0 when it has none
    Micros at = 0;
    bool unprotected = false;  ///< by a run that had no record, so that nothing is promised but what it says of itself
    std::string step = {};     ///< if the request has steps; `token` is then that of the request's attempt
};

/// A row as one write left it.
struct RowState {
    RecordStatus status = RecordStatus::processing;
    std::uint64_t version = 0;
    std::string owner;
    StoreMillis lease_expire_time = 0;
    StoreMillis expire_time = 0;
    std::string response;  ///< bytes as stored; only compared
    int instance = 0;      ///< that runs the attempt; 0: the witness doesn't tell
};

/// The trail names whole milliseconds, and what is compared with them happens within one.
constexpr Micros last_of(StoreMillis at) noexcept { return at * 1000 + 999; }

/// One committed write to the row, in commit order.
struct RowChange {
    StoreMillis at = 0;
    std::optional<RowState> before;  ///< empty: insert
    std::optional<RowState> after;   ///< empty: delete
    bool by_operator = false;
    Micros seen = 0;   ///< `at` on the clock that times calls and effects; 0: the store has the same
    Micros since = 0;  ///< of a deletion without a time of its own: it came after that, and before `at`
    Micros moment() const noexcept { return seen != 0 ? seen : at * 1000; }
    Micros earliest() const noexcept { return since != 0 ? since : moment(); }
    Micros latest() const noexcept { return seen != 0 ? seen : last_of(at); }
    /// The end of the lease that it gave; 0: none. What is noted meanwhile gives none, and the store's clock may have
    /// been set by then.
    Micros lease_until() const noexcept {
        if (!after || after->status != RecordStatus::processing) return 0;
        const bool noted =
            before && before->version == after->version && before->lease_expire_time == after->lease_expire_time;
        return noted ? 0 : moment() + (after->lease_expire_time - at) * 1000;
    }
};

/// A time in which something was at work: an instance was killed, stopped or not yet back, say.
struct Fault {
    Micros from = 0;
    Micros until = 0;
    int instance = 0;  ///< that it struck; 0: all of them
};

/// An operator asks that a record goes, so that its key counts as new.
struct Purge {
    Micros asked = 0;
    Micros answered = 0;
    bool forced = false;            ///< whatever its status; else only a final one
    std::optional<bool> gone = {};  ///< what he was told; empty: nothing certain, and it may still go later
};

/// What the database forgot of one key when it failed over to a replica that lagged. The trail has lost these writes.
struct Forgotten {
    Micros at = 0;                   ///< the last time: who was told something before may be told something else later
    std::set<std::uint64_t> claims;  ///< attempts as good as never begun, so that another had its effect too
    StoreMillis held_until = 0;      ///< by those attempts, who can't know before
    std::set<std::uint64_t> ends;    ///< attempts whose end it forgot: in `atomic` the effect went with it
};

/// Everything about one key. Keys are independent, so each is judged alone.
struct KeyHistory {
    std::string key;
    bool atomic = false;              ///< else `execute` with hold or ask, unless one of the next two is set
    bool at_least_once = false;       ///< `execute` with retry: what may have happened runs again
    bool marked = false;              ///< `mark`: begun as seen, never finished, nothing to replay
    bool fenced = false;              ///< the resource refuses a fencing token older than one it has seen
    std::vector<std::string> steps;   ///< each has one effect, and a retry resumes the request
    bool is_step = false;             ///< this is the record of one step
    bool has_branches = false;        ///< a success needs only some steps; the simulator's oracle checks which
    std::vector<Fault> faults;        ///< that struck this key alone: its upstream misbehaved, say
    std::vector<Call> calls;          ///< in order of `sent`
    std::vector<Effect> effects;      ///< in order of the ledger
    std::vector<RowChange> rows;      ///< in commit order; may be empty when the store keeps no trail
    std::vector<Purge> purges;        ///< where the trail itself doesn't tell what operators did
    std::set<std::uint64_t> started;  ///< fencing tokens of the attempts whose handler noted its own start
    Forgotten forgotten;
    std::vector<Fault> locked;  ///< by the transaction of the attempt itself: no lease ends meanwhile
    /// The database had ended a transaction that was the claim of an attempt there, and it hadn't heard of that.
    std::vector<Fault> ended_unheard;

    /// Takes the last change out of the trail, and in `atomic` the effect that was committed with it.
    void forget_last(Micros now);
};

/// What holds for a whole run.
struct Circumstances {
    std::vector<Fault> faults;
    bool at_rest = false;    ///< faults ended, and lease + recovery have passed since
    bool has_trail = false;  ///< row changes are complete
    /// How long a row may say PROCESSING after its lease, not counting faults; 0: as long as it likes until the rest.
    StoreMillis recovered_within = 0;
    /// How far the store's clock was ever away from the one that calls and effects are timed by.
    StoreMillis clock_strays = 0;
    /// An answer that an operator removed may be replayed so much longer; negative: for ever (the lock service may have
    /// come back with old answers).
    StoreMillis purged_lives = -1;
    /// `on-store-failure: allow`: while the store is away a request may run without a record.
    bool runs_unprotected = false;
    /// When somebody asked the store and had no answer in the time that he gave.
    std::vector<Fault> store_silent = {};
    /// So long after that he may believe that it is away: his breaker stays open.
    Micros believed_away = 0;
    /// `unknown-retention`: so long after its retention an UNKNOWN row may run again; negative: never.
    StoreMillis unknown_lives = -1;
    /// `corrected-requests: allow`: a request with another payload may delete a FAIL row.
    bool corrected_requests = false;
};

using History = std::map<std::string, KeyHistory>;

/// Part of every key of a proof. No log line, metric or error may hold it.
inline constexpr std::string_view planted_secret = "pl4nted-s3cret";

/// Logical ids look like `~3f0a~`: findable in any answer.
std::string logical_id(std::uint64_t number);
std::vector<std::string_view> logical_ids_in(std::string_view text);

/// One JSON object a line, for people and their tools.
std::string to_json(const KeyHistory& history);
/// Adds them to `run`.jsonl in the folder that NEBIS_HISTORY names, so that a verdict can be checked later; without
/// that variable it does nothing. **Errors**: throws when it can't write.
void keep(const std::string& run, const History& histories);

}  // namespace nebis::proof
