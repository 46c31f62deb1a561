// SPDX-License-Identifier: Apache-2.0
// Archiving: clean-up copies expired records into `<table>_archive` before it deletes them.
#include "requests.hpp"
#include "session.hpp"
#include "sql/archive_options.hpp"

#include <utility>

namespace nebis::mysql {

Result<std::size_t> Session::archive_expired(std::size_t limit, Deadline deadline) {
    return driver::clean_with_archive(
        limit, [&](std::size_t most) { return clean_table(most, deadline); },
        [&](std::size_t most) { return clean_archive(most, deadline); });
}

void Session::write_archive_copy(Script& script, std::span<const std::string_view> ids) const {
    // A duplicate can only be an earlier copy of the same row.
    script.open("INSERT INTO ").sql(archive_).sql(" (").sql(record_columns).sql(") SELECT ");
    script.sql(record_columns).sql(" FROM ").sql(quoted_).sql(" WHERE id IN (");
    listed(script, ids, [&](std::string_view id) { script.sql(id); });
    script.sql(") ON DUPLICATE KEY UPDATE version=VALUES(version)").close();
}

Result<std::size_t> Session::clean_archive(std::size_t limit, Deadline deadline) {
    Script script;
    write_clock(script);
    script.open("DELETE FROM ").sql(archive_).sql(" WHERE expire_time<=@ms-").number(options_.archive.keep.count());
    script.sql(" ORDER BY expire_time LIMIT ").number(static_cast<std::int64_t>(limit));
    const auto deleted = script.close();
    auto answers = run(script, deadline);
    if (!answers) return std::move(answers).error();
    return (*answers)[deleted].affected();
}

}  // namespace nebis::mysql
