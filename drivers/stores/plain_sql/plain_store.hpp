// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "database.hpp"
#include "nebis/admin_store.hpp"

#include <atomic>

namespace nebis::plain_sql {

class PlainStore final : public Store, public AdminStore, public protocol::LockHolders {
public:
    explicit PlainStore(std::shared_ptr<Database> database) : database_(std::move(database)) {}

    std::string_view name() const noexcept override { return "sql"; }
    StoreTraits traits() const noexcept override { return {.one_commit_for_begin_and_finish = true}; }
    Result<void> verify(Deadline deadline) override;
    std::vector<std::string> cautions() const override;
    Result<void> create_schema(Deadline deadline) override;
    Result<std::unique_ptr<StoreSession>> open(Deadline deadline) override;
    Result<std::unique_ptr<AdminSession>> open_admin(Deadline deadline) override;
    Result<std::optional<protocol::LockHolder>> find_lock_holder(std::string_view trace_id,
                                                                 Deadline deadline) const override;
    std::optional<ResponseLimit> response_limit() const override { return dialect().response_limit(); }
    std::optional<SqlStatement> finish_statement(const FinishRequest& request) const override;
    std::string_view hold_mark() const noexcept override { return dialect().hold_mark(); }
    std::string_view table_name() const noexcept override { return database_->table; }

private:
    /// Until the server has answered, no key is claimed, so no statement of the default dialect is run.
    Dialect dialect() const { return database_->dialect().value_or(Dialect{}); }
    /// Applies `create-schema` once.
    Result<void> create_schema_if_asked(Deadline deadline);

    const std::shared_ptr<Database> database_;
    std::atomic<bool> created_{false}, verified_{false};
    mutable std::mutex mutex_;  ///< guards `cautions_`
    std::vector<std::string> cautions_;
};

}  // namespace nebis::plain_sql
