// SPDX-License-Identifier: Apache-2.0
// Reads the central directory of a ZIP archive, as PKWARE's APPNOTE.TXT describes it in section 4.3.
#include "admin/sheets/zip.hpp"

#include "admin/sheets/decoding.hpp"
#include "base/json_writer.hpp"
#include "identify/body/content_encoding.hpp"

#include <zlib.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

namespace nebis::bulk {
namespace {

constexpr std::size_t max_zip_entries = 1'000;
constexpr std::uint64_t in_zip64_field = 0xFFFF'FFFF;

/// Shorter than `size` if the bytes end first.
std::string_view zip_slice(std::string_view bytes, std::uint64_t at, std::uint64_t size = UINT64_MAX) {
    return at > bytes.size() ? std::string_view() : bytes.substr(at, size);
}

/// Little-endian. Bytes beyond the end read as 0.
std::uint64_t zip_number(std::string_view bytes, std::uint64_t at, std::size_t size) {
    std::uint64_t number = 0;
    const std::string_view field = zip_slice(bytes, at, size);
    for (auto byte = field.rbegin(); byte != field.rend(); ++byte)
        number = number << 8 | static_cast<unsigned char>(*byte);
    return number;
}

struct ZipHeader {
    std::string_view name;
    std::uint64_t flags = 0, method = 0, checksum = 0, packed_size = 0, size = 0, offset = 0;
};

void read_zip64_fields(std::string_view extra, ZipHeader& header) {
    for (; extra.size() >= 4; extra = zip_slice(extra, 4 + zip_number(extra, 2, 2))) {
        if (zip_number(extra, 0, 2) != 1) continue;
        std::size_t at = 4;
        for (std::uint64_t* const field : {&header.size, &header.packed_size, &header.offset})
            if (*field == in_zip64_field) *field = zip_number(extra, std::exchange(at, at + 8), 8);
    }
}

Error damaged_zip() { return bad_input("the workbook or archive is damaged or incomplete", "download it again"); }

Result<std::vector<ZipHeader>> read_directory(std::string_view archive) {
    const std::size_t end = archive.rfind("PK\x05\x06");
    if (end == std::string_view::npos) return damaged_zip();
    std::uint64_t count = zip_number(archive, end + 10, 2), at = zip_number(archive, end + 16, 4);
    if (constexpr std::size_t locator = 20; end >= locator && archive.substr(end - locator).starts_with("PK\x06\x07")) {
        const std::string_view end64 = zip_slice(archive, zip_number(archive, end - locator + 8, 8));
        count = zip_number(end64, 32, 8);
        at = zip_number(end64, 48, 8);
    }
    if (count > max_zip_entries)
        return bad_input("the archive has more than 1000 files", "unpack the one with the rows");
    std::vector<ZipHeader> headers;
    for (std::string_view rest = zip_slice(archive, at); headers.size() < count;) {
        constexpr std::size_t fixed_size = 46;
        if (!rest.starts_with("PK\x01\x02")) return damaged_zip();
        const std::uint64_t name_size = zip_number(rest, 28, 2), extra_size = zip_number(rest, 30, 2);
        ZipHeader header{.name = zip_slice(rest, fixed_size, name_size),
                         .flags = zip_number(rest, 8, 2),
                         .method = zip_number(rest, 10, 2),
                         .checksum = zip_number(rest, 16, 4),
                         .packed_size = zip_number(rest, 20, 4),
                         .size = zip_number(rest, 24, 4),
                         .offset = zip_number(rest, 42, 4)};
        read_zip64_fields(zip_slice(rest, fixed_size + name_size, extra_size), header);
        headers.push_back(header);
        rest = zip_slice(rest, fixed_size + name_size + extra_size + zip_number(rest, 32, 2));
    }
    return headers;
}

Result<std::string> unpack_entry(std::string_view archive, const ZipHeader& header) {
    constexpr std::uint64_t encrypted = 1, stored = 0, deflated = 8, fixed_size = 30;
    if ((header.flags & encrypted) != 0) return bad_input("the archive has a password", "unpack it first");
    if (header.method != stored && header.method != deflated)
        return bad_input("the archive uses a compression other than Deflate", "unpack it first");
    const std::string_view local = zip_slice(archive, header.offset);
    const std::string_view packed =
        zip_slice(local, fixed_size + zip_number(local, 26, 2) + zip_number(local, 28, 2), header.packed_size);
    auto bytes = header.method == stored ? std::optional<std::string>(packed)
                                         : identify::inflated_without_wrapper(packed, header.size);
    if (!bytes || bytes->size() != header.size ||
        crc32_z(0, reinterpret_cast<const Bytef*>(bytes->data()), bytes->size()) != header.checksum)
        return damaged_zip();
    return *std::move(bytes);
}

}  // namespace

Result<std::vector<ZipEntry>> unzip(std::string_view archive, std::size_t& budget) {
    const auto headers = read_directory(archive);
    if (!headers) return headers.error();
    std::size_t packed_left = archive.size();  // entries that overlap would be read many times
    for (const ZipHeader& header : *headers) {
        if (header.size > budget)
            return bad_input("the workbook or archive unpacks to more than 128 MiB", "export a shorter time range");
        if (header.packed_size > packed_left) return damaged_zip();
        budget -= header.size;
        packed_left -= header.packed_size;
    }
    std::vector<ZipEntry> entries;
    for (const ZipHeader& header : *headers) {
        if (header.name.ends_with('/')) continue;
        auto bytes = unpack_entry(archive, header);
        if (!bytes) return std::move(bytes).error();
        const auto name = decode_text(header.name);  // Alipay's are in GBK
        entries.push_back({base::valid_text(name ? name->text : header.name, 1'024), *std::move(bytes)});
    }
    return entries;
}

}  // namespace nebis::bulk
