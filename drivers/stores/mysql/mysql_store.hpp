// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/connection.hpp"
#include "sql/server_store.hpp"

#include <atomic>
#include <mutex>
#include <string>
#include <vector>

namespace nebis::mysql {

class MysqlStore final : public driver::ServerStore<Options, Connection> {
public:
    MysqlStore(Options options, std::string table);

    std::string_view name() const noexcept override { return "mysql"; }
    Result<void> verify(Deadline deadline) override;
    std::vector<std::string> cautions() const override;
    std::optional<ResponseLimit> response_limit() const override;
    Result<std::unique_ptr<StoreSession>> open(Deadline deadline) override;
    Result<std::unique_ptr<AdminSession>> open_admin(Deadline deadline) override;
    Result<KeyReport> check_key(Deadline deadline) override;
    std::optional<SqlStatement> finish_statement(const FinishRequest& request) const override;
    std::string_view hold_mark() const noexcept override;

private:
    Result<void> create_tables(Connection& connection, Deadline deadline) override;
    void connected(const Connection& connection) override {
        max_packet_ = connection.max_packet();
        is_tidb_ = connection.is_tidb();
    }

    const std::shared_ptr<Store> tidb_;  ///< takes over if the server turns out to be TiDB
    std::atomic<bool> is_tidb_{false};
    std::atomic<std::size_t> max_packet_{0};  ///< of the connection that was opened last; 0 before the first
    mutable std::mutex mutex_;
    std::string caution_;  ///< the replication warning from `verify`; guarded by `mutex_`
};

}  // namespace nebis::mysql
