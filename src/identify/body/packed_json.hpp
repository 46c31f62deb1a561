// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/detail/json_node.hpp"

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <string_view>

/// A parsed document in about as many bytes as its text, for one whose nodes would take many times that.
///
/// An item is a header with its kind and size, and then its content: the text of a scalar as in a `JsonNode`, the items
/// of an array, or the names and values of an object in turn. The header's first byte has the kind in its top three
/// bits. The others hold a size below 30, or say that it follows in two or four bytes.
namespace nebis::identify {

using nebis::detail::JsonKind;

struct PackedItem {
    static constexpr unsigned kind_shift = 5;
    static constexpr unsigned two_bytes = 30;
    static constexpr unsigned four_bytes = 31;

    JsonKind kind;
    std::string_view content;

    static PackedItem at(const char* header) noexcept {
        const auto first = static_cast<unsigned char>(*header++);
        const auto kind = static_cast<JsonKind>(first >> kind_shift);
        const unsigned size = first & four_bytes;
        if (size < two_bytes) return {kind, {header, size}};
        return {kind, size == two_bytes ? sized_by<std::uint16_t>(header) : sized_by<std::uint32_t>(header)};
    }
    const char* end() const noexcept { return content.data() + content.size(); }

private:
    template <class Size>
    static std::string_view sized_by(const char* bytes) noexcept {
        Size size = 0;
        std::memcpy(&size, bytes, sizeof size);
        return {bytes + sizeof size, size};
    }
};

/// Writes items in document order.
class PackedJson {
public:
    static constexpr std::size_t max_depth = 512;

    PackedJson() = default;
    /// Reserves the most that a JSON text of this size can need. Only the part that is used takes memory.
    explicit PackedJson(std::size_t text_size);

    /// Starts an item whose size is not known yet, and returns its offset for `close`.
    std::uint32_t open() {
        const auto offset = static_cast<std::uint32_t>(used_);
        take(open_header);
        return offset;
    }
    void append(std::string_view text) {
        if (!text.empty()) std::memcpy(take(text.size()), text.data(), text.size());
    }
    /// Returns the item's content, which stays where it is until an enclosing item is closed.
    std::string_view close(std::uint32_t offset, JsonKind kind);

    void add(JsonKind kind, std::string_view text) {
        if (text.size() < PackedItem::two_bytes) {
            *take(1) = first_byte(kind, text.size());
            return append(text);
        }
        const std::uint32_t offset = open();
        append(text);
        close(offset, kind);
    }

    PackedItem root() const noexcept { return PackedItem::at(bytes_.get()); }

private:
    static constexpr std::size_t open_header = 1 + sizeof(std::uint16_t);

    static char first_byte(JsonKind kind, std::size_t size) noexcept {
        return static_cast<char>(static_cast<std::size_t>(kind) << PackedItem::kind_shift | size);
    }
    char* take(std::size_t size) {
        if (size > capacity_ - used_) overflow();
        used_ += size;
        return bytes_.get() + (used_ - size);
    }
    [[noreturn]] static void overflow();

    std::size_t capacity_ = 0;
    std::size_t used_ = 0;
    std::unique_ptr<char[]> bytes_;
};

}  // namespace nebis::identify
