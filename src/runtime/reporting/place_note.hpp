// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/settings.hpp"
#include "runtime/reporting/note_store.hpp"

#include <string>
#include <vector>

/// Notes by which an instance learns where the records of its operations were kept before. All fleets of a database
/// share them, because a changed table name or service name must be noticed.
namespace nebis::runtime {

inline constexpr std::string_view place_topic = "place";

/// What a binding knows about its application. Either part may be empty.
struct Application {
    bool is_known() const noexcept { return !name.empty() || !program.empty(); }
    bool may_be(const Application& other) const noexcept {
        if (!name.empty() && !other.name.empty()) return name == other.name;
        return program.empty() || other.program.empty() || program == other.program;
    }
    const std::string& title() const noexcept { return name.empty() ? program : name; }
    friend bool operator==(const Application&, const Application&) = default;

    std::string name;
    std::string program;
};

/// The service and the first table with which an operation has been registered.
struct PlaceNote {
    /// All places of operations that have this name.
    static Result<std::vector<PlaceNote>> read(const NoteStore& notes, const std::string& operation);
    Result<void> write(const NoteStore& notes, const std::string& operation) const;

    std::string service;
    config::TableName table;
    std::string table_id;
    std::string served_by;                       ///< the program, or the gateway's upstream
    StoreMillis time = 0;                        ///< of a recent registration
    std::vector<Application> applications = {};  ///< those that are known to be this service, the latest first
};

/// A change of configuration after which existing records would not be found.
struct HidingChange {
    /// The change with which an instance was last refused for this stored name; without a digest if there is none.
    static Result<HidingChange> refused(const NoteStore& notes, const std::string& stored_name);
    Result<void> note_refusal(const NoteStore& notes, const std::string& stored_name) const;

    Result<bool> accepted(const NoteStore& notes) const;
    /// An acceptance holds for a week, and for every operation that the change affects.
    Result<void> accept(const NoteStore& notes) const;

    std::string digest;
    std::string description;
};

}  // namespace nebis::runtime
