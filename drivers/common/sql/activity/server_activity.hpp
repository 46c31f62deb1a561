// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/lock_holders.hpp"
#include "toolkit/session_watch.hpp"

#include <array>
#include <functional>
#include <string>
#include <vector>

/// Asks a database server what its sessions are doing. A user needs no privilege to see its own.
namespace nebis::driver {

enum class ServerFamily : std::uint8_t { postgres, mysql };

/// Each of these queries returns three columns of text.
using ActivityRows = std::vector<std::array<std::string, 3>>;
using ActivityQuery = std::function<Result<ActivityRows>(const std::string& sql, Deadline)>;

SessionWatch::Ask ask_for_busy_sessions(ServerFamily family, ActivityQuery query);

Result<std::optional<protocol::LockHolder>> ask_for_lock_holder(ServerFamily family, const std::string& table,
                                                                std::string_view trace_id, const ActivityQuery& query,
                                                                Deadline deadline);

/// Opens a connection of a native driver for such queries.
template <class Connection, class Options>
Result<ActivityQuery> open_for_activity(const Options& options, Deadline deadline) {
    auto opened = Connection::open(options, deadline);
    if (!opened) return std::move(opened).error();
    const std::shared_ptr<Connection> connection = *std::move(opened);
    return ActivityQuery([connection](const std::string& sql, Deadline until) -> Result<ActivityRows> {
        const auto rows = connection->query(sql, until);
        if (!rows) return rows.error();
        ActivityRows texts;
        for (decltype(rows->size()) row = 0; row < rows->size(); ++row)
            texts.push_back(
                {std::string(rows->bytes(row, 0)), std::string(rows->bytes(row, 1)), std::string(rows->bytes(row, 2))});
        return texts;
    });
}

/// Returns a watch for the connections of a native driver.
template <class Connection, class Options>
std::shared_ptr<SessionWatch> watch_server(const Options& options, bool extends_waits = true) {
    const auto open_spare = [options](Deadline deadline) -> Result<SessionWatch::Ask> {
        auto query = open_for_activity<Connection>(options, deadline);
        if (!query) return std::move(query).error();
        return ask_for_busy_sessions(Connection::family, *std::move(query));
    };
    return std::make_shared<SessionWatch>(open_spare, extends_waits);
}

}  // namespace nebis::driver
