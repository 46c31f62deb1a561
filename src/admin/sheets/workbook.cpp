// SPDX-License-Identifier: Apache-2.0
#include "admin/sheets/workbook.hpp"

#include "admin/sheets/decoding.hpp"
#include "admin/sheets/workbook_numbers.hpp"
#include "admin/sheets/xml_walker.hpp"
#include "base/ascii.hpp"
#include "base/json_writer.hpp"
#include "base/number.hpp"

#include <algorithm>
#include <deque>
#include <map>
#include <set>
#include <utility>

namespace nebis::bulk {
namespace {

/// Part names ignore case, and some writers use backslashes.
const ZipEntry* find_part(const std::vector<ZipEntry>& parts, std::string_view name) {
    const auto same = [](char a, char b) { return (a == '\\' ? '/' : base::lower(a)) == base::lower(b); };
    const auto found =
        std::ranges::find_if(parts, [&](const ZipEntry& part) { return std::ranges::equal(part.name, name, same); });
    return found == parts.end() ? nullptr : &*found;
}

Error damaged_workbook(const std::string& what) {
    return bad_input("the workbook is damaged: " + what, "download or save the file again");
}

bool is_true(std::string_view attribute) { return attribute == "1" || attribute == "true"; }

/// Control characters and the underscore are written as "_x000D_".
std::string without_escapes(std::string_view text) {
    std::string plain;
    while (!text.empty()) {
        const bool escape = text.starts_with("_x00") && text.size() >= 7 && text[6] == '_' && text[4] >= '0' &&
                            text[4] <= '7' && base::hex_value(text[5]) >= 0;
        const char c = escape ? static_cast<char>(base::hex_value(text[4]) * 16 + base::hex_value(text[5])) : text[0];
        if (c != '\0') plain += c;
        text.remove_prefix(escape ? 7 : 1);
    }
    return plain;
}

/// Joins the runs of a string, without its phonetic hints.
class RichText {
public:
    void start(std::string_view tag) { phonetic_ = phonetic_ || tag == "rPh"; }
    Result<void> end(std::string_view tag, const std::string& text) {
        if (tag == "t" && !phonetic_) text_ += without_escapes(text);
        if (tag == "rPh") phonetic_ = false;
        if (text_.size() > max_xml_text_bytes) return xml_text_is_too_long();
        return {};
    }
    std::string take() { return std::exchange(text_, {}); }

private:
    std::string text_;
    bool phonetic_ = false;
};

/// What the cells of all sheets refer to.
struct WorkbookTables {
    std::deque<std::string> strings;
    std::vector<NumberStyle> styles;
    bool dates_from_1904 = false;
};

Result<void> read_strings(const ZipEntry& part, TableBudget& budget, std::deque<std::string>& strings) {
    RichText rich;
    const auto start = [&](const XmlTag& tag) {
        rich.start(tag.name);
        return Result<void>();
    };
    return walk_xml(part, start, [&](std::string_view tag, const std::string& text) -> Result<void> {
        if (auto added = rich.end(tag, text); !added || tag != "si") return added;
        if (strings.size() == max_csv_cells) return TableBudget::exceeded();
        return budget.take_memory(2 * sizeof(std::string) + strings.emplace_back(rich.take()).capacity());
    });
}

Result<void> read_styles(const ZipEntry& part, std::vector<NumberStyle>& styles) {
    constexpr std::size_t max_styles = 100'000;
    std::map<unsigned, NumberStyle> custom;
    bool in_cell_styles = false;
    const auto start = [&](const XmlTag& tag) -> Result<void> {
        const unsigned id = base::parse_number<unsigned>(tag["numFmtId"]).value_or(0);
        if (tag.name == "numFmt") custom.emplace(id, NumberStyle::of(id, tag["formatCode"]));
        if (tag.name == "cellXfs") in_cell_styles = true;
        if (tag.name == "xf" && in_cell_styles)
            styles.push_back(custom.contains(id) ? custom.at(id) : NumberStyle::of(id, {}));
        if (custom.size() + styles.size() > max_styles) return damaged_workbook("it has more than 100000 styles");
        return {};
    };
    return walk_xml(part, start, [&](std::string_view tag, const std::string& /*text*/) {
        if (tag == "cellXfs") in_cell_styles = false;
        return Result<void>();
    });
}

class WorksheetReader {
public:
    WorksheetReader(const WorkbookTables& shared, TableBudget& budget, Table& table, bool is_hidden)
        : shared_(shared), budget_(budget), table_(table), sheet_is_hidden_(is_hidden) {}

    Result<void> read(const ZipEntry& part) {
        return walk_xml(
            part, [this](const XmlTag& tag) { return start(tag); },
            [this](std::string_view tag, const std::string& text) { return end(tag, text); });
    }

private:
    Result<void> start(const XmlTag& tag) {
        inline_.start(tag.name);
        if (tag.name == "row") {
            row_.line = base::parse_number<std::uint32_t>(tag["r"]).value_or(row_.line + 1);
            row_.is_hidden = sheet_is_hidden_ || is_true(tag["hidden"]);
            next_column_ = 0;
        }
        if (tag.name != "c") return {};
        std::size_t number = 0;
        for (const char letter : tag["r"].substr(0, 4))
            if (base::is_alpha(letter)) number = number * 26 + static_cast<std::size_t>(base::lower(letter) - 'a' + 1);
        column_ = number > 0 ? number - 1 : next_column_;
        next_column_ = column_ + 1;
        type_ = tag["t"];
        style_ = base::parse_number<std::size_t>(tag["s"]).value_or(0);
        return {};
    }

    Result<void> end(std::string_view tag, const std::string& text) {
        if (auto added = inline_.end(tag, text); !added) return added;
        if (tag == "v") stored_ = text;
        if (tag == "f") formula_ = text;
        if (tag == "c") return add_cell();
        if (tag != "row") return {};
        if (table_.rows.size() == max_csv_rows)
            return bad_input("a sheet has more than 250000 rows", "export a shorter time range");
        CsvRow row{row_.line, std::exchange(row_.cells, {}), row_.is_hidden};
        if (row.width() == 0) return {};
        row.cells.shrink_to_fit();
        table_.rows.push_back(std::move(row));
        return budget_.take(1, 0, 0);
    }

    Result<std::string> take_value() {
        const std::string stored = std::exchange(stored_, {}), formula = std::exchange(formula_, {});
        if (std::string text = inline_.take(); !text.empty()) return text;
        // Some libraries save 0 as the result of every formula, also of one that gives a text.
        if (stored == "0" && type_ != "b" && formula.find("HYPERLINK(") != std::string::npos) return "=" + formula;
        if (stored.empty()) return formula.empty() ? formula : "=" + formula;
        if (type_ == "b") return std::string(stored == "0" ? "FALSE" : "TRUE");
        if (type_ == "s") {
            const auto index = base::parse_number<std::size_t>(base::trim(stored));
            if (!index || *index >= shared_.strings.size()) return damaged_workbook("the text of a cell is missing");
            return shared_.strings[*index];
        }
        if (!type_.empty() && type_ != "n") return without_escapes(stored);
        const NumberStyle style = style_ < shared_.styles.size() ? shared_.styles[style_] : NumberStyle();
        std::string number = number_text(stored, style, shared_.dates_from_1904);
        if (number.find('.') != std::string::npos) table_.fraction_columns.insert(column_);
        return number;
    }

    Result<void> add_cell() {
        auto value = take_value();
        if (!value) return std::move(value).error();
        if (value->empty()) return {};
        if (column_ >= max_csv_columns)
            return bad_input("line " + std::to_string(row_.line) + " has more than 1024 columns");
        if (column_ < row_.cells.size()) return damaged_workbook("its cells are out of order");
        if (auto taken = budget_.take(0, column_ + 1 - row_.cells.size(), value->size()); !taken) return taken;
        row_.cells.resize(column_);
        row_.cells.push_back(*std::move(value));
        return {};
    }

    const WorkbookTables& shared_;
    TableBudget& budget_;
    Table& table_;
    const bool sheet_is_hidden_;
    CsvRow row_;
    std::size_t column_ = 0, next_column_ = 0, style_ = 0;
    std::string type_, stored_, formula_;
    RichText inline_;
};

/// Comments and text boxes can name an order too.
Result<void> read_remarks(const ZipEntry& part, TableBudget& budget, std::string& remarks) {
    return walk_xml(part, {}, [&](std::string_view tag, const std::string& text) -> Result<void> {
        if (tag != "t" && tag != "text") return {};
        if (auto taken = budget.take(0, 0, text.size() + 1); !taken) return taken;
        remarks.append(text).append(" ");
        return {};
    });
}

struct WorkbookPart {
    std::string type;
    const ZipEntry* entry = nullptr;
};

using RelatedParts = std::map<std::string, WorkbookPart, std::less<>>;

/// The name of the part that `target` refers to. `folder` is empty, or ends with a slash.
std::string resolved_name(std::string folder, std::string_view target) {
    if (target.starts_with('/')) return std::string(target.substr(1));
    if (target.starts_with("./")) target.remove_prefix(2);
    for (; target.starts_with("../") && !folder.empty(); target.remove_prefix(3)) {
        folder.pop_back();
        folder.resize(folder.rfind('/') + 1);
    }
    return folder.append(target);
}

/// The parts that the part `name` refers to, by relationship id. An empty name stands for the whole file.
Result<RelatedParts> related_parts(const std::vector<ZipEntry>& parts, std::string name) {
    std::ranges::replace(name, '\\', '/');
    const std::string folder = name.substr(0, name.rfind('/') + 1);
    const ZipEntry* const list = find_part(parts, folder + "_rels/" + name.substr(folder.size()) + ".rels");
    if (!list) return damaged_workbook("its list of parts is missing");
    RelatedParts related;
    std::size_t count = 0;
    auto walked = walk_xml(*list, [&](const XmlTag& tag) -> Result<void> {
        if (tag.name != "Relationship") return {};
        if (++count > 2'000) return damaged_workbook("it has too many parts");
        const std::string_view id = tag["Id"], type = tag["Type"];
        if (id.size() + type.size() > 1'024) return damaged_workbook("the name of a part is too long");
        related[std::string(id)] = {std::string(type.substr(type.rfind('/') + 1)),
                                    find_part(parts, resolved_name(folder, tag["Target"]))};
        return {};
    });
    if (!walked) return std::move(walked).error();
    return related;
}

const ZipEntry* part_of_type(const RelatedParts& related, std::string_view type) {
    const auto found = std::ranges::find_if(related, [&](const auto& one) { return one.second.type == type; });
    return found == related.end() ? nullptr : found->second.entry;
}

/// The part that lists the sheets.
Result<const ZipEntry*> main_part(const std::vector<ZipEntry>& parts) {
    if (const ZipEntry* const usual = find_part(parts, "xl/workbook.xml")) return usual;
    const auto related = related_parts(parts, {});
    if (!related) return related.error();
    const ZipEntry* const part = part_of_type(*related, "officeDocument");
    if (!part) return damaged_workbook("its list of sheets is missing");
    if (part->name.ends_with(".bin"))
        return bad_input("the file is a binary .xlsb workbook",
                         "open it in a spreadsheet, and save it as .xlsx or CSV");
    if (part->name.starts_with("word/") || part->name.starts_with("ppt/"))
        return bad_input("the file is a text document or a presentation", "export the rows as CSV or .xlsx");
    return part;
}

bool has_remarks(const ZipEntry& part) {
    const auto has = [&](const char* word) { return part.name.find(word) != std::string::npos; };
    return part.name.ends_with(".xml") && (has("comments") || has("threadedComments") || has("drawings"));
}

}  // namespace

bool is_workbook(const std::vector<ZipEntry>& parts) {
    return find_part(parts, "xl/workbook.xml") || find_part(parts, "_rels/.rels");
}

Result<std::vector<Table>> read_workbook(const std::vector<ZipEntry>& parts, TableBudget& budget) {
    const auto workbook = main_part(parts);
    if (!workbook) return workbook.error();
    const auto related = related_parts(parts, (*workbook)->name);
    if (!related) return related.error();
    WorkbookTables shared;
    if (const ZipEntry* const part = part_of_type(*related, "sharedStrings"))
        if (auto read = read_strings(*part, budget, shared.strings); !read) return std::move(read).error();
    if (const ZipEntry* const part = part_of_type(*related, "styles"))
        if (auto read = read_styles(*part, shared.styles); !read) return std::move(read).error();

    std::vector<Table> sheets;
    std::set<const ZipEntry*> seen;
    auto walked = walk_xml(**workbook, [&](const XmlTag& tag) -> Result<void> {
        if (is_true(tag["date1904"])) shared.dates_from_1904 = true;
        if (tag.name != "sheet") return {};
        const auto part = related->find(tag["id"]);
        if (part == related->end() || !part->second.entry || !seen.insert(part->second.entry).second)
            return damaged_workbook("the sheet " + in_quotes(tag["name"]) + " is missing");
        sheets.push_back({.name = base::valid_text(tag["name"], 255), .encoding = "XLSX", .from_workbook = true});
        const bool is_hidden = tag["state"] == "hidden" || tag["state"] == "veryHidden";
        return WorksheetReader(shared, budget, sheets.back(), is_hidden).read(*part->second.entry);
    });
    if (!walked) return std::move(walked).error();

    std::string remarks;
    for (const ZipEntry& part : parts) {
        if (!has_remarks(part)) continue;
        if (auto read = read_remarks(part, budget, remarks); !read) return std::move(read).error();
    }
    if (!remarks.empty())
        sheets.push_back({.name = "comments", .encoding = "XLSX", .rows = {{1, {remarks}}}, .is_remarks = true});
    return sheets;
}

}  // namespace nebis::bulk
