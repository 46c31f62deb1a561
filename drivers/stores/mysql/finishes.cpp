// SPDX-License-Identifier: Apache-2.0
#include "client/errors.hpp"
#include "commit_locks.hpp"
#include "held_rows.hpp"
#include "idle_timeout.hpp"
#include "payload/response_format.hpp"
#include "requests.hpp"
#include "session.hpp"

#include <utility>

namespace nebis::mysql {

// ---- finish

std::size_t Session::write_finishes(Script& script, std::span<const FinishRequest> in) const {
    write_hold(script, by_key_, in, [](Script& to, const FinishRequest& one) {
        write_attempt(to, one.version, one.owner);
        write_statuses(to, one);
    });
    write_clock(script);
    write_finished(script.open("UPDATE ").sql(by_key_), in);
    return close_for_held(script, in);
}

Result<void> Session::finish_batch(std::span<const FinishRequest> in, Finished out, Deadline deadline) {
    Script script;
    write_open(script);
    const auto held = write_finishes(script, in);
    CommitLocks().add(in).write_commit(script);
    auto answers = run(script, deadline);
    if (!answers) {
        const Response* const alone = in.size() == 1 ? in.front().response : nullptr;
        if (alone && !alone->tombstone && is_too_big(answers.error()))
            return finish_with_tombstone(in.front(), out, deadline);
        return std::move(answers).error();
    }
    settle_finishes((*answers)[held], out);
    return {};
}

/// Records the outcome without the response, which is too large for the server.
Result<void> Session::finish_with_tombstone(FinishRequest request, Finished out, Deadline deadline) {
    const int status = request.response->status;
    const Response tombstone{status == payload::sealed_status ? 0 : status, {}, {}, true};
    request.response = &tombstone;
    finish(std::span(&request, 1), out, deadline);
    return {};
}

void Session::settle_finishes(const Answer& told, Finished out) {
    const Held held(told, out.size());
    for (std::size_t i = 0; i < out.size(); ++i)
        out[i] = held.written[i] ? driver::applied_at(held.now) : FinishOutcome{};
}

Result<std::optional<StoreMillis>> Session::finish_waiting(const FinishRequest& request, Deadline deadline) {
    Script script;
    write_open(script);
    write_clock(script);
    const auto update = write_finish(script, quoted_, request);
    const auto clock = script.statement("SELECT @ms");
    CommitLocks().add(std::span(&request, 1)).write_commit(script);
    auto answers = run(script, deadline);
    if (!answers) return std::move(answers).error();
    return (*answers)[update].affected() == 1 ? std::optional((*answers)[clock].number(0, 0)) : std::nullopt;
}

// ---- renew

Result<void> Session::renew_batch(std::span<const RenewRequest> in, Renewed out, Deadline deadline) {
    const auto write_still = [](Script& script, const RenewRequest& one) {
        write_attempt(script, one.version, one.owner);
        script.sql(one.ask ? " AND status=4 AND lease_expire_time<=@ms" : " AND status=0");
    };
    Script script;
    write_open(script);
    write_clock(script);
    write_hold(script, by_key_, in, write_still);
    const auto write_end = [](Script& to, const RenewRequest& one) { to.sql("@ms+").number(one.lease_millis); };
    write_shared(script.open("UPDATE ").sql(by_key_).sql(" SET lease_expire_time="), in, write_end);
    write_shared(script.sql(",expire_time=GREATEST(expire_time,"), in, write_end);
    const auto told = close_for_held(script.sql("),update_time=@ms"), in);
    write_commit(script);
    auto answers = run(script, deadline);
    if (!answers) return std::move(answers).error();
    const Held held((*answers)[told], in.size());
    std::vector<std::size_t> left;
    for (std::size_t i = 0; i < in.size(); ++i) {
        out[i] = RenewOutcome{RenewOutcome::Kind::renewed, held.now};
        if (!held.written[i]) left.push_back(i);
    }
    if (left.empty()) return {};
    // A skipped row that still matches its request was locked by another session, so its lease is not lost.
    Script looking;
    write_clock(looking);
    std::vector<std::size_t> looks;
    for (const auto i : left) {
        looking.open("SELECT @ms FROM ").sql(quoted_).sql(" WHERE trace_id=").bytes(in[i].trace_id).sql(" AND ");
        write_still(looking, in[i]);
        looks.push_back(looking.close());
    }
    const auto looked_at = looking.statement("SELECT @ms");
    auto seen = read(looking, deadline);
    for (std::size_t n = 0; n < left.size(); ++n) {
        if (!seen) {
            out[left[n]] = seen.error();
            continue;
        }
        const bool still = (*seen)[looks[n]].size() == 1;
        out[left[n]] = RenewOutcome{still ? RenewOutcome::Kind::locked : RenewOutcome::Kind::lost,
                                    (*seen)[looked_at].number(0, 0)};
    }
    return {};
}

}  // namespace nebis::mysql
