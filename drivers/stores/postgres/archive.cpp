// SPDX-License-Identifier: Apache-2.0
// Archiving: clean-up moves expired records into `<table>_archive`. The SQL is in statements.cpp.
#include "requests.hpp"
#include "session.hpp"
#include "sql/archive_options.hpp"

namespace nebis::postgres {

Result<std::size_t> Session::archive_expired(std::size_t limit, Deadline deadline) {
    const auto remove_older = [&](Sql sql, std::chrono::milliseconds age, std::size_t most) {
        Params params;
        params.add(to_signed(most));
        params.add(std::int64_t{age.count()});
        return remove_rows(sql, params, deadline);
    };
    return driver::clean_with_archive(
        limit, [&](std::size_t most) { return remove_older(Sql::archive, options_.archive.after, most); },
        [&](std::size_t most) { return remove_older(Sql::forget, options_.archive.keep, most); });
}

}  // namespace nebis::postgres
