// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/admin.hpp"
#include "runtime/engine/core.hpp"
#include "runtime/reporting/operation_note.hpp"

#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

namespace nebis::admin {

struct Table {
    config::TableName name;
    runtime::Shard shard;
};

/// The operations and record tables of a fleet, at one moment.
struct Fleet {
    std::map<std::string, runtime::OperationNote, std::less<>> operations;
    std::vector<Table> tables;  ///< the default one first
    /// Tables that could not be opened. `blocking` is the first error that makes a list incomplete.
    std::vector<std::pair<config::TableName, Error>> failed;
    std::optional<Error> blocking;
    bool has_notes = false;
    bool atomic_by_default = false;

    bool is_atomic(std::string_view operation) const;
    bool has_steps(std::string_view operation) const;
    /// Returns the operation that lists this one as a step; empty if there is none.
    std::string request_of(std::string_view operation) const;
    /// Null if the view is from an earlier survey, and its table is gone.
    const Table* table_of(const RecordView& view) const;
    /// Builds the view of an opened record, without its cause.
    RecordView view(Record record, const Table& table, bool archived) const;
    /// Decides `RecordView::rows_missing`.
    bool may_lack_rows(const RecordView& view) const;
    /// Adds the configured service to the name of an operation that is known only with it.
    std::string stored_name(std::string_view operation, const config::Settings& settings) const;
};

struct Located {
    RecordView view;
    Table table;
};

/// Reads a record from whichever table has it, but not from an archive.
Result<std::optional<Located>> find_live(const Fleet& fleet, const std::string& trace_id);
/// Reads a record without its bodies, for use when they cannot be opened.
Result<std::optional<Record>> find_without_bodies(const Table& table, const std::string& trace_id);

Error invalid(std::string message, std::string hint = {});
/// True if the store has no admin tables or this user may not use them, so that trying again does not help.
bool lacks_admin_tables(const Error& error);

}  // namespace nebis::admin

namespace nebis {

struct Admin::State {
    explicit State(Engine of) : engine(std::move(of)), core(*engine.core()) {}

    const runtime::NoteStore& notes() const noexcept { return core.notes_for_operators(); }

    /// Reads the fleet's notes and opens its tables. It reports a table that fails, and goes on.
    Result<admin::Fleet> survey();
    /// The same, but a table that fails is an error.
    Result<admin::Fleet> fleet();

    /// Returns the record with its bodies and its cause, from whichever table or archive has it.
    Result<std::optional<admin::Located>> locate(const admin::Fleet& fleet, const std::string& trace_id);
    /// The same by record id. **Errors**: "record-not-found".
    Result<admin::Located> locate_id(const admin::Fleet& fleet, std::string_view record_id);

    /// Remembers the trace ids of the records that were shown last, so that their ids need no search.
    void remember(const RecordView& view);
    std::optional<std::string> recall(const std::string& record_id);

    const Engine engine;
    runtime::Core& core;

private:
    std::mutex mutex_;
    std::unordered_map<std::string, std::string> recent_, older_;
};

}  // namespace nebis
