// SPDX-License-Identifier: Apache-2.0
#include "base/digest.hpp"
#include "client/errors.hpp"
#include "idle_timeout.hpp"
#include "payload/response_format.hpp"
#include "requests.hpp"
#include "session.hpp"
#include "toolkit/batch_fallback.hpp"

#include <utility>

namespace nebis::mysql {

namespace {

constexpr unsigned version_column = 3;

RowPage page_of(const Answer& rows, StoreMillis now) {
    RowPage page;
    for (std::size_t row = 0; row < rows.size(); ++row) driver::add_to_page(page, read_record(rows, row, now));
    return page;
}

}  // namespace

Result<RowPage> Session::archive_page(driver::ArchivePlace after, std::size_t limit, Deadline deadline) {
    Script script;
    write_clock(script);
    const auto clock = script.statement("SELECT @ms");
    script.open("SELECT ").sql(record_columns).sql(" FROM ").sql(quoted_);
    // A row comparison would be shorter, but would not use the index.
    script.sql(" WHERE trace_id>=").bytes(after.trace_id).sql(" AND (trace_id>").bytes(after.trace_id);
    script.sql(" OR version>").number(after.version).sql(") ORDER BY trace_id,version LIMIT ");
    const auto found = script.number(static_cast<std::int64_t>(limit)).close();
    auto answers = read(script, deadline);
    if (!answers) return std::move(answers).error();
    const Answer& rows = (*answers)[found];
    RowPage page = page_of(rows, (*answers)[clock].number(0, 0));
    if (rows.size() == limit)
        page.last = driver::to_text({rows.bytes(limit - 1, 0), rows.number(limit - 1, version_column)});
    return page;
}

Result<RowPage> Session::page(std::string_view after, std::size_t limit, Deadline deadline) {
    Script script;
    write_clock(script);
    const auto clock = script.statement("SELECT @ms");
    script.open("SELECT ").sql(record_columns).sql(" FROM ").sql(quoted_).sql(" WHERE trace_id>").bytes(after);
    script.sql(" ORDER BY trace_id LIMIT ").number(static_cast<std::int64_t>(limit));
    const auto found = script.close();
    auto answers = read(script, deadline);
    if (!answers) return std::move(answers).error();
    const Answer& rows = (*answers)[found];
    RowPage page = page_of(rows, (*answers)[clock].number(0, 0));
    if (rows.size() == limit) page.last = rows.bytes(rows.size() - 1, 0);
    return page;
}

void Session::rewrite(std::span<const RewriteRequest> in, std::span<Result<bool>> out, Deadline deadline) {
    driver::in_one_or_each(
        in, out,
        [&](std::span<const RewriteRequest> some, std::span<Result<bool>> outcomes) {
            return rewrite_batch(some, outcomes, deadline);
        },
        is_too_big, [](const RewriteRequest&, Result<bool>&) {});
}

Result<void> Session::rewrite_batch(std::span<const RewriteRequest> in, std::span<Result<bool>> out,
                                    Deadline deadline) {
    Script script;
    write_open(script);
    // As in held_rows.hpp, but by key and version, because a key can have several rows in an archive.
    script.open("SELECT GROUP_CONCAT(SHA2(trace_id,256),version) INTO @held FROM ")
        .sql(quoted_)
        .sql(" WHERE trace_id IN (");
    listed(script, in, [&](const RewriteRequest& one) { script.bytes(one.seen->trace_id); });
    script.sql(") FOR UPDATE SKIP LOCKED").close();
    std::vector<std::size_t> updates;
    for (const RewriteRequest& one : in) {
        const Record& seen = *one.seen;
        script.open("UPDATE ").sql(quoted_).sql(" SET request_body=").bytes(one.request_body).sql(",response_body=");
        if (one.response)
            script.bytes(payload::encode_response(*one.response));
        else
            script.sql("NULL");
        script.sql(" WHERE trace_id=IF(FIND_IN_SET('").sql(base::to_hex(base::sha256(seen.trace_id)));
        script.number(static_cast<std::int64_t>(seen.version)).sql("',@held),").bytes(seen.trace_id).sql(",NULL)");
        write_attempt(script.sql(" AND "), seen.version, seen.owner);
        script.sql(" AND status=").number(static_cast<int>(seen.status));
        script.sql(" AND update_time=").number(seen.update_time);
        updates.push_back(script.close());
    }
    write_commit(script);
    auto answers = run(script, deadline);
    if (!answers) return std::move(answers).error();
    for (std::size_t i = 0; i < in.size(); ++i) out[i] = (*answers)[updates[i]].affected() == 1;
    return {};
}

Result<std::unique_ptr<RowRewriter>> Session::archive(Deadline deadline) {
    const std::string name = driver::archive_of(table_);
    Script script;
    script.open("SELECT 1 FROM information_schema.tables WHERE table_schema=DATABASE() AND table_name=").text(name);
    const auto found = script.close();
    // The table can exist even if `archive` is off, because it may have been on before.
    auto there = read(script, deadline);
    if (!there) return std::move(there).error();
    if ((*there)[found].size() == 0) return std::unique_ptr<RowRewriter>();
    return archive_rewriter(std::make_unique<Session>(options_, name, "", std::unique_ptr<Connection>()));
}

}  // namespace nebis::mysql
