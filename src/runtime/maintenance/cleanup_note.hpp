// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/number.hpp"
#include "runtime/backend/admin_client.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

/// When a record table was last cleaned, so that a starting instance notices a missed run.
namespace nebis::runtime {

inline constexpr std::string_view cleanup_topic = "cleanup";

/// Empty if no run is known, or if the note cannot be read.
inline std::optional<StoreMillis> read_last_cleanup(AdminClient& admin, const std::string& table) {
    if (!admin.supported()) return std::nullopt;
    const auto notes = admin.run([&](AdminSession& session, Deadline deadline) {
        return session.notes(cleanup_topic, table, table + "~", 1, deadline);
    });
    if (!notes || notes->empty() || notes->front().name != table) return std::nullopt;
    return base::parse_number<StoreMillis>(notes->front().text);
}

/// A failure costs at most one extra run.
inline void note_cleanup(AdminClient& admin, const std::string& table, StoreMillis time) {
    constexpr std::chrono::milliseconds retention = std::chrono::days(730);
    if (!admin.supported()) return;
    const Note note{std::string(cleanup_topic), table, std::to_string(time), retention.count()};
    (void)admin.run([&](AdminSession& session, Deadline deadline) { return session.put_notes({&note, 1}, deadline); });
}

}  // namespace nebis::runtime
