// SPDX-License-Identifier: Apache-2.0
#include "nebis/codec.hpp"

#include "base/digest.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <limits>
#include <system_error>

namespace nebis {

Result<std::string> Codec<std::string>::decode(std::string_view bytes) { return std::string(bytes); }

std::string Codec<std::vector<std::byte>>::encode(const std::vector<std::byte>& value) {
    return {reinterpret_cast<const char*>(value.data()), value.size()};
}

Result<std::vector<std::byte>> Codec<std::vector<std::byte>>::decode(std::string_view bytes) {
    const auto* first = reinterpret_cast<const std::byte*>(bytes.data());
    return std::vector<std::byte>(first, first + bytes.size());
}

Result<bool> Codec<bool>::decode(std::string_view bytes) {
    if (bytes == "true") return true;
    if (bytes == "false") return false;
    return Error(ErrorKind::corrupt, "the stored result is not true or false");
}

namespace detail {
namespace {

template <class T>
std::string text_of(T value) {
    std::array<char, 64> text;
    const auto end = std::to_chars(text.data(), text.data() + text.size(), value).ptr;
    return {text.data(), end};
}

template <class T>
bool read(std::string_view text, T& value) {
    const auto [end, code] = std::from_chars(text.data(), text.data() + text.size(), value);
    return code == std::errc{} && end == text.data() + text.size();
}

/// The bytes of a floating-point number that are not padding.
template <class T>
constexpr std::size_t value_bytes = std::numeric_limits<T>::digits == 64 ? 10 : sizeof(T);
constexpr std::string_view nan_prefix = "nan:";

/// "nan" and "-nan" stand for the default NaN. Any other is written with its bytes.
template <class T>
std::string real_text(T value) {
    if (!std::isnan(value)) return text_of(value);
    std::array<unsigned char, value_bytes<T>> bytes, usual;
    const T usual_nan = std::copysign(std::numeric_limits<T>::quiet_NaN(), value);
    std::memcpy(bytes.data(), &value, bytes.size());
    std::memcpy(usual.data(), &usual_nan, usual.size());
    if (bytes == usual) return text_of(value);
    return std::string(nan_prefix).append(base::to_hex(bytes));
}

template <class T>
bool read_real(std::string_view text, T& value) {
    if (!text.starts_with(nan_prefix)) return read(text, value);
    text.remove_prefix(nan_prefix.size());
    std::array<unsigned char, sizeof(T)> bytes{};
    if (text.size() != 2 * value_bytes<T>) return false;
    for (std::size_t i = 0; i < value_bytes<T>; ++i) {
        const char* const digits = text.data() + 2 * i;
        if (std::from_chars(digits, digits + 2, bytes[i], 16).ptr != digits + 2) return false;
    }
    std::memcpy(&value, bytes.data(), sizeof value);
    return std::isnan(value);
}

}  // namespace

std::string number_text(long long value) { return text_of(value); }
std::string number_text(unsigned long long value) { return text_of(value); }
std::string number_text(float value) { return real_text(value); }
std::string number_text(double value) { return real_text(value); }
bool read_number(std::string_view text, long long& value) { return read(text, value); }
bool read_number(std::string_view text, unsigned long long& value) { return read(text, value); }
bool read_number(std::string_view text, float& value) { return read_real(text, value); }
bool read_number(std::string_view text, double& value) { return read_real(text, value); }

// libc++ cannot convert a long double exactly. It is used only for the portable library, which has no C++ API.
#ifdef __GLIBCXX__
std::string number_text(long double value) { return real_text(value); }
bool read_number(std::string_view text, long double& value) { return read_real(text, value); }
#endif

#ifdef __SIZEOF_INT128__
std::string number_text(Uint128 value) {
    std::string text;
    do text.push_back(static_cast<char>('0' + value % 10));
    while ((value /= 10) != 0);
    return {text.rbegin(), text.rend()};
}

std::string number_text(Int128 value) {
    const auto bits = static_cast<Uint128>(value);
    return value < 0 ? "-" + number_text(-bits) : number_text(bits);
}

bool read_number(std::string_view text, Uint128& value) {
    value = 0;
    for (const char digit : text) value = value * 10 + static_cast<unsigned char>(digit - '0');
    return number_text(value) == text;  // fails for other characters and on overflow
}

bool read_number(std::string_view text, Int128& value) {
    const bool negative = text.starts_with('-');
    Uint128 magnitude = 0;
    if (!read_number(text.substr(negative ? 1 : 0), magnitude)) return false;
    value = static_cast<Int128>(negative ? -magnitude : magnitude);
    return (value < 0) == negative;
}
#endif

Error no_number() { return {ErrorKind::corrupt, "the stored result is not a number of the expected type"}; }

void append_item(std::string& out, std::string_view item) {
    out.append(std::to_string(item.size())).append(1, ':').append(item);
}

bool take_item(std::string_view& rest, std::string_view& item) {
    std::size_t size = 0;
    const auto [end, code] = std::from_chars(rest.data(), rest.data() + rest.size(), size);
    if (code != std::errc{} || end == rest.data() + rest.size() || *end != ':') return false;
    rest.remove_prefix(static_cast<std::size_t>(end - rest.data()) + 1);
    if (size > rest.size()) return false;
    item = rest.substr(0, size);
    rest.remove_prefix(size);
    return true;
}

Error no_list() { return {ErrorKind::corrupt, "the stored list of results is damaged"}; }

JsonState& json_state() noexcept {
    static constinit thread_local JsonState state;
    return state;
}

bool looks_empty(std::string_view json) noexcept { return json == "null" || json.starts_with("{\"$some\":"); }

void mark_engaged(std::string& out, std::size_t start) {
    if (looks_empty(std::string_view(out).substr(start))) out.insert(start, "{\"$some\":").push_back('}');
}

void append_sorted(std::string& out, std::vector<std::string> texts) {
    std::ranges::sort(texts);
    for (const std::string& text : texts) out.append(&text == texts.data() ? "" : ",").append(text);
}

}  // namespace detail

void JsonOf<std::string_view>::write(std::string& out, std::string_view text) {
    out.push_back('"');
    std::size_t start = 0;
    for (std::size_t i = 0; i < text.size(); ++i) {
        const auto c = static_cast<unsigned char>(text[i]);
        if (c >= 0x20 && c != '"' && c != '\\') continue;
        out.append(text, start, i - start);
        start = i + 1;
        if (c == '"' || c == '\\') {
            out.push_back('\\');
            out.push_back(static_cast<char>(c));
        } else {
            std::array<char, 8> escape;
            std::snprintf(escape.data(), escape.size(), "\\u%04x", c);
            out.append(escape.data());
        }
    }
    out.append(text, start, std::string_view::npos);
    out.push_back('"');
}

}  // namespace nebis

std::string nebis::detail::to_base64url(std::string_view bytes) { return base::to_base64url(bytes); }
