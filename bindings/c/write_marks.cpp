// SPDX-License-Identifier: Apache-2.0
// The C functions for an attempt that marks its writes; see runtime/attempt/write_marks.hpp.
#include "call_handle.hpp"
#include "claim_statements.hpp"
#include "payload/sealed_store.hpp"
#include "runtime/call/call.hpp"

namespace api = nebis::c;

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
    if (!call || !sql_dialect || !statement) return api::misuse("nebis_mark_statement: an argument is null");
    *statement = nullptr;
    if (call->was_forked()) return api::forked();
    const auto execution = call->execution();
    if (!execution) return api::misuse("nebis_mark_statement: pass a call whose handler is running");
    return api::guarded([&] {
        const nebis::runtime::ExecutionState& attempt = *execution->state();
        if (!attempt.must_mark_writes()) return NEBIS_OK;
        const nebis::Store& store = nebis::payload::without_seals(*attempt.store);
        const auto sql = api::ClaimStatements::make(sql_dialect, std::string(store.table_name()));
        if (!sql) return api::misuse("nebis_mark_statement: the dialect must be mariadb, mysql, tidb, postgres or h2");
        call->mark = sql->mark(attempt, store.hold_mark());
        *statement = api::show_statement(*call, call->mark);
        return NEBIS_OK;
    });
}
