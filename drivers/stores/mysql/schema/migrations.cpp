// SPDX-License-Identifier: Apache-2.0
#include "client/errors.hpp"
#include "schema.hpp"
#include "schema/admin_schema.hpp"
#include "schema/adopt_table.hpp"
#include "sql/archive_options.hpp"
#include "sql/lock_retry.hpp"
#include "table_tools.hpp"
#include "tidb.hpp"

#include <algorithm>

namespace nebis::mysql {

extern const char* const schema_text;

namespace {

using driver::SchemaPlan;
using std::chrono::steady_clock;

/// Small enough that a batch holds its row locks for only a few milliseconds.
constexpr const char* rows_per_batch = "500";
/// Named locks are server-wide and their names are short, so this hashes the database name. MySQL 9.6 has neither MD5
/// nor SHA1.
constexpr const char* lock_name = "CONCAT('nebis schema ',LEFT(SHA2(DATABASE(),256),32))";

Error with_privilege_hint(Error error) {
    if (error.code() != "mysql-permission") return error;
    return std::move(error).with_hint(
        "a migration needs CREATE, ALTER, DROP, INDEX, TRIGGER and LOCK TABLES on the database, and "
        "`log_bin_trust_function_creators` if the server writes a binary log; select another user with `--set "
        "datasources.NAME.username=…`");
}

class MysqlDialect final : public driver::SchemaDialect {
public:
    MysqlDialect(const Options& options, const std::string& table, const MigrateOptions& migrate, Deadline deadline)
        : SchemaDialect(table, migrate, deadline), options_(options), quoted_("`" + table + "`") {}

    Result<void> connect() override {
        const std::string& zone = migrate_.time_zone;
        if (auto valid = driver::check_time_zone(zone, "/_+-:", "write it as Asia/Shanghai or +08:00"); !valid)
            return valid;
        auto opened = Connection::open(options_, deadline_);
        if (!opened) return std::move(opened).error();
        if ((*opened)->is_tidb()) return unsupported_on_tidb("MySQL's migration");
        connection_ = *std::move(opened);
        // A migration scans whole tables, so the deadline replaces the store's statement timeout.
        const auto left = std::chrono::ceil<std::chrono::seconds>(deadline_ - steady_clock::now()).count();
        auto set = read("SET lock_wait_timeout=1/*M!,max_statement_time=" +
                        std::to_string(std::clamp<std::int64_t>(left, 1, 31'536'000)) + "*/");
        if (!set) return std::move(set).error();
        if (zone.empty()) return {};
        auto known = read("SELECT CONVERT_TZ('2024-05-01 00:00:00','" + zone + "','+00:00') IS NOT NULL");
        if (!known) return std::move(known).error();
        if (known->number(0, 0) != 0) return {};
        return driver::unknown_time_zone(zone, "write it as +08:00, or load the names with mysql_tzinfo_to_sql");
    }

    Result<void> lock(bool) override {
        const auto until = std::min(deadline_, steady_clock::now() + migrate_.lock_wait);
        const auto locked = driver::poll_for_lock(until, std::chrono::milliseconds(100), [&]() -> Result<bool> {
            auto taken = read(std::string("SELECT GET_LOCK(") + lock_name + ",0)");
            if (!taken) return std::move(taken).error();
            return taken->number(0, 0) == 1;
        });
        if (!locked) return locked.error();
        if (*locked) return {};
        return driver::schema_locked(std::string("SELECT IS_USED_LOCK(") + lock_name + ") returns its connection id");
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
        if (!catalogue->there()) {
            plan.note_missing_table(table_);
            plan.steps = {step_of("create the tables", schema_statements(table_))};
        } else if (auto planned = plan_adoption(*catalogue, plan); !planned) {
            return std::move(planned).error();
        }
        if (options_.archive.enabled && !catalogue->archive) {
            plan.note_missing_table(driver::archive_of(table_));
            plan.steps.push_back(step_of("create the table " + driver::archive_of(table_), archive_statements(table_)));
        }
        const bool rebuilt = !catalogue->there() || TableAdoption(*catalogue, table_, {}).rebuilds();
        auto admin = plan_admin_schema(plan, *connection_, *catalogue, admin_tables_of(table_, options_.archive),
                                       rebuilt, deadline_);
        if (!admin) return with_privilege_hint(surely_not_applied(std::move(admin).error()));
        if (catalogue->there()) plan.set_state();
        return plan;
    }

    Result<void> run(const PlannedStep& planned) override {
        auto done =
            planned.kind == PlannedStep::Kind::batches ? run_batches(planned.statements) : run_each(planned.statements);
        if (done) return done;
        return with_privilege_hint(
            driver::step_failed(planned, done.error(), "the old table is intact; run `nebis migrate up` again"));
    }

    SchemaStep drop_step() const override { return step_of("drop the table " + table_, drop_statements()).step; }

    Result<driver::RecordCount> lock_and_count() override {
        if (auto locked = run_each({drop_statements().front()}); !locked)
            return with_privilege_hint(std::move(locked).error());
        auto count = read("SELECT COUNT(*),COALESCE(SUM(status=0),0) FROM " + quoted_);
        if (!count) return std::move(count).error();
        return driver::RecordCount{count->number(0, 0), count->number(0, 1)};
    }

    Result<void> drop() override {
        const auto all = drop_statements();
        if (auto done = run_each({all.begin() + 1, all.end()}); !done)
            return with_privilege_hint(std::move(done).error());
        return {};
    }

private:
    /// For a statement that changes no data.
    Result<Answer> read(const std::string& sql) {
        auto answer = connection_->query(sql, deadline_);
        if (!answer) return surely_not_applied(std::move(answer).error());
        return answer;
    }

    std::vector<std::string> statements_starting(std::string_view prefix) const {
        auto all = schema_statements(table_);
        std::erase_if(all, [&](const std::string& one) { return !one.starts_with(prefix); });
        return all;
    }

    /// The first statement takes the table locks.
    std::vector<std::string> drop_statements() const {
        return {"LOCK TABLES " + quoted_ + " WRITE, idempotent_meta WRITE",
                "INSERT INTO idempotent_meta (name,value) SELECT '" + table_ + "/version_floor',MAX(version) FROM " +
                    quoted_ + " HAVING COUNT(*)>0 ON DUPLICATE KEY UPDATE value=GREATEST(value,VALUES(value))",
                "DELETE FROM idempotent_meta WHERE name IN ('" + table_ + "/schema','" + table_ + "/schema/1')",
                "DROP TABLE " + quoted_, "UNLOCK TABLES"};
    }

    Result<void> plan_adoption(const Catalogue& catalogue, SchemaPlan& plan) {
        auto zone = migrate_.time_zone;
        if (zone.empty()) {
            auto server_zone = read("SELECT @@global.time_zone");
            if (!server_zone) return std::move(server_zone).error();
            zone = server_zone->bytes(0, 0);
        }
        const TableAdoption adoption(catalogue, table_, zone);
        plan.status.version = catalogue.version;
        plan.note_missing_shared_tables(catalogue);
        if (!plan.status.missing.empty())
            plan.steps.push_back(
                step_of("create the shared tables", statements_starting("CREATE TABLE IF NOT EXISTS idempotent_")));
        auto obstacles = adoption.obstacles(*connection_, deadline_);
        if (!obstacles) return with_privilege_hint(surely_not_applied(std::move(obstacles).error()));
        plan.status.obstacles = *std::move(obstacles);
        for (auto& one : adoption.missing()) plan.status.missing.push_back(std::move(one));
        for (auto& step : adoption.steps()) plan.steps.push_back(std::move(step));
        if (!catalogue.version_recorded()) {
            plan.note_missing_version(table_);
            const std::string newest = std::to_string(newest_schema);
            auto record = statements_starting("INSERT IGNORE INTO idempotent_meta");
            record.push_back("UPDATE idempotent_meta SET value=" + newest + " WHERE name IN ('schema','" + table_ +
                             "/schema') AND value<" + newest);
            plan.steps.push_back(step_of("record the version", std::move(record)));
        }
        if (catalogue.before) plan.note_old_table(before_of(table_));
        return {};
    }

    Result<void> run_each(const std::vector<std::string>& statements) {
        for (const auto& sql : statements) {
            auto done = driver::retry_while_locked(deadline_, is_lock_fault,
                                                   [&] { return connection_->query(sql, deadline_); });
            if (!done) return done;
        }
        return {};
    }

    /// The ranges are read here, after the triggers exist, because rows may have been added since `inspect`.
    Result<void> run_batches(const std::vector<std::string>& statements) {
        for (std::string after;;) {
            auto range = read("SELECT MIN(id),MAX(id) FROM (SELECT id FROM " + quoted_ + after + " ORDER BY id LIMIT " +
                              rows_per_batch + ") AS batch");
            if (!range) return std::move(range).error();
            if (range->is_null(0, 1)) return {};
            Script batch;
            batch.statement("START TRANSACTION");
            for (const auto& sql : statements)
                batch.statement(driver::with_range(sql, range->bytes(0, 0), range->bytes(0, 1)));
            batch.statement("COMMIT");
            auto done = driver::retry_while_locked(deadline_, is_lock_fault, [&] {
                auto written = connection_->run(batch, deadline_);
                // Not `tidy`, which would also release the migration's lock.
                if (!written) (void)connection_->query("ROLLBACK", deadline_);
                return written;
            });
            if (!done) return done;
            after = " WHERE id>" + std::string(range->bytes(0, 1));
        }
    }

    const Options& options_;
    const std::string quoted_;
    std::unique_ptr<Connection> connection_;
};

}  // namespace

std::shared_ptr<Migrations> migrations(Options options, std::string table) {
    return or_tidb_migrations(driver::migrator_for<MysqlDialect>(options, table), options, table);
}

}  // namespace nebis::mysql
