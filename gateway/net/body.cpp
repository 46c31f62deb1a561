// SPDX-License-Identifier: Apache-2.0
#include "net/body.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace nebis::gateway {

BodyReader::BodyReader(const Head& head) : framing_(head.framing), length_(head.content_length.value_or(0)) {}

std::variant<std::size_t, Fault> BodyReader::read(std::string_view bytes, std::string& content) {
    const std::size_t before = content.size();
    std::variant<std::size_t, Fault> used = std::size_t{0};
    if (framing_ == Framing::chunked) {
        used = chunks_.scan(bytes, &content, &trailer_);
    } else if (framing_ != Framing::none) {
        if (framing_ == Framing::length) bytes = bytes.substr(0, length_ - content_bytes_);
        content.append(bytes);
        used = bytes.size();
    }
    content_bytes_ += content.size() - before;
    return used;
}

void BodyReader::end_of_stream() noexcept {
    if (framing_ == Framing::until_close) framing_ = Framing::none;
}

bool BodyReader::done() const noexcept {
    return framing_ == Framing::chunked
               ? chunks_.done()
               : framing_ == Framing::none || (framing_ == Framing::length && content_bytes_ == length_);
}

void append_chunk(std::string& out, std::string_view content) {
    if (content.empty()) return;
    std::array<char, 16> digits{};
    char* const end = std::to_chars(digits.data(), digits.data() + digits.size(), content.size(), 16).ptr;
    out.append(digits.data(), end).append("\r\n").append(content).append("\r\n");
}

}  // namespace nebis::gateway
