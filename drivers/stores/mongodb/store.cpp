// SPDX-License-Identifier: Apache-2.0
#include "client/errors.hpp"
#include "keys.hpp"
#include "nebis/mongodb.hpp"
#include "schema.hpp"
#include "server_checks.hpp"
#include "sessions.hpp"
#include "table.hpp"

#include <algorithm>

namespace nebis::mongodb {
namespace {

class MongoStore final : public Store, public AdminStore {
public:
    explicit MongoStore(std::shared_ptr<Cluster> cluster) : cluster_(std::move(cluster)) {}

    std::string_view name() const noexcept override { return "mongodb"; }
    StoreTraits traits() const noexcept override {
        return {.max_sessions = 4, .one_commit_for_begin_and_finish = true};
    }
    /// Half of a document; the rest is for the stored request.
    std::optional<ResponseLimit> response_limit() const override {
        return ResponseLimit{std::size_t{8} << 20, "document size limit"};
    }

    Result<void> verify(Deadline deadline) override {
        Connection connection(cluster_);
        const auto schema = inspect_schema(connection, deadline);
        if (!schema) return schema.error();
        if (auto usable = may_go_up(schema->status, connection.table()); !usable) return usable;
        if (!schema->records_ready) return table_missing(connection);
        auto warnings = check_servers(connection, deadline);
        if (!warnings) return warnings.error();
        // This changes nothing, but fails without the right to write or on a server without a journal.
        if (auto wrote = raise_floor(connection, 0, deadline); !wrote) return wrote;
        if (auto swapped = try_swap(connection, deadline); !swapped) return swapped;
        const std::lock_guard lock(mutex_);
        warnings_ = *std::move(warnings);
        return {};
    }

    std::vector<std::string> cautions() const override {
        const std::lock_guard lock(mutex_);
        return warnings_;
    }

    Result<void> create_schema(Deadline deadline) override {
        return without_value(make_migrations(cluster_)->up({}, deadline));
    }

    Result<std::unique_ptr<StoreSession>> open(Deadline deadline) override { return connect(&make_session, deadline); }
    Result<std::unique_ptr<AdminSession>> open_admin(Deadline deadline) override {
        return connect(&make_admin_session, deadline);
    }

private:
    template <class Session>
    Result<Session> connect(Session (*make)(std::unique_ptr<Connection>), Deadline deadline) {
        auto connection = std::make_unique<Connection>(cluster_);
        if (auto selected = connection->select_server(deadline); !selected) return selected.error();
        return make(std::move(connection));
    }

    const std::shared_ptr<Cluster> cluster_;
    mutable std::mutex mutex_;  // guards warnings_
    std::vector<std::string> warnings_;
};

Result<std::shared_ptr<Cluster>> cluster_for(Options options) {
    const std::string& name = options.table;
    const auto allowed = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
    };
    if (name.empty() || name.size() > 64 || !std::ranges::all_of(name, allowed) || name == search_collection ||
        name == note_collection || name == audit_collection)
        return setup_error("setting", "`table-name` cannot name a collection of records",
                           "use 1 to 64 letters, digits and _, and not the name of an admin collection");
    return Cluster::make(std::move(options));
}

Result<Options> options_from(const DriverSettings& settings) {
    Options options{.url = {}, .table = settings.table};
    driver::SettingsReader reader(settings, "mongodb-setting");
    reader.text("url", options.url);
    reader.text("database", options.database);
    reader.credentials("", options);
    if (reader.fault()) return *reader.fault();
    return options;
}

}  // namespace

Result<std::shared_ptr<Store>> store(Options options) {
    auto cluster = cluster_for(std::move(options));
    if (!cluster) return cluster.error();
    return std::shared_ptr<Store>(std::make_shared<MongoStore>(*std::move(cluster)));
}

void add_to(Drivers& drivers) {
    drivers.store_keys["mongodb"] = keys();
    drivers.stores["mongodb"] = [](const DriverSettings& settings) {
        const auto options = options_from(settings);
        return options ? store(*options) : options.error();
    };
    drivers.migrations["mongodb"] = [](const DriverSettings& settings) -> Result<std::shared_ptr<Migrations>> {
        const auto options = options_from(settings);
        const auto cluster = options ? cluster_for(*options) : options.error();
        if (!cluster) return cluster.error();
        return make_migrations(*cluster);
    };
}

}  // namespace nebis::mongodb
