// SPDX-License-Identifier: Apache-2.0
#include "client/errors.hpp"
#include "mysql_store.hpp"
#include "schema/introspection.hpp"

namespace nebis::mysql {

Result<KeyReport> MysqlStore::check_key(Deadline deadline) {
    constexpr int rows_of_a_batch = 5000;
    auto connection = connect(deadline);
    if (!connection) return std::move(connection).error();
    auto catalogue = Catalogue::read(**connection, table_, deadline);
    if (!catalogue) return surely_not_applied(std::move(catalogue).error());
    const auto* const key = catalogue->key();
    if (!key)
        return Error(ErrorKind::misconfigured, "the table " + table_ + " has no unique key on trace_id")
            .with_code("mysql-no-key");
    // Reads the rows in storage order and looks each one up through the index.
    const std::string index = " INDEX (`" + key->name + "`) ";
    // The list index has both columns too, but not in this order.
    const std::string rows = catalogue->index("PRIMARY") ? " FORCE INDEX (PRIMARY) " : " IGNORE" + index;
    KeyReport report;
    for (std::string last = "0";;) {
        auto batch = (*connection)
                         ->query("SELECT COUNT(*),COALESCE(SUM(NOT EXISTS (SELECT 1 FROM `" + table_ +
                                     "` AS other FORCE" + index +
                                     "WHERE other.trace_id=one.trace_id AND other.id=one.id)),0),MAX(id) FROM (SELECT "
                                     "id,trace_id FROM `" +
                                     table_ + "`" + rows + "WHERE id>" + last + " ORDER BY id LIMIT " +
                                     std::to_string(rows_of_a_batch) + ") AS one",
                                 deadline);
        if (!batch) return surely_not_applied(std::move(batch).error());
        if (batch->number(0, 0) == 0) return report;
        report.records += static_cast<std::size_t>(batch->number(0, 0));
        report.astray += static_cast<std::size_t>(batch->number(0, 1));
        last = batch->bytes(0, 2);
    }
}

}  // namespace nebis::mysql
