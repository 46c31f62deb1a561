// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "names.hpp"
#include "nebis/store.hpp"
#include "redis_client/script.hpp"

#include <span>
#include <string>
#include <string_view>

/// Builds the calls of the store's scripts.
namespace nebis::redis::records {

/// These start a call for one bucket. Add each of its rows with `add_row`.
Call begin_call(const Names& names, std::size_t bucket);
Call finish_call(const Names& names, std::size_t bucket);
void add_row(Call& call, const Names& names, const BeginRequest& one, std::string_view member);
void add_row(Call& call, const Names& names, const FinishRequest& one, std::string_view member);

Call renew_call(const Names& names, const RenewRequest& one);
Call find_call(const Names& names, std::string_view member);
Call purge_call(const Names& names, std::string_view trace_id, std::uint64_t version);
Call lapse_call(const Names& names, const std::string& member, const RecoverRequest& request, StoreMillis horizon);
Call clean_call(const Names& names, const std::string& member);
/// `index`: `Names::leases` or `Names::expiries` of a bucket.
Call due_call(std::string index, std::size_t pass_over, std::size_t limit);
/// Lists up to `limit` PROCESSING members and up to `limit` UNKNOWN members of a bucket.
Call open_call(const Names& names, std::size_t bucket, std::size_t limit);
/// `index`: `Names::leases` or `Names::unknowns` of the bucket that holds all the members.
Call count_call(const Names& names, std::string index, RecordStatus status, std::span<const std::string> members);
Call rule_call(const Names& names, std::string_view operation, std::string_view digest, bool accept);
/// Stores the number of buckets unless one is already stored. The reply is the stored number.
Call layout_call(const Names& names);
Call now_call(const Names& names);
Call probe_call(const Names& names, std::size_t bucket);
Call settings_call(const Names& names, std::size_t bucket);

}  // namespace nebis::redis::records
