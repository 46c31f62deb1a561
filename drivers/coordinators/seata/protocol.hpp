// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

/// The messages of a transaction manager in version 1 of Seata's TCP protocol, with its default serializer.
namespace nebis::coordinators::seata {

/// Seata's GlobalStatus. Later servers add values, which count as undecided.
enum class Status : std::uint8_t {
    unknown,
    begin,
    committing,
    commit_retrying,
    rolling_back,
    rollback_retrying,
    timeout_rolling_back,
    timeout_rollback_retrying,
    async_committing,
    committed,
    commit_failed,
    rolled_back,
    rollback_failed,
    timeout_rolled_back,
    timeout_rollback_failed,
    finished,  ///< not known to the server: committed, rolled back or never begun
};

/// The name that Seata's log and console show.
std::string name_of(Status status);

/// What a status says about the outcome. The Spring starter must agree; both are tested against one table.
enum class Meaning : std::uint8_t { committed, rolled_back, forgotten, undecided };

constexpr Meaning meaning_of(Status status) noexcept {
    switch (status) {
        case Status::committing:
        case Status::commit_retrying:
        case Status::async_committing:
        case Status::committed: return Meaning::committed;
        case Status::rolled_back:
        case Status::timeout_rolled_back: return Meaning::rolled_back;
        case Status::finished: return Meaning::forgotten;
        default: return Meaning::undecided;  // a rollback counts only once it is complete, because it can fail
    }
}

/// The type of a request. Its reply has the next number.
enum class MessageType : std::uint16_t { begin = 1, commit = 7, rollback = 9, status = 15, register_manager = 101 };

enum class FrameKind : std::uint8_t { request = 0, reply = 1, ping = 3, pong = 4 };

inline constexpr std::size_t frame_head_size = 16;
inline constexpr std::size_t max_frame_size = std::size_t{256} * 1024;

struct FrameHead {
    FrameKind kind = FrameKind::reply;
    std::uint32_t id = 0;
    std::size_t rest_size = 0;    ///< the bytes that follow the fixed head
    std::size_t body_offset = 0;  ///< where the body starts in them
};

std::string frame(FrameKind kind, std::uint32_t id, std::string_view body);
/// Parses the first `frame_head_size` bytes of a frame.
Result<FrameHead> parse_frame_head(std::string_view bytes);

std::string register_request(std::string_view application, std::string_view group);
std::string begin_request(std::string_view name, std::chrono::milliseconds timeout);
/// For `commit`, `rollback` and `status`.
std::string transaction_request(MessageType type, std::string_view xid);

Result<void> parse_register_reply(std::string_view body);
Result<std::string> parse_begin_reply(std::string_view body);
Result<Status> parse_status_reply(MessageType request, std::string_view body);

/// True if `xid` fits the witness table and can be written between quotes in SQL as it is.
bool is_valid_xid(std::string_view xid) noexcept;

}  // namespace nebis::coordinators::seata
