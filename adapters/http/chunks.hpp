// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "net/message.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <variant>

namespace nebis::http {

/// Checks the framing of a chunked body (RFC 9112, 7.1) before the parser sees it. The parser buffers a chunk line or
/// the trailer until it ends, however long it gets, and accepts bare LFs and folded lines that proxies read
/// differently.
class ChunkScanner {
public:
    static constexpr std::size_t max_chunk_line = 4096;

    /// The limits of a request head also apply to the trailer.
    explicit ChunkScanner(const HeadLimits& limits) : limits_(limits) {}

    /// `bytes` follow those of the previous call. Returns how many of them belong to the body. The chunks' contents are
    /// appended to `data` and the trailer lines to `trailer`, if these are given.
    std::variant<std::size_t, Fault> scan(std::string_view bytes, std::string* data = nullptr,
                                          std::string* trailer = nullptr);
    bool done() const noexcept { return state_ == State::done; }

private:
    enum class State : std::uint8_t { size, extension, quoted, escaped, data, data_end, trailer, done };

    std::optional<Fault> take(char c);
    std::optional<Fault> take_in_chunk_line(char c);
    std::optional<Fault> take_in_trailer(char c);
    std::optional<Fault> end_line();

    HeadLimits limits_;
    State state_ = State::size;
    bool after_cr_ = false;
    std::size_t line_bytes_ = 0;
    std::uint64_t remaining_ = 0;  ///< Bytes left in the current chunk.
    std::uint64_t data_bytes_ = 0;
    std::uint64_t extension_bytes_ = 0;
    std::size_t trailer_bytes_ = 0;
    std::size_t trailer_lines_ = 0;
};

}  // namespace nebis::http
