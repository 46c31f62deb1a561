// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "index.hpp"
#include "nebis/transfer_store.hpp"
#include "record_document.hpp"

namespace nebis::elasticsearch {

/// The id of the document that holds the version floor.
inline constexpr const char* state_id = "state";

/// Builds conditional writes. Each stores this object's random id in the document if it applies. The id shows that even
/// if the server ran the script twice, as it can in a failover.
class Change {
public:
    Action claim(const BeginRequest& request, std::uint64_t floor) const;
    Action finish(const FinishRequest& request) const;
    Action renew(const RenewRequest& request) const;
    Action insert(const Record& record) const;
    Action compare_and_set(std::string_view trace_id, const JsonObject& expected, JsonObject fields,
                           StoreMillis not_after = 0) const;
    Action remove(std::string id, const JsonObject& expected) const;

    bool applied(const Written& written) const { return written.deleted || text_at(written.document, "change") == id_; }

private:
    const std::string id_ = random_id();
};

/// The `expected` values of a write that must not follow any other change of this document.
JsonObject unchanged(const Json& document);
/// Reads a record so that it cannot be lost afterwards.
Action confirmed_read(std::string_view trace_id);

struct Removal {
    std::string id;
    std::uint64_t version = 0;
    JsonObject expected;
};

/// The record index, with the operations that both kinds of session use. **Threads**: safe.
class RecordIndex {
public:
    explicit RecordIndex(std::shared_ptr<Cluster> cluster) : index_(std::move(cluster), Index::Kind::records) {}

    const Index& index() const noexcept { return index_; }

    /// The clock of the primary shard's node. It also updates `floor()`.
    Result<StoreMillis> now(Deadline deadline);
    /// The highest version of any deleted record, as last read.
    std::uint64_t floor() const noexcept { return floor_; }
    Result<Written> raise_floor(std::uint64_t floor, Deadline deadline);

    /// Returns for each whether it was removed.
    Result<std::vector<bool>> remove(std::span<const Removal> removals, Deadline deadline);
    /// Returns whole records in the order of their trace ids.
    Result<ScanPage<Record>> scan(std::string_view cursor, std::size_t limit, Deadline deadline);

    Result<std::string> put_key_rule(std::string_view operation, std::string_view digest, bool overwrite,
                                     Deadline deadline);
    Result<std::optional<std::string>> key_rule(std::string_view operation, Deadline deadline);

private:
    const Index index_;
    std::atomic<std::uint64_t> floor_{0};
};

/// Finds records by trace id order, and none of the index's other documents. No `statuses` means all.
Search record_search(Bodies bodies, const std::vector<RecordStatus>& statuses = {});

/// Reads one page of a search that is ordered by one text field. `read` turns a document into an optional item.
template <class Item, class Read>
Result<ScanPage<Item>> scan_page(const Index& index, Search search, std::string_view cursor, std::size_t limit,
                                 Read read, Deadline deadline) {
    const std::string field = search.order.front();
    search.start_after(cursor);
    ScanPage<Item> page;
    const auto visit = [&](const Json& hit) {
        if (auto item = read(member(hit, "_source")))
            page.items.push_back(*std::move(item));
        else
            ++page.damaged;
        if (page.items.size() + page.damaged == limit) page.next = text_at(hit, "_source", field);
        return true;
    };
    if (auto searched = index.search(std::move(search), limit, visit, deadline); !searched) return searched.error();
    return page;
}

}  // namespace nebis::elasticsearch
