// SPDX-License-Identifier: Apache-2.0
#include "admin/sheets/zip.hpp"

#include "admin/sheets/decoding.hpp"
#include "base/json_writer.hpp"

#include <zip.h>

#include <memory>
#include <new>
#include <utility>

namespace nebis::bulk {
namespace {

constexpr std::size_t max_zip_entries = 1'000, zip_piece_bytes = std::size_t{64} << 10;

Error damaged_zip(const zip_error_t* cause = nullptr) {
    if (cause && zip_error_code_zip(cause) == ZIP_ER_MEMORY) throw std::bad_alloc();
    return bad_input("the workbook or archive is damaged or incomplete", "download it again");
}

Error too_many_zip_entries() {
    return bad_input("the archive has more than 1000 files", "unpack the one with the rows");
}

Result<std::shared_ptr<zip_t>> open_zip(std::string_view archive) {
    // libzip loads the whole directory, which takes several times its size. So count its headers first, leaving room
    // for those of the workbooks inside.
    std::size_t headers = 0;
    for (std::size_t at = 0; (at = archive.find("PK\x01\x02", at)) != std::string_view::npos; ++at)
        if (++headers > 20 * max_zip_entries) return too_many_zip_entries();
    // It looks for the end record only in the last 64 KiB, but a transfer may have padded the file.
    archive = archive.substr(0, archive.rfind("PK\x05\x06") + 0x1'0000);
    zip_error_t error{};
    zip_source_t* const source = zip_source_buffer_create(archive.data(), archive.size(), 0, &error);
    if (zip_t* const zip = source ? zip_open_from_source(source, ZIP_RDONLY, &error) : nullptr)
        return std::shared_ptr<zip_t>(zip, zip_discard);
    zip_source_free(source);
    return damaged_zip(&error);
}

Result<void> unpack(zip_t* zip, const zip_stat_t& entry, const ZipEntry::Sink& sink) {
    const std::unique_ptr<zip_file_t, decltype(&zip_fclose)> file(zip_fopen_index(zip, entry.index, 0), zip_fclose);
    if (!file) return damaged_zip(zip_get_error(zip));
    std::string piece(zip_piece_bytes, '\0');
    std::size_t left = entry.size;
    while (const zip_int64_t count = zip_fread(file.get(), piece.data(), piece.size())) {
        if (count < 0 || std::cmp_greater(count, left)) return damaged_zip(zip_file_get_error(file.get()));
        left -= static_cast<std::size_t>(count);
        if (auto taken = sink({piece.data(), static_cast<std::size_t>(count)}); !taken) return taken;
    }
    return left == 0 ? Result<void>() : damaged_zip();
}

}  // namespace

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
    const auto opened = open_zip(archive);
    if (!opened) return opened.error();
    const std::shared_ptr<zip_t>& zip = *opened;
    const auto count = static_cast<zip_uint64_t>(zip_get_num_entries(zip.get(), 0));
    if (count > max_zip_entries) return too_many_zip_entries();
    std::vector<ZipEntry> entries;
    std::size_t packed_left = archive.size();  // entries that overlap would be read many times
    for (zip_uint64_t index = 0; index < count; ++index) {
        zip_stat_t entry;
        if (zip_stat_index(zip.get(), index, ZIP_FL_ENC_RAW, &entry) != 0) return damaged_zip(zip_get_error(zip.get()));
        if (entry.size > budget)
            return bad_input("the workbook or archive unpacks to more than 128 MiB", "export a shorter time range");
        if (entry.comp_size > packed_left) return damaged_zip();
        budget -= entry.size;
        packed_left -= entry.comp_size;
        if (std::string_view(entry.name).ends_with('/')) continue;
        if (entry.encryption_method != ZIP_EM_NONE) return bad_input("the archive has a password", "unpack it first");
        if (entry.comp_method != ZIP_CM_STORE && entry.comp_method != ZIP_CM_DEFLATE)
            return bad_input("the archive uses a compression other than Deflate", "unpack it first");
        const auto name = decode_text(entry.name);  // Alipay's are in GBK
        entries.push_back({base::valid_text(name ? name->text : entry.name, 1'024), entry.size,
                           [zip, entry](const ZipEntry::Sink& sink) { return unpack(zip.get(), entry, sink); }});
    }
    return entries;
}

}  // namespace nebis::bulk
