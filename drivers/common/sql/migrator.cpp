// SPDX-License-Identifier: Apache-2.0
#include "sql/migrator.hpp"

#include <algorithm>
#include <cctype>

namespace nebis::driver {
namespace {

class Migrator final : public Migrations {
public:
    Migrator(std::string table, DialectFactory make_dialect)
        : table_(std::move(table)), make_dialect_(std::move(make_dialect)) {}

    Result<SchemaStatus> status(const MigrateOptions& options, Deadline deadline) override {
        const auto dialect = make_dialect_(table_, options, deadline);
        if (auto connected = dialect->connect(); !connected) return std::move(connected).error();
        auto found = dialect->inspect();
        if (!found) return std::move(found).error();
        return std::move(found->status);
    }

    Result<std::vector<SchemaStep>> plan(int target, const MigrateOptions& options, Deadline deadline) override {
        const auto dialect = make_dialect_(table_, options, deadline);
        if (auto connected = dialect->connect(); !connected) return std::move(connected).error();
        auto found = inspect_for(target, *dialect);
        if (!found) return std::move(found).error();
        std::vector<SchemaStep> steps;
        if (target != 0)
            for (auto& planned : found->steps) steps.push_back(std::move(planned.step));
        else if (found->status.state != SchemaState::missing)
            steps.push_back(dialect->drop_step());
        return steps;
    }

    Result<std::vector<SchemaStep>> up(const MigrateOptions& options, Deadline deadline) override {
        const auto dialect = make_dialect_(table_, options, deadline);
        if (auto connected = dialect->connect(); !connected) return std::move(connected).error();
        std::vector<SchemaStep> done;
        if (dialect->transactional()) {
            // This lock blocks all writers and may create the file, so take it only if there is work to do.
            auto preview = inspect_for(newest_schema, *dialect);
            if (!preview) return std::move(preview).error();
            if (preview->steps.empty()) return done;
        }
        if (auto locked = dialect->lock(true); !locked) return std::move(locked).error();
        // Inspect under the lock: its previous holder may have done the work.
        auto found = inspect_for(newest_schema, *dialect);
        if (!found) return std::move(found).error();
        for (auto& planned : found->steps) {
            if (auto applied = dialect->run(planned); !applied) return std::move(applied).error();
            done.push_back(std::move(planned.step));
            if (options.done && !dialect->transactional()) options.done(done.back());
        }
        if (auto committed = dialect->commit(); !committed) return std::move(committed).error();
        if (options.done && dialect->transactional())
            for (const auto& step : done) options.done(step);
        return done;
    }

    Result<std::int64_t> down(std::int64_t may_lose, const MigrateOptions& options, Deadline deadline) override {
        const auto dialect = make_dialect_(table_, options, deadline);
        if (auto connected = dialect->connect(); !connected) return std::move(connected).error();
        if (auto locked = dialect->lock(false); !locked) return std::move(locked).error();
        auto found = inspect_for(0, *dialect);
        if (!found) return std::move(found).error();
        if (found->status.state == SchemaState::missing) return std::int64_t{0};
        if (found->status.state == SchemaState::older && found->status.missing.size() > found->extras)
            return Error(ErrorKind::misconfigured, "the table " + table_ + " does not match the schema of this release",
                         {}, "run `nebis migrate up` first; an incomplete schema cannot be migrated down")
                .with_code("schema-incomplete");
        auto count = dialect->lock_and_count();
        if (!count) return std::move(count).error();
        if (count->all > may_lose) return would_lose(table_, count->all, count->in_progress, may_lose);
        if (auto dropped = dialect->drop(); !dropped) return std::move(dropped).error();
        if (options.done) options.done(dialect->drop_step());
        return count->all;
    }

private:
    /// Fails if the state of the schema forbids a migration to `target`.
    Result<SchemaPlan> inspect_for(int target, SchemaDialect& dialect) const {
        auto found = dialect.inspect();
        if (!found) return found;
        auto allowed = target == 0 ? may_go_down(found->status, table_) : may_go_up(found->status, table_);
        if (!allowed) return std::move(allowed).error();
        return found;
    }

    const std::string table_;
    const DialectFactory make_dialect_;
};

}  // namespace

std::shared_ptr<Migrations> migrator(std::string table, DialectFactory make_dialect) {
    return std::make_shared<Migrator>(std::move(table), std::move(make_dialect));
}

void SchemaPlan::note_missing_extra(std::string sentence) {
    status.missing.push_back(std::move(sentence));
    ++extras;
}

void SchemaPlan::note_missing_table(const std::string& name) {
    status.missing.push_back("the table " + name + " is missing");
}

void SchemaPlan::note_missing_shared_tables(const SchemaFacts& facts) {
    if (!facts.key_rule) note_missing_table("idempotent_key_rule");
    if (!facts.meta) note_missing_table("idempotent_meta");
}

void SchemaPlan::note_missing_version(const std::string& table) {
    status.missing.push_back("the version of " + table + " is not recorded");
}

void SchemaPlan::note_old_table(const std::string& name) {
    status.notes.push_back("the table " + name + " holds the original rows; when you no longer need them: DROP TABLE " +
                           name);
}

void SchemaPlan::set_state() { status.state = status.missing.empty() ? SchemaState::current : SchemaState::older; }

std::string with_range(std::string sql, std::string_view from, std::string_view to) {
    for (const auto& [mark, value] : {std::pair<std::string_view, std::string_view>("$from", from), {"$to", to}})
        if (const auto at = sql.find(mark); at != std::string::npos) sql.replace(at, mark.size(), value);
    return sql;
}

Error step_failed(const PlannedStep& planned, const Error& error, const char* hint) {
    return Error(error.kind(), "step '" + planned.step.about + "': " + error.message(), error.detail(),
                 error.hint().empty() ? hint : error.hint())
        .with_code(error.code());
}

Error schema_locked(const std::string& how_to_find) {
    return Error(ErrorKind::overloaded, "another program is changing the schema of this database", {},
                 "wait until it has finished; " + how_to_find)
        .with_code("schema-lock");
}

Result<void> check_time_zone(std::string_view zone, std::string_view punctuation, const char* hint) {
    const auto allowed = [&](char c) {
        return std::isalnum(static_cast<unsigned char>(c)) || punctuation.find(c) != std::string_view::npos;
    };
    if (std::ranges::all_of(zone, allowed)) return {};
    return schema_error("not a time zone", {}, "schema-time-zone", hint);
}

Error unknown_time_zone(const std::string& zone, const char* hint) {
    return schema_error("the server does not know the time zone " + zone, {}, "schema-time-zone", hint);
}

}  // namespace nebis::driver
