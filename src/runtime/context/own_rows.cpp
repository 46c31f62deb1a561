// SPDX-License-Identifier: Apache-2.0
#include "runtime/context/own_rows.hpp"

#include "runtime/attempt/write_marks.hpp"

namespace nebis::runtime {

bool may_lack_rows(bool has_own_rows, const Record& record) noexcept {
    return has_own_rows && write_mark_of(record) != WriteMark::completion;
}

Result<void> check_rows(bool rows_missing, const Resolution& resolution) {
    if (!rows_missing || resolution.kind != Resolution::Kind::happened || resolution.rows_repaired) return {};
    return Error(ErrorKind::rejected_input,
                 "the method's own transaction has rolled back, or may have, so a retry would get a success without "
                 "its rows",
                 {}, "write the rows, and confirm it with --rows-repaired, rows_repaired or Finding.withRowsRepaired()")
        .with_code("rows-missing");
}

bool accepts_finding(const EngineContext& engine, const OperationState& operation, const Record& record,
                     const Resolution& finding) {
    const auto checked = check_rows(may_lack_rows(operation.has_own_rows, record), finding);
    if (checked) return true;
    engine.telemetry->log->write({.level = telemetry::Level::warn,
                                  .message = "the resolver has found the effect, but the record stays unknown",
                                  .operation = *operation.name,
                                  .key_hash = telemetry::key_hash(record.trace_id),
                                  .detail = checked.error().message(),
                                  .hint = checked.error().hint()});
    return false;
}

}  // namespace nebis::runtime
