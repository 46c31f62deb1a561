// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/connection.hpp"
#include "nebis/key_check.hpp"
#include "standby_barrier.hpp"

#include <atomic>
#include <string>

namespace nebis::postgres {

class PostgresStore final : public Store, public KeyCheck {
public:
    PostgresStore(Options options, std::string table) : options_(std::move(options)), table_(std::move(table)) {}

    std::string_view name() const noexcept override { return "postgres"; }
    StoreTraits traits() const noexcept override;
    Result<void> verify(Deadline deadline) override;
    std::vector<std::string> cautions() const override;
    Result<void> create_schema(Deadline deadline) override;
    Result<std::unique_ptr<StoreSession>> open(Deadline deadline) override;
    Result<KeyReport> check_key(Deadline deadline) override;

    const Options& options() const noexcept { return options_; }
    const std::string& table() const noexcept { return table_; }
    StandbyBarrier& barrier() const noexcept { return *barrier_; }

private:
    Result<std::unique_ptr<Connection>> connect(Deadline deadline) const;
    /// With the schema made if that was asked for and not done yet.
    Result<std::unique_ptr<Connection>> ready(Deadline deadline);

    Options options_;
    std::string table_;
    std::atomic<bool> schema_made_{false};
    std::atomic<bool> forgets_at_failover_{false};  ///< as `verify` found it
    std::atomic<bool> fsync_off_{false};            ///< likewise
    std::shared_ptr<StandbyBarrier> barrier_ = std::make_shared<StandbyBarrier>();
};

}  // namespace nebis::postgres
