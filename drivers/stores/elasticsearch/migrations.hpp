// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "index.hpp"
#include "nebis/migrate.hpp"

namespace nebis::elasticsearch {

/// Each step creates or deletes one index. The server lets only one of two creations succeed, so no lock is needed.
/// `down` keeps the admin indices, which tables share.
class IndexMigrations final : public Migrations {
public:
    explicit IndexMigrations(const std::shared_ptr<Cluster>& cluster)
        : cluster_(cluster), records_(cluster, Index::Kind::records) {}

    Result<SchemaStatus> status(const MigrateOptions& options, Deadline deadline) override;
    Result<std::vector<SchemaStep>> plan(int target, const MigrateOptions& options, Deadline deadline) override;
    Result<std::vector<SchemaStep>> up(const MigrateOptions& options, Deadline deadline) override;
    Result<std::int64_t> down(std::int64_t may_lose, const MigrateOptions& options, Deadline deadline) override;

private:
    struct Survey {
        SchemaStatus status;
        std::vector<Index> missing;
    };
    Result<Survey> survey(Deadline deadline) const;

    const std::shared_ptr<Cluster> cluster_;
    const Index records_;
};

}  // namespace nebis::elasticsearch
