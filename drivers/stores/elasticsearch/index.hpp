// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster.hpp"

#include <functional>
#include <optional>

namespace nebis::elasticsearch {

/// One item of a bulk request.
struct Action {
    std::string id;
    std::string body;                  ///< empty for "delete"
    std::string_view verb = "update";  ///< or "index" or "delete"
    JsonObject metadata = {};
};

/// An update by a script, which returns the document. With `create`, the script also runs if there is none.
Action scripted(std::string id, std::string_view script, const JsonObject& parameters, bool create = false);
/// Deletes the document of a search hit, unless it has changed since.
Action delete_hit(const Json& hit);

std::vector<Action> actions_for(const auto& items, const auto& make) {
    std::vector<Action> actions;
    actions.reserve(items.size());
    for (const auto& item : items) actions.push_back(make(item));
    return actions;
}

struct Written {
    /// As it is now on disk in all in-sync copies. Null unless an update wrote it.
    Json document;
    bool deleted = false;
    std::int64_t copies = 0;
};

struct Search {
    std::vector<std::string> filters = {};
    std::vector<std::string> order = {"id"};  ///< fields that together are unique
    bool descending = false;
    std::string after = {};                ///< the values of `order` to start after, as a JSON array
    std::optional<std::string> last = {};  ///< in ascending order by one text: the value to end with
    std::string source = "true";           ///< which fields to return, as JSON
    std::size_t page_size = 1000;

    Search& equal(std::string_view field, std::string_view text);
    Search& any_of(std::string_view field, std::span<const std::int64_t> numbers);
    /// For an order by one text.
    Search& start_after(std::string_view text);
    /// `relation` is "gt", "gte", "lt" or "lte". Only for numbers and dates, because a cluster without
    /// `search.allow_expensive_queries` refuses a range of texts.
    Search& compare(std::string_view field, std::string_view relation, std::string_view text);
    Search& compare(std::string_view field, std::string_view relation, std::int64_t number);
    std::string query() const;
};

/// One index, used through its alias. The server creates a missing index on the first write, which would hide that the
/// records are gone, but it never creates an alias. **Threads**: safe.
class Index {
public:
    enum class Kind : std::uint8_t { records, entries, notes, audit };
    /// Returns true if the hit counts towards the limit.
    using Visitor = std::function<bool(const Json& hit)>;

    Index(std::shared_ptr<Cluster> cluster, Kind kind);

    Cluster& cluster() const noexcept { return *cluster_; }
    Kind kind() const noexcept { return kind_; }
    const std::string& alias() const noexcept { return alias_; }
    const std::string& name() const noexcept { return name_; }
    /// The error for an alias that leads anywhere but to this index.
    Error moved_alias() const;

    /// Returns a result for each action. Actions on one document run in order unless another writer interferes.
    std::vector<Result<Written>> write(std::span<const Action> actions, Deadline deadline) const;
    Result<Written> write_one(const Action& action, Deadline deadline) const;
    /// Fails if any action does.
    Result<void> write_all(std::span<const Action> actions, Deadline deadline) const;

    // These see every acknowledged write, and perhaps others. No request may be decided by them.

    /// Returns the documents that exist.
    Result<std::vector<Json>> get(std::span<const std::string> ids, Deadline deadline) const;
    Result<void> search(Search search, std::size_t limit, const Visitor& visit, Deadline deadline) const;
    Result<Json> aggregate(const Search& search, std::string_view aggregations, Deadline deadline) const;

private:
    Result<Json> send_bulk(std::string_view body, std::size_t count, Deadline deadline) const;
    Result<Written> read_item(const Json& item, bool update) const;
    Result<Json> query(const char* method, const std::string& endpoint, std::string_view body, Deadline deadline) const;
    Error explain(Error error) const;

    std::shared_ptr<Cluster> cluster_;
    Kind kind_;
    std::string alias_, name_;
};

}  // namespace nebis::elasticsearch
