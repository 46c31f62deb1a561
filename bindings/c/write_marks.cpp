// SPDX-License-Identifier: Apache-2.0
// The C functions for an attempt that marks its writes; see runtime/attempt/write_marks.hpp.
#include "call_handle.hpp"
#include "payload/sealed_store.hpp"
#include "protocol/record_rules.hpp"
#include "runtime/call/call.hpp"
#include "sql/borrowed/claim_statements.hpp"

namespace api = nebis::c;
using nebis::runtime::WriteMark;

namespace {

nebis_status make_statement(const char* function, WriteMark kind, nebis_call* call, const char* sql_dialect,
                            const nebis_statement** statement) {
    return api::guarded([&] {
        const auto misuse = [&](const char* problem) { return api::misuse(std::string(function) + ": " + problem); };
        if (!call || !sql_dialect || !statement) return misuse("an argument is null");
        *statement = nullptr;
        if (call->was_forked()) return api::forked();
        const auto execution = call->execution();
        if (!execution) return misuse("pass a call whose handler is running");
        const nebis::runtime::ExecutionState& attempt = *execution->state();
        if (!attempt.must_mark_writes()) return NEBIS_OK;
        const nebis::Store& store = nebis::payload::without_seals(*attempt.store);
        const auto sql = nebis::driver::ClaimStatements::make(sql_dialect, std::string(store.table_name()));
        if (!sql) return misuse("the dialect must be mariadb, mysql, tidb, postgres or h2");
        call->mark = sql->mark(attempt.trace_id, attempt.version.load(), attempt.owner,
                               kind == WriteMark::write ? store.hold_mark() : nebis::protocol::completion_mark);
        *statement = api::show_statement(*call, call->mark);
        return NEBIS_OK;
    });
}

}  // namespace

nebis_status nebis_mark_write(nebis_call* call) {
    if (call && call->was_forked()) return api::forked();
    const auto execution = call ? call->execution() : std::nullopt;
    if (!execution) return api::misuse("nebis_mark_write: pass a call whose handler is running");
    return api::guarded([&] {
        const auto marked = execution->state()->call->mark_write();
        return marked ? NEBIS_OK : api::fail(marked.error());
    });
}

nebis_status nebis_mark_statement(nebis_call* call, const char* sql_dialect, const nebis_statement** statement) {
    return make_statement("nebis_mark_statement", WriteMark::write, call, sql_dialect, statement);
}

nebis_status nebis_completion_statement(nebis_call* call, const char* sql_dialect, const nebis_statement** statement) {
    return make_statement("nebis_completion_statement", WriteMark::completion, call, sql_dialect, statement);
}

nebis_status nebis_read_mark(nebis_call* call, nebis_mark* mark) {
    if (call && call->was_forked()) return api::forked();
    const auto execution = call && mark ? call->execution() : std::nullopt;
    if (!execution) return api::misuse("nebis_read_mark: pass a call whose handler is running, and a result");
    return api::guarded([&] {
        const auto found = execution->state()->call->read_mark();
        if (!found) return api::fail(found.error());
        *mark = static_cast<nebis_mark>(*found);
        return NEBIS_OK;
    });
}
