// SPDX-License-Identifier: Apache-2.0
#include "step_transaction.hpp"

#include "base/failpoint.hpp"
#include "nebis/transaction.hpp"
#include "runtime/call/call.hpp"

#include <utility>

namespace nebis::c {

BlockingCall::Stage prepare_with_steps(nebis_call& call, Response value, const nebis_statement*& statement) {
    const Execution execution = call.execution().value();
    runtime::CommitPart& commit = execution.state()->call->commit();
    const auto response = commit.prepare(std::move(value));
    if (!response) return BlockingCall::Stage::must_roll_back;
    base::failpoint("before-finish");
    auto finish = finish_statement(execution, *response);
    if (!finish) {
        commit.fail(std::move(finish).error());
        return BlockingCall::Stage::must_roll_back;
    }
    if (*finish) {
        call.finish = **std::move(finish);
        statement = show_statement(call, call.finish);
    }
    return BlockingCall::Stage::may_commit;
}

BlockingCall::Stage end_with_steps(nebis_call& call, const BlockingCall::End& end, Response value) {
    using Ending = runtime::CommitPart::Ending;
    call.execution().value().state()->call->commit().set_ending(end.ending == NEBIS_COMMITTED   ? Ending::committed
                                                                : end.ending == NEBIS_UNDECIDED ? Ending::undecided
                                                                                                : Ending::rolled_back);
    base::failpoint("transaction-over");
    return call.blocking->finish(std::move(value), end.failure);
}

}  // namespace nebis::c

namespace api = nebis::c;

nebis_status nebis_repeat_transaction(nebis_call* call) {
    if (call && call->was_forked()) return api::forked();
    const auto execution = call && call->has_steps && call->blocking ? call->execution() : std::nullopt;
    if (!execution) return api::misuse("nebis_repeat_transaction: pass a running blocking call that has steps");
    return api::guarded([&] {
        if (const auto repeated = execution->state()->call->commit().repeat(); !repeated)
            return api::fail(repeated.error());
        call->stage = nebis_call::Stage::running;
        call->http_failure = nullptr;
        call->first_caller = {};
        return NEBIS_OK;
    });
}
