// SPDX-License-Identifier: Apache-2.0
#include "records/csv_export.hpp"

#include "records/shared.hpp"

#include <algorithm>
#include <array>

namespace nebis::app {
namespace {

bool starts_formula(std::string_view text) {
    constexpr std::array signs{"=", "+", "-", "@", "＝", "＋", "－", "＠"};
    text.remove_prefix(std::min(text.size(), text.find_first_not_of(" \"")));
    return std::ranges::any_of(signs, [&](const char* sign) { return text.starts_with(sign); });
}

/// A spreadsheet runs a cell that starts like a formula. Where it splits at ";", a cell can also start after that.
std::string exported_cell(std::string_view value) {
    const std::string text = escaped(value);
    if (text.size() > 1 && text[0] == '-' && text.find_first_not_of("0123456789.,", 1) == std::string::npos)
        return '"' + text + '"';
    std::string cell = "\"";
    for (std::size_t i = 0; i < text.size(); ++i) {
        if ((i == 0 || text[i - 1] == ';') && starts_formula(std::string_view(text).substr(i))) cell += '\'';
        if (text[i] == '\\' && text[i + 1] == '\\') ++i;  // a name such as CORP\ada stays as it is
        cell.append(text[i] == '"' ? 2 : 1, text[i]);
    }
    return cell + '"';
}

std::string exported_line(const Row& row) {
    std::string line;
    for (const std::string& value : row) line.append(line.empty() ? "" : ",").append(exported_cell(value));
    return line;
}

}  // namespace

void CsvExport::add(const RecordView& view) {
    const Record& record = view.record;
    const bool stores_error = record.status == RecordStatus::success && view.response_status >= 400;
    Row row{view.id,
            record.operation,
            stores_error ? "stored-error" : status_name(record.status),
            view.key,
            view.caller,
            view.tenant,
            std::to_string(record.attempts),
            format_time(record.create_time),
            format_time(record.update_time),
            std::to_string(record.version),
            view.response_status ? std::to_string(*view.response_status) : "",
            view.method,
            view.path,
            view.request_id};
    for (const Header& field : view.fields) {
        if (std::ranges::count(fields_, field.name) > 0) continue;
        fields_.push_back(field.name);
        first_rows_.push_back(count_);
    }
    for (const std::string& name : fields_) {
        const auto field = std::ranges::find(view.fields, name, &Header::name);
        row.push_back(field == view.fields.end() ? "" : field->value);
    }
    if (rows_) std::fprintf(rows_.get(), "%s\n", exported_line(row).c_str());
    ++count_;
}

Result<void> CsvExport::print() {
    if (!rows_ || std::ferror(rows_.get()) != 0 || std::fseek(rows_.get(), 0, SEEK_SET) != 0)
        return Error(ErrorKind::misconfigured, "cannot write a temporary file in /tmp", {},
                     "make room there, or use -o json --all");
    Row titles{"id",      "operation", "status",          "key",    "caller", "tenant",    "attempts", "created",
               "updated", "version",   "response_status", "method", "path",   "request_id"};
    for (const std::string& name : fields_) titles.push_back("fields." + name);
    std::printf("\xEF\xBB\xBF%s\r\n", exported_line(titles).c_str());  // Excel needs the byte order mark
    std::array<char, 4096> buffer{};
    std::size_t row = 0;
    while (std::fgets(buffer.data(), buffer.size(), rows_.get()) != nullptr) {
        std::string text = buffer.data();
        if (text.ends_with('\n')) {
            text.pop_back();
            for (const std::size_t first : first_rows_) text += row < first ? ",\"\"" : "";
            text += "\r\n";
            ++row;
        }
        std::fputs(text.c_str(), stdout);
    }
    if (row != count_ || std::fflush(stdout) != 0 || std::ferror(stdout) != 0)
        return Error(ErrorKind::misconfigured, "the export is incomplete", {}, "check that the output's disk has room");
    return {};
}

}  // namespace nebis::app
