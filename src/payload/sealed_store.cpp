// SPDX-License-Identifier: Apache-2.0
#include "payload/sealed_store.hpp"

#include "nebis/backlog.hpp"
#include "nebis/batch_purge.hpp"
#include "nebis/testing.hpp"

#include <algorithm>
#include <forward_list>
#include <utility>
#include <vector>

namespace nebis::payload {
namespace {

/// Copies of the requests for the driver, and the sealed bodies that they point to. Both stay empty, with no
/// allocation, if a call has no bodies to process.
template <class Request, class Body>
struct Prepared {
    std::vector<Request> requests;
    std::vector<Body> bodies;

    void take(std::span<const Request> in) {
        requests.assign(in.begin(), in.end());
        bodies.reserve(in.size());  // the requests point into this vector, so it must not reallocate
    }
};

struct PreparedBegins : Prepared<BeginRequest, std::string> {
    std::forward_list<std::pair<FinishRequest, Response>> journals;
};

/// Fails every request of a batch that was not sent to the store.
template <class Outcome>
void fill(std::span<Result<Outcome>> out, const Error& error) {
    for (Result<Outcome>& one : out) one = error;
}

class SealedSession final : public StoreSession, public BacklogCensus, public BatchPurge {
public:
    SealedSession(std::unique_ptr<StoreSession> inner, std::shared_ptr<const Sealer> sealing)
        : inner_(std::move(inner)), sealing_(std::move(sealing)) {}

    void begin(std::span<const BeginRequest> in, std::span<Result<BeginOutcome>> out, Deadline deadline) override {
        PreparedBegins prepared;
        if (auto ready = prepare(in, prepared); !ready) return fill(out, ready.error());
        inner_->begin(in, out, deadline);
        open(out, &BeginOutcome::record);
    }

    void finish(std::span<const FinishRequest> in, std::span<Result<FinishOutcome>> out, Deadline deadline) override {
        Prepared<FinishRequest, Response> prepared;
        if (auto ready = prepare(in, prepared); !ready) return fill(out, ready.error());
        inner_->finish(in, out, deadline);
        open(out, &FinishOutcome::current);
    }

    void write(std::span<const FinishRequest> finishes, std::span<Result<FinishOutcome>> finished,
               std::span<const BeginRequest> begins, std::span<Result<BeginOutcome>> begun,
               Deadline deadline) override {
        Prepared<FinishRequest, Response> responses;
        PreparedBegins requests;
        auto ready = prepare(finishes, responses);
        if (ready) ready = prepare(begins, requests);
        if (!ready) {
            fill(finished, ready.error());
            fill(begun, ready.error());
            return;
        }
        inner_->write(finishes, finished, begins, begun, deadline);
        open(finished, &FinishOutcome::current);
        open(begun, &BeginOutcome::record);
    }

    void renew(std::span<const RenewRequest> in, std::span<Result<RenewOutcome>> out, Deadline deadline) override {
        inner_->renew(in, out, deadline);
    }

    void find(std::span<const FindRequest> in, std::span<Result<FindOutcome>> out, Deadline deadline) override {
        inner_->find(in, out, deadline);
        open(out, &FindOutcome::record);
    }

    Result<std::vector<Record>> recover(const RecoverRequest& request, Deadline deadline) override {
        auto rows = inner_->recover(request, deadline);
        // A row that cannot be opened is recovered but not returned. Its next duplicate gets the error.
        if (rows) std::erase_if(*rows, [this](Record& row) { return !sealing_->open(row); });
        return rows;
    }

    Result<std::size_t> clean(const CleanRequest& request, Deadline deadline) override {
        return inner_->clean(request, deadline);
    }
    Result<std::vector<bool>> purge_batch(std::span<const PurgeRequest> in, Deadline deadline) override {
        return purge_all(*inner_, in, deadline);
    }
    Result<bool> purge(std::string_view trace_id, std::uint64_t version, Deadline deadline) override {
        return inner_->purge(trace_id, version, deadline);
    }
    Result<StoreMillis> now(Deadline deadline) override { return inner_->now(deadline); }
    Result<std::string> key_rule(std::string_view operation, std::string_view digest, bool accept,
                                 Deadline deadline) override {
        return inner_->key_rule(operation, digest, accept, deadline);
    }
    Result<Backlog> backlog(Deadline deadline) override {
        if (auto* const census = dynamic_cast<BacklogCensus*>(inner_.get())) return census->backlog(deadline);
        return Error(ErrorKind::unsupported, "this store cannot count its records");
    }

private:
    /// Seals the responses and points `in` at the prepared copies. Leaves `in` unchanged if there is nothing to seal.
    Result<void> prepare(std::span<const FinishRequest>& in, Prepared<FinishRequest, Response>& prepared) const {
        if (!sealing_->on() || std::ranges::none_of(in, [](const auto& one) { return one.response; })) return {};
        prepared.take(in);
        for (FinishRequest& one : prepared.requests) {
            if (!one.response) continue;
            auto sealed = sealing_->seal(*one.response, one.trace_id, one.version);
            if (!sealed) return std::move(sealed).error();
            one.response = &prepared.bodies.emplace_back(*std::move(sealed));
        }
        in = prepared.requests;
        return {};
    }

    Result<void> prepare(std::span<const BeginRequest>& in, PreparedBegins& prepared) const {
        const auto changes = [this](const BeginRequest& one) {
            return sealing_->on() ? one.journal || !one.request_snapshot.empty() : is_sealed(one.request_snapshot);
        };
        if (std::ranges::none_of(in, changes)) return {};
        prepared.take(in);
        for (BeginRequest& one : prepared.requests) {
            if (one.journal && sealing_->on()) {
                auto sealed = sealing_->seal(*one.journal->response, one.journal->trace_id, one.journal->version);
                if (!sealed) return std::move(sealed).error();
                auto& [write, journal] = prepared.journals.emplace_front(*one.journal, *std::move(sealed));
                write.response = &journal;
                one.journal = &write;
            }
            if (one.request_snapshot.empty()) continue;
            if (!sealing_->on()) {
                one.request_snapshot = kept_unsealed(one.request_snapshot);
                continue;
            }
            auto sealed = sealing_->seal_request(one.request_snapshot, one.trace_id, one.request_hash);
            if (!sealed) return std::move(sealed).error();
            one.request_snapshot = prepared.bodies.emplace_back(*std::move(sealed));
        }
        in = prepared.requests;
        return {};
    }

    template <class Outcome>
    void open(std::span<Result<Outcome>> out, std::optional<Record> Outcome::*record) const {
        for (Result<Outcome>& one : out) {
            if (!one || !((*one).*record)) continue;
            if (auto opened = sealing_->open(*((*one).*record)); !opened) one = std::move(opened).error();
        }
    }

    const std::unique_ptr<StoreSession> inner_;
    const std::shared_ptr<const Sealer> sealing_;
};

class SealedStore final : public Store {
public:
    SealedStore(std::shared_ptr<Store> inner, std::shared_ptr<const Sealer> sealing)
        : inner_(std::move(inner)), sealing_(std::move(sealing)) {}

    const Store& inner() const noexcept { return *inner_; }

    std::string_view name() const noexcept override { return inner_->name(); }
    StoreTraits traits() const noexcept override { return inner_->traits(); }
    Result<void> verify(Deadline deadline) override { return inner_->verify(deadline); }
    Result<void> create_schema(Deadline deadline) override { return inner_->create_schema(deadline); }
    std::vector<std::string> cautions() const override { return inner_->cautions(); }
    Result<std::unique_ptr<StoreSession>> open(Deadline deadline) override {
        auto session = inner_->open(deadline);
        if (!session) return session;
        return std::unique_ptr<StoreSession>(std::make_unique<SealedSession>(*std::move(session), sealing_));
    }
    std::optional<ResponseLimit> response_limit() const override { return inner_->response_limit(); }
    bool wait_for_change(Deadline deadline) override { return inner_->wait_for_change(deadline); }
    bool waits_for_this_thread() const noexcept override { return inner_->waits_for_this_thread(); }

private:
    const std::shared_ptr<Store> inner_;
    const std::shared_ptr<const Sealer> sealing_;
};

}  // namespace

std::shared_ptr<Store> sealed(std::shared_ptr<Store> store, std::shared_ptr<const Sealer> sealing) {
    return std::make_shared<SealedStore>(std::move(store), std::move(sealing));
}

const Store& without_seals(const Store& store) noexcept {
    const auto* const ours = dynamic_cast<const SealedStore*>(&store);
    const Store& given = ours ? ours->inner() : store;
    if (typeid(given) != typeid(fakes::FaultyStore)) return given;
    return without_seals(static_cast<const fakes::FaultyStore&>(given).inner());
}

}  // namespace nebis::payload
