// SPDX-License-Identifier: Apache-2.0
#include "nebis/plain_sql.hpp"
#include "sql/archive_options.hpp"

namespace nebis::plain_sql {

std::vector<DriverKey> keys() {
    constexpr auto flag = DriverKey::Kind::flag;
    std::vector<DriverKey> all{
        driver::driver_key("create-schema", flag, "false", "Create the tables if they are missing."),
        driver::driver_key("require-durable-commits", flag, "true",
                           "Refuse a MySQL, MariaDB or H2 server that acknowledges commits before they are on disk."),
        driver::driver_key("allow-writable-replica", flag, "false",
                           "Accept a MySQL or MariaDB server that replicates from another one and is not read-only.")};
    driver::add_archive_keys(all);
    return all;
}

Result<Options> options_of(const DriverSettings& settings) {
    Options options;
    driver::SettingsReader read(settings, "sql-setting");
    read.flag("create-schema", options.create_schema);
    read.flag("require-durable-commits", options.require_durable_commits);
    read.flag("allow-writable-replica", options.allow_writable_replica);
    driver::read_archive(read, options.archive);
    if (read.fault()) return *read.fault();
    return options;
}

}  // namespace nebis::plain_sql
