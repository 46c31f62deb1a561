// SPDX-License-Identifier: Apache-2.0
#include "client/errors.hpp"
#include "schema.hpp"
#include "schema/admin_schema.hpp"
#include "schema/adopt_table.hpp"
#include "sql/archive_options.hpp"
#include "sql/lock_retry.hpp"
#include "table_tools.hpp"

#include <algorithm>

namespace nebis::postgres {

extern const char* const schema_text;

namespace {

using driver::SchemaPlan;

constexpr const char* short_waits = "lock_timeout = 100";
constexpr const char* long_waits = "lock_timeout = 0";
/// A few thousand rows, so that a batch holds its row locks for some tens of milliseconds.
constexpr std::int64_t pages_per_batch = 64;

Error with_privilege_hint(Error error) {
    if (error.code() != "postgres-permission") return error;
    return std::move(error).with_hint(
        "run the migration as the role that owns the tables; new tables need CREATE on the schema; select another "
        "role with `--set datasources.NAME.username=…`");
}

class PostgresDialect final : public driver::SchemaDialect {
public:
    PostgresDialect(const Options& options, const std::string& table, const MigrateOptions& migrate, Deadline deadline)
        : SchemaDialect(table, migrate, deadline), options_(options), quoted_("\"" + table + "\"") {}

    Result<void> connect() override {
        const std::string& zone = migrate_.time_zone;
        if (auto valid = driver::check_time_zone(zone, "/_+-", "write it as Asia/Shanghai or UTC"); !valid)
            return valid;
        auto opened = Connection::open(options_, deadline_);
        if (!opened) return std::move(opened).error();
        connection_ = *std::move(opened);
        // A migration scans whole tables, which the store's planner settings discourage. The deadline replaces the
        // statement timeout, which could cancel an index build.
        const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline_ - std::chrono::steady_clock::now());
        const auto timeout = std::to_string(std::clamp<std::int64_t>(left.count(), 1, 2'000'000'000));
        auto set = connection_->configure(
            {"enable_seqscan = on", "enable_hashjoin = on", "statement_timeout = " + timeout, short_waits}, deadline_);
        if (!set || zone.empty()) return set;
        auto known = read("SELECT FROM pg_timezone_names WHERE name = '" + zone + "'");
        if (!known) return std::move(known).error();
        if (known->size() != 0) return {};
        return driver::unknown_time_zone(zone, "use a name from pg_timezone_names");
    }

    Result<void> lock(bool) override {
        auto taken = lock_schema(options_, *connection_, migrate_.lock_wait, deadline_);
        if (!taken) return std::move(taken).error();
        lock_ = *std::move(taken);
        return {};
    }

    Result<SchemaPlan> inspect() override {
        auto catalogue = Catalogue::read(*connection_, table_, deadline_);
        if (!catalogue) return with_privilege_hint(surely_not_applied(std::move(catalogue).error()));
        SchemaPlan plan;
        if (const auto state = catalogue->foreign_state(schema_text)) {
            plan.status.state = *state;
            plan.status.version = catalogue->version;
            return plan;
        }
        if (catalogue->kind.empty()) {
            plan.note_missing_table(table_);
            const bool first = !catalogue->key_rule && !catalogue->meta;
            plan.steps.push_back(
                {{"create the tables", first ? schema_sql(table_) : missing_schema(*catalogue, table_)}});
        } else if (auto planned = plan_adoption(*catalogue, plan); !planned) {
            return std::move(planned).error();
        }
        if (options_.archive.enabled && !catalogue->archive) {
            plan.note_missing_table(driver::archive_of(table_));
            plan.steps.push_back({{"create the table " + driver::archive_of(table_), archive_sql(table_)}});
        }
        if (plan.status.missing.empty()) plan.steps.clear();
        auto admin =
            plan_admin_schema(plan, *connection_, *catalogue, admin_tables_of(table_, options_.archive), deadline_);
        if (!admin) return with_privilege_hint(surely_not_applied(std::move(admin).error()));
        if (!catalogue->kind.empty()) plan.set_state();
        return plan;
    }

    Result<void> run(const PlannedStep& planned) override {
        if (lock_->lost())
            return Error(ErrorKind::unavailable, "the connection that holds the schema lock was lost", {},
                         "completed steps are kept; check the pooler's `idle_transaction_timeout` and run `nebis "
                         "migrate up` again")
                .with_code("schema-lock");
        auto done = planned.kind == PlannedStep::Kind::quick     ? run_quick(planned.step.sql)
                    : planned.kind == PlannedStep::Kind::batches ? run_batches(planned.step.sql)
                                                                 : run_long(planned);
        if (done) return done;
        return with_privilege_hint(
            driver::step_failed(planned, done.error(), "completed steps are kept; run `nebis migrate up` again"));
    }

    SchemaStep drop_step() const override {
        return {"drop the table " + table_,
                "INSERT INTO idempotent_meta AS m (name, value) SELECT '" + table_ +
                    "/version_floor', max(version) FROM " + quoted_ +
                    " HAVING count(*) > 0\n    ON CONFLICT (name) DO UPDATE SET value = greatest(m.value, "
                    "excluded.value);\nDROP TABLE " +
                    quoted_ + ";\nDELETE FROM idempotent_meta WHERE name IN ('" + table_ + "/schema', '" + table_ +
                    "/schema/1');"};
    }

    Result<driver::RecordCount> lock_and_count() override {
        auto locked = driver::retry_while_locked(deadline_, is_lock_fault, [&] {
            auto taken = read("BEGIN; LOCK TABLE " + quoted_ + " IN ACCESS EXCLUSIVE MODE");
            if (!taken && is_lock_fault(taken.error())) (void)connection_->query("ROLLBACK", deadline_);
            return taken;
        });
        if (!locked) return with_privilege_hint(std::move(locked).error());
        auto count = read("SELECT count(*), count(*) FILTER (WHERE status = 0) FROM " + quoted_);
        if (!count) return std::move(count).error();
        return driver::RecordCount{number_in(count->bytes(0, 0)), number_in(count->bytes(0, 1))};
    }

    Result<void> drop() override {
        auto dropped = connection_->query(drop_step().sql + " COMMIT", deadline_);
        if (!dropped) return with_privilege_hint(std::move(dropped).error());
        return {};
    }

private:
    /// For a statement that changes no data.
    Result<Rows> read(const std::string& sql) {
        auto rows = connection_->query(sql, deadline_);
        if (!rows) return surely_not_applied(std::move(rows).error());
        return rows;
    }

    Result<void> plan_adoption(const Catalogue& catalogue, SchemaPlan& plan) {
        const TableAdoption adoption(catalogue, table_,
                                     migrate_.time_zone.empty() ? catalogue.time_zone : migrate_.time_zone);
        auto& status = plan.status;
        status.version = catalogue.version;
        plan.note_missing_shared_tables(catalogue);
        if (std::string shared = missing_shared_tables(catalogue); !shared.empty()) {
            shared.pop_back();  // the last line break
            plan.steps.push_back({{"create the shared tables", std::move(shared)}});
        }
        auto obstacles = adoption.obstacles(*connection_, deadline_);
        if (!obstacles) return with_privilege_hint(surely_not_applied(std::move(obstacles).error()));
        status.obstacles = *std::move(obstacles);
        status.missing.insert(status.missing.end(), adoption.missing().begin(), adoption.missing().end());
        if (catalogue.checking) status.missing.emplace_back("an interrupted `up` left a check constraint behind");
        for (auto& step : adoption.steps()) plan.steps.push_back(std::move(step));
        if (!catalogue.version_recorded()) {
            plan.note_missing_version(table_);
            const std::string newest = std::to_string(newest_schema);
            plan.steps.push_back({{"record the version", schema_statements(table_, "INSERT INTO idempotent_meta") +
                                                             "UPDATE idempotent_meta SET value = " + newest +
                                                             " WHERE name IN ('schema', '" + table_ +
                                                             "/schema') AND value < " + newest + ";"}});
        }
        std::string columns, drops;
        for (const auto& name : adoption.left_over()) {
            columns.append(columns.empty() ? "" : ", ").append(name);
            drops.append(drops.empty() ? "" : ", ").append("DROP COLUMN ").append(name);
        }
        if (!columns.empty())
            status.notes.push_back("the columns " + columns +
                                   " hold the original values; when you no longer need them: ALTER TABLE " + table_ +
                                   " " + drops);
        return {};
    }

    Result<void> run_quick(const std::string& sql) {
        return driver::retry_while_locked(deadline_, is_lock_fault, [&] { return connection_->query(sql, deadline_); });
    }

    /// The size is read here, after the trigger exists, because rows may have been added since `inspect`.
    Result<void> run_batches(const std::string& sql) {
        auto size = read("SELECT pg_relation_size('" + quoted_ + "') / current_setting('block_size')::int");
        if (!size) return std::move(size).error();
        const auto pages = number_in(size->bytes(0, 0));
        for (std::int64_t page = 0; page <= pages; page += pages_per_batch) {
            auto done =
                run_quick(driver::with_range(sql, std::to_string(page), std::to_string(page + pages_per_batch)));
            if (!done) return done;
        }
        return {};
    }

    Result<void> run_long(const PlannedStep& planned) {
        if (auto set = connection_->configure({long_waits}, deadline_); !set) return set;
        auto done = planned.kind == PlannedStep::Kind::concurrent
                        ? connection_->query_alone(planned.step.sql, deadline_)
                        : connection_->query(planned.step.sql, deadline_);
        if (!done) return std::move(done).error();
        return connection_->configure({short_waits}, deadline_);
    }

    const Options& options_;
    const std::string quoted_;
    std::unique_ptr<Connection> connection_;
    std::unique_ptr<ExclusiveLock> lock_;
};

}  // namespace

std::shared_ptr<Migrations> migrations(Options options, std::string table) {
    return driver::migrator_for<PostgresDialect>(std::move(options), std::move(table));
}

}  // namespace nebis::postgres
