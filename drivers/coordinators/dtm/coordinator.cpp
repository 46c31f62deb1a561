// SPDX-License-Identifier: Apache-2.0
#include "dtm/coordinator.hpp"

#include "dtm/open.hpp"
#include "settings/section.hpp"

namespace nebis::dtm {
namespace {

using Decision = TransactionHooks::Decision;

Error not_decided(const std::string& gid, const Result<Decision>& decision) {
    if (!decision) {
        const Error& error = decision.error();
        return Error(ErrorKind::maybe_applied, error.message(), error.detail(), error.hint()).with_code(error.code());
    }
    if (*decision == Decision::never_heard)
        return Error(ErrorKind::maybe_applied, "dtm has lost the transaction", gid,
                     "give dtm a durable store, check the branches, and settle the record")
            .with_code("dtm-lost");
    return Error(ErrorKind::maybe_applied,
                 *decision == Decision::committed ? "the transaction is already committed"
                                                  : "dtm has not finished the transaction",
                 gid, "repeat the request later to get its outcome")
        .with_code("dtm-undecided");
}

}  // namespace

Result<std::string> Coordinator::before_transaction(const Execution& execution) {
    std::string gid = "nebis-" + execution.owner();
    // If only the reply is lost, the transaction has no branch, and dtm's timeout ends it.
    if (const auto prepared = api_.prepare(gid); !prepared) {
        const Error& error = prepared.error();
        return Error(ErrorKind::unavailable, error.message(), error.detail(), error.hint()).with_code(error.code());
    }
    return gid;
}

Result<void> Coordinator::commit(const std::string& gid) {
    // Ask first, because dtm would create an unknown transaction on `submit` and report success.
    const auto before = api_.query(gid);
    if (before && before->status == Status::prepared && api_.submit(gid) && !before->find(saga_branch)) return {};
    const auto decided = decision(gid);
    if (decided && *decided == Decision::committed) return {};
    if (decided && *decided == Decision::rolled_back)
        return Error(ErrorKind::unavailable, "dtm rolled the transaction back", gid,
                     "a branch failed, or the transaction timed out; repeat the request")
            .with_code("dtm-rolled-back");
    return not_decided(gid, decided);
}

Result<void> Coordinator::rollback(const std::string& gid) {
    const auto decided = decision(gid);
    if (decided && *decided == Decision::rolled_back) return {};
    return not_decided(gid, decided);
}

Result<Decision> Coordinator::decision(const std::string& gid) {
    auto found = api_.query(gid);
    // dtm accepts a `submit` long after its timeout, so only an `abort` excludes one.
    if (found && (found->status == Status::prepared || found->status == Status::aborting)) {
        (void)api_.abort(gid);
        found = api_.query(gid);
    }
    if (!found) return found.error();
    const RegisteredBranch* saga = found->find(saga_branch);
    switch (found->status) {
        case Status::absent: return Decision::never_heard;
        case Status::failed: return Decision::rolled_back;
        case Status::submitted: return saga ? Decision::undecided : Decision::committed;
        case Status::succeed: return saga ? saga_decision(saga_gid(gid), saga->payload) : Decision::committed;
        case Status::prepared:
        case Status::aborting: break;  // a new attempt would compete with reservations that are not yet cancelled
    }
    return Decision::undecided;
}

Result<Decision> Coordinator::saga_decision(const std::string& gid, const std::string& definition) {
    auto found = api_.query(gid);
    if (found && found->status == Status::absent) {
        if (api_.submit_saga(definition)) return Decision::committed;
        found = api_.query(gid);
    }
    if (!found) return found.error();
    if (found->status == Status::succeed) return Decision::committed;
    return found->status == Status::failed ? Decision::rolled_back : Decision::undecided;
}

}  // namespace nebis::dtm

namespace nebis::coordinators::dtm {

Result<std::shared_ptr<TransactionHooks>> open(const Section& section) {
    auto settings = nebis::dtm::read_settings(section.name(),
                                              {[&](std::string_view key) { return section.text(key); },
                                               [&](std::string_view key, std::string_view message, std::string hint) {
                                                   return section.error_at(key, message, std::move(hint));
                                               }});
    if (!settings) return std::move(settings).error();
    return std::shared_ptr<TransactionHooks>(std::make_shared<nebis::dtm::Coordinator>(*std::move(settings)));
}

}  // namespace nebis::coordinators::dtm
