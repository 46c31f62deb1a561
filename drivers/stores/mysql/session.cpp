// SPDX-License-Identifier: Apache-2.0
#include "session.hpp"

#include "client/errors.hpp"
#include "commit_locks.hpp"
#include "idle_timeout.hpp"
#include "requests.hpp"
#include "sql/archive_options.hpp"
#include "toolkit/batch_fallback.hpp"

#include <algorithm>
#include <utility>

namespace nebis::mysql {

Session::Session(Options options, std::string table, std::string_view key_index, std::unique_ptr<Connection> connection)
    : ServerSession(perhaps_one_row, is_lock_fault),
      options_(std::move(options)),
      table_(std::move(table)),
      quoted_("`" + table_ + "`"),
      archive_("`" + driver::archive_of(table_) + "`"),
      by_key_(key_index.empty() ? quoted_ : quoted_ + " FORCE INDEX (" + std::string(key_index) + ")"),
      watched_(connection ? connection->watched() : driver::Watched{}),
      connection_(std::move(connection)) {}

Result<Answers> Session::run(const Script& script, Deadline deadline) {
    const auto open = [&] { return Connection::open(options_, deadline, watched_); };
    if (!connection_ || !connection_->usable()) {
        connection_.reset();
        auto opened = open();
        if (!opened) return std::move(opened).error();
        connection_ = *std::move(opened);
    } else {
        driver::follow_user(connection_, open);
    }
    return exchange(script, deadline);
}

Result<Answers> Session::exchange(const Script& script, Deadline deadline) {
    auto answers = connection_->run(script, deadline);
    if (!answers) connection_->tidy(deadline);
    return answers;
}

Result<Answers> Session::read(const Script& script, Deadline deadline) {
    auto answers = run(script, deadline);
    if (!answers) return surely_not_applied(std::move(answers).error());
    return answers;
}

Result<Answers> Session::resume(const Script& script, Deadline deadline) {
    // `run` may open a new connection, which holds none of the transaction's locks.
    if (!connection_->usable()) {
        connection_->spend();
        return surely_not_applied(lost("the connection ended"));
    }
    return exchange(script, deadline);
}

void Session::find(std::span<const FindRequest> in, std::span<Result<FindOutcome>> out, Deadline deadline) {
    if (in.empty()) return;
    Script script;
    write_clock(script);
    const auto clock = script.statement("SELECT @ms");
    script.open("SELECT ").sql(durable_columns()).sql(" FROM ").sql(quoted_).sql(" WHERE ");
    write_keys(script, in);
    const auto found = script.close();
    auto answers = read(script, deadline);
    if (!answers) return driver::fill(out, answers.error());
    FindOutcome none;
    none.now = (*answers)[clock].number(0, 0);
    for (auto& one : out) one = none;
    const Answer& rows = (*answers)[found];
    for (std::size_t row = 0; row < rows.size(); ++row) {
        const auto at = std::lower_bound(in.begin(), in.end(), rows.bytes(row, 0),
                                         [](const FindRequest& one, auto key) { return one.trace_id < key; });
        auto& one = out[static_cast<std::size_t>(at - in.begin())];
        auto record = read_record(rows, row, none.now);
        if (record)
            one->record = *std::move(record);
        else
            one = std::move(record).error();
    }
}

Result<StoreMillis> Session::now(Deadline deadline) {
    Script script;
    write_writable_check(script);  // health checks use this call
    write_clock(script);
    const auto clock = script.statement("SELECT @ms");
    auto answers = read(script, deadline);
    if (!answers) return std::move(answers).error();
    return (*answers)[clock].number(0, 0);
}

Result<std::string> Session::key_rule(std::string_view operation, std::string_view digest, bool accept,
                                      Deadline deadline) {
    const auto write_read = [&](Script& script) {
        script.open("SELECT digest FROM idempotent_key_rule WHERE operation=").text(operation);
        return script.close();
    };
    Script looking;
    const auto looked = write_read(looking);
    auto known = read(looking, deadline);
    if (!known) return std::move(known).error();
    if (const Answer& rule = (*known)[looked]; rule.size() == 1 && (!accept || rule.bytes(0, 0) == digest))
        return std::string(rule.bytes(0, 0));
    Script keeping;
    write_writable_check(keeping);
    write_clock(keeping);
    keeping.open("INSERT INTO idempotent_key_rule (operation,digest,update_time) VALUES (").text(operation).sql(",");
    keeping.bytes(digest).sql(",@ms) ON DUPLICATE KEY UPDATE ");
    if (accept)
        keeping.sql("digest=").bytes(digest).sql(",update_time=@ms").close();
    else
        keeping.sql("operation=operation").close();
    const auto kept = write_read(keeping);
    auto written = run(keeping, deadline);
    if (!written) return std::move(written).error();
    return std::string((*written)[kept].bytes(0, 0));
}

}  // namespace nebis::mysql
