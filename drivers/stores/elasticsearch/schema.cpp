// SPDX-License-Identifier: Apache-2.0
#include "schema.hpp"

#include "base/ascii.hpp"
#include "errors.hpp"
#include "nebis/migrate.hpp"

#include <algorithm>

namespace nebis::elasticsearch {
namespace {

/// The fields that searches use. All others are only stored.
JsonObject indexed_fields(Index::Kind kind) {
    JsonObject fields;
    const auto add = [&](const char* type, std::initializer_list<const char*> names) {
        for (const char* const name : names) fields.raw(name, JsonObject().text("type", type).str());
    };
    switch (kind) {
        case Index::Kind::records:
            add("keyword", {"trace_id", "operation", "instance"});
            add("long", {"status", "version", "create_time", "update_time", "lease_expire_time", "expire_time"});
            add("boolean", {"deleted"});
            break;
        case Index::Kind::entries:
            add("keyword", {"id"});
            add("long", {"tags", "id_tag"});
            add("date", {"expire_time"});
            break;
        case Index::Kind::notes:
            add("keyword", {"id", "topic", "name"});
            add("date", {"expire_time"});
            break;
        case Index::Kind::audit: add("keyword", {"id", "record_id"}); break;
    }
    return fields;
}

struct SettingRule {
    const char* name;
    std::string_view safe_value;  ///< an unset value is safe too
    const char* risk;
    bool changeable = true;
};

constexpr SettingRule setting_rules[] = {
    {"index.translog.durability", "request", "acknowledges writes before they are on disk"},
    {"index.lifecycle.name", "", "has a lifecycle policy, which can roll it over or delete it"},
    {"index.default_pipeline", "_none", "has an ingest pipeline, which can change or drop records"},
    {"index.final_pipeline", "_none", "has an ingest pipeline, which can change or drop records"},
    {"index.replication.type", "DOCUMENT", "uses segment replication, so a scan can miss records", false},
    {"index.mapping.source.mode", "stored", "does not store its documents as they are written", false},
};

constexpr const char* recreate_hint = "create it as `nebis migrate plan` prints, and exclude it from index templates";

Call describe_call(const Index& index) { return {"GET", "/" + index.alias() + "?flat_settings=true"}; }

/// The limit for an optional check, so that a node that hangs does not prevent a start.
Deadline briefly(Deadline deadline) {
    return std::chrono::steady_clock::now() + std::min(time_left(deadline) / 4, std::chrono::milliseconds(2000));
}

Result<void> check_settings(const Index& index, const Json& settings) {
    for (const SettingRule& rule : setting_rules) {
        const std::string_view value = text_at(settings, rule.name);
        if (value.empty() || base::equal_ignoring_case(value, rule.safe_value)) continue;
        const std::string setting =
            nested(rule.name, rule.safe_value.empty() ? "null" : base::json_string(rule.safe_value));
        return unsafe_index("the index " + index.name() + " " + rule.risk,
                            rule.changeable ? "send PUT /" + index.name() + "/_settings " + setting
                                            : "create it as `nebis migrate plan` prints, with the setting " + setting);
    }
    return {};
}

/// OpenSearch's policies do not appear in the settings. The call fails without that plug-in or the right to use it.
Result<void> check_state_management(const Index& index, Deadline deadline) {
    const auto reply = index.cluster().read({"GET", "/_plugins/_ism/explain/" + index.name()}, briefly(deadline));
    if (!reply || text_at(*reply, index.name(), "index.plugins.index_state_management.policy_id").empty()) return {};
    return unsafe_index(
        "the index " + index.name() + " has a state management policy, which can roll it over or delete it",
        "send POST /_plugins/_ism/remove/" + index.name());
}

Result<void> check_one_cluster(const Index& index, const Json& description, Deadline deadline) {
    Cluster& cluster = index.cluster();
    if (cluster.addresses().size() == 1) return {};
    const auto uuid = [&](const Json& found) { return text_at(found, index.name(), "settings", "index.uuid"); };
    for (const std::string& address : cluster.addresses()) {
        const auto other = cluster.send_to(address, describe_call(index), briefly(deadline));
        if (other ? uuid(*other) != uuid(description) : other.error().code() == index_missing)
            return unsafe_index("the node " + address + " is in another cluster, where requests would run again",
                                "list only nodes of one cluster in `url`");
        if (!other && other.error().kind() == ErrorKind::misconfigured) return other.error();
    }
    return {};
}

}  // namespace

std::string definition(const Index& index) {
    JsonObject settings, mappings;
    settings.number("number_of_shards", 1).text("auto_expand_replicas", "0-1").text("translog.durability", "request");
    mappings.raw("_meta", JsonObject().number("nebis_schema", newest_schema).str()).flag("dynamic", false);
    mappings.raw("properties", indexed_fields(index.kind()).str());
    return JsonObject()
        .raw("aliases", nested(index.alias(), "{}"))
        .raw("settings", settings.str())
        .raw("mappings", mappings.str())
        .str();
}

Result<Json> describe(const Index& index, Deadline deadline) {
    auto reply = index.cluster().read(describe_call(index), deadline);
    if (!reply && reply.error().code() == index_missing) return Json();
    return reply;
}

int schema_version(const Index& index, const Json& description) {
    return static_cast<int>(number_at(description, index.name(), "mappings", "_meta", "nebis_schema"));
}

Result<void> check_description(const Index& index, const Json& description) {
    const Json& found = member(description, index.name());
    const Json& alias = member(found, "aliases", index.alias());
    if (!alias.is_object() || description.get_object().size() != 1) return index.moved_alias();
    for (const char* const option : {"filter", "index_routing", "search_routing"})
        if (!member(alias, option).is_null()) return index.moved_alias();
    const int version = schema_version(index, description);
    if (version > newest_schema)
        return unsafe_index("the index " + index.name() + " has a newer schema", "use the release that created it")
            .with_code("schema-newer");
    if (version != newest_schema)
        return unsafe_index("the index " + index.name() + " lacks the mapping of Nebis", recreate_hint);
    const Json& source = member(found, "mappings", "_source");
    if (member(source, "enabled") == Json(false) || !items_at(source, "includes").empty() ||
        !items_at(source, "excludes").empty() ||
        !(text_at(source, "mode").empty() || text_at(source, "mode") == "stored"))
        return unsafe_index("the index " + index.name() + " does not store the whole _source", recreate_hint);
    return check_settings(index, member(found, "settings"));
}

Result<void> check_index(const Index& index, Deadline deadline) {
    const auto description = index.cluster().read(describe_call(index), deadline);
    if (!description) return description.error();
    if (auto safe = check_description(index, *description); !safe) return safe;
    if (auto unmanaged = check_state_management(index, deadline); !unmanaged) return unmanaged;
    return check_one_cluster(index, *description, deadline);
}

}  // namespace nebis::elasticsearch
