// SPDX-License-Identifier: Apache-2.0
#include "admin/sheets/table.hpp"

#include "admin/sheets/decoding.hpp"
#include "admin/sheets/workbook.hpp"
#include "admin/sheets/zip.hpp"
#include "base/ascii.hpp"
#include "identify/body/content_encoding.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace nebis::bulk {
namespace {

Result<Table> read_csv(std::string_view bytes, const File& file, TableBudget& budget) {
    const std::string remedy = "open it in a spreadsheet, and save it as .xlsx or CSV";
    if (bytes.starts_with("\xD0\xCF\x11\xE0"))
        return bad_input("the file is an old .xls workbook, or a workbook with a password", remedy);
    if (bytes.starts_with("%PDF-")) return bad_input("the file is a PDF", "export the rows as CSV or .xlsx");
    if (auto taken = budget.take(0, 0, bytes.size()); !taken) return std::move(taken).error();
    auto decoded = decode_text(bytes, file.encoding);
    if (!decoded) return std::move(decoded).error();
    const std::string_view text = decoded->text;
    const std::size_t growth = text.size() - std::min(text.size(), bytes.size());
    if (auto taken = budget.take_memory(4 * growth); !taken) return std::move(taken).error();
    const std::string_view start = text.substr(std::min(text.size(), text.find_first_not_of(" \t\r\n")));
    for (const std::string_view tag : {"<html", "<!doctype", "<table", "<meta", "<?xml", "<head", "<body", "<style"})
        if (base::equal_ignoring_case(start.substr(0, tag.size()), tag))
            return bad_input("this is a web page or an XML document, whatever its name says", remedy);
    auto csv = parse_csv(text, file.delimiter, budget);
    if (!csv) return std::move(csv).error();
    if (text.find_first_not_of(" \t\r\n,;") == std::string_view::npos) csv->rows.clear();
    return Table{.name = {},
                 .encoding = std::move(decoded->encoding),
                 .delimiter = csv->delimiter,
                 .rows = std::move(csv->rows),
                 .lacks_last_line_break = !text.empty() && std::string_view("\r\n\x1A").find(text.back()) == text.npos};
}

class TableReader {
public:
    TableReader(const File& file, TableBudget& budget) : file_(file), budget_(budget) {}

    /// `name` is that of an archive's entry, or empty for the file itself.
    Result<void> add(std::string_view bytes, const std::string& name) {
        if (!is_zip(bytes)) {
            auto table = read_csv(bytes, file_, budget_);
            if (!table) return std::move(table).error();
            tables.all.emplace_back(*std::move(table)).name = name;
            return {};
        }
        const auto entries = list_zip(bytes, unpacked_left_);
        if (!entries) return entries.error();
        if (is_workbook(*entries)) return add_workbook(*entries, name);
        if (std::ranges::count(*entries, "mimetype", &ZipEntry::name) > 0)
            return bad_input("the file is an OpenDocument file", "save it as .xlsx or CSV");
        if (!name.empty()) return bad_input("the file is an archive inside an archive", "unpack it first");
        return add_archive(*entries);
    }

    Tables tables;

private:
    Result<void> add_workbook(const std::vector<ZipEntry>& parts, const std::string& name) {
        auto sheets = read_workbook(parts, budget_);
        if (!sheets) return std::move(sheets).error();
        for (Table& sheet : *sheets) {
            if (!name.empty()) sheet.name = name + "/" + sheet.name;
            tables.all.push_back(std::move(sheet));
        }
        return {};
    }

    /// An unreadable file is an error only if it is the largest, which probably has the rows.
    Result<void> add_archive(const std::vector<ZipEntry>& entries) {
        const auto size_of = [](const ZipEntry& entry) { return entry.size; };
        for (const ZipEntry& entry : entries) {
            if (entry.name.starts_with("__MACOSX/") || entry.name.ends_with(".DS_Store")) continue;
            if (auto taken = budget_.take_memory(entry.size); !taken) return taken;
            const auto bytes = entry.whole();
            if (!bytes) return bytes.error();
            const auto added = add(*bytes, entry.name.empty() ? "unnamed" : entry.name);
            if (added) continue;
            if (added.error().code() == "too-large") return added.error();
            if (file_.sheet.empty() ? &entry == &*std::ranges::max_element(entries, {}, size_of)
                                    : file_.sheet == entry.name)
                return bad_input(in_quotes(entry.name) + ": " + added.error().message(), added.error().hint());
            tables.unread.push_back(entry.name);
        }
        return {};
    }

    const File& file_;
    std::size_t unpacked_left_ = max_unpacked_bytes;
    TableBudget& budget_;
};

}  // namespace

Result<Tables> read_tables(const File& file) {
    if (file.bytes.size() > max_file_bytes)
        return bad_input("the file is larger than 32 MiB", "export a shorter time range");
    TableBudget budget;
    if (file.max_memory_bytes > 0) budget.memory = file.max_memory_bytes;
    if (auto taken = budget.take_memory(file.bytes.size()); !taken) return std::move(taken).error();
    std::optional<std::string> unpacked;
    if (file.bytes.starts_with("\x1F\x8B")) {
        unpacked = identify::gunzipped(file.bytes, max_file_bytes);
        if (!unpacked)
            return bad_input("the file is damaged gzip data, or unpacks to more than 32 MiB",
                             "download it again, or export a shorter time range");
        if (auto taken = budget.take_memory(2 * unpacked->size()); !taken) return std::move(taken).error();
    }
    TableReader reader(file, budget);
    if (auto added = reader.add(unpacked ? *unpacked : file.bytes, {}); !added) return std::move(added).error();
    std::erase_if(reader.tables.all, [](const Table& table) { return table.rows.empty(); });
    reader.tables.budget_left = budget;
    return std::move(reader.tables);
}

}  // namespace nebis::bulk
