// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/admin.hpp"

#include <string>
#include <string_view>
#include <vector>

/// Look-ups for the commands of operators. **Errors**: those of `Admin`.
namespace nebis {

/// Returns the record ids that a key, a request id or a record id stands for, by the search index. It also has those
/// of purged records, until they would have expired.
Result<std::vector<std::string>> indexed_record_ids(const Admin& admin, std::string_view text);

/// Returns the ids of the steps that an operator has settled for the requests with these ids.
Result<std::vector<std::string>> settled_step_ids(const Admin& admin, const std::vector<std::string>& request_ids);

/// Like `Admin::list`, but without what takes further reads: causes, response statuses and the progress of steps.
Result<RecordPage> list_briefly(const Admin& admin, const RecordFilter& filter);

/// True if `text` is the record's key, id or own request id. `Admin::search` also returns records that only mention it.
bool is_name_of(const RecordView& view, std::string_view text);

/// True if `text` is the whole value of one of the record's business fields, in any case. 12.5 equals 12.50.
bool is_field_of(const RecordView& view, std::string_view text);

/// Fails with `rejected_input` "invalid" if no configuration, instance or record has an operation of this name.
Result<void> check_operation_exists(const Admin& admin, const std::string& name);

}  // namespace nebis
