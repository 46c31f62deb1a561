// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "harness.hpp"
#include "nebis/admin.hpp"

#include <cstdint>
#include <string>

namespace nebis::test {
class Server;
}

namespace nebis::bench {

/// One day of records, numbered from 1 in the order of their creation, each with a search entry. Nearly all are SUCCESS
/// and belong to eight operations. Whatever the size, 200 are UNKNOWN, 50 PROCESSING and 100 REJECTED, and 100 belong
/// to the operation "refund".
struct Dataset {
    std::int64_t size;
    StoreMillis end;

    static std::string key(std::int64_t number);
    std::string trace_id(std::int64_t number) const;
    static std::string request_id(std::int64_t number);
    StoreMillis create_time(std::int64_t number) const;
};

struct FilledDatabase {
    Dataset data;
    Admin admin;
    std::shared_ptr<Store> store;
    double index_seconds;  ///< of the `migrate up` that built the list index
};

FilledDatabase fill_sqlite(const Context& context, const Folder& folder, std::int64_t size);
FilledDatabase fill_postgres(const Context& context, test::Server& server, std::int64_t size);

}  // namespace nebis::bench
