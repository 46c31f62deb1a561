// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace nebis::postgres {

/// All statements. A direct connection prepares those that it needs once.
enum class Sql : std::uint8_t {
    open_transaction,
    commit,
    roll_back,
    timeouts,
    pin_batch,
    pin_atomic,
    await_standby,
    now,
    insert_new,
    insert_steps,
    lock,
    take,
    lapse,
    finish,
    finish_waiting,
    renew,
    still_mine,
    find,
    look,
    look_at_others,
    recover,
    leases,
    backlog,
    clean,
    purge,
    page,
    rewrite,
    read_rule,
    keep_rule,
    // Only if archiving is enabled.
    archive,
    forget,
    // Only for sessions that work directly on the archive table.
    page_archive,
    // Only for `atomic` connections.
    open_atomic,
    guard,
    unguard,
    own_plans,
    own_identity,
    own_settings,
    body_settings,
    steps_settings,
    wait_for_key,
    insert_mine,
    lock_mine,
    finish_mine,
    save_body,
    undo_body,
    release_body,
};

/// Stored in `outcome_ref` of an UNKNOWN record whose `atomic` body may have had an effect outside its transaction.
inline constexpr std::string_view escaped_mark = "nebis:transaction-ended";

/// What a connection is for.
enum class Use : std::uint8_t { session, archiving_session, archive_rows, atomic };
inline Use session_use(bool archive) noexcept { return archive ? Use::archiving_session : Use::session; }

const char* name_of(Sql sql) noexcept;
/// Returns the SQL of each statement that `use` needs. `table` must have passed `good_table_name`. For `archive_rows`,
/// pass the name of that table's archive.
std::vector<std::pair<Sql, std::string>> statements_of(const std::string& table, Use use, bool pooled);
/// Returns the SQL of one statement.
std::string text_of(Sql sql, const std::string& table);

enum class Scope : std::uint8_t { session, transaction };
/// Calls of `set_config`, separated by commas, for the settings that batches rely on.
std::string pinned_settings(Scope scope);

/// The SQL to run on a direct `atomic` connection before its statements are prepared. See `guard` and `own_plans`.
std::string atomic_settings();

}  // namespace nebis::postgres
