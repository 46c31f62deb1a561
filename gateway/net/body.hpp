// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "chunks.hpp"
#include "net/head.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

namespace nebis::gateway {

/// Removes the framing from a message body as its bytes arrive.
class BodyReader {
public:
    BodyReader() = default;
    explicit BodyReader(const Head& head);

    /// Appends the content in `bytes` to `content`. Returns how many bytes belong to the body.
    std::variant<std::size_t, Fault> read(std::string_view bytes, std::string& content);
    /// The peer has closed the connection in an orderly way, which ends a body without other framing.
    void end_of_stream() noexcept;

    bool done() const noexcept;
    std::uint64_t content_bytes() const noexcept { return content_bytes_; }
    /// The lines after the last chunk; complete when `done`.
    std::string_view trailer() const noexcept { return trailer_; }

private:
    Framing framing_ = Framing::none;
    std::uint64_t length_ = 0, content_bytes_ = 0;
    http::ChunkScanner chunks_{http::HeadLimits()};
    std::string trailer_;
};

/// Appends `content` as one chunk. Appends nothing if it is empty, because an empty chunk ends the body.
void append_chunk(std::string& out, std::string_view content);

}  // namespace nebis::gateway
