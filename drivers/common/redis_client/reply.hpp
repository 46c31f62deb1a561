// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::redis {

/// A parsed reply from a server.
struct Reply {
    enum class Kind : std::uint8_t { nil, status, text, error, integer, array };
    Kind kind = Kind::nil;
    std::int64_t integer = 0;
    std::string text;  ///< for status, text and error
    std::vector<Reply> elements;
    bool unconfirmed = false;  ///< too few replicas confirmed it; see `Confirm`

    bool is_error() const noexcept { return kind == Kind::error; }
    /// The first word of an error, such as "MOVED" in "MOVED 42 127.0.0.1:7001". Empty for other replies.
    std::string_view error_word() const noexcept;
};

/// Limits that protect against a faulty or hostile server. All are far above the size of normal replies.
struct ReplyLimits {
    std::size_t depth = 4;                       ///< nesting of arrays
    std::size_t elements = 100'000;              ///< total over all arrays of one reply
    std::size_t text_bytes = 16 * 1024 * 1024;   ///< size of one string
    std::size_t reply_bytes = 32 * 1024 * 1024;  ///< size of one reply on the wire
};

/// Parses a RESP2 byte stream into replies and enforces `ReplyLimits`. It is unusable after an error.
class ReplyReader {
public:
    explicit ReplyReader(ReplyLimits limits = {}) : limits_(limits) {}

    void feed(std::string_view bytes);
    /// Returns nothing while the next reply is incomplete. **Errors**: `corrupt` for an invalid or oversized reply.
    Result<std::optional<Reply>> next();
    /// True if no error occurred and no byte of a further reply has arrived.
    bool at_rest() const noexcept;

private:
    struct OpenArray {
        Reply reply;
        std::size_t length;
    };
    /// Consumes a scalar, or the head of an array of `length` elements. Returns false if it is incomplete or invalid.
    bool read_value(Reply& value, std::size_t& length);
    /// Adds a complete value to the innermost array. Returns the whole reply if that was its last value.
    std::optional<Reply> place(Reply value);

    ReplyLimits limits_;
    std::string buffer_;
    std::size_t position_ = 0;       ///< of the next value in `buffer_`
    std::size_t searched_ = 0;       ///< no line ends within this many bytes from `position_`
    std::vector<OpenArray> arrays_;  ///< outermost first
    std::size_t elements_ = 0;       ///< announced by the current reply
    std::size_t reply_bytes_ = 0;    ///< consumed of the current reply
    const char* fault_ = nullptr;
};

}  // namespace nebis::redis
