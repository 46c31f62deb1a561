// SPDX-License-Identifier: Apache-2.0
#include "record_document.hpp"
#include "schema.hpp"

namespace nebis::mongodb {
namespace {

class MongoMigrations final : public Migrations {
public:
    explicit MongoMigrations(std::shared_ptr<Cluster> cluster) : connection_(std::move(cluster)) {}

    Result<SchemaStatus> status(const MigrateOptions&, Deadline deadline) override {
        auto schema = inspect_schema(connection_, deadline);
        if (!schema) return schema.error();
        return std::move(schema->status);
    }

    Result<std::vector<SchemaStep>> plan(int target, const MigrateOptions&, Deadline deadline) override {
        const auto commands = commands_for(target, deadline);
        if (!commands) return commands.error();
        std::vector<SchemaStep> steps;
        for (const SchemaCommand& command : *commands) steps.push_back(step_of(command));
        return steps;
    }

    Result<std::vector<SchemaStep>> up(const MigrateOptions& options, Deadline deadline) override {
        const auto commands = commands_for(newest_schema, deadline);
        if (!commands) return commands.error();
        return run(*commands, options, deadline);
    }

    Result<std::int64_t> down(std::int64_t may_lose, const MigrateOptions& options, Deadline deadline) override {
        const auto commands = commands_for(0, deadline);
        if (!commands) return commands.error();
        const auto records =
            count({{"remove_at", Doc{{"$exists", false}}}, {"_id", Doc{{"$not", Doc{{"$type", "object"}}}}}}, deadline);
        if (!records) return records.error();
        if (*records > may_lose) {
            const auto running = count({{"status", code_of(RecordStatus::processing)}}, deadline);
            return running ? would_lose(connection_.table(), *records, *running, may_lose) : running.error();
        }
        if (const auto ran = run(*commands, options, deadline); !ran) return ran.error();
        return *records;
    }

private:
    static SchemaStep step_of(const SchemaCommand& command) {
        return {command.about, "db.runCommand(" + command.json + ");"};
    }

    Result<std::vector<SchemaCommand>> commands_for(int target, Deadline deadline) {
        const std::string& table = connection_.table();
        auto schema = inspect_schema(connection_, deadline);
        if (!schema) return schema.error();
        if (auto allowed = (target == 0 ? may_go_down : may_go_up)(schema->status, table); !allowed)
            return allowed.error();
        std::vector<SchemaCommand> commands;
        if (target != 0)
            for (const SchemaCommand& command : schema->commands)
                commands.push_back({"create " + command.about, command.json});
        else if (schema->status.state != SchemaState::missing)
            commands.push_back({"drop the collection " + table, R"({"drop": ")" + table + "\"}"});
        return commands;
    }

    Result<std::vector<SchemaStep>> run(const std::vector<SchemaCommand>& commands, const MigrateOptions& options,
                                        Deadline deadline) {
        std::vector<SchemaStep> steps;
        for (const SchemaCommand& command : commands) {
            if (const auto ran = connection_.change(Doc::from_json(command.json), deadline); !ran) return ran.error();
            steps.push_back(step_of(command));
            if (options.done) options.done(steps.back());
        }
        return steps;
    }

    Result<std::int64_t> count(const Doc& filter, Deadline deadline) {
        const auto reply = connection_.read({{"count", connection_.table()}, {"query", filter}}, deadline);
        if (!reply) return reply.error();
        return reply->view().number("n");
    }

    Connection connection_;
};

}  // namespace

std::shared_ptr<Migrations> make_migrations(std::shared_ptr<Cluster> cluster) {
    return std::make_shared<MongoMigrations>(std::move(cluster));
}

}  // namespace nebis::mongodb
