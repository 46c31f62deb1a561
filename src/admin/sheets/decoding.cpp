// SPDX-License-Identifier: Apache-2.0
#include "admin/sheets/decoding.hpp"

#include "base/ascii.hpp"
#include "base/input/utf8.hpp"
#include "base/json_writer.hpp"

// The portable library may need nothing but the system's C library, which has iconv only on Linux.
#if defined(__linux__) || !defined(NEBIS_PORTABLE)
#define NEBIS_HAS_ICONV
#include <iconv.h>
#endif

#include <algorithm>
#include <array>
#include <cerrno>
#include <memory>
#include <utility>

namespace nebis::bulk {
namespace {

using namespace std::string_view_literals;

constexpr std::string_view utf8_mark = "\xEF\xBB\xBF";

std::string marked_encoding(std::string_view bytes) {
    constexpr std::pair<std::string_view, const char*> marks[] = {{utf8_mark, "UTF-8"},
                                                                  {"\xFF\xFE\0\0"sv, "UTF-32LE"},
                                                                  {"\0\0\xFE\xFF"sv, "UTF-32BE"},
                                                                  {"\xFF\xFE", "UTF-16LE"},
                                                                  {"\xFE\xFF", "UTF-16BE"}};
    for (const auto& [mark, name] : marks)
        if (bytes.starts_with(mark)) return name;
    return {};
}

/// A UTF-8 file with a few damaged bytes must be reported as such, and not be read in another encoding.
bool is_mostly_utf8(std::string_view bytes) {
    std::size_t valid = 0, invalid = 0;
    while (!bytes.empty()) {
        const std::size_t length = base::utf8_sequence(bytes);
        if (length != 1) ++(length == 0 ? invalid : valid);
        bytes.remove_prefix(std::max<std::size_t>(length, 1));
    }
    return invalid * 10 <= valid;
}

/// Tells GB18030 from Windows-1252, and returns nothing for what looks like Shift-JIS. Detectors such as uchardet need
/// more text than a short statement has: they take a few Chinese titles for Windows-1252, Greek or Russian.
std::string legacy_encoding(std::string_view bytes) {
    const auto at = [&](std::size_t i) { return static_cast<unsigned char>(i < bytes.size() ? bytes[i] : 0); };
    const auto is_letter = [&](std::size_t i) { return i < bytes.size() && base::is_alpha(bytes[i]); };
    std::size_t chinese = 0, latin = 0, japanese = 0;
    for (std::size_t i = 0, last_end = 0; i < bytes.size(); ++i) {
        if (at(i) < 0x80) continue;
        const bool in_word = (i > last_end && is_letter(i - 1)) || is_letter(i + 2);
        // Kana and common kanji begin below 0xA0. Small accented letters, which pair up in "Größe", start at 0xDF.
        if (at(i) > 0x80 && at(i) < 0xA0 && at(i + 1) >= 0x40 && !in_word) ++japanese;
        ++(at(i + 1) >= 0x80 && !(in_word && at(i) >= 0xDF && at(i + 1) >= 0xDF) ? chinese : latin);
        last_end = ++i + 1;
    }
    return 2 * japanese > chinese + latin ? "" : chinese > latin ? "GB18030" : "WINDOWS-1252";
}

std::string detect_encoding(std::string_view bytes) {
    if (std::string marked = marked_encoding(bytes); !marked.empty()) return marked;
    std::array<std::size_t, 2> zeros{};
    for (std::size_t i = 0; i < bytes.size(); ++i)
        if (bytes[i] == '\0') ++zeros[i % 2];
    if (std::max(zeros[0], zeros[1]) > bytes.size() / 8) return zeros[1] > zeros[0] ? "UTF-16LE" : "UTF-16BE";
    return is_mostly_utf8(bytes) ? "UTF-8" : legacy_encoding(bytes);
}

constexpr const char* encoding_hint =
    "name the file's encoding, as in --encoding SHIFT_JIS, or save it as CSV in UTF-8";

Error undecodable(std::string_view before, const std::string& encoding) {
    return bad_input("line " + std::to_string(std::ranges::count(before, '\n') + 1) + " is not " + encoding + " text",
                     encoding_hint);
}

Result<std::string> to_utf8(std::string_view bytes, const std::string& encoding) {
    if (encoding == "UTF-8") return std::string(bytes);
#ifdef NEBIS_HAS_ICONV
    // A name with "//IGNORE" would drop characters silently.
    const auto in_name = [](char c) { return base::is_alpha(c) || base::is_digit(c) || c == '-' || c == '_'; };
    auto* const none = reinterpret_cast<iconv_t>(-1);
    auto* const opened = std::ranges::all_of(encoding, in_name) ? iconv_open("UTF-8", encoding.c_str()) : none;
    if (opened == none)
        return bad_input("this system cannot read the encoding " + in_quotes(encoding),
                         "`iconv -l` lists the names; or save the file in UTF-8");
    const auto close = [](iconv_t handle) { iconv_close(handle); };
    const std::unique_ptr<void, decltype(close)> converter(opened, close);
    std::string text;
    std::array<char, 16'384> buffer{};
    char* in = const_cast<char*>(bytes.data());
    for (std::size_t left = bytes.size(); left > 0;) {
        char* out = buffer.data();
        std::size_t room = buffer.size();
        const bool failed = iconv(opened, &in, &left, &out, &room) == static_cast<std::size_t>(-1) && errno != E2BIG;
        text.append(buffer.data(), out);
        if (failed) return undecodable(text, encoding);
    }
    return text;
#else
    return bad_input("the portable library cannot read the encoding " + in_quotes(encoding) + " on this system",
                     "save the file as CSV in UTF-8, or as a workbook");
#endif
}

}  // namespace

Result<DecodedText> decode_text(std::string_view bytes, const std::string& encoding) {
    std::string name = encoding.empty() ? detect_encoding(bytes) : encoding;
    if (name.empty()) return bad_input("the file's encoding is unclear", encoding_hint);
    auto text = to_utf8(bytes, name);
    if (!text) return std::move(text).error();
    if (const std::size_t valid = std::min(base::utf8_prefix(*text), text->find('\0')); valid < text->size())
        return undecodable({text->data(), valid}, name);
    if (text->starts_with(utf8_mark)) text->erase(0, utf8_mark.size());
    return DecodedText{*std::move(text), std::move(name)};
}

std::string without_byte_order_mark(std::string bytes) {
    if (marked_encoding(bytes).empty()) return bytes;
    auto decoded = decode_text(bytes);
    return decoded ? std::move(decoded->text) : std::move(bytes);
}

Error bad_input(std::string message, std::string hint) {
    return Error(ErrorKind::rejected_input, std::move(message), {}, std::move(hint)).with_code("invalid");
}

std::string in_quotes(std::string_view text) {
    constexpr std::size_t max_bytes = 80;
    return "'" + base::valid_text(text, max_bytes) + (text.size() > max_bytes ? "...'" : "'");
}

}  // namespace nebis::bulk
