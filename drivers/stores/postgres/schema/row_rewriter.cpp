// SPDX-License-Identifier: Apache-2.0
#include "client/errors.hpp"
#include "requests.hpp"
#include "session.hpp"
#include "toolkit/batch_fallback.hpp"

#include <utility>

namespace nebis::postgres {
namespace {

constexpr int version_column = record_column + 3;

RowPage page_of(const Rows& found) {
    RowPage page;
    for (int row = 0; row < found.size(); ++row)
        driver::add_to_page(page, read_record(found, row, record_column, found.number(row, now_column)));
    return page;
}

bool is_full(const Rows& found, std::size_t limit) { return static_cast<std::size_t>(found.size()) == limit; }

}  // namespace

Result<RowPage> Session::archive_page(driver::ArchivePlace after, std::size_t limit, Deadline deadline) {
    Params params;
    params.add(std::string(after.trace_id));
    params.add(after.version);
    params.add(to_signed(limit));
    auto rows = read({{Sql::page_archive, &params}}, deadline);
    if (!rows) return std::move(rows).error();
    const Rows& found = rows->at(0);
    RowPage page = page_of(found);
    const int last = found.size() - 1;
    if (is_full(found, limit))
        page.last = driver::to_text({found.bytes(last, record_column), found.number(last, version_column)});
    return page;
}

Result<RowPage> Session::page(std::string_view after, std::size_t limit, Deadline deadline) {
    Params params;
    params.add(std::string(after));
    params.add(to_signed(limit));
    auto rows = read({{Sql::page, &params}}, deadline);
    if (!rows) return std::move(rows).error();
    const Rows& found = rows->at(0);
    RowPage page = page_of(found);
    if (is_full(found, limit)) page.last = found.bytes(found.size() - 1, record_column);
    return page;
}

void Session::rewrite(std::span<const RewriteRequest> in, std::span<Result<bool>> out, Deadline deadline) {
    if (in.empty()) return;
    const Params params = rewritten_rows(in);
    auto rows = run({{Sql::rewrite, &params}}, deadline);
    if (!rows) return driver::fill(out, rows.error());
    for (auto& one : out) one = false;
    const Rows& written = rows->at(0);
    for (int row = 0; row < written.size(); ++row)
        out[static_cast<std::size_t>(written.number(row, number_column) - 1)] = true;
}

Result<std::unique_ptr<RowRewriter>> Session::archive(Deadline deadline) {
    const std::string name = driver::archive_of(table_);
    auto connection = Connection::open(options_, deadline);
    if (!connection) return std::move(connection).error();
    // The table can exist even if `archive` is off, because it may have been on before.
    auto there = (*connection)->query("SELECT 1 WHERE to_regclass('\"" + name + "\"') IS NOT NULL", deadline);
    if (!there) return surely_not_applied(std::move(there).error());
    if (there->size() == 0) return std::unique_ptr<RowRewriter>();
    if (auto ready = (*connection)->prepare(name, deadline, Use::archive_rows); !ready) return std::move(ready).error();
    return archive_rewriter(
        std::make_unique<Session>(options_, name, Use::archive_rows, *std::move(connection), barrier_));
}

}  // namespace nebis::postgres
