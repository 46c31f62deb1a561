// SPDX-License-Identifier: Apache-2.0
#include "migrations.hpp"

#include "errors.hpp"
#include "schema.hpp"

namespace nebis::elasticsearch {
namespace {

SchemaStep creation_step(const Index& index) {
    return {"create the index " + index.name(), "PUT /" + index.name() + "\n" + definition(index)};
}

Result<void> create_index(const Index& index, Deadline deadline) {
    const auto created = index.cluster().write({"PUT", "/" + index.name(), definition(index)}, deadline);
    if (created) return {};
    const auto found = describe(index, deadline);  // another instance may have been first
    if (found && !found->is_null()) return {};
    return of_a_read(created.error());
}

}  // namespace

Result<IndexMigrations::Survey> IndexMigrations::survey(Deadline deadline) const {
    using enum Index::Kind;
    Survey found;
    SchemaStatus& status = found.status;
    for (const Index::Kind kind : {records, entries, notes, audit}) {
        const Index index(cluster_, kind);
        const auto description = describe(index, deadline);
        if (!description) return description.error();
        if (description->is_null()) {
            found.missing.push_back(index);
            status.missing.push_back(creation_step(index).about);
        } else if (kind == records) {
            status.version = schema_version(index, *description);
            status.state = status.version > newest_schema ? SchemaState::newer : SchemaState::older;
            if (const auto safe = check_description(index, *description); !safe)
                status.obstacles.push_back({safe.error().message(), safe.error().hint()});
        }
    }
    if (status.missing.empty() && status.obstacles.empty()) status.state = SchemaState::current;
    return found;
}

Result<SchemaStatus> IndexMigrations::status(const MigrateOptions&, Deadline deadline) {
    auto found = survey(deadline);
    if (!found) return found.error();
    return std::move(found->status);
}

Result<std::vector<SchemaStep>> IndexMigrations::plan(int target, const MigrateOptions&, Deadline deadline) {
    const auto found = survey(deadline);
    if (!found) return found.error();
    if (auto allowed = (target == 0 ? may_go_down : may_go_up)(found->status, records_.alias()); !allowed)
        return allowed.error();
    std::vector<SchemaStep> steps;
    if (target != 0) {
        for (const Index& index : found->missing) steps.push_back(creation_step(index));
    } else if (found->status.version != 0) {
        steps.push_back({"delete the index " + records_.name(), "DELETE /" + records_.name()});
    } else if (found->status.state != SchemaState::missing) {
        return unsafe_index(records_.alias() + " was not created by Nebis", "delete it yourself")
            .with_code("schema-refused");
    }
    return steps;
}

Result<std::vector<SchemaStep>> IndexMigrations::up(const MigrateOptions& options, Deadline deadline) {
    const auto found = survey(deadline);
    if (!found) return found.error();
    if (auto allowed = may_go_up(found->status, records_.alias()); !allowed) return allowed.error();
    std::vector<SchemaStep> steps;
    for (const Index& index : found->missing) {
        if (auto created = create_index(index, deadline); !created) return created.error();
        steps.push_back(creation_step(index));
        if (options.done) options.done(steps.back());
    }
    return steps;
}

Result<std::int64_t> IndexMigrations::down(std::int64_t may_lose, const MigrateOptions& options, Deadline deadline) {
    const auto steps = plan(0, options, deadline);
    if (!steps) return steps.error();
    if (steps->empty()) return std::int64_t{0};
    const auto counts = records_.aggregate({}, R"({"all": {"value_count": {"field": "trace_id"}},
                                                  "running": {"filter": {"term": {"status": 0}}}})",
                                           deadline);
    if (!counts) return counts.error();
    const std::int64_t records = number_at(*counts, "all", "value");
    if (records > may_lose)
        return would_lose(records_.alias(), records, number_at(*counts, "running", "doc_count"), may_lose);
    if (const auto deleted = cluster_->write({"DELETE", "/" + records_.name()}, deadline); !deleted)
        return deleted.error();
    if (options.done) options.done(steps->front());
    return records;
}

Result<std::shared_ptr<Migrations>> migrations(Options options) {
    const auto cluster = Cluster::make(std::move(options));
    if (!cluster) return cluster.error();
    return std::shared_ptr<Migrations>(std::make_shared<IndexMigrations>(*cluster));
}

}  // namespace nebis::elasticsearch
