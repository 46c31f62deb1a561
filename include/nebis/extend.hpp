// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/answer.hpp"
#include "nebis/execution.hpp"
#include "nebis/gate.hpp"
#include "nebis/login.hpp"
#include "nebis/request.hpp"
#include "nebis/standard.hpp"
#include "nebis/store.hpp"

#include <exception>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Extension points. Set one in a `Policy`, or add it to `Drivers` and name it in the configuration.
/// **Threads**: all are called from many threads at once. An exception from an extension counts as its failure.
namespace nebis {

/// Makes the idempotency key of a request. If it cannot, it should return `rejected_input` with a message that names
/// what is missing. An empty or blank key is always refused.
class KeyGenerator {
public:
    virtual ~KeyGenerator() = default;
    virtual Result<std::string> generate(const Request& request) const = 0;
};

/// Describes a refused duplicate, for `duplicate-handler: return` and for messages.
struct DuplicateInfo {
    std::string_view operation;
    Outcome outcome = Outcome::in_progress;  ///< in_progress, outcome_unknown or duplicate
    std::int64_t retry_after_millis = 0;
};

/// Makes the response for a refused duplicate.
class ResponseProducer {
public:
    virtual ~ResponseProducer() = default;
    virtual Response produce(const DuplicateInfo& duplicate, const Request& request) const = 0;
};

/// What an exception or a returned value says about the effect.
enum class Certainty : std::uint8_t {
    done,          ///< the effect happened: SUCCESS
    not_executed,  ///< certainly no effect: FAIL
    rejected,      ///< a final refusal: REJECTED
    unknown,       ///< the effect may have happened: UNKNOWN
    unlisted,      ///< no opinion: the operation's `unlisted` setting decides
};

/// Classifies a handler's exception before the configured lists are consulted. `type_name` is its demangled type.
///
/// Neither applies to an exception that a protected call inside the handler has thrown, because it says nothing about
/// the outer handler's effects. In `execute` mode, the outer record becomes UNKNOWN. In `atomic` or `hooked` mode, the
/// handler is rolled back and may run again, but an inner `Rejected` refuses an `atomic` handler for good. The first
/// caller still gets the exception itself.
class ExceptionClassifier {
public:
    virtual ~ExceptionClassifier() = default;
    virtual Certainty classify(std::exception_ptr failure, std::string_view type_name) const = 0;
};

/// The real outcome of an UNKNOWN record.
struct Resolution {
    enum class Kind : std::uint8_t {
        happened,        ///< settle as SUCCESS with `response`
        refused,         ///< settle as REJECTED with `response`
        did_not_happen,  ///< the effect did not happen *and cannot happen later*; the key may run again
        dont_know,       ///< leave it UNKNOWN
    };
    Kind kind = Kind::dont_know;
    Response response;
    /// Confirms that the application's own rows show the effect. A record with `RecordView::rows_missing` is not
    /// settled as `happened` without it.
    bool rows_repaired = false;
};

/// Finds the real outcome in your own data, for `on-unknown: ask`. Only one instance at a time calls it for a record.
/// It may block, but must return by `deadline`. Look the effect up under `record.provider_key`.
///
/// Recovery also asks, every `scheduler-interval-millis`, with a deadline of three seconds. After each `dont_know`, it
/// waits twice as long, up to an hour. After a crash, it first waits for `processing-timeout-millis`. After an `atomic`
/// handler, `happened` needs `Resolution::rows_repaired`.
class OutcomeResolver {
public:
    virtual ~OutcomeResolver() = default;
    virtual Resolution resolve(const Record& record, Deadline deadline) = 0;
    /// Called instead of `resolve` when a duplicate causes the question, and always for a step. `key` is the
    /// duplicate's idempotency key, or the step's `Execution::key`.
    virtual Resolution resolve_for(const Record& record, const Request& /*duplicate*/, std::string_view /*key*/,
                                   Deadline deadline) {
        return resolve(record, deadline);
    }
};

/// Removes secrets from a body before it is stored.
class Redactor {
public:
    virtual ~Redactor() = default;
    virtual std::string redact(std::string_view body, std::string_view content_type) const = 0;
};

/// Connects `hooked` mode to a transaction coordinator. An attempt takes these steps:
///
/// 1. The record is committed as PROCESSING.
/// 2. `before_transaction` returns the coordinator's transaction id, which is stored in the column `outcome_ref`.
/// 3. The handler runs, and its response is stored while the record is still PROCESSING.
/// 4. `commit` or `rollback` is called, and the record becomes SUCCESS or FAIL.
///
/// If the result of step 4 is not known, the record becomes UNKNOWN and recovery calls `decision`. After
/// `OutcomeUnknown` from the handler, the record stays UNKNOWN although the transaction is rolled back.
class TransactionHooks {
public:
    virtual ~TransactionHooks() = default;
    virtual Result<std::string> before_transaction(const Execution& execution) = 0;
    virtual Result<void> commit(const std::string& transaction) = 0;
    virtual Result<void> rollback(const std::string& transaction) = 0;
    enum class Decision : std::uint8_t { committed, rolled_back, undecided, never_heard };
    /// Called by recovery. `never_heard` counts as rolled back only if `presumed_abort()` is true.
    virtual Result<Decision> decision(const std::string& transaction) = 0;
    virtual bool presumed_abort() const noexcept { return false; }
};

// ---- atomic

/// How one `atomic` transaction ended.
struct AtomicReport {
    enum class Kind : std::uint8_t {
        committed,    ///< effect and record are committed; see `status` and `response`
        rolled_back,  ///< nothing happened; `failure` is the body's exception, or else see `error`
        fenced_off,   ///< another attempt owns the record; nothing happened
        ambiguous,    ///< the commit may have happened; see `error`
        found,        ///< `claim: inside` found an existing record; see `begun`
    };
    Kind kind = Kind::rolled_back;
    RecordStatus status = RecordStatus::success;
    Response response;
    std::exception_ptr failure;
    std::optional<Error> error;
    std::optional<BeginOutcome> begun;
    /// `Store::hold_mark`, if the body may have effects that a rollback does not undo. A failure with an
    /// unknown outcome then blocks the key.
    std::string_view hold_mark = {};
    bool held = false;         ///< `rolled_back`: the runner has committed the record as UNKNOWN, with the hold mark
    bool left_writes = false;  ///< `rolled_back`: the runner has found that some of the body's writes may remain
};

/// The input of a TransactionRunner for one attempt.
struct AtomicClaim {
    bool inside = false;  ///< `claim: inside`: the runner inserts the record that `begin` describes
    /// Run a plain transaction without a record (observe mode, `enabled: false`, `on-store-failure: allow`).
    bool unprotected = false;
    /// The body calls steps, which write the record on other connections. Lock it only for the finish, and write
    /// nothing after a rollback.
    bool has_steps = false;
    BeginRequest begin;         ///< its views are valid until `run` returns
    std::uint64_t version = 0;  ///< the record's version, for `claim: before`
    Owner owner;
    std::string_view trace_id;
    std::int64_t retention_millis = 0;
    std::size_t max_response_bytes = 0;
    std::chrono::milliseconds lock_wait{0};  ///< how long an insert may wait for a concurrent one
    const Store* store = nullptr;            ///< the store of the record; null: the database's default table
    /// True for an exception of the body that must keep the key taken; may be empty. The runner should then undo only
    /// the body, and commit the record as UNKNOWN with `Store::hold_mark`. Otherwise the engine writes that record
    /// after the rollback, and a waiting duplicate may get the key first. Ask only about the report's `failure`.
    std::function<bool(const std::exception_ptr&)> holds_key = {};
};

/// Runs a body in a transaction that also writes the record, so that both commit or neither does. Each SQL store has
/// its own runner; see `nebis::sqlite::atomic`, for example.
class TransactionRunner {
public:
    /// An exception rolls back; `Rejected` commits only the record, as REJECTED.
    using Body = std::function<Response(void* transaction)>;
    virtual ~TransactionRunner() = default;
    virtual AtomicReport run(const AtomicClaim& claim, Execution& execution, const Body& body, Deadline deadline) = 0;
    /// True if the table of `store` is in this runner's database. Otherwise the operation is refused at registration.
    virtual bool serves(const Store& store) const noexcept = 0;
    /// False if the runner cannot insert the record. An operation with `claim: inside` is then refused at registration.
    virtual bool can_claim() const noexcept { return true; }
    /// Succeeds if the runner follows `AtomicClaim::has_steps`. Otherwise an operation with steps is refused at
    /// registration, with the error's message and hint.
    virtual Result<void> check_steps(const Store& store) const;
};

/// The options of a store's `finish_in`. A field that is left unset takes the operation's value.
struct FinishIn {
    static constexpr std::size_t unset = std::numeric_limits<std::size_t>::max() - 1;

    RecordStatus status = RecordStatus::success;  ///< or `rejected`
    std::chrono::milliseconds retention{0};
    std::size_t max_response_bytes = unset;  ///< a larger body leaves a tombstone; 0: no limit
    std::string_view table = {};
};

/// A body bound to its database, as returned by `nebis::sqlite::atomic(db, body)`. Pass it to `Engine::idempotent` or
/// to an HTTP route. The body is called as `body(arguments…, Tx transaction, Execution&)`. `Tx` is a pointer or a
/// reference.
template <class Tx, class Body>
struct Atomic {
    using transaction_type = Tx;
    std::shared_ptr<TransactionRunner> runner;
    Body body;
};

template <class T>
inline constexpr bool is_atomic = false;
template <class Tx, class Body>
inline constexpr bool is_atomic<Atomic<Tx, Body>> = true;

/// Converts the pointer that a runner passes to its body.
template <class Tx>
Tx transaction_cast(void* transaction) noexcept {
    if constexpr (std::is_reference_v<Tx>)
        return *static_cast<std::remove_reference_t<Tx>*>(transaction);
    else
        return static_cast<Tx>(transaction);
}

// ---- drivers and names

/// The input of a driver's factory: the settings of its data source ("path", "url", …) and the table name.
struct DriverSettings {
    std::string data_source;  ///< the data source's name, such as "primary"
    std::string table = "idempotent_record";
    std::map<std::string, std::string> values;
    LoginSource current_login = {};  ///< empty unless the program changes this login while it runs
};

/// Declares one setting of a driver or an adapter, so that the loader can check it and the reference page can list it.
/// A driver that declares no keys accepts any key with a scalar value.
///
/// An adapter's key may be dotted and may contain one `<name>` that the user chooses: "routes.<name>.paths".
struct DriverKey {
    enum class Kind : std::uint8_t {
        text,
        flag,
        integer,
        choice,
        secret,
        bytes,      ///< an integer that may be written as "64KiB"
        list,       ///< only for adapters; `max` limits the number of items
        operation,  ///< only for adapters: the keys of the operation `<name>` may be written in this section
    };
    std::string name;  ///< in kebab-case, with the unit: "busy-timeout-millis"
    Kind kind = Kind::text;
    std::string fallback;  ///< the default, as shown on the reference page
    std::int64_t min = 0;  ///< the range of an integer
    std::int64_t max = 0;
    std::vector<std::string> choices;  ///< the values of a choice
    std::string about;                 ///< the description on the reference page
    bool required = false;
};

class Configuration;
class Migrations;
class ShardTable;

/// The drivers and extensions that a configuration can name. Fill it in `main`; there is no global registry.
struct Drivers {
    // Defined in the library, to keep this header quick to compile.
    Drivers();
    Drivers(const Drivers&);
    Drivers(Drivers&&) noexcept;
    Drivers& operator=(const Drivers&);
    Drivers& operator=(Drivers&&) noexcept;
    ~Drivers();

    std::map<std::string, std::function<Result<std::shared_ptr<Store>>(const DriverSettings&)>, std::less<>> stores;
    std::map<std::string, std::function<Result<std::shared_ptr<Gate>>(const DriverSettings&)>, std::less<>> gates;
    std::map<std::string, std::shared_ptr<const KeyGenerator>, std::less<>> key_generators;
    std::map<std::string, std::shared_ptr<const ResponseProducer>, std::less<>> response_producers;
    std::map<std::string, std::shared_ptr<const ExceptionClassifier>, std::less<>> exception_classifiers;
    std::map<std::string, std::shared_ptr<OutcomeResolver>, std::less<>> outcome_resolvers;
    std::map<std::string, std::shared_ptr<TransactionHooks>, std::less<>> transaction_hooks;
    std::map<std::string, std::shared_ptr<const Redactor>, std::less<>> redactors;
    /// Schema migrations by driver name; see migrate.hpp. A driver without an entry has no schema.
    std::map<std::string, std::function<Result<std::shared_ptr<Migrations>>(const DriverSettings&)>, std::less<>>
        migrations;
    /// Shard tables by driver name; see split.hpp. A driver without an entry cannot split shards.
    std::map<std::string, std::function<Result<std::shared_ptr<ShardTable>>(const DriverSettings&)>, std::less<>>
        shard_tables;
    std::map<std::string, std::vector<DriverKey>, std::less<>> store_keys;  ///< by driver name
    std::map<std::string, std::vector<DriverKey>, std::less<>> gate_keys;
    /// By section, such as "gateway". `Configuration` returns their values; see configuration.hpp.
    std::map<std::string, std::vector<DriverKey>, std::less<>> adapter_keys;
    /// Each adds the extensions that a configuration describes, such as coordinators and plug-ins. They are called in
    /// order, on a copy of these drivers, when an engine opens or an operation is checked. They must not wait for a
    /// server.
    std::vector<std::function<Result<void>(const Configuration&, Drivers&)>> loaders;
};

}  // namespace nebis
