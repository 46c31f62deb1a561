// SPDX-License-Identifier: Apache-2.0
#include "batch.hpp"
#include "maintenance.hpp"
#include "nebis/record_rules.hpp"
#include "nebis/rewrite.hpp"
#include "sessions.hpp"
#include "toolkit/recovery_cutoff.hpp"

namespace nebis::mongodb {
namespace {

Intent decide(const BeginRequest& request, std::optional<Record> current, const Snapshot& seen,
              Result<BeginOutcome>& out) {
    auto decision = record_rules::begin(std::move(current), request, seen.floor, seen.now);
    // A stored response does not change, and "in progress" only makes the caller try again.
    const BeginOutcome& outcome = decision.outcome;
    const bool is_duplicate =
        outcome.kind == BeginOutcome::Kind::in_progress
            ? outcome.owner != request.owner
            : outcome.kind == BeginOutcome::Kind::finished && outcome.record && is_terminal(outcome.record->status);
    out = std::move(decision.outcome);
    return {std::move(decision.write), request.not_after, !is_duplicate};
}

Intent decide(const FinishRequest& request, std::optional<Record> current, const Snapshot& seen,
              Result<FinishOutcome>& out) {
    auto decision = record_rules::finish(std::move(current), request, seen.now);
    out = std::move(decision.outcome);
    return {std::move(decision.write)};
}

Intent decide(const RenewRequest& request, std::optional<Record> current, const Snapshot& seen,
              Result<RenewOutcome>& out) {
    auto decision = record_rules::renew(std::move(current), request, seen.now);
    out = decision.outcome;
    return {std::move(decision.write)};
}

Intent decide(const RewriteRequest& request, std::optional<Record> current, const Snapshot&, Result<bool>& out) {
    const auto state = [](const Record& r) { return std::tie(r.version, r.owner, r.status, r.update_time); };
    out = false;
    if (!current || state(*current) != state(*request.seen)) return {};
    current->request_body = request.request_body;
    current->response.reset();
    if (request.response) current->response = *request.response;
    out = true;
    return {std::move(current)};
}

std::string_view trace_id_of(const auto& request) { return request.trace_id; }
std::string_view trace_id_of(const RewriteRequest& request) { return request.seen->trace_id; }

template <class Request, class Outcome>
std::vector<Step> steps_for(std::span<const Request> in, std::span<Result<Outcome>> out, std::vector<Step> steps = {}) {
    for (std::size_t i = 0; i < in.size(); ++i)
        steps.push_back({trace_id_of(in[i]),
                         [request = &in[i], result = &out[i]](std::optional<Record> current, const Snapshot& seen) {
                             return decide(*request, std::move(current), seen, *result);
                         },
                         [result = &out[i]](const Error& error) { *result = error; }});
    return steps;
}

Doc same_version(const Record& seen) { return {{"_id", ByteText{seen.trace_id}}, {"version", int64(seen.version)}}; }

class MongoSession final : public StoreSession, public BacklogCensus, public LeaseCensus, public RowRewriter {
public:
    explicit MongoSession(std::unique_ptr<Connection> connection) : connection_(std::move(connection)) {}

    void begin(std::span<const BeginRequest> in, std::span<Result<BeginOutcome>> out, Deadline deadline) override {
        run_batch(*connection_, steps_for(in, out), deadline);
    }
    void finish(std::span<const FinishRequest> in, std::span<Result<FinishOutcome>> out, Deadline deadline) override {
        run_batch(*connection_, steps_for(in, out), deadline);
    }
    void write(std::span<const FinishRequest> finishes, std::span<Result<FinishOutcome>> finished,
               std::span<const BeginRequest> begins, std::span<Result<BeginOutcome>> begun,
               Deadline deadline) override {
        run_batch(*connection_, steps_for(begins, begun, steps_for(finishes, finished)), deadline);
    }
    void renew(std::span<const RenewRequest> in, std::span<Result<RenewOutcome>> out, Deadline deadline) override {
        run_batch(*connection_, steps_for(in, out), deadline);
    }
    void rewrite(std::span<const RewriteRequest> in, std::span<Result<bool>> out, Deadline deadline) override {
        run_batch(*connection_, steps_for(in, out), deadline);
    }

    void find(std::span<const FindRequest> in, std::span<Result<FindOutcome>> out, Deadline deadline) override {
        if (in.empty()) return;
        std::vector<std::string_view> trace_ids;
        for (const FindRequest& request : in) trace_ids.push_back(request.trace_id);
        const auto snapshot = read_snapshot(*connection_, trace_ids, Freshness::latest, deadline);
        for (std::size_t i = 0; i < in.size(); ++i) {
            if (auto record = snapshot ? snapshot->record(trace_ids[i]) : snapshot.error())
                out[i] = FindOutcome{*std::move(record), snapshot->now};
            else
                out[i] = record.error();
        }
    }

    Result<std::vector<Record>> recover(const RecoverRequest& request, Deadline deadline) override {
        const auto horizon = driver::recovery_horizon(*this, deadline);
        if (!horizon) return horizon.error();
        return recover_records(*connection_, request, *horizon, deadline);
    }
    Result<std::size_t> clean(const CleanRequest& request, Deadline deadline) override {
        return clean_records(*connection_, request.limit, deadline);
    }

    Result<bool> purge(std::string_view trace_id, std::uint64_t version, Deadline deadline) override {
        Record seen;
        seen.trace_id = trace_id;
        seen.version = version;
        const auto found =
            connection_->find(connection_->table(), same_version(seen), {}, 1, deadline, {{"create_time", true}});
        if (!found) return found.error();
        if (found->empty()) return false;
        seen.create_time = found->front().view().number("create_time");
        const auto deleted = delete_records(*connection_, {&seen, 1}, &same_version, deadline);
        if (!deleted) return deleted.error();
        return *deleted > 0;
    }

    Result<StoreMillis> now(Deadline deadline) override { return connection_->now(deadline); }

    Result<std::string> key_rule(std::string_view operation, std::string_view digest, bool accept,
                                 Deadline deadline) override {
        const auto reply =
            connection_->change({{"findAndModify", connection_->table()},
                                 {"query", Doc{{"_id", key_rule_id(operation)}}},
                                 {"update", Doc{{accept ? "$set" : "$setOnInsert", Doc{{"digest", Binary{digest}}}}}},
                                 {"upsert", true},
                                 {"new", true}},
                                deadline);
        if (!reply) return reply.error();
        return std::string(reply->view().child("value").text("digest"));
    }

    Result<Backlog> backlog(Deadline deadline) override { return count_backlog(*connection_, deadline); }
    Result<Leases> leases(Deadline deadline) override { return count_leases(*connection_, deadline); }

    Result<RowPage> page(std::string_view after, std::size_t limit, Deadline deadline) override {
        auto scanned = scan_table(*connection_, after, limit, deadline);
        if (!scanned) return scanned.error();
        return RowPage{std::move(scanned->items), scanned->damaged, std::move(scanned->next)};
    }

private:
    const std::unique_ptr<Connection> connection_;
};

}  // namespace

std::unique_ptr<StoreSession> make_session(std::unique_ptr<Connection> connection) {
    return std::make_unique<MongoSession>(std::move(connection));
}

}  // namespace nebis::mongodb
