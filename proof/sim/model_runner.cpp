// SPDX-License-Identifier: Apache-2.0
// `atomic` on the model store: the steps that drivers/common/sql/atomic_attempt takes, on the same wire as everything
// else.
#include "copies.hpp"
#include "model_store.hpp"
#include "sql/atomic_reports.hpp"
#include "toolkit/begin_outcomes.hpp"

#include <algorithm>
#include <utility>

namespace nebis::sim {
namespace {

using Kind = AtomicReport::Kind;

constexpr Nanos idle_in_transaction = 2 * second;
constexpr Nanos lock_look = 2 * milli;

Error lost_before_commit() { return {ErrorKind::unavailable, "the transaction's connection broke"}; }

struct Opened {
    RecordServer::Transaction transaction = 0;
    std::optional<bool> mine;                   ///< claim before; empty: locked until the end
    std::optional<Result<BeginOutcome>> begun;  ///< claim inside; empty: locked until the end
};

struct Opening {
    std::shared_ptr<const Copies<BeginRequest>> begin;
    std::uint64_t version = 0;
    bool inside = false;
    bool locks_nothing = false;  ///< there is no record, or its steps must be able to write it
    Nanos until = 0;
};

void try_to_open(RecordServer& server, const std::shared_ptr<const Opening>& work,
                 RecordServer::Transaction transaction, std::function<void(Opened)> answer) {
    const BeginRequest& begin = work->begin->requests.front();
    Opened opened;
    opened.transaction = transaction;
    if (work->locks_nothing)
        opened.mine = true;
    else if (work->inside)
        opened.begun = server.claim(transaction, begin);
    else
        opened.mine = server.lock_mine(transaction, begin.trace_id, work->version, begin.owner);
    const bool had = work->inside ? opened.begun.has_value() : opened.mine.has_value();
    if (!had && work->inside && Schedule::the().now() >= work->until) opened.begun = server.seen(begin);
    if (had || Schedule::the().now() >= work->until) return answer(std::move(opened));
    Schedule::the().after(lock_look, [&server, work, transaction, answer = std::move(answer)] {
        try_to_open(server, work, transaction, answer);
    });
}

/// BEGIN and the record's lock, in one trip. It waits for others, but not for ever.
auto opening(RecordServer& server, const AtomicClaim& claim, Nanos until, Nanos idle) {
    BeginRequest begin = claim.begin;
    begin.trace_id = claim.trace_id;
    begin.owner = claim.owner;
    const Nanos patience = claim.lock_wait.count() > 0 ? claim.lock_wait.count() * milli : 100 * milli;
    const auto work = std::make_shared<const Opening>(
        Opening{copies(std::span<const BeginRequest>(&begin, 1)), claim.version, claim.inside,
                claim.unprotected || claim.has_steps, std::min(until, Schedule::the().now() + patience)});
    return [&server, work, idle](std::function<void(Opened)> answer) {
        try_to_open(server, work, server.open(idle), std::move(answer));
    };
}

/// Until the end it takes the transaction for its claim.
struct AtWorkIn {
    ~AtWorkIn() { server.left(transaction, Schedule::the().node()); }
    RecordServer& server;
    const RecordServer::Transaction transaction;
};

class Runner final : public TransactionRunner {
public:
    Runner(Wire& wire, RecordServer& server) : wire_(wire), server_(server) {}

    AtomicReport run(const AtomicClaim& claim, Execution& execution, const Body& body, Deadline deadline) override {
        const Nanos until = std::min(moment_of(deadline), Schedule::the().now() + longest_statement);
        const Nanos idle = claim.has_steps ? moment_of(deadline) - Schedule::the().now() : idle_in_transaction;
        auto opened = wire_.ask<Opened>(opening(server_, claim, until, idle), until, Wire::Way::once);
        if (!opened.reply) return driver::ended(Kind::rolled_back, lost_before_commit());
        const auto transaction = opened.reply->transaction;
        const AtWorkIn here{server_, transaction};
        std::uint64_t version = claim.version;
        if (claim.inside) {
            auto& begun = opened.reply->begun;
            if (!begun) return driver::found(driver::in_progress_at(0));
            if (!*begun) return driver::ended(Kind::rolled_back, begun->error());
            if ((*begun)->kind != BeginOutcome::Kind::acquired) return driver::found(**begun);
            version = (*begun)->version;
            driver::set_fencing_token(execution, **begun);
        } else if (!opened.reply->mine) {
            return driver::ended(Kind::rolled_back, Error(ErrorKind::overloaded, "the record is locked"));
        } else if (!*opened.reply->mine) {
            return driver::ended(Kind::fenced_off);
        }
        Business business;
        auto [report, threw] = driver::run_body(body, &business);
        if (threw) {
            Schedule::the().after(milli, [&server = server_, transaction] { server.roll_back(transaction); });
            return report;
        }
        if (report.status == RecordStatus::rejected) business = {};
        return commit(claim, transaction, version, std::move(report), business, moment_of(deadline));
    }

    bool serves(const Store&) const noexcept override { return true; }
    Result<void> check_steps(const Store&) const override { return {}; }

private:
    static constexpr Nanos longest_statement = second;

    AtomicReport commit(const AtomicClaim& claim, RecordServer::Transaction transaction, std::uint64_t version,
                        AtomicReport report, const Business& business, Nanos deadline) {
        const FinishRequest end = driver::end_of(claim, version, report.status, report.response);
        const Nanos until = std::min(deadline, Schedule::the().now() + longest_statement);
        const auto done = wire_.ask<bool>(
            [&server = server_, transaction, business, alone = claim.unprotected, locks_last = claim.has_steps,
             kept = copies(std::span<const FinishRequest>(&end, 1))](const auto& answer) {
                const FinishRequest& finish = kept->requests.front();
                if (locks_last && !alone &&
                    !server.lock_mine(transaction, finish.trace_id, finish.version, finish.owner).has_value())
                    server.roll_back(transaction);  // its wait for the record's lock has timed out
                const auto effects = [&] { business.commit(); };
                answer(alone ? server.commit(transaction, effects) : server.commit(transaction, finish, effects));
            },
            until, Wire::Way::once);
        if (!done.sent) return driver::not_committed(std::move(report), lost_before_commit());
        if (done.reply && !*done.reply) return driver::ended(Kind::fenced_off);
        report.kind = done.reply ? Kind::committed : Kind::ambiguous;
        report.failure = nullptr;
        if (!done.reply) report.error = Error(ErrorKind::maybe_applied, "no reply to the commit");
        return report;
    }

    Wire& wire_;
    RecordServer& server_;
};

}  // namespace

std::shared_ptr<TransactionRunner> model_runner(Wire& wire, RecordServer& server) {
    return std::make_shared<Runner>(wire, server);
}

}  // namespace nebis::sim
