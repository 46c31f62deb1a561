// SPDX-License-Identifier: Apache-2.0
#include "identify/body/packed_json.hpp"

#include <limits>
#include <stdexcept>

namespace nebis::identify {

// Nothing grows more than a pair of brackets, from two bytes to three. Each level of nesting can add two bytes in
// 64 KiB for a long header, and a whole header for a bracket that an invalid text never closes.
PackedJson::PackedJson(std::size_t text_size)
    : capacity_(text_size + text_size / 2 + text_size / 32 + (max_depth + 1) * open_header),
      bytes_(std::make_unique_for_overwrite<char[]>(capacity_)) {}

std::string_view PackedJson::close(std::uint32_t offset, JsonKind kind) {
    char* const header = bytes_.get() + offset;
    const auto size = static_cast<std::uint32_t>(used_ - offset - open_header);
    if (size <= std::numeric_limits<std::uint16_t>::max()) {
        const auto short_size = static_cast<std::uint16_t>(size);
        header[0] = first_byte(kind, PackedItem::two_bytes);
        std::memcpy(header + 1, &short_size, sizeof short_size);
        return {header + open_header, size};
    }
    char* const content = header + 1 + sizeof size;
    take(1 + sizeof size - open_header);
    std::memmove(content, header + open_header, size);
    header[0] = first_byte(kind, PackedItem::four_bytes);
    std::memcpy(header + 1, &size, sizeof size);
    return {content, size};
}

void PackedJson::overflow() { throw std::length_error("the document is larger than its buffer"); }

}  // namespace nebis::identify
