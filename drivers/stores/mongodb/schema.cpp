// SPDX-License-Identifier: Apache-2.0
#include "schema.hpp"

#include "table.hpp"

#include <algorithm>

namespace nebis::mongodb {
namespace {

struct Index {
    std::string name;
    std::string definition;
};

void check_options(View collection, std::vector<SchemaObstacle>& obstacles) {
    const std::string name(collection.text("name"));
    const auto refuse = [&](const char* what) {
        obstacles.push_back({name + what, "drop or rename it, and run `nebis migrate up`"});
    };
    if (collection.text("type") != "collection") refuse(" is a view or a time series");
    const View options = collection.child("options");
    if (options.number("capped") != 0) refuse(" is capped, so MongoDB overwrites its records");
    if (options.has("collation")) refuse(" has a collation, so different keys can count as equal");
}

void check_record_index(View index, std::vector<SchemaObstacle>& obstacles) {
    const std::string name(index.text("name"));
    if (index.has("expireAfterSeconds") && !index.child("key").has("remove_at"))
        obstacles.push_back({"the TTL index " + name + " deletes records that are still needed",
                             "drop that index; Nebis deletes expired records itself"});
    if (index.number("unique") != 0 && !index.child("key").has("_id"))
        obstacles.push_back({"the unique index " + name + " refuses valid records", "drop that index"});
}

/// Adds the collection's obstacles and missing indexes to `schema`. Returns true if it exists.
Result<bool> inspect_collection(Connection& connection, std::string_view collection, const std::vector<Index>& wanted,
                                Schema& schema, Deadline deadline) {
    const std::string name(collection);
    const auto listed = connection.query({{"listCollections", 1}, {"filter", Doc{{"name", name}}}}, deadline);
    if (!listed) return listed.error();
    Result<Docs> indexes = Docs();
    for (const Doc& found : *listed) {
        check_options(found.view(), schema.status.obstacles);
        if (found.view().text("type") == "collection") indexes = connection.query({{"listIndexes", name}}, deadline);
    }
    if (!indexes) return indexes.error();
    if (name == connection.table())
        for (const Doc& index : *indexes) check_record_index(index.view(), schema.status.obstacles);

    std::string missing;
    for (const Index& index : wanted)
        if (std::ranges::none_of(*indexes, [&](const Doc& one) { return one.view().text("name") == index.name; }))
            missing.append(missing.empty() ? "" : ", ")
                .append(R"({"name": ")" + index.name + "\", " + index.definition + "}");
    if (!missing.empty())
        schema.commands.push_back({(listed->empty() ? "the collection " : "the indexes of ") + name,
                                   R"({"createIndexes": ")" + name + R"(", "indexes": [)" + missing + "]}"});
    return !listed->empty();
}

Result<void> inspect_version(Connection& connection, Schema& schema, Deadline deadline) {
    const std::string& name = connection.table();
    const auto table = connection.find(name, {{"_id", table_id()}}, {}, 1, deadline);
    if (!table) return table.error();
    if (!table->empty()) {
        schema.status.version = static_cast<int>(table->front().view().number("schema"));
        return {};
    }
    const auto sample = connection.find(name, {}, {}, 1, deadline);
    if (!sample) return sample.error();
    for (const Doc& document : *sample)
        if (const View view = document.view(); !view.has("stamp") && !view.has("floor") && !view.has("digest"))
            schema.status.obstacles.push_back(
                {name + " holds another program's documents", "set another `table-name`"});
    schema.commands.push_back(
        {"the version document of " + name, R"({"findAndModify": ")" + name +
                                                R"(", "query": {"_id": {"meta": "table"}}, )"
                                                R"("update": {"$max": {"schema": 1, "floor": 0}}, "upsert": true})"});
    return {};
}

}  // namespace

Result<Schema> inspect_schema(Connection& connection, Deadline deadline) {
    Schema schema;
    const Index expiry{"expiry", R"("key": {"expire_time": 1})"};
    const std::pair<std::string_view, std::vector<Index>> shared[] = {
        {search_collection, {expiry, {"tags", R"("key": {"tags": 1})"}}},
        {note_collection, {expiry}},
        {audit_collection, {{"record", R"("key": {"record_id": 1, "_id": 1})"}}}};
    for (const auto& [name, indexes] : shared)
        if (const auto exists = inspect_collection(connection, name, indexes, schema, deadline); !exists)
            return exists.error();
    const std::size_t admin_commands = schema.commands.size();

    const std::vector<Index> record_indexes{
        {"expiry", R"("key": {"status": 1, "expire_time": 1})"},
        {"list", R"("key": {"status": 1, "create_time": 1, "_id": 1, "operation": 1})"},
        {"tombstones", R"("key": {"remove_at": 1}, "sparse": true, "expireAfterSeconds": 0)"}};
    const auto exists = inspect_collection(connection, connection.table(), record_indexes, schema, deadline);
    if (!exists) return exists.error();
    if (auto read = inspect_version(connection, schema, deadline); !read) return read.error();

    schema.admin_ready = admin_commands == 0;
    schema.records_ready = schema.commands.size() == admin_commands;
    SchemaStatus& status = schema.status;
    for (const SchemaCommand& command : schema.commands) status.missing.push_back(command.about);
    if (status.version > newest_schema)
        status.state = SchemaState::newer;
    else if (*exists)
        status.state = status.missing.empty() && status.obstacles.empty() ? SchemaState::current : SchemaState::older;
    return schema;
}

}  // namespace nebis::mongodb
