// SPDX-License-Identifier: Apache-2.0
#include "redis_client/reply.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

namespace nebis::redis {
namespace {

constexpr std::string_view line_end = "\r\n";
/// An idle reader frees a larger buffer.
constexpr std::size_t max_idle_buffer = 64 * 1024;

}  // namespace

std::string_view Reply::error_word() const noexcept {
    if (!is_error()) return {};
    return std::string_view(text).substr(0, text.find(' '));
}

void ReplyReader::feed(std::string_view bytes) {
    if (fault_) return;
    buffer_.erase(0, std::exchange(position_, 0));
    buffer_ += bytes;
}

bool ReplyReader::at_rest() const noexcept { return !fault_ && arrays_.empty() && position_ == buffer_.size(); }

Result<std::optional<Reply>> ReplyReader::next() {
    while (!fault_) {
        Reply value;
        std::size_t length = 0;
        if (!read_value(value, length)) break;
        if (length > 0) {
            value.elements.reserve(length);
            arrays_.push_back({std::move(value), length});
        } else if (auto reply = place(std::move(value))) {
            elements_ = reply_bytes_ = 0;
            if (at_rest() && buffer_.capacity() > max_idle_buffer) {
                std::string().swap(buffer_);
                position_ = 0;
            }
            return reply;
        }
    }
    if (!fault_ && reply_bytes_ + buffer_.size() - position_ > limits_.reply_bytes) fault_ = "a reply is too large";
    if (!fault_) return std::optional<Reply>();
    return Error(ErrorKind::corrupt, "the reply from Redis cannot be parsed", fault_,
                 "check that `address` is a Redis server and that `tls` matches its configuration")
        .with_code("redis-protocol");
}

std::optional<Reply> ReplyReader::place(Reply value) {
    for (; !arrays_.empty(); arrays_.pop_back()) {
        OpenArray& array = arrays_.back();
        array.reply.elements.push_back(std::move(value));
        if (array.reply.elements.size() < array.length) return std::nullopt;
        value = std::move(array.reply);
    }
    return value;
}

bool ReplyReader::read_value(Reply& value, std::size_t& length) {
    const auto refuse = [this](const char* why) {
        fault_ = why;
        return false;
    };
    const std::string_view rest = std::string_view(buffer_).substr(position_);
    if (rest.empty()) return false;
    const char type = rest.front();
    if (std::string_view("+-:$*").find(type) == std::string_view::npos) return refuse("a value has an unknown type");
    const std::size_t end = rest.find(line_end, searched_);
    searched_ = std::min(end, rest.size() - 1);
    if (end == std::string_view::npos) return false;
    const std::string_view line = rest.substr(1, end - 1);
    std::size_t size = end + line_end.size();

    std::int64_t number = 0;
    const auto digits = std::from_chars(line.data(), line.data() + line.size(), number);
    if (type == '+' || type == '-') {
        if (line.size() > limits_.text_bytes) return refuse("a string is too large");
        value.kind = type == '+' ? Reply::Kind::status : Reply::Kind::error;
        value.text = line;
    } else if (digits.ec != std::errc() || digits.ptr != line.data() + line.size() || (type != ':' && number < -1)) {
        return refuse("a number is invalid");
    } else if (type == ':') {
        value.kind = Reply::Kind::integer;
        value.integer = number;
    } else if (number == -1) {
        value.kind = Reply::Kind::nil;
    } else if (type == '$') {
        if (std::cmp_greater(number, limits_.text_bytes)) return refuse("a string is too large");
        const auto bytes = static_cast<std::size_t>(number);
        if (rest.size() - size < bytes + line_end.size()) return false;
        if (!rest.substr(size + bytes).starts_with(line_end)) return refuse("a string does not match its length");
        value.kind = Reply::Kind::text;
        value.text = rest.substr(size, bytes);
        size += bytes + line_end.size();
    } else {
        if (arrays_.size() >= limits_.depth) return refuse("arrays are nested too deeply");
        if (std::cmp_greater(number, limits_.elements - elements_)) return refuse("an array is too long");
        value.kind = Reply::Kind::array;
        length = static_cast<std::size_t>(number);
        elements_ += length;
    }
    position_ += size;
    reply_bytes_ += size;
    searched_ = 0;
    return true;
}

}  // namespace nebis::redis
