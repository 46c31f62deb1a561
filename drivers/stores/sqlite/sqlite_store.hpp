// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "change_watch.hpp"
#include "file.hpp"
#include "nebis/admin_store.hpp"
#include "nebis/key_check.hpp"

#include <atomic>
#include <memory>
#include <string>
#include <vector>

namespace nebis::sqlite {

class SqliteStore final : public Store, public KeyCheck, public AdminStore {
public:
    SqliteStore(std::shared_ptr<detail::File> file, std::string table)
        : file_(std::move(file)), table_(std::move(table)) {}

    std::string_view name() const noexcept override { return "sqlite"; }
    StoreTraits traits() const noexcept override;
    Result<void> verify(Deadline deadline) override;
    std::vector<std::string> cautions() const override;
    Result<void> create_schema(Deadline deadline) override;
    Result<std::unique_ptr<StoreSession>> open(Deadline deadline) override;
    Result<std::unique_ptr<AdminSession>> open_admin(Deadline deadline) override;
    Result<KeyReport> check_key(Deadline deadline) override;
    std::optional<SqlStatement> finish_statement(const FinishRequest& request) const override;
    std::string_view hold_mark() const noexcept override;
    bool wait_for_change(Deadline deadline) override;
    bool waits_for_this_thread() const noexcept override;

    const detail::File& file() const noexcept { return *file_; }
    const std::string& table() const noexcept { return table_; }
    std::string_view table_name() const noexcept override { return table_; }

private:
    Result<std::unique_ptr<Connection>> connect(Deadline deadline) const;
    /// Connects, after creating the tables if `create-schema` is set and this store has not done so yet.
    Result<std::unique_ptr<Connection>> ready(Deadline deadline);

    std::shared_ptr<detail::File> file_;
    std::string table_;
    std::atomic<bool> schema_made_{false};
    std::unique_ptr<ChangeWatch> watch_;
};

}  // namespace nebis::sqlite
