// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/context/operation_state.hpp"
#include "runtime/engine/backends.hpp"
#include "runtime/reporting/place_note.hpp"

#include <optional>
#include <span>
#include <string>
#include <vector>

namespace nebis::runtime {

/// A failure to read the notes about earlier configurations is an error, unless the store has no admin tables.
Result<void> check_unreadable_notes(const Error& error);

/// For a new operation that may be one of those that are `gone`, under another name. **Errors**: `misconfigured`, with
/// the code "records-hidden", if a record of theirs could still answer a retry, and nobody has accepted that.
Result<void> check_renamed(const NoteStore& notes, const OperationState& operation, std::span<const std::string> gone);

/// Keeps the records that an operation's requests got under an earlier configuration from being lost from sight.
/// Where possible they are still looked up. Otherwise the change is refused, if it hides a record that
/// could still answer a retry. docs/operate/deploy.md lists the cases.
class EarlierRecords {
public:
    struct Input {
        const config::OperationSettings& settings;
        const identify::IdentifyRules& rules;  ///< as configured
        const Shard& first_table;
        const std::vector<Shard>& tables;
        const std::string& table_id;
        const Arrival& arrival;
        bool reload = false;
        Application application = {};
        bool is_served_already = false;  ///< by this process, so a new upstream is the same service
    };

    EarlierRecords(const EngineContext& context, const Backends& backends, const NoteStore& notes, const Input& input);

    /// Call it before the key rule is stored. **Errors**: `misconfigured`, with the code "records-hidden"; the store's
    /// if it cannot be read.
    Result<void> check();
    /// Records the operation's place in the store, and gives `state` its earlier names and the warnings.
    void apply(OperationState& state, std::vector<std::string>& warnings);

private:
    /// Where records may be that the configuration does not find.
    struct Location {
        std::string operation;
        std::string service;
        config::TableName table;
        std::string table_id = {};  ///< empty: not known
        bool unprefixed = false;
        std::string remedy = {};  ///< how to keep the records
    };

    Result<void> read_places();
    Result<void> check_application();
    Result<void> follow_configured_names();
    Result<void> follow_moves();
    /// Returns where the records of this name are if they cannot be looked up.
    Result<std::optional<Location>> follow(const std::string& operation, const std::string& service);
    bool followed(const std::string& stored_name) const;

    void add_other_places(std::vector<Location>& locations) const;
    void add_unannounced_places(std::vector<Location>& locations) const;
    Result<void> add_possible_moves(std::vector<Location>& locations) const;
    void warn_of_other_services();

    bool is_own_table(const Location& location) const;
    Result<bool> has_live_records(const Location& location) const;
    Result<void> refuse_unless_accepted(const Location& location);
    Result<void> check_mode();

    const EngineContext& context_;
    const Backends& backends_;
    const NoteStore& notes_;
    const Input in_;
    const bool guarded_;
    PlaceNote here_;
    bool has_notes_ = false;
    std::vector<PlaceNote> places_;   ///< without `known_`
    std::optional<PlaceNote> known_;  ///< the note of an earlier registration in the same place
    std::vector<identify::Identifier> names_;
    std::vector<Arrival::Source> moves_;
    std::vector<std::string> warnings_;
};

}  // namespace nebis::runtime
