// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/connection.hpp"
#include "nebis/key_check.hpp"

#include <atomic>
#include <mutex>
#include <string>
#include <vector>

namespace nebis::mysql {

class MysqlStore final : public Store, public KeyCheck {
public:
    MysqlStore(Options options, std::string table) : options_(std::move(options)), table_(std::move(table)) {}

    std::string_view name() const noexcept override { return "mysql"; }
    StoreTraits traits() const noexcept override;
    Result<void> verify(Deadline deadline) override;
    std::vector<std::string> cautions() const override;
    std::optional<ResponseLimit> response_limit() const override;
    Result<void> create_schema(Deadline deadline) override;
    Result<std::unique_ptr<StoreSession>> open(Deadline deadline) override;
    Result<KeyReport> check_key(Deadline deadline) override;

    const Options& options() const noexcept { return options_; }
    const std::string& table() const noexcept { return table_; }

private:
    Result<std::unique_ptr<Connection>> connect(Deadline deadline) const;
    /// With the schema made if that was asked for and not done yet.
    Result<std::unique_ptr<Connection>> ready(Deadline deadline);

    Options options_;
    std::string table_;
    std::atomic<bool> schema_made_{false};
    std::atomic<std::size_t> max_packet_{0};  ///< of the connection that was opened last; 0 before the first
    mutable std::mutex mutex_;
    std::string caution_;  ///< as `verify` found it; under `mutex_`
};

}  // namespace nebis::mysql
