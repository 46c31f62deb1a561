// SPDX-License-Identifier: Apache-2.0
#include "pool.hpp"

#include "errors.hpp"
#include "schema/schema.hpp"

#include <algorithm>

namespace nebis::postgres {
namespace detail {
namespace {

Result<std::unique_ptr<Connection>> open_for(const Options& options, const driver::Watched& watched,
                                             const std::string& table, Deadline deadline) {
    if (!good_table_name(table)) return bad_table_name();
    auto opened = Connection::open(options, deadline, watched);
    if (!opened) return opened;
    const auto until = std::min(deadline, std::chrono::steady_clock::now() + options.connect_timeout);
    if (!(*opened)->pooled())
        if (auto set = (*opened)->query(atomic_settings(), until); !set)
            return surely_not_applied(std::move(set).error());
    if (auto ready = (*opened)->prepare(table, until, Use::atomic); !ready)
        return surely_not_applied(std::move(ready).error());
    return opened;
}

}  // namespace

Pool::Pool(Options options) : ServerPool(std::move(options), "PostgreSQL", "postgres-pool", open_for) {}

}  // namespace detail

Database::Database(Options options) : pool_(std::make_shared<detail::Pool>(std::move(options))) {}

const Options& Database::options() const noexcept { return pool_->options(); }

}  // namespace nebis::postgres
