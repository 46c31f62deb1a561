// SPDX-License-Identifier: Apache-2.0
#include "schema/migrations.hpp"

#include "locks.hpp"
#include "schema/catalogue.hpp"
#include "schema/checks.hpp"
#include "sql/lock_retry.hpp"
#include "sql/schema_text.hpp"
#include "sql/store_errors.hpp"

#include <algorithm>

namespace nebis::plain_sql {
namespace {

using driver::ListedTable;
using driver::PlannedStep;
using driver::SchemaPlan;

/// Which objects a plan covers.
enum class Scope : std::uint8_t {
    required,  ///< those that requests need
    quick,     ///< also the admin objects, except an index on a large table
    all,
};

class Planner {
public:
    explicit Planner(Transaction& transaction)
        : transaction_(transaction),
          dialect_(transaction.dialect()),
          files_(schema_files(dialect_)),
          tables_(admin_tables_of(transaction.database(), dialect_)),
          catalogue_(read_catalogue(transaction)) {}

    SchemaPlan plan(Scope scope) && {
        const bool exists = catalogue_.tables.contains(tables_.records.name);
        if (const auto state = catalogue_.foreign_state(files_.schema)) {
            plan_.status.state = *state;
            plan_.status.version = catalogue_.version;
            return std::move(plan_);
        }
        if (const auto difference = exists ? first_difference(transaction_) : std::nullopt) {
            plan_.status.missing.push_back(difference->message());
            plan_.status.obstacles.push_back({difference->message(),
                                              "an existing table cannot be converted here; change it to match "
                                              "schema.sql, or set `table-name` to a new name"});
        } else {
            plan_required();
            if (scope != Scope::required) plan_admin(scope);
        }
        if (exists) {
            plan_.status.version = catalogue_.version;
            plan_.set_state();
        }
        return std::move(plan_);
    }

private:
    Statements statements_of(const char* file) const {
        return driver::statements_in(driver::for_table(file, tables_.records.name));
    }

    void add_step(std::string about, Statements statements) {
        std::string sql;
        for (const std::string& statement : statements) append_item(sql, statement + ";", "\n");
        plan_.steps.push_back({{std::move(about), sql}, PlannedStep::Kind::quick, std::move(statements)});
    }

    /// IF NOT EXISTS is not enough, because it needs the CREATE privilege even if the table exists.
    void plan_table(const char* file, const ListedTable& table) {
        if (catalogue_.tables.contains(table.name)) return;
        const bool shared = table.index.empty();
        const std::string named = " " + (shared ? table.name : dialect_.quoted(table.name)) + " (";
        Statements statements = statements_of(file);
        std::erase_if(statements, [&](const std::string& sql) {
            return !sql.starts_with("CREATE") || sql.find(named) == std::string::npos;
        });
        if (!shared) add_list_index(statements, table);
        plan_.note_missing_table(table.name);
        add_step("create the table " + table.name, std::move(statements));
    }

    void add_list_index(Statements& statements, const ListedTable& table) const {
        const std::string index = driver::statements_in(driver::list_index_statement(files_.admin, table)).at(0);
        if (!dialect_.mysql_family()) return statements.push_back(index);
        // As part of the CREATE TABLE, it needs no ALTER privilege.
        const std::size_t key = index.find("KEY ");
        std::string& create = statements.at(0);
        create.insert(create.rfind(" ) ENGINE"), ", " + index.substr(key, index.find(')') + 1 - key));
    }

    void plan_required() {
        plan_table(files_.schema, tables_.records);
        for (const char* shared : {"idempotent_key_rule", "idempotent_meta"}) plan_table(files_.schema, {shared, {}});
        if (tables_.archive) plan_table(files_.archive, *tables_.archive);
        if (catalogue_.version_recorded()) return;
        plan_.note_missing_version(tables_.records.name);
        add_step("record the version", {statements_of(files_.schema).back()});
    }

    /// True if new tables would be in another schema than idempotent_meta, where other instances might not find them.
    bool in_another_schema() {
        return dialect_.is(Product::postgres) &&
               !transaction_
                    .query(
                        "SELECT 1 FROM pg_class WHERE oid = to_regclass('idempotent_meta') AND relnamespace IS "
                        "DISTINCT FROM to_regnamespace(quote_ident(current_schema()))")
                    .empty();
    }

    void plan_admin(Scope scope) {
        if (scope == Scope::all || !in_another_schema())
            driver::plan_admin_tables(plan_, catalogue_.admin, files_.admin);
        for (const ListedTable& table : tables_.all()) {
            if (!catalogue_.tables.contains(table.name) || has_list_index(transaction_, table)) continue;
            const std::string sql = driver::list_index_statement(files_.admin, table);
            const bool online = scope == Scope::all && dialect_.mysql_family();
            if (online || transaction_.query(driver::select_if_large(dialect_.quoted(table.name))).empty())
                driver::plan_list_index(plan_, table,
                                        {{{}, sql}, PlannedStep::Kind::long_, driver::statements_in(sql)});
            else
                plan_.status.notes.push_back("the index for lists of " + table.name +
                                             " is missing, and building it here would block requests; see admin.sql");
        }
    }

    Transaction& transaction_;
    const Dialect& dialect_;
    const SchemaFiles& files_;
    const driver::AdminTables tables_;
    const Catalogue catalogue_;
    SchemaPlan plan_;
};

void await_schema_lock(Transaction& transaction, Deadline until) {
    const auto try_lock = [&]() -> Result<bool> { return try_schema_lock(transaction); };
    if (!driver::poll_for_lock(until, std::chrono::milliseconds(50), try_lock).value())
        fail(driver::schema_locked("the server's list of sessions shows it"));
}

void run_step(Transaction& transaction, const PlannedStep& step) {
    for (const std::string& sql : step.statements) transaction.write(sql);
    transaction.flush();
}

Result<void> create_objects(Database& database, Scope scope, Deadline deadline) {
    return transact(database, Purpose::maintenance, deadline, [&](Transaction& transaction) {
        // A table can look incomplete while another instance is creating it, so that also waits for the lock.
        if (Planner(transaction).plan(scope).status.missing.empty()) return;
        check_server(transaction);
        await_schema_lock(transaction, deadline);
        const SchemaPlan plan = Planner(transaction).plan(scope);  // the lock's last holder may have done the work
        for (const PlannedStep& step : plan.steps) run_step(transaction, step);
        transaction.commit();
    });
}

class PlainSchemaDialect final : public driver::SchemaDialect {
public:
    PlainSchemaDialect(std::shared_ptr<Database> database, const std::string& table, const MigrateOptions& options,
                       Deadline deadline)
        : SchemaDialect(table, options, deadline), database_(std::move(database)) {}

    Result<void> connect() override {
        return catching([&] { clock_of_primary(transaction_.emplace(*database_, Purpose::maintenance, deadline_)); });
    }
    Result<void> lock(bool) override {
        return catching([&] {
            await_schema_lock(*transaction_,
                              std::min<Deadline>(deadline_, std::chrono::steady_clock::now() + migrate_.lock_wait));
        });
    }
    Result<SchemaPlan> inspect() override {
        return catching([&] { return Planner(*transaction_).plan(Scope::all); });
    }
    Result<void> run(const PlannedStep& planned) override {
        auto done = catching([&] { run_step(*transaction_, planned); });
        if (done) return done;
        return driver::step_failed(planned, done.error(), "run `nebis migrate up` again");
    }
    bool transactional() const noexcept override { return transaction_->dialect().is(Product::postgres); }
    Result<void> commit() override {
        return catching([&] { transaction_->commit(); });
    }

    SchemaStep drop_step() const override {
        return {"stop all instances, and then drop the table " + table_ + " yourself",
                "DROP TABLE " + transaction_->dialect().quoted(table_) + ";"};
    }
    Result<driver::RecordCount> lock_and_count() override { return cannot_drop(); }
    Result<void> drop() override { return cannot_drop(); }

private:
    Error cannot_drop() const {
        return driver::schema_error(
            "`migrate down` is not supported on this connection to " + transaction_->dialect().title(),
            "it cannot keep instances from adding records meanwhile", "schema-down-unsupported",
            ("stop all instances, and then run: " + drop_step().sql).c_str());
    }

    const std::shared_ptr<Database> database_;
    std::optional<Transaction> transaction_;
};

}  // namespace

Result<void> create_missing_tables(Database& database, Deadline deadline) {
    if (auto created = create_objects(database, Scope::required, deadline); !created)
        return driver::surely_not_applied(std::move(created).error());
    // No request needs these. The admin session reports them if they are still missing.
    (void)create_objects(database, Scope::quick, driver::deadline_of_optional_work(deadline));
    return {};
}

std::shared_ptr<Migrations> migrations(std::shared_ptr<ConnectionSource> source, Options options, std::string table) {
    auto database = std::make_shared<Database>(std::move(source), options, table);
    return driver::migrator_for<PlainSchemaDialect>(std::move(database), std::move(table));
}

}  // namespace nebis::plain_sql
