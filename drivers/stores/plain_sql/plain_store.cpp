// SPDX-License-Identifier: Apache-2.0
#include "plain_store.hpp"

#include "schema/checks.hpp"
#include "schema/migrations.hpp"
#include "session.hpp"
#include "sql/finish_statement.hpp"

namespace nebis::plain_sql {

Result<void> PlainStore::create_schema(Deadline deadline) { return create_missing_tables(*database_, deadline); }

Result<void> PlainStore::create_schema_if_asked(Deadline deadline) {
    if (!database_->options.create_schema || created_) return {};
    auto created = create_schema(deadline);
    if (created) created_ = true;
    return created;
}

Result<void> PlainStore::verify(Deadline deadline) {
    if (auto created = create_schema_if_asked(deadline); !created) return created;
    return transact(*database_, Purpose::maintenance, deadline, [&](Transaction& transaction) {
        std::vector<std::string> warnings = check_server(transaction);
        check_tables(transaction);
        // The commit turns off H2's write delay before a transaction of the application writes the first record.
        if (transaction.dialect().persistence == Persistence::by_store) transaction.commit();
        verified_ = true;
        const std::lock_guard lock(mutex_);
        cautions_ = std::move(warnings);
    });
}

std::vector<std::string> PlainStore::cautions() const {
    const std::lock_guard lock(mutex_);
    return cautions_;
}

// After start-up this borrows nothing, so a session for renewals opens even while the pool is full.
Result<std::unique_ptr<StoreSession>> PlainStore::open(Deadline deadline) {
    if (!verified_)
        if (auto verified = verify(deadline); !verified) return std::move(verified).error();
    return std::unique_ptr<StoreSession>(std::make_unique<Session>(database_));
}

Result<std::optional<protocol::LockHolder>> PlainStore::find_lock_holder(std::string_view trace_id,
                                                                         Deadline deadline) const {
    if (!dialect().shows_activity()) return std::optional<protocol::LockHolder>();
    return driver::ask_for_lock_holder(dialect().family(), database_->table, trace_id,
                                       std::bind_front(&Database::query_activity, database_), deadline);
}

std::optional<SqlStatement> PlainStore::finish_statement(const FinishRequest& request) const {
    const Dialect known = dialect();
    return driver::finish_update(request, known.quoted(database_->table), known.millis());
}

std::shared_ptr<Store> store(std::shared_ptr<ConnectionSource> source, Options options, std::string table) {
    return std::make_shared<PlainStore>(std::make_shared<Database>(std::move(source), options, std::move(table)));
}

}  // namespace nebis::plain_sql
