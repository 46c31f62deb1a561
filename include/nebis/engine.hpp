// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/answer.hpp"
#include "nebis/error.hpp"
#include "nebis/execution.hpp"
#include "nebis/extend.hpp"
#include "nebis/handler.hpp"  // IWYU pragma: export
#include "nebis/policy.hpp"
#include "nebis/request.hpp"
#include "nebis/standard.hpp"
#include "nebis/store.hpp"
#include "nebis/token.hpp"

#include <cstddef>
#include <cstdint>
#include <exception>
#include <map>
#include <span>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace nebis {

namespace runtime {
class Core;
class OperationState;
}  // namespace runtime

struct ArgNames;
class Configuration;

/// A cheap handle to a registered operation: a policy merged with the configuration. Valid as long as its engine.
class Operation {
public:
    Operation() = default;
    explicit Operation(std::shared_ptr<runtime::OperationState> state) : state_(std::move(state)) {}
    explicit operator bool() const noexcept { return state_ != nullptr; }
    const std::string& name() const noexcept;
    OnDuplicate on_duplicate() const noexcept;
    Mode mode() const noexcept;
    bool has_response_producer() const noexcept;
    std::chrono::milliseconds retention() const noexcept;
    std::size_t max_request_bytes() const noexcept;
    std::size_t max_response_bytes() const noexcept;
    /// The name of the header that holds the key; empty if the key has another source.
    std::string_view key_header() const noexcept;
    /// Warnings about the key rule, such as fields that look like timestamps or random values.
    const std::vector<std::string>& warnings() const noexcept;
    const std::shared_ptr<runtime::OperationState>& state() const noexcept { return state_; }

private:
    std::shared_ptr<runtime::OperationState> state_;
};

enum class LogLevel : std::uint8_t { debug, info, warn, error };

/// Options for opening an engine.
struct OpenOptions {
    std::vector<std::string> sets = {};  ///< `a.b=c`, as for `--set`; these override the environment and the file
    bool use_environment = true;         ///< read NEBIS__… variables
    /// If false, no background thread renews leases, recovers or cleans up, and the program must call `tick()` often.
    /// For tests and for programs with their own event loop.
    bool background = true;
    /// Gets each JSON log line in place of stderr, on the log's own thread, until the engine is destroyed.
    /// For spdlog, call `spdlog::log(spdlog::level::level_enum(int(level) + 1), line)`.
    std::function<void(LogLevel level, const std::string& line)> log = {};
};

/// Options that an adapter passes to `Engine::run_async`.
struct AsyncOptions {
    /// Where `done` runs; null means the handler's executor. With `inline_executor()`, a duplicate that can be answered
    /// from memory is answered on the calling thread before `run_async` returns.
    Executor* answers = nullptr;
    /// Signals that the caller has disconnected. A waiting duplicate then gets `in_progress`. A running handler
    /// continues.
    std::stop_token caller_gone = {};
};

/// One request of `Engine::run_batch`.
struct BatchItem {
    Request request;
};

/// Makes operations idempotent. An Engine is a cheap, copyable handle to shared state.
///
/// **Threads**: safe.
/// **Lifetime**: the destructor of the last handle waits up to `limits.drain-timeout-millis` for running attempts. The
/// leases of those that remain then expire.
/// **Processes**: open the engine after `fork()`. In a child, an inherited engine answers every call with the error
/// "forked", and its destructor does not touch the parent's connections. Returning from an `atomic` handler ends the
/// child with status 1, because it would commit the parent's transaction. Do not use an inherited SQLite `Database` or
/// HTTP server.
class Engine {
public:
    /// The arguments of `make`, for an engine without a configuration file.
    struct Parts {
        std::shared_ptr<Store> store = {};  ///< for operations that name no data source
        std::shared_ptr<Gate> gate = {};    ///< null: use only the store
        Drivers drivers = {};               ///< named extensions and further drivers
        std::string configuration = {};     ///< YAML text with the same keys as the file
        OpenOptions options = {};
        std::function<void(const std::string& line)> log = {};  ///< receives JSON log lines; default: stderr
    };

    /// Opens an engine from a configuration file with the drivers that the program links; `Nebis::starter` has all.
    /// **Errors**: `misconfigured`, with the file, line and column of an invalid setting, or with the remedy for a
    /// missing dependency.
    static Result<Engine> open(const std::string& file, OpenOptions options = {});
    /// Opens an engine from a configuration file with the given drivers.
    static Result<Engine> open(const std::string& file, Drivers drivers, OpenOptions options = {});
    /// Opens an engine from a loaded configuration; see configuration.hpp.
    static Result<Engine> open(const Configuration& configuration, Drivers drivers, OpenOptions options = {});
    /// Creates an engine from parts.
    static Result<Engine> make(Parts parts);

    /// Registers an operation. If the name is registered already, returns that operation; the key rules must be equal.
    /// **Errors**: `misconfigured` for a contradictory policy, an unknown extension name, an invalid key rule, or a key
    /// rule that differs from the one recorded in the store.
    Result<Operation> operation(const Policy& policy) const;
    /// Registers an operation and checks it against its handler, so that a conflict is reported before the first
    /// request. A handler that is bound to a database (such as `nebis::sqlite::atomic`) sets `mode: atomic` unless the
    /// policy names a mode.
    /// **Errors**: as above, and `misconfigured` if the mode or database differs from the handler's, or the key
    /// expression names an unknown variable.
    Result<Operation> operation(const Policy& policy, const Handler& handler) const;

    /// Registers these operations with the settings that `configuration` gives them, replacing those of the same names.
    /// Earlier handles keep their settings. Stores, locks and limits stay as they were opened.
    /// **Errors**: those of `operation`; no operation is replaced then.
    Result<std::vector<Operation>> reload(const Configuration& configuration, std::span<const Policy> policies) const;

    /// Runs the handler, or answers from the key's record. Blocks for this call's own attempt and, if the policy says
    /// so, for another one.
    /// **Time**: at most the time budget, the wait and the handler's own time. If no budget is set, a store that is
    /// slow but alive gets up to 30 s.
    /// **Errors**: reported in the Answer; never throws.
    Answer run(const Operation& operation, const Request& request, const Handler& handler) const;

    /// Like `run`, but returns immediately. The handler and `done` run on `executor`. `done` is called exactly once.
    void run_async(const Operation& operation, Request request, Handler handler, Executor& executor,
                   std::function<void(Answer)> done) const;
    /// The same, with a separate executor for `done` and a way to report a disconnected caller.
    void run_async(const Operation& operation, Request request, Handler handler, Executor& executor,
                   AsyncOptions options, std::function<void(Answer)> done) const;

    /// Begins and finishes many requests together, and returns their answers in order. A key that occurs several times
    /// runs once; its repeats are replayed.
    std::vector<Answer> run_batch(
        const Operation& operation, std::span<const BatchItem> items,
        const std::function<Response(std::size_t index, const Request&, Execution&)>& handler) const;
    /// The same for any kind of handler. `handler_of(index)` is called once for each item. Each atomic handler has its
    /// own transaction.
    std::vector<Answer> run_batch(const Operation& operation, std::span<const BatchItem> items,
                                  const std::function<Handler(std::size_t index)>& handler_of) const;

    /// Creates a one-time token for this operation and caller. **Errors**: `misconfigured` if no token keys are set.
    Result<std::string> create_token(const Operation& operation, std::string_view principal = {},
                                     std::string_view tenant = {}) const;

    /// Sets the outcome of the UNKNOWN record that `request` identifies, and writes `reason` to the audit log. Returns
    /// false if the record is not UNKNOWN or has changed. Pass the version from `inspect` as `seen_version` to make
    /// sure that a later attempt's record is not settled by mistake.
    Result<bool> settle(const Operation& operation, const Request& request, const Resolution& resolution,
                        std::string_view reason, std::optional<std::uint64_t> seen_version = {}) const;
    /// Returns the primary key of a request's record; empty if the request has no key and needs none. Does no I/O.
    Result<std::string> trace_id(const Operation& operation, const Request& request) const;
    /// Returns the current record of a request, if there is one.
    Result<std::optional<Record>> inspect(const Operation& operation, const Request& request) const;
    /// Deletes a record, whatever its status, so that its key can run again. Returns false if there is no record or its
    /// version is not `seen_version`. Purging a PROCESSING or UNKNOWN record may repeat the effect, and the audit log
    /// says so, unless the operation is `atomic`.
    ///
    /// It has three steps of at most 5 s each: lock the key and drop its cached result, delete the row, release the
    /// lock.
    /// **Errors**: if the first step fails, nothing was deleted. If the second fails, purge again. If the third fails,
    /// the record is deleted, and the engine retries the release in the background.
    Result<bool> purge(const Operation& operation, const Request& request, std::string_view reason,
                       std::optional<std::uint64_t> seen_version = {}) const;
    /// The same, but only if the record still has this version and this status. A record keeps its version when it
    /// finishes or is settled, so use this form after `inspect`.
    Result<bool> purge(const Operation& operation, const Request& request, std::string_view reason,
                       std::uint64_t seen_version, RecordStatus seen_status) const;

    /// Renews leases and runs the maintenance that is due, for engines without background threads. Returns the time
    /// until the next call is needed.
    std::chrono::milliseconds tick() const;
    /// Runs one pass of recovery or of clean-up now, whatever the schedule. Returns the number of rows.
    Result<std::size_t> recover_now() const;
    Result<std::size_t> clean_now() const;

    /// Answers new calls with `unavailable` and waits for the running ones. Returns true if all ended in time.
    bool drain(std::chrono::milliseconds timeout) const;

    /// Returns the metrics in Prometheus text format.
    std::string metrics() const;
    /// Returns the problems found at start-up that did not prevent it.
    std::vector<std::string> warnings() const;
    /// Returns a setting that adapters need, such as "http.documentation-url"; empty if it is not set.
    std::string setting(std::string_view path) const;

    /// The settings of a configured data source, from which a store's `Database` can be opened for `atomic` handlers.
    /// An empty name means the default data source. The values include the password.
    /// **Errors**: `misconfigured` if there is no such data source or it uses another driver.
    Result<DriverSettings> data_source(std::string_view driver, std::string_view name = {}) const;

    /// Wraps a callable in an idempotent one with the same arguments and result. See idempotent.hpp.
    template <class Names, class Fn>
    auto idempotent(Policy policy, Names names, Fn fn) const;
    /// Wraps a callable as one of the steps that `parent` lists. `policy.operation` is the step's name. See step.hpp.
    template <class Fn>
    auto step(const Policy& parent, Policy policy, Fn fn) const;

    explicit Engine(std::shared_ptr<runtime::Core> core) : core_(std::move(core)) {}  ///< internal
    const std::shared_ptr<runtime::Core>& core() const noexcept { return core_; }

private:
    /// Registers the operation of a wrapped callable. `runner` is null unless the callable is bound to a database.
    Result<Operation> operation(const Policy& policy, const TransactionRunner* runner, const ArgNames& arguments) const;
    Result<Operation> step_operation(const Policy& parent, Policy policy, const TransactionRunner* runner) const;

    std::shared_ptr<runtime::Core> core_;
};

}  // namespace nebis

#include "nebis/idempotent.hpp"  // IWYU pragma: export
