// SPDX-License-Identifier: Apache-2.0
#include "chunks.hpp"

#include <algorithm>
#include <charconv>
#include <string>

namespace nebis::http {
namespace {

constexpr std::size_t max_size_digits = 16;

Fault bad_framing(std::string detail) { return {"bad-request", std::move(detail)}; }

}  // namespace

std::variant<std::size_t, Fault> ChunkScanner::scan(std::string_view bytes, std::string* data, std::string* trailer) {
    std::size_t at = 0;
    while (at < bytes.size() && state_ != State::done) {
        if (state_ != State::data) {
            if (trailer && state_ == State::trailer) trailer->push_back(bytes[at]);
            if (auto fault = take(bytes[at++])) return *std::move(fault);
            continue;
        }
        const auto skipped = std::min<std::uint64_t>(remaining_, bytes.size() - at);
        if (data) data->append(bytes.substr(at, skipped));
        at += skipped;
        data_bytes_ += skipped;
        remaining_ -= skipped;
        if (remaining_ == 0) state_ = State::data_end;
    }
    return at;
}

std::optional<Fault> ChunkScanner::take(char c) {
    if (after_cr_) {
        after_cr_ = false;
        return c == '\n' ? end_line() : bad_framing("the chunked body has a CR without LF in its framing");
    }
    if (c == '\r') {
        after_cr_ = true;
        return std::nullopt;
    }
    if (state_ == State::data_end) return bad_framing("a chunk is longer than its declared size");
    const auto byte = static_cast<unsigned char>(c);
    if ((byte < 0x20 && c != '\t') || byte == 0x7F)
        return bad_framing("the chunked body has a bare LF or another control character in its framing");
    ++line_bytes_;
    return state_ == State::trailer ? take_in_trailer(c) : take_in_chunk_line(c);
}

std::optional<Fault> ChunkScanner::take_in_chunk_line(char c) {
    if (state_ == State::size) {
        unsigned digit = 0;
        if (std::from_chars(&c, &c + 1, digit, 16).ec == std::errc{}) {
            if (line_bytes_ > max_size_digits) return bad_framing("a chunk size has more than 16 digits");
            remaining_ = remaining_ * 16 + digit;
            return std::nullopt;
        }
        if (line_bytes_ == 1 || (c != ';' && c != ' ' && c != '\t'))
            return bad_framing("a chunk size is not a hexadecimal number");
        state_ = State::extension;
    } else if (state_ == State::escaped) {
        state_ = State::quoted;
    } else if (c == '"') {
        state_ = state_ == State::quoted ? State::extension : State::quoted;
    } else if (c == '\\' && state_ == State::quoted) {
        state_ = State::escaped;
    }
    if (line_bytes_ > max_chunk_line)
        return bad_framing("a chunk line is longer than " + std::to_string(max_chunk_line) + " bytes");
    // Without this, each byte of the body limit could bring a whole line of extensions.
    if (++extension_bytes_ > limits_.max_bytes + data_bytes_)
        return bad_framing("the chunk extensions are larger than the data");
    return std::nullopt;
}

std::optional<Fault> ChunkScanner::take_in_trailer(char c) {
    if (line_bytes_ == 1 && (c == ' ' || c == '\t'))
        return bad_framing("a trailer line begins with whitespace: folded lines are not accepted");
    if (++trailer_bytes_ > limits_.max_bytes || line_bytes_ > max_field_line)
        return Fault{"headers-too-large", "the trailer is larger than " +
                                              std::to_string(std::min(limits_.max_bytes, max_field_line)) + " bytes"};
    return std::nullopt;
}

std::optional<Fault> ChunkScanner::end_line() {
    const bool empty = line_bytes_ == 0;
    line_bytes_ = 0;
    if (state_ == State::data_end) {
        state_ = State::size;
    } else if (state_ == State::trailer) {
        if (empty) state_ = State::done;
        if (!empty && ++trailer_lines_ > limits_.max_lines)
            return Fault{"headers-too-large",
                         "the trailer has more than " + std::to_string(limits_.max_lines) + " lines"};
    } else if (empty) {
        return bad_framing("a chunk has no size");
    } else if (state_ == State::quoted || state_ == State::escaped) {
        return bad_framing("a chunk extension ends inside quotes");
    } else {
        state_ = remaining_ == 0 ? State::trailer : State::data;
    }
    return std::nullopt;
}

}  // namespace nebis::http
