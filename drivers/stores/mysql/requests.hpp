// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/codec.hpp"
#include "client/script.hpp"
#include "protocol/record_rules.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <span>

/// Requests as parts of statements, and what a begin answers: what a batch and an `atomic` transaction share.
namespace nebis::mysql {

/// The server's clock in microseconds, as a value: that of its statement's start, however often it stands there.
inline constexpr std::string_view server_micros = "TIMESTAMPDIFF(MICROSECOND,'1970-01-01',UTC_TIMESTAMP(6))";
/// @us and @ms become the server's clock.
void write_clock(Script& script);

/// The largest response or request snapshot that surely fits into one packet. Bytes travel as two hexadecimal digits
/// each, and the rest of the packet is reserved for the statements around them.
constexpr std::size_t largest_body(std::size_t max_packet) noexcept {
    constexpr std::size_t reserved = 16384;
    return std::max(max_packet, reserved + 2) / 2 - reserved / 2;
}

/// In `outcome_ref` of an UNKNOWN record whose `atomic` body was rolled back incompletely.
inline constexpr std::string_view incomplete_rollback_mark = "nebis:incomplete-rollback";

// ---- begins

inline constexpr std::string_view new_columns =
    "(trace_id,biz_type,status,version,owner,attempts,request_hash,lease_expire_time,expire_time,create_time,update_"
    "time,instance,request_body)";

/// `GET_LOCK(name, wait)=1`: who has it is the only one to insert this key. Two keys of one name would only take each
/// other for being inserted.
void write_key_lock(Script& script, const std::string& table, std::string_view trace_id,
                    std::chrono::milliseconds wait = {});
/// The version of a new row, as a value.
void write_new_version(Script& script, const std::string& table, std::string_view micros = "@us");
/// The values of a new row; @ms is the server's clock, @v its version.
void write_values(Script& script, const BeginRequest& request);
/// A statement that inserts that row if @free is true, and else does nothing.
void write_insert_if_free(Script& script, const std::string& quoted, const BeginRequest& request);
/// `SELECT … FROM `, what records are judged by and what is told of them. Another request than the recorded one is told
/// nothing of it, and must not wait longer for a longer one.
void open_look(Script& script, std::span<const BeginRequest> in, std::span<const std::size_t> which);
/// The UPDATE by which a row changes hands.
void write_taken(Script& script, const std::string& quoted, const BeginRequest& request, const protocol::RowHead& found,
                 const protocol::RowHead& row);

// ---- finishes

/// ` SET …`; @ms is the server's clock.
void write_finished(Script& script, std::span<const FinishRequest> in);
/// A condition: the row is of that attempt.
void write_attempt(Script& script, std::uint64_t version, const Owner& owner);
/// ` AND …`: it is in a status that may be finished.
void write_statuses(Script& script, const FinishRequest& request);
/// ` WHERE …`: the row of that attempt.
void write_mine(Script& script, std::string_view trace_id, std::uint64_t version, const Owner& owner);
/// The UPDATE that finishes one record. Returns the index of its answer.
std::size_t write_finish(Script& script, std::string_view quoted, const FinishRequest& request);

}  // namespace nebis::mysql
