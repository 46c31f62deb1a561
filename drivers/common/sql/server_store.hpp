// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/admin_store.hpp"
#include "nebis/key_check.hpp"
#include "sql/activity/server_activity.hpp"
#include "sql/plain_session.hpp"
#include "sql/schema_checks.hpp"

#include <atomic>
#include <memory>
#include <string>
#include <utility>

namespace nebis::driver {

/// The base of the MySQL and PostgreSQL stores: opens connections and applies `create-schema` once.
template <class Options, class Connection>
class ServerStore : public Store,
                    public KeyCheck,
                    public AdminStore,
                    public PlainSessions,
                    public protocol::LockHolders {
public:
    StoreTraits traits() const noexcept override {
        StoreTraits traits;
        traits.one_commit_for_begin_and_finish = true;
        return traits;
    }

    Result<void> create_schema(Deadline deadline) override {
        auto connection = connect(deadline);
        if (!connection) return std::move(connection).error();
        return create_tables(**connection, deadline);
    }

    Result<std::unique_ptr<PlainSession>> open_plain(Deadline deadline) const override {
        auto connection = Connection::open(options_, deadline, {watch_, SessionWatch::Use::other});
        if (!connection) return std::move(connection).error();
        return std::unique_ptr<PlainSession>(std::make_unique<PlainSessionOn<Connection>>(*std::move(connection)));
    }

    Result<std::optional<protocol::LockHolder>> find_lock_holder(std::string_view trace_id,
                                                                 Deadline deadline) const override {
        const auto query = open_for_activity<Connection>(options_, deadline);
        if (!query) return query.error();
        return ask_for_lock_holder(Connection::family, table_, trace_id, *query, deadline);
    }

    const Options& options() const noexcept { return options_; }
    const std::string& table() const noexcept { return table_; }
    std::string_view table_name() const noexcept override { return table_; }

protected:
    ServerStore(Options options, std::string table, TableNameRule names)
        : options_(std::move(options)), table_(std::move(table)), names_(names) {}

    virtual Result<void> create_tables(Connection& connection, Deadline deadline) = 0;
    /// Called with each connection that `ready` opens.
    virtual void connected(const Connection&) {}

    Result<std::unique_ptr<Connection>> connect(Deadline deadline,
                                                SessionWatch::Use use = SessionWatch::Use::other) const {
        if (!names_.allows(table_)) return names_.error();
        return Connection::open(options_, deadline, {watch_, use});
    }

    /// Connects, and creates the tables if `create-schema` is set and this store has not done so yet.
    Result<std::unique_ptr<Connection>> ready(Deadline deadline, SessionWatch::Use use = SessionWatch::Use::other) {
        auto connection = connect(deadline, use);
        if (connection) connected(**connection);
        if (!connection || !options_.create_schema || tables_created_.load()) return connection;
        if (auto created = create_tables(**connection, deadline); !created) return std::move(created).error();
        tables_created_ = true;
        return connection;
    }

    const Options options_;
    const std::string table_;

private:
    const TableNameRule names_;
    const std::shared_ptr<SessionWatch> watch_ = watch_server<Connection>(options_);
    std::atomic<bool> tables_created_{false};
};

}  // namespace nebis::driver
