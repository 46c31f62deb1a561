// SPDX-License-Identifier: Apache-2.0
// The gateway's reader of message bodies.
#include "claim.hpp"
#include "net/body.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>

using namespace nebis::gateway;

namespace {

struct ReadBody {
    std::string content, trailer;
    std::size_t used = 0;
    bool done = false;
    bool operator==(const ReadBody&) const = default;
};

/// Returns nothing if the body is refused.
std::optional<ReadBody> read_body(const Head& head, std::string_view bytes, std::size_t step) {
    BodyReader reader(head);
    ReadBody body;
    while (body.used < bytes.size() && !reader.done()) {
        const auto slice = bytes.substr(body.used, step);
        const auto used = reader.read(slice, body.content);
        if (std::holds_alternative<Fault>(used)) return std::nullopt;
        const auto count = std::get<std::size_t>(used);
        claim(count == slice.size() || (count < slice.size() && reader.done()), "only the end leaves bytes unread");
        body.used += count;
    }
    claim(reader.content_bytes() == body.content.size(), "the content is counted");
    reader.end_of_stream();
    body.done = reader.done();
    if (body.done) body.trailer = reader.trailer();
    return body;
}

std::optional<ReadBody> read_in_any_slices(const Head& head, std::string_view bytes) {
    auto whole = read_body(head, bytes, bytes.size());
    for (const std::size_t step : {1, 5})
        claim(read_body(head, bytes, step) == whole, "a body reads the same however it is sliced");
    return whole;
}

void as_chunked(std::string_view bytes) {
    Head head;
    head.framing = Framing::chunked;
    std::string text;
    append_chunk(text, bytes);
    claim(read_body(head, text + "0\r\n\r\n", 64) == ReadBody{std::string(bytes), "\r\n", text.size() + 5, true},
          "any content survives as a chunk");

    const auto body = read_in_any_slices(head, bytes);
    if (!body || !body->done) return;
    claim(bytes.substr(0, body->used).ends_with("\r\n\r\n"), "a chunked body ends with an empty line");
    const auto cut = read_body(head, bytes.substr(0, body->used - 1), 64);
    claim(cut && !cut->done, "a closed connection does not complete a chunked body");
    for (const auto& [name, value] : parse_trailer(body->trailer))
        claim(is_token(name) && value.find_first_of({"\r\n\0", 3}) == value.npos, "a trailer field is one line");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::string_view bytes(reinterpret_cast<const char*>(data), size);
    as_chunked(bytes);

    Head head;
    head.framing = Framing::until_close;
    claim(read_in_any_slices(head, bytes) == ReadBody{std::string(bytes), "", size, true}, "all bytes are content");
    const std::size_t length = size == 0 ? 0 : data[0];
    head.framing = Framing::length;
    head.content_length = length;
    claim(read_in_any_slices(head, bytes) ==
              ReadBody{std::string(bytes.substr(0, length)), "", std::min(length, size), size >= length},
          "Content-Length decides the end");
    return 0;
}
