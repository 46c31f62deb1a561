// SPDX-License-Identifier: Apache-2.0
#include "rewriter.hpp"

#include "sql/server_session.hpp"
#include "table.hpp"
#include "toolkit/batch_fallback.hpp"

#include <algorithm>

namespace nebis::plain_sql {
namespace {

bool is_unchanged(const Row& row, const Record& seen) {
    if (row.at(0).bytes != seen.trace_id) return false;
    const auto head = driver::read_head(RecordRow{row});
    return head && head->version == seen.version && head->owner == seen.owner && head->status == seen.status &&
           head->update_time == seen.update_time;
}

void rewrite_rows(Transaction& transaction, Table table, std::span<const RewriteRequest> in,
                  std::span<Result<bool>> out) {
    Keys keys;
    for (const RewriteRequest& request : in) keys.push_back(request.seen->trace_id);
    const Rows locked = table.lock(head_columns, keys);
    Parameters& parameters = transaction.parameters();
    for (std::size_t i = 0; i < in.size(); ++i) {
        const Record& seen = *in[i].seen;
        out[i] = std::ranges::any_of(locked, [&](const Row& row) { return is_unchanged(row, seen); });
        if (*out[i])
            transaction.write("UPDATE " + table.quoted() +
                              " SET request_body = " + parameters.bytes(in[i].request_body) +
                              ", response_body = " + parameters.of(response_value(in[i].response)) +
                              " WHERE trace_id = " + parameters.bytes(seen.trace_id) +
                              " AND version = " + std::to_string(seen.version));
    }
    transaction.commit();
}

}  // namespace

std::string Rewriter::table_name() const {
    return of_archive_ ? driver::archive_of(database_->table) : database_->table;
}

Result<RowPage> Rewriter::page(std::string_view after, std::size_t limit, Deadline deadline) {
    return transact(*database_, Purpose::maintenance, deadline, [&](Transaction& transaction) {
        const driver::ArchivePlace place = of_archive_ ? driver::archive_place(after) : driver::ArchivePlace{after};
        const std::string key = transaction.parameters().bytes(place.trace_id);
        const std::string range = of_archive_ ? "trace_id >= " + key + " AND (trace_id > " + key + " OR version > " +
                                                    std::to_string(place.version) + ") ORDER BY trace_id, version"
                                              : "trace_id > " + key + " ORDER BY trace_id";
        const Rows rows = transaction.query_and_commit(
            std::string("SELECT ") + record_columns + ", " + transaction.dialect().millis() + " FROM " +
            transaction.dialect().quoted(table_name()) + " WHERE " + range + " LIMIT " + driver::sql_limit(limit));
        RowPage page;
        for (const Row& row : rows)
            driver::add_to_page(page, driver::read_record(RecordRow{row}, number_of(row.back())));
        if (rows.empty() || rows.size() < limit) return page;
        const RecordRow last{rows.back()};
        page.last = last.bytes(Column::trace_id);
        if (of_archive_) page.last = driver::to_text({page.last, last.number(Column::version)});
        return page;
    });
}

void Rewriter::rewrite(std::span<const RewriteRequest> in, std::span<Result<bool>> out, Deadline deadline) {
    driver::in_one_or_each(
        in, out,
        [&](std::span<const RewriteRequest> some, std::span<Result<bool>> outcomes) {
            return transact(*database_, Purpose::maintenance, deadline, [&](Transaction& transaction) {
                rewrite_rows(transaction, Table(transaction, table_name()), some, outcomes);
            });
        },
        perhaps_one_row, [](const RewriteRequest&, Result<bool>&) {});
}

Result<std::unique_ptr<RowRewriter>> Rewriter::archive(Deadline) {
    if (of_archive_ || !database_->options.archive.enabled) return std::unique_ptr<RowRewriter>();
    return std::unique_ptr<RowRewriter>(std::make_unique<Rewriter>(database_, true));
}

}  // namespace nebis::plain_sql
