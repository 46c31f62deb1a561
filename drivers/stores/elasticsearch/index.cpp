// SPDX-License-Identifier: Apache-2.0
#include "index.hpp"

#include "errors.hpp"
#include "nebis/admin_store.hpp"

#include <algorithm>
#include <numeric>

namespace nebis::elasticsearch {
namespace {

constexpr int conflict_retries = 20;  // within the server; after that the item is sent again
constexpr std::size_t max_ids_per_get = 100;

std::string base_name(const Options& options, Index::Kind kind) {
    switch (kind) {  // a table's name has no hyphen
        case Index::Kind::entries: return "admin-search";
        case Index::Kind::notes: return "admin-notes";
        case Index::Kind::audit: return "admin-audit";
        case Index::Kind::records: break;
    }
    return options.table;
}

std::string bulk_lines(const Action& action) {
    JsonObject metadata = action.metadata;
    metadata.text("_id", action.id);
    if (action.verb == "update") metadata.number("retry_on_conflict", conflict_retries);
    return nested(action.verb, metadata.str()) + "\n" + action.body + (action.body.empty() ? "" : "\n");
}

bool is_conflict(const Json& item) { return text_at(item, "error", "type") == "version_conflict_engine_exception"; }

}  // namespace

Action scripted(std::string id, std::string_view script, const JsonObject& parameters, bool create) {
    JsonObject body;
    body.raw("script", JsonObject().text("source", script).raw("params", parameters.str()).str()).flag("_source", true);
    if (create) body.flag("scripted_upsert", true).raw("upsert", "{}");
    return {std::move(id), body.str()};
}

Action delete_hit(const Json& hit) {
    Action action{std::string(text_at(hit, "_id")), {}, "delete"};
    action.metadata.number("if_seq_no", number_at(hit, "_seq_no"))
        .number("if_primary_term", number_at(hit, "_primary_term"));
    return action;
}

Search& Search::equal(std::string_view field, std::string_view text) {
    filters.push_back(nested("term", JsonObject().text(field, text).str()));
    return *this;
}

Search& Search::any_of(std::string_view field, std::span<const std::int64_t> numbers) {
    filters.push_back(
        nested("terms", JsonObject().array(field, numbers, [](auto n) { return std::to_string(n); }).str()));
    return *this;
}

Search& Search::start_after(std::string_view text) {
    if (!text.empty()) after = "[" + base::json_string(text) + "]";
    return *this;
}

Search& Search::compare(std::string_view field, std::string_view relation, std::string_view text) {
    filters.push_back(nested("range", nested(field, JsonObject().text(relation, text).str())));
    return *this;
}

Search& Search::compare(std::string_view field, std::string_view relation, std::int64_t number) {
    filters.push_back(nested("range", nested(field, JsonObject().number(relation, number).str())));
    return *this;
}

std::string Search::query() const {
    return nested("bool", JsonObject().array("filter", filters, std::identity()).str());
}

Index::Index(std::shared_ptr<Cluster> cluster, Kind kind)
    : cluster_(std::move(cluster)),
      kind_(kind),
      alias_(cluster_->options().index_prefix + base_name(cluster_->options(), kind)),
      name_(alias_ + "-v1") {}

Error Index::moved_alias() const {
    return unsafe_index(alias_ + " is not a plain alias of the single index " + name_ + ", so records could be missed",
                        "use no rollover, data stream, filter or routing; point the alias to that index alone, or "
                        "choose another `index-prefix` for a new store");
}

Error Index::explain(Error error) const {
    if (kind_ == Kind::records || error.code() != index_missing) return error;
    return std::move(error).with_code(std::string(admin_tables_missing));
}

Result<Json> Index::send_bulk(std::string_view body, std::size_t count, Deadline deadline) const {
    if (body.size() > cluster_->options().max_request_bytes)
        return Error(ErrorKind::rejected_input, "a document is too large for the search cluster", {},
                     "raise `max-request-bytes`")
            .with_code("elasticsearch-too-large");
    // Without a timeout, the server would hold abandoned writes for a minute while a shard has no primary.
    const std::string path =
        "/" + alias_ + "/_bulk?require_alias=true&timeout=" + std::to_string(time_left(deadline).count()) + "ms";
    auto reply = cluster_->write({"POST", path, body, "application/x-ndjson"}, deadline);
    if (!reply) return explain(reply.error());
    if (items_at(*reply, "items").size() != count) return unexpected_reply();
    return reply;
}

Result<Written> Index::read_item(const Json& item, bool update) const {
    if (!item.is_object()) return unexpected_reply();
    const Json& error = member(item, "error");
    if (!error.is_null() && text_at(error, "type") != "document_missing_exception" && !is_conflict(item))
        return explain(server_error(number_at(item, "status"), error));
    if (text_at(item, "_index") != name_) return moved_alias();
    const std::string_view result = text_at(item, "result");
    Written written;
    written.deleted = result == "deleted";
    written.copies = number_at(item, "_shards", "successful");
    if (!update || !error.is_null() || written.deleted || result == "noop") return written;
    written.document = member(item, "get", "_source");
    if (!written.document.is_object()) return unexpected_reply();
    return written;
}

std::vector<Result<Written>> Index::write(std::span<const Action> actions, Deadline deadline) const {
    std::vector<Result<Written>> results(actions.size(), Written{});
    std::vector<std::size_t> queue(actions.size());
    std::iota(queue.begin(), queue.end(), std::size_t{0});
    for (std::size_t first = 0, end = 0; first < queue.size(); first = end) {
        std::string body = bulk_lines(actions[queue[end++]]);
        for (; end < queue.size(); ++end) {
            const std::string lines = bulk_lines(actions[queue[end]]);
            if (body.size() + lines.size() > cluster_->options().max_request_bytes) break;
            body += lines;
        }
        const auto reply = send_bulk(body, end - first, deadline);
        for (std::size_t at = first; at < end; ++at) {
            const std::size_t i = queue[at];
            if (!reply) {
                results[i] = at < actions.size() ? reply.error() : with_kind(reply.error(), ErrorKind::maybe_applied);
                continue;
            }
            const Json& item = member(items_at(*reply, "items")[at - first], actions[i].verb);
            const bool update = actions[i].verb == "update";
            results[i] = read_item(item, update);
            if (update && is_conflict(item)) queue.push_back(i);
        }
    }
    return results;
}

Result<Written> Index::write_one(const Action& action, Deadline deadline) const {
    return std::move(write({&action, 1}, deadline).front());
}

Result<void> Index::write_all(std::span<const Action> actions, Deadline deadline) const {
    for (const auto& result : write(actions, deadline))
        if (!result) return result.error();
    return {};
}

Result<Json> Index::query(const char* method, const std::string& endpoint, std::string_view body,
                          Deadline deadline) const {
    auto reply = cluster_->read({method, "/" + alias_ + "/" + endpoint, body}, deadline);
    if (!reply) return explain(reply.error());
    if (number_at(*reply, "_shards", "failed") > 0 || flag_at(*reply, "timed_out"))
        return Error(ErrorKind::unavailable, "a shard of " + name_ + " did not answer " + endpoint, {},
                     "check the cluster's health, and the privileges in docs/stores.md")
            .with_code("elasticsearch-failed");
    return reply;
}

Result<std::vector<Json>> Index::get(std::span<const std::string> ids, Deadline deadline) const {
    std::vector<Json> documents;
    while (!ids.empty()) {
        const auto part = ids.first(std::min(ids.size(), max_ids_per_get));
        ids = ids.subspan(part.size());
        const auto reply = query("POST", "_mget", JsonObject().array("ids", part, base::json_string).str(), deadline);
        if (!reply) return reply.error();
        if (items_at(*reply, "docs").size() != part.size()) return of_a_read(unexpected_reply());
        for (const Json& item : items_at(*reply, "docs")) {
            if (!member(item, "found").is_bool()) return of_a_read(explain(server_error(500, member(item, "error"))));
            if (flag_at(item, "found")) documents.push_back(member(item, "_source"));
        }
    }
    return documents;
}

Result<void> Index::search(Search search, std::size_t limit, const Visitor& visit, Deadline deadline) const {
    if (auto refreshed = query("GET", "_refresh", {}, deadline); !refreshed) return refreshed.error();
    const auto sort_by = [&](const std::string& field) {
        return JsonObject().text(field, search.descending ? "desc" : "asc").str();
    };
    while (limit > 0) {
        const std::size_t size = std::min(limit, search.page_size);
        JsonObject body;
        body.raw("query", search.query()).array("sort", search.order, sort_by).number("size", size);
        body.raw("_source", search.source).flag("seq_no_primary_term", true).flag("track_total_hits", false);
        if (!search.after.empty()) body.raw("search_after", search.after);
        const auto reply = query("POST", "_search?allow_partial_search_results=false", body.str(), deadline);
        if (!reply) return reply.error();
        const auto hits = items_at(*reply, "hits", "hits");
        if (!member(*reply, "hits", "hits").is_array() || hits.size() > size) return of_a_read(unexpected_reply());
        for (const Json& hit : hits) {
            if (search.last && text_at(hit, "_source", search.order.front()) > *search.last) return {};
            limit -= visit(hit) ? 1 : 0;
        }
        if (hits.size() < size) break;
        search.after = boost::json::serialize(member(hits.back(), "sort"));
    }
    return {};
}

Result<Json> Index::aggregate(const Search& search, std::string_view aggregations, Deadline deadline) const {
    if (auto refreshed = query("GET", "_refresh", {}, deadline); !refreshed) return refreshed;
    const std::string body =
        JsonObject().number("size", 0).raw("query", search.query()).raw("aggs", aggregations).str();
    auto reply = query("POST", "_search?allow_partial_search_results=false", body, deadline);
    if (!reply) return reply;
    if (!member(*reply, "aggregations").is_object()) return of_a_read(unexpected_reply());
    return member(*reply, "aggregations");
}

}  // namespace nebis::elasticsearch
