// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "database.hpp"
#include "nebis/rewrite.hpp"

namespace nebis::plain_sql {

class Rewriter : public RowRewriter {
public:
    Rewriter(std::shared_ptr<Database> database, bool of_archive)
        : database_(std::move(database)), of_archive_(of_archive) {}

    Result<RowPage> page(std::string_view after, std::size_t limit, Deadline deadline) override;
    void rewrite(std::span<const RewriteRequest> in, std::span<Result<bool>> out, Deadline deadline) override;
    Result<std::unique_ptr<RowRewriter>> archive(Deadline deadline) override;

protected:
    const std::shared_ptr<Database> database_;

private:
    std::string table_name() const;

    const bool of_archive_;
};

}  // namespace nebis::plain_sql
