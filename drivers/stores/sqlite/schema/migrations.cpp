// SPDX-License-Identifier: Apache-2.0
#include "migrations.hpp"

#include "errors.hpp"
#include "file.hpp"
#include "schema.hpp"
#include "schema/admin_schema.hpp"
#include "schema/adopt_table.hpp"
#include "sql/migrator.hpp"

#include <algorithm>
#include <charconv>
#include <filesystem>

namespace nebis::sqlite {

extern const char* const schema_text;

namespace {

using driver::SchemaPlan;

constexpr const char* to_wal = "PRAGMA journal_mode = WAL;";

std::int64_t number_in(const std::string& text) {
    std::int64_t number = 0;
    std::from_chars(text.data(), text.data() + text.size(), number);
    return number;
}

class SqliteDialect final : public driver::SchemaDialect {
public:
    SqliteDialect(const Options& options, const std::string& table, const MigrateOptions& migrate, Deadline deadline)
        : SchemaDialect(table, migrate, deadline), options_(options) {}

    Result<void> connect() override {
        std::error_code failed;
        if (std::filesystem::exists(options_.path, failed)) return open(false);
        needs_wal_ = true;
        return {};
    }

    Result<void> lock(bool create) override {
        if (create)
            if (auto opened = open(true); !opened) return opened;
        if (connection_ && connection_->begin_immediate() != SQLITE_OK) return failure("begin the migration");
        return {};
    }

    Result<SchemaPlan> inspect() override {
        // Read in one transaction, because another migration may commit in the meantime.
        const bool own_transaction = connection_ && !connection_->in_transaction();
        if (own_transaction && connection_->run("BEGIN") != SQLITE_OK) return failure("read the schema");
        auto plan = connection_ ? read_plan() : plan_for_new_table();
        if (own_transaction) connection_->rollback();
        if (plan && needs_wal_)
            plan->steps.insert(plan->steps.begin(), {SchemaStep{"switch the file to write-ahead logging", to_wal}});
        return plan;
    }

    Result<void> run(const driver::PlannedStep& planned) override {
        // The journal mode cannot change inside a transaction, so `lock` has switched it already.
        if (planned.step.sql == to_wal || connection_->run(planned.step.sql.c_str()) == SQLITE_OK) return {};
        return failure(planned.step.about);
    }

    bool transactional() const noexcept override { return true; }

    Result<void> commit() override {
        if (connection_->commit() != SQLITE_OK) return failure("commit");
        return {};
    }

    SchemaStep drop_step() const override {
        return {"drop the table " + table_,
                "INSERT INTO idempotent_meta (name, value) SELECT '" + table_ + "/version_floor', max(version) FROM " +
                    table_ +
                    " HAVING count(*) > 0 ON CONFLICT (name) DO UPDATE SET value = max(value, excluded.value);\n"
                    "DROP TABLE " +
                    table_ + ";\nDELETE FROM idempotent_meta WHERE name IN ('" + table_ + "/schema', '" + table_ +
                    "/schema/1');"};
    }

    Result<driver::RecordCount> lock_and_count() override {
        auto count = query(*connection_, "SELECT count(*), count(*) FILTER (WHERE status = 0) FROM " + table_);
        if (!count) return std::move(count).error();
        return driver::RecordCount{number_in(count->front()[0]), number_in(count->front()[1])};
    }

    Result<void> drop() override {
        if (auto dropped = run({drop_step()}); !dropped) return dropped;
        return commit();
    }

private:
    Error failure(std::string_view doing) const { return error_of(connection_->get(), doing); }

    /// `create` creates the file if it is missing and switches it to write-ahead logging.
    Result<void> open(bool create) {
        if (!migrate_.time_zone.empty())
            return driver::schema_error("times in a SQLite file are UTC", {}, "schema-time-zone", "omit `--time-zone`");
        connection_.reset();
        Options own = options_;
        own.create_schema = create;
        auto opened = detail::File(std::move(own)).connect(deadline_);
        if (!opened) return std::move(opened).error();
        connection_ = *std::move(opened);
        connection_->wait_until(std::min(deadline_, std::chrono::steady_clock::now() + migrate_.lock_wait));
        if (TableAdoption::add_functions(*connection_) != SQLITE_OK)
            return failure("register the migration's functions");
        return {};
    }

    Result<SchemaPlan> plan_for_new_table() const {
        SchemaPlan plan;
        plan.note_missing_table(table_);
        plan.steps.push_back({{"create the tables", schema_sql(table_)}});
        if (auto admin = plan_admin_schema(plan, connection_.get(), table_, true); !admin)
            return std::move(admin).error();
        return plan;
    }

    /// Reads the shared tables. Sets the state if another release created the schema.
    Result<void> read_version(SchemaPlan& plan) const {
        auto tables = query(*connection_, "SELECT name FROM sqlite_schema WHERE type = 'table'");
        if (!tables) return std::move(tables).error();
        driver::SchemaFacts facts;
        for (const auto& row : *tables) {
            facts.key_rule |= row[0] == "idempotent_key_rule";
            facts.meta |= row[0] == "idempotent_meta";
        }
        plan.note_missing_shared_tables(facts);
        if (!facts.meta) return {};
        auto rows = query(*connection_, "SELECT name, value FROM idempotent_meta");
        if (!rows) return std::move(rows).error();
        for (const auto& row : *rows) {
            facts.add_meta_row(table_, row[0], number_in(row[1]));
            // A stored checksum that reads as 0 is wrong, not absent.
            if (row[0] == table_ + "/schema/" + std::to_string(newest_schema) && facts.checksum == 0)
                facts.checksum = -1;
        }
        if (!facts.version_recorded()) plan.note_missing_version(table_);
        plan.status.version = facts.version;
        plan.status.state = facts.foreign_state(schema_text).value_or(SchemaState::missing);
        return {};
    }

    Result<SchemaPlan> read_plan() {
        SchemaPlan plan;
        auto& missing = plan.status.missing;
        auto table = TableAdoption::look(*connection_, table_);
        if (!table) return std::move(table).error();
        auto mode = query(*connection_, "PRAGMA journal_mode");
        if (!mode) return std::move(mode).error();
        if (mode->empty() || mode->front().front() != "wal") {
            needs_wal_ = true;
            missing.emplace_back("the file does not use write-ahead logging");
        }
        if (auto version = read_version(plan); !version) return std::move(version).error();
        if (plan.status.state != SchemaState::missing) return plan;
        if (!table->there()) return plan_for_new_table();
        missing.insert(missing.end(), table->wrong().begin(), table->wrong().end());
        for (const char* const column : {"lease_expire_time", "expire_time"}) {
            auto index = verify_index(*connection_, table_, column);
            if (!index && index.error().code() != "sqlite-no-index") return std::move(index).error();
            if (!index && !table->needs_copy()) missing.push_back(index.error().message());
        }
        auto before = query(*connection_, "SELECT 1 FROM sqlite_schema WHERE name = ?1", table->before());
        if (!before) return std::move(before).error();
        if (!before->empty()) plan.note_old_table(table->before());
        auto obstacles = table->obstacles(*connection_);
        if (!obstacles) return std::move(obstacles).error();
        plan.status.obstacles = *std::move(obstacles);
        if (!missing.empty()) plan_repair(*table, plan);
        if (auto admin = plan_admin_schema(plan, connection_.get(), table_, table->needs_copy()); !admin)
            return std::move(admin).error();
        plan.set_state();
        return plan;
    }

    void plan_repair(const TableAdoption& table, SchemaPlan& plan) const {
        if (table.needs_copy()) plan.steps.push_back({table.set_aside()});
        plan.steps.push_back({{"create what is missing", schema_sql(table_)}});
        if (table.needs_copy()) plan.steps.push_back({table.copy()});
        // The insert in schema.sql does not overwrite an earlier version.
        const std::string newest = std::to_string(newest_schema);
        plan.steps.push_back(
            {{"record the version", "UPDATE idempotent_meta SET value = " + newest + " WHERE name IN ('schema', '" +
                                        table_ + "/schema') AND value < " + newest + ";"}});
    }

    const Options& options_;
    std::unique_ptr<Connection> connection_;  ///< null while the file does not exist
    bool needs_wal_ = false;                  ///< stays set after `lock`, so that `up` reports the switch as a step
};

}  // namespace

std::shared_ptr<Migrations> migrations(Options options, std::string table) {
    return driver::migrator_for<SqliteDialect>(std::move(options), std::move(table));
}

}  // namespace nebis::sqlite
