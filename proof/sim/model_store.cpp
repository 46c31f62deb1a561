// SPDX-License-Identifier: Apache-2.0
#include "model_store.hpp"

#include "copies.hpp"
#include "toolkit/session_watch.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace nebis::sim {
namespace {

/// How often a statement looks at a row that a transaction holds.
constexpr Nanos lock_look = 2 * milli;

Error refused() { return {ErrorKind::unavailable, "the model store refuses connections"}; }
Error no_word(bool writes) {
    return writes ? Error(ErrorKind::maybe_applied, "no reply from the model store")
                  : Error(ErrorKind::unavailable, "no reply from the model store");
}

bool may_write_journal(const BeginRequest& request) { return request.take_over_unknown; }
bool may_write_journal(const FinishRequest& request) { return request.status == RecordStatus::processing; }
bool may_write_journal(const auto&) { return false; }

/// A second copy would replace a later journal of steps. The engine relies on its drivers not to resend such a write.
template <class Request>
Wire::Way way_for(const RecordServer& server, std::span<const Request> batch) {
    const auto writes_journal = [&](const Request& one) {
        return may_write_journal(one) && server.has_steps(one.trace_id);
    };
    return std::ranges::any_of(batch, writes_journal) ? Wire::Way::once : Wire::Way::repeatable;
}

using driver::SessionWatch;

Deadline deadline_of(Nanos moment) { return Deadline(std::chrono::nanoseconds(moment)); }

class KeptSession final : public SessionWatch::Unanswered {
public:
    explicit KeptSession(std::shared_ptr<const void> connection) : connection_(std::move(connection)) {}
    bool has_reply() noexcept override { return false; }

private:
    std::shared_ptr<const void> connection_;
};

Result<SessionWatch::Ask> open_spare(Wire& wire, RecordServer& server) {
    using Sessions = std::vector<driver::BusySession>;
    const auto list = [&server](const auto& answer) {
        Sessions sessions;
        for (const Nanos since : server.waiting_commits())
            sessions.push_back({std::chrono::milliseconds((Schedule::the().now() - since) / milli)});
        answer(std::move(sessions));
    };
    return SessionWatch::Ask(
        [&wire, list, connection = server.open_session(Schedule::the().node())](Deadline deadline) -> Result<Sessions> {
            auto delivery = wire.ask<Sessions>(list, moment_of(deadline));
            if (!delivery.reply) return no_word(false);
            return *std::move(delivery.reply);
        });
}

class Session : public StoreSession {
public:
    Session(Wire& wire, RecordServer& server, Nanos lock_wait, std::shared_ptr<SessionWatch> watch = nullptr)
        : watch_(std::move(watch)),
          wire_(wire),
          server_(server),
          lock_wait_(lock_wait),
          connection_(server.open_session(Schedule::the().node())) {}

    void begin(std::span<const BeginRequest> in, std::span<Result<BeginOutcome>> out, Deadline deadline) override {
        batch(in, out, deadline, [node = Schedule::the().node()](RecordServer& server, const BeginRequest& one) {
            return server.begin(one, node);
        });
    }
    void renew(std::span<const RenewRequest> in, std::span<Result<RenewOutcome>> out, Deadline deadline) override {
        batch(in, out, deadline,
              [](RecordServer& server, const RenewRequest& one) -> Result<RenewOutcome> { return server.renew(one); });
    }
    void find(std::span<const FindRequest> in, std::span<Result<FindOutcome>> out, Deadline deadline) override {
        batch<false>(in, out, deadline,
                     [](RecordServer& server, const FindRequest& one) { return server.find(one.trace_id); });
    }

    /// It waits for rows that a transaction holds, for a bounded time: an ambiguous commit is looked for this way.
    void finish(std::span<const FinishRequest> in, std::span<Result<FinishOutcome>> out, Deadline deadline) override {
        using Outcomes = std::vector<Result<FinishOutcome>>;
        const auto work = std::make_shared<Finishing>(copies(in), lock_wait_, connection_);
        auto delivery = wire_.ask<Outcomes>(
            [&server = server_, work](const auto& answer) {
                finish_some(server, std::make_shared<Finishing>(*work), answer, Schedule::the().now());
            },
            moment_of(deadline), way_for(server_, in), watching(deadline));
        spread<true>(std::move(delivery), out);
    }

    Result<std::vector<Record>> recover(const RecoverRequest& request, Deadline deadline) override {
        return one<Result<std::vector<Record>>>(deadline, true,
                                                [&server = server_, request, own = std::string(request.own_instance)] {
                                                    RecoverRequest kept = request;
                                                    kept.own_instance = own;
                                                    return server.recover(kept);
                                                });
    }
    Result<std::size_t> clean(const CleanRequest& request, Deadline deadline) override {
        return one<Result<std::size_t>>(
            deadline, true, [&server = server_, request]() -> Result<std::size_t> { return server.clean(request); });
    }
    Result<bool> purge(std::string_view trace_id, std::uint64_t version, Deadline deadline) override {
        return one<Result<bool>>(deadline, true,
                                 [&server = server_, trace = std::string(trace_id), version]() -> Result<bool> {
                                     if (const auto gone = server.purge(trace, version)) return *gone;
                                     return Error(ErrorKind::overloaded, "the record is locked");
                                 });
    }
    Result<StoreMillis> now(Deadline deadline) override {
        return one<Result<StoreMillis>>(deadline, false,
                                        [&server = server_]() -> Result<StoreMillis> { return server.now(); });
    }
    Result<std::string> key_rule(std::string_view operation, std::string_view digest, bool accept,
                                 Deadline deadline) override {
        return one<Result<std::string>>(
            deadline, true,
            [&server = server_, name = std::string(operation), rule = std::string(digest),
             accept]() -> Result<std::string> { return server.key_rule(name, rule, accept); });
    }

protected:
    template <class Outcome, class Step>
    Outcome one(Deadline deadline, bool writes, Step step) {
        auto delivery = wire_.ask<Outcome>([step](const auto& answer) { answer(Step(step)()); }, moment_of(deadline));
        if (delivery.reply) return *std::move(delivery.reply);
        return delivery.sent ? no_word(writes) : refused();
    }

    RecordServer& server() const noexcept { return server_; }

private:
    Wire::Await watching(Deadline deadline) const {
        if (!watch_) return nullptr;
        return [this, deadline](const std::function<bool(Nanos)>& has_reply) {
            const Deadline sent = deadline_of(Schedule::the().now());
            const auto end = watch_->await(sent, deadline, [&](Deadline until) { return has_reply(moment_of(until)); });
            if (end == SessionWatch::End::unanswered)
                watch_->keep(SessionWatch::Use::requests, sent, std::make_unique<KeptSession>(connection_));
        };
    }

    template <bool writes, class Outcome>
    static void spread(Delivery<std::vector<Result<Outcome>>> delivery, std::span<Result<Outcome>> out) {
        for (std::size_t i = 0; i < out.size(); ++i)
            out[i] = delivery.reply  ? std::move((*delivery.reply)[i])
                     : delivery.sent ? Result<Outcome>(no_word(writes))
                                     : Result<Outcome>(refused());
    }

    template <bool writes = true, class Request, class Outcome, class Step>
    void batch(std::span<const Request> in, std::span<Result<Outcome>> out, Deadline deadline, Step step) {
        using Outcomes = std::vector<Result<Outcome>>;
        auto delivery = wire_.ask<Outcomes>(
            [&server = server_, kept = copies(in), step, node = Schedule::the().node(),
             session = std::weak_ptr(connection_)](const auto& answer) {
                Outcomes outcomes;
                for (const Request& request : kept->requests) outcomes.push_back(step(server, request));
                server.commit_batch(node, [answer, outcomes, in_use = session.lock()] { answer(outcomes); });
            },
            moment_of(deadline), way_for(server_, in), watching(deadline));
        spread<writes>(std::move(delivery), out);
    }

    struct Finishing {
        Finishing(std::shared_ptr<const Copies<FinishRequest>> batch, Nanos wait, std::weak_ptr<const void> connection)
            : kept(std::move(batch)), done(kept->requests.size()), lock_wait(wait), session(std::move(connection)) {}
        std::shared_ptr<const Copies<FinishRequest>> kept;
        std::vector<std::optional<Result<FinishOutcome>>> done;
        Nanos lock_wait;
        std::weak_ptr<const void> session;
        Node node = Schedule::the().node();
    };
    template <class Answer>
    static void finish_some(RecordServer& server, const std::shared_ptr<Finishing>& work, const Answer& answer,
                            Nanos began) {
        const bool patient = Schedule::the().now() < began + work->lock_wait;
        bool waits = false;
        for (std::size_t i = 0; i < work->done.size(); ++i) {
            if (work->done[i]) continue;
            const FinishRequest& request = work->kept->requests[i];
            if (!server.locked(request.trace_id))
                work->done[i] = server.finish(request);
            else if (!patient)
                work->done[i] = Result<FinishOutcome>(Error(ErrorKind::overloaded, "the record is locked"));
            else
                waits = true;
        }
        server.commit_batch(work->node, [&server, work, answer, began, waits, in_use = work->session.lock()] {
            continue_finishing(server, work, answer, began, waits);
        });
    }
    template <class Answer>
    static void continue_finishing(RecordServer& server, const std::shared_ptr<Finishing>& work, const Answer& answer,
                                   Nanos began, bool waits) {
        if (waits) {
            Schedule::the().after(lock_look,
                                  [&server, work, answer, began] { finish_some(server, work, answer, began); });
            return;
        }
        if (const Nanos waited = Schedule::the().now() - began; waited > 0)
            trace([&] { return "a finish waited " + std::to_string(waited / milli) + " ms for a locked row"; });
        std::vector<Result<FinishOutcome>> outcomes;
        for (auto& one : work->done) outcomes.push_back(*std::move(one));
        answer(std::move(outcomes));
    }

    std::shared_ptr<SessionWatch> watch_;
    Wire& wire_;
    RecordServer& server_;
    Nanos lock_wait_;
    std::shared_ptr<const void> connection_;
};

class CountingSession final : public Session, public BacklogCensus {
public:
    using Session::Session;
    Result<Backlog> backlog(Deadline deadline) override {
        return one<Result<Backlog>>(deadline, false,
                                    [&server = server()]() -> Result<Backlog> { return server.backlog(); });
    }
};

class ModelStore final : public Store {
public:
    ModelStore(Wire& wire, RecordServer& server, std::size_t sessions, bool counts, Nanos lock_wait, bool watches)
        : wire_(wire), server_(server), sessions_(sessions), counts_(counts), lock_wait_(lock_wait) {
        if (watches)
            watched_.watch =
                std::make_shared<SessionWatch>([&wire, &server](Deadline) { return open_spare(wire, server); });
    }

    std::string_view name() const noexcept override { return "model"; }
    StoreTraits traits() const noexcept override {
        StoreTraits traits;
        traits.max_sessions = sessions_;
        return traits;
    }
    Result<void> verify(Deadline deadline) override {
        const auto now = Session(wire_, server_, lock_wait_).now(deadline);
        return now ? Result<void>() : Result<void>(now.error());
    }
    Result<void> create_schema(Deadline) override { return {}; }
    Result<std::unique_ptr<StoreSession>> open(Deadline deadline) override {
        if (const auto admitted = watched_.admit(deadline); !admitted) return admitted.error();
        if (const auto reached = verify(base::ServerWait::extended(deadline)); !reached) return reached.error();
        if (counts_)
            return std::unique_ptr<StoreSession>(
                std::make_unique<CountingSession>(wire_, server_, lock_wait_, watched_.watch));
        return std::unique_ptr<StoreSession>(std::make_unique<Session>(wire_, server_, lock_wait_, watched_.watch));
    }

private:
    Wire& wire_;
    RecordServer& server_;
    const std::size_t sessions_;
    const bool counts_;
    const Nanos lock_wait_;
    driver::Watched watched_;
};

}  // namespace

std::shared_ptr<Store> model_store(Wire& wire, RecordServer& server, std::size_t sessions, bool counts, Nanos lock_wait,
                                   bool watches) {
    return std::make_shared<ModelStore>(wire, server, sessions, counts, lock_wait, watches);
}

}  // namespace nebis::sim
