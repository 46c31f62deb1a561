// SPDX-License-Identifier: Apache-2.0
// Reads the central directory of a ZIP archive, as PKWARE's APPNOTE.TXT describes it in section 4.3.
#include "admin/sheets/zip.hpp"

#include "admin/sheets/decoding.hpp"
#include "base/json_writer.hpp"

#include <zlib.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <new>
#include <utility>

namespace nebis::bulk {
namespace {

constexpr std::size_t max_zip_entries = 1'000, zip_piece_bytes = std::size_t{64} << 10;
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

Result<ZipEntry> entry_of(std::string_view archive, const ZipHeader& header) {
    constexpr std::uint64_t encrypted = 1, stored = 0, deflated = 8, fixed_size = 30;
    if ((header.flags & encrypted) != 0) return bad_input("the archive has a password", "unpack it first");
    if (header.method != stored && header.method != deflated)
        return bad_input("the archive uses a compression other than Deflate", "unpack it first");
    const std::string_view local = zip_slice(archive, header.offset);
    const std::string_view packed =
        zip_slice(local, fixed_size + zip_number(local, 26, 2) + zip_number(local, 28, 2), header.packed_size);
    const auto name = decode_text(header.name);  // Alipay's are in GBK
    return ZipEntry{base::valid_text(name ? name->text : header.name, 1'024), packed, header.size,
                    header.method == deflated, static_cast<std::uint32_t>(header.checksum)};
}

Result<void> copy_pieces(std::string_view bytes, const ZipEntry::Sink& sink) {
    for (std::size_t at = 0; at < bytes.size(); at += zip_piece_bytes)
        if (auto taken = sink(bytes.substr(at, zip_piece_bytes)); !taken) return taken;
    return {};
}

Result<void> inflate_pieces(std::string_view packed, const ZipEntry::Sink& sink) {
    z_stream stream{};
    if (inflateInit2(&stream, -MAX_WBITS) != Z_OK) throw std::bad_alloc();
    const std::unique_ptr<z_stream, decltype(&inflateEnd)> owner(&stream, inflateEnd);
    stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(packed.data()));
    stream.avail_in = static_cast<uInt>(packed.size());
    std::string piece(zip_piece_bytes, '\0');
    for (int status = Z_OK; status != Z_STREAM_END;) {
        stream.next_out = reinterpret_cast<Bytef*>(piece.data());
        stream.avail_out = static_cast<uInt>(piece.size());
        status = inflate(&stream, Z_NO_FLUSH);
        if (status == Z_MEM_ERROR) throw std::bad_alloc();
        if (status != Z_OK && status != Z_STREAM_END) return damaged_zip();
        if (auto taken = sink({piece.data(), piece.size() - stream.avail_out}); !taken) return taken;
    }
    return {};
}

}  // namespace

Result<void> ZipEntry::read(const Sink& sink) const {
    std::size_t unpacked = 0;
    uLong crc = 0;
    const Sink checked = [&](std::string_view piece) -> Result<void> {
        unpacked += piece.size();
        if (unpacked > size) return damaged_zip();
        crc = crc32_z(crc, reinterpret_cast<const Bytef*>(piece.data()), piece.size());
        return sink(piece);
    };
    if (auto all = is_deflated ? inflate_pieces(packed, checked) : copy_pieces(packed, checked); !all) return all;
    if (unpacked != size || (checksum && *checksum != crc)) return damaged_zip();
    return {};
}

Result<std::string> ZipEntry::whole() const {
    std::string bytes;
    bytes.reserve(size);
    auto all = read([&](std::string_view piece) {
        bytes += piece;
        return Result<void>();
    });
    if (!all) return std::move(all).error();
    return bytes;
}

Result<std::vector<ZipEntry>> list_zip(std::string_view archive, std::size_t& budget) {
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
        auto entry = entry_of(archive, header);
        if (!entry) return std::move(entry).error();
        entries.push_back(*std::move(entry));
    }
    return entries;
}

}  // namespace nebis::bulk
