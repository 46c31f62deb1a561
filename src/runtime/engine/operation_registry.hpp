// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/context/handler_checks.hpp"
#include "runtime/context/operation_state.hpp"
#include "runtime/engine/backends.hpp"
#include "runtime/engine/fleet_checks.hpp"
#include "runtime/reporting/note_store.hpp"

#include <map>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace nebis::runtime {

/// Resolves the settings of an operation that takes requests, and checks all that needs no store.
Result<config::OperationSettings> check_operation(const config::Settings& global, const Policy& policy,
                                                  const Drivers& drivers, std::shared_ptr<const TokenService> tokens);

Result<identify::Identifier> make_identifier(const config::Settings& global, const config::OperationSettings& settings,
                                             const Drivers& drivers, std::shared_ptr<const TokenService> tokens);

/// The registered operations of an engine. **Threads**: safe; hold the mutex for `all` and `append_warnings`.
class OperationRegistry {
public:
    using Operations = std::map<std::string, std::shared_ptr<OperationState>, std::less<>>;
    using States = std::vector<std::shared_ptr<OperationState>>;

    /// `drivers` is used only by `add`.
    OperationRegistry(EngineContext& context, const Drivers& drivers, Backends& backends, std::mutex& mutex)
        : context_(context), drivers_(drivers), backends_(backends), mutex_(mutex) {}

    /// Registers an operation, or returns the one of that name if its key rule is the same. `handler` is null if the
    /// handler is not known yet.
    Result<std::shared_ptr<OperationState>> add(Policy policy, const HandlerInfo* handler);
    /// Registers all these operations under the settings `global`, or none. One that has not changed keeps its state.
    /// `arrivals` is empty or has one element for each policy. `reload` is true if requests are already being served.
    Result<States> replace(const config::Settings& global, std::span<const Policy> policies,
                           std::span<const Arrival> arrivals = {}, bool reload = false);
    /// The registered operation that has exactly these settings, or null.
    std::shared_ptr<OperationState> find_unchanged(const config::Settings& global, const Policy& policy) const;
    /// Builds an operation for the engine's own use, without registering it.
    Result<std::shared_ptr<OperationState>> build_unlisted(const config::Settings& global, const Policy& policy);
    /// Open a record table or a lock service that no registered operation may need.
    Result<Shard> open_table(const config::TableName& name);
    Result<Shard> open_table_for_operators(const config::TableName& name);
    Result<std::shared_ptr<GateClient>> open_gate(const std::string& name);
    /// Call it before the first registration. A refused key rule is noted there.
    void use_notes(const NoteStore& notes) noexcept { notes_ = &notes; }

    States list() const;
    /// Null if there is no such operation.
    std::shared_ptr<OperationState> find(std::string_view name) const;
    /// The same by the name in the store. Null for an operation of another service.
    std::shared_ptr<OperationState> find_stored(std::string_view stored_name) const;
    /// The longest lease of the operations that use `store`; the default lease if none does.
    std::chrono::milliseconds longest_lease(const StoreClient& store) const;

    const Operations& all() const noexcept { return operations_; }
    void append_warnings(std::vector<std::string>& warnings) const;

private:
    /// Without `arrival`, the operation is the engine's own and has no earlier records.
    Result<std::shared_ptr<OperationState>> build(const config::Settings& global, const Policy& policy,
                                                  const HandlerInfo* handler, const Arrival* arrival,
                                                  bool reload = false);
    Result<std::string> table_id(const config::OperationSettings& settings, const Shard& first, bool for_gate);
    std::optional<Error> check_beside_other_steps(const Policy& request, const config::OperationSettings& step) const;
    std::optional<Error> note_bound_handler(OperationState& bound) const;
    void note_partial_undo(OperationState& added) const;
    void advise(const config::Settings& global, const OperationState& operation);
    void log_warning(std::string_view message, std::string_view operation, std::string_view detail) const;

    EngineContext& context_;
    const Drivers& drivers_;
    Backends& backends_;
    const NoteStore* notes_ = nullptr;
    std::mutex& mutex_;
    std::mutex adding_;   ///< one registration at a time; taken before `mutex_`
    KnownTables tables_;  ///< guarded by `adding_`; a reload forgets them
    Operations operations_;
    /// Warnings, each with the name of the `operations` section that it reports as unused, if any.
    std::vector<std::pair<std::string, std::string>> advice_;
};

}  // namespace nebis::runtime
