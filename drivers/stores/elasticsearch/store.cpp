// SPDX-License-Identifier: Apache-2.0
#include "admin_session.hpp"
#include "errors.hpp"
#include "migrations.hpp"
#include "schema.hpp"
#include "session.hpp"

#include <algorithm>
#include <thread>

namespace nebis::elasticsearch {
namespace {

constexpr StoreMillis year_2020 = 1'577'836'800'000;
constexpr std::size_t room_beside_response = 1 << 20;
constexpr std::chrono::milliseconds poll_interval{100};  // longer than the default, because each poll is a write

class SearchStore final : public Store, public AdminStore {
public:
    explicit SearchStore(const std::shared_ptr<Cluster>& cluster)
        : cluster_(cluster), table_(std::make_shared<RecordIndex>(cluster)) {}

    std::string_view name() const noexcept override { return "elasticsearch"; }
    StoreTraits traits() const noexcept override { return {.one_commit_for_begin_and_finish = true}; }

    Result<void> verify(Deadline deadline) override {
        if (auto safe = check_index(table_->index(), deadline); !safe) return safe;
        const auto state = table_->raise_floor(0, deadline);
        if (!state) return of_a_read(state.error());
        if (number_at(state->document, "now") < year_2020)
            return Error(ErrorKind::misconfigured, "the search cluster's clock is set to a date before 2020", {},
                         "correct the clock and enable NTP")
                .with_code("elasticsearch-clock");
        single_copy_ = state->copies < 2;
        return try_calls(deadline);
    }

    std::vector<std::string> cautions() const override {
        if (!single_copy_) return {};
        return {
            "the index " + table_->index().name() +
            " has no active replica: if its node's disk is lost, requests can run again; add a data node or a replica"};
    }

    Result<void> create_schema(Deadline deadline) override {
        if (const auto steps = IndexMigrations(cluster_).up({}, deadline); !steps) return steps.error();
        return {};
    }

    Result<std::unique_ptr<StoreSession>> open(Deadline deadline) override {
        if (const auto now = table_->now(deadline); !now) return now.error();  // reads the version floor
        return std::unique_ptr<StoreSession>(std::make_unique<Session>(table_));
    }

    Result<std::unique_ptr<AdminSession>> open_admin(Deadline) override {
        return std::unique_ptr<AdminSession>(std::make_unique<OperatorSession>(cluster_, table_));
    }

    bool wait_for_change(Deadline deadline) override {
        std::this_thread::sleep_until(std::min(deadline, next_poll_));
        if (deadline < next_poll_) return false;
        next_poll_ = std::chrono::steady_clock::now() + poll_interval;
        return true;
    }

    std::optional<ResponseLimit> response_limit() const override {
        return ResponseLimit{(cluster_->options().max_request_bytes - room_beside_response) / 4 * 3,
                             "max-request-bytes"};
    }

private:
    /// Checks the rights that maintenance needs, and has the server compile the scripts before a request waits for
    /// them.
    Result<void> try_calls(Deadline deadline) const {
        const Change change;
        std::vector actions{change.claim({}, 0), change.finish({}), change.renew({}), confirmed_read({})};
        for (Action& action : actions) action.id = state_id;  // it exists and has no owner, so none applies
        if (auto written = table_->index().write_all(actions, deadline); !written) return of_a_read(written.error());
        return table_->index().search(
            record_search(Bodies::none, {RecordStatus::processing}), 1, [](const Json&) { return true; }, deadline);
    }

    const std::shared_ptr<Cluster> cluster_;
    const std::shared_ptr<RecordIndex> table_;
    std::atomic<bool> single_copy_{false};
    Deadline next_poll_;  ///< only `wait_for_change` uses it, on one thread at a time
};

}  // namespace

Result<std::shared_ptr<Store>> store(Options options) {
    const auto cluster = Cluster::make(std::move(options));
    if (!cluster) return cluster.error();
    return std::shared_ptr<Store>(std::make_shared<SearchStore>(*cluster));
}

}  // namespace nebis::elasticsearch
