// SPDX-License-Identifier: Apache-2.0
#include "client/errors.hpp"
#include "payload/response_format.hpp"
#include "schema/introspection.hpp"
#include "session.hpp"
#include "sql/split_lock.hpp"
#include "table_tools.hpp"
#include "tidb.hpp"

#include <utility>

namespace nebis::mysql {
namespace {

/// A short lock timeout, because other statements queue behind one that waits for a table lock. One second is the
/// smallest that MySQL allows.
constexpr const char* settings = "SET lock_wait_timeout=1,@nebis_split=1";

void write_row(Script& script, const Record& row) {
    const auto optional = [&](std::string_view bytes) {
        if (bytes.empty())
            script.sql("NULL");
        else
            script.bytes(bytes);
    };
    std::string hash(1, static_cast<char>(row.request_hash.scheme));
    hash.append(reinterpret_cast<const char*>(row.request_hash.digest.data()), row.request_hash.digest.size());
    script.sql("(").bytes(row.trace_id).sql(",").text(row.operation).sql(",").number(static_cast<int>(row.status));
    script.sql(",").number(static_cast<std::int64_t>(row.version)).sql(",").bytes(bytes_of(row.owner)).sql(",");
    script.number(row.attempts).sql(",").bytes(hash);
    for (const auto time : {row.lease_expire_time, row.expire_time, row.create_time, row.update_time})
        script.sql(",").number(time);
    script.sql(",").text(row.instance).sql(",").text(row.outcome_ref).sql(",");
    optional(row.request_body);
    script.sql(",");
    optional(row.response ? payload::encode_response(*row.response) : std::string());
    script.sql(")");
}

/// Uses triggers, because they also apply to programs that do not know about the split. Creating a trigger waits for
/// every transaction that has used the table, so no later write escapes it.
class MysqlShardTable final : public ShardTable {
public:
    MysqlShardTable(Options options, std::string table)
        : options_(std::move(options)),
          table_(std::move(table)),
          quoted_("`" + table_ + "`"),
          notes_("`" + table_ + "-changes`"),
          lock_("SHA2(CONCAT(DATABASE(),'/nebis split/" + table_ + "'),256)") {}

    Result<bool> closed(Deadline deadline) override {
        auto found =
            query("SELECT 1 FROM information_schema.triggers WHERE trigger_schema=DATABASE() AND trigger_name='" +
                      name("i", 0) + "'",
                  deadline);
        if (!found) return std::move(found).error();
        return found->size() > 0;
    }

    Result<void> close(Deadline deadline) override {
        const std::string when = "@nebis_split IS NULL";
        return change({drop_trigger("i", 0), drop_trigger("u", 0), trigger("u", 0, "UPDATE", when, 30902),
                       trigger("i", 0, "INSERT", when, 30902)},
                      deadline);
    }
    Result<void> open(Deadline deadline) override {
        return change({drop_trigger("u", 0), drop_trigger("i", 0)}, deadline);
    }

    Result<void> move_out(const Share& share, Deadline deadline) override {
        const std::string theirs = in_share("NEW.trace_id", share);
        return change(
            {drop_trigger("i", share.of), drop_trigger("u", share.of),
             trigger("u", share.of, "UPDATE", "(OLD.status<>0 OR OLD.version<>NEW.version) AND " + theirs, 30901),
             trigger("i", share.of, "INSERT", theirs, 30901)},
            deadline);
    }
    Result<void> take_back(const Share& share, Deadline deadline) override {
        return change({drop_trigger("i", share.of), drop_trigger("u", share.of)}, deadline);
    }

    Result<void> note_changes(const Share& share, Deadline deadline) override {
        if (!holds_lock_)
            if (auto locked = driver::take_split_lock(table_, deadline, [&] { return lock(deadline); }); !locked)
                return locked;
        const auto note = [&](const char* which, const std::string& event, const std::string& row) {
            return "CREATE TRIGGER `" + name(which, 0) + "` AFTER " + event + " ON " + quoted_ + " FOR EACH ROW IF " +
                   in_share(row + ".trace_id", share) + " THEN INSERT INTO " + notes_ + " (trace_id) VALUES (" + row +
                   ".trace_id); END IF";
        };
        return change({"CREATE TABLE IF NOT EXISTS " + notes_ +
                           " (id BIGINT NOT NULL AUTO_INCREMENT PRIMARY KEY,trace_id VARBINARY(255) NOT NULL) "
                           "ENGINE=InnoDB",
                       drop_trigger("ci", 0), drop_trigger("cu", 0), drop_trigger("cd", 0), note("ci", "INSERT", "NEW"),
                       note("cu", "UPDATE", "NEW"), note("cd", "DELETE", "OLD")},
                      deadline);
    }
    Result<void> forget_changes(Deadline deadline) override {
        auto gone = change(
            {drop_trigger("ci", 0), drop_trigger("cu", 0), drop_trigger("cd", 0), "DROP TABLE IF EXISTS " + notes_},
            deadline);
        if (gone && std::exchange(holds_lock_, false)) gone = done(query("DO RELEASE_LOCK(" + lock_ + ")", deadline));
        return gone;
    }
    Result<std::vector<ChangeNote>> changes(std::size_t limit, Deadline deadline) override {
        auto found =
            query("SELECT id,trace_id FROM " + notes_ + " ORDER BY id LIMIT " + std::to_string(limit), deadline);
        if (!found) return std::move(found).error();
        std::vector<ChangeNote> all;
        all.reserve(found->size());
        for (std::size_t i = 0; i < found->size(); ++i)
            all.push_back({found->number(i, 0), std::string(found->bytes(i, 1))});
        return all;
    }
    Result<void> drop_changes(std::span<const ChangeNote> notes, Deadline deadline) override {
        Script script;
        script.sql("DELETE FROM ").sql(notes_).sql(" WHERE id IN (");
        listed(script, notes, [&](const ChangeNote& one) { script.number(one.id); });
        return done(query(script.sql(")"), deadline));
    }
    Result<std::size_t> attempts(const Share& share, Deadline deadline) override {
        auto found =
            query("SELECT COUNT(*) FROM " + quoted_ + " WHERE status=0 AND " + in_share("trace_id", share), deadline);
        if (!found) return std::move(found).error();
        return static_cast<std::size_t>(found->number(0, 0));
    }

    Result<std::vector<RowMark>> marks(std::string_view after, std::size_t limit, Deadline deadline) override {
        Script where;
        where.sql("trace_id>").bytes(after).sql(" ORDER BY trace_id LIMIT ").number(static_cast<std::int64_t>(limit));
        return marks_where(where, deadline);
    }
    Result<std::vector<RowMark>> marks_of(std::span<const std::string> keys, Deadline deadline) override {
        Script where;
        write_keys(where, keys);
        where.sql(" ORDER BY trace_id");
        return marks_where(where, deadline);
    }

    Result<void> put(std::span<const Record> rows, Deadline deadline) override {
        Script script;
        script.sql("INSERT INTO ").sql(quoted_).sql(" (").sql(record_columns).sql(") VALUES ");
        listed(script, rows, [&](const Record& row) { write_row(script, row); });
        script.sql(" ON DUPLICATE KEY UPDATE ");
        bool first = true;
        for (const ColumnRule& column : column_rules()) {
            if (column.name == "id" || column.name == "trace_id") continue;
            script.sql(std::exchange(first, false) ? "" : ",")
                .sql(column.name)
                .sql("=VALUES(")
                .sql(column.name)
                .sql(")");
        }
        auto written = done(query(script, deadline));
        if (written || rows.size() == 1 || !is_too_big(written.error())) return written;
        if (auto half = put(rows.first(rows.size() / 2), deadline); !half) return half;
        return put(rows.subspan(rows.size() / 2), deadline);
    }
    Result<void> drop(std::span<const std::string> keys, Deadline deadline) override {
        Script script;
        script.sql("DELETE FROM ").sql(quoted_).sql(" WHERE ");
        write_keys(script, keys);
        return done(query(script, deadline));
    }

    Result<std::uint64_t> version_floor(Deadline deadline) override {
        auto floor =
            query(Script().sql("SELECT value FROM idempotent_meta WHERE name='").sql(table_).sql("/version_floor'"),
                  deadline);
        if (!floor) return std::move(floor).error();
        return floor->size() == 0 ? 0 : static_cast<std::uint64_t>(floor->number(0, 0));
    }
    Result<void> raise_version_floor(std::uint64_t floor, Deadline deadline) override {
        Script script;
        script.sql("INSERT INTO idempotent_meta (name,value) VALUES ('").sql(table_).sql("/version_floor',");
        script.number(static_cast<std::int64_t>(floor))
            .sql(") ON DUPLICATE KEY UPDATE value=GREATEST(value,VALUES(value))");
        return done(query(script, deadline));
    }

private:
    static std::string in_share(const std::string& trace_id, const Share& share) {
        return "CAST(CONV(LEFT(SHA2(" + trace_id + ",256),8),16,10) AS UNSIGNED)%" + std::to_string(share.of) + "=" +
               std::to_string(share.number);
    }
    /// Each doubling adds a pair of triggers and keeps the earlier ones. `of` is 0 for closing and for the change log.
    std::string name(const char* event, std::uint32_t of) const { return table_ + "_" + event + std::to_string(of); }
    std::string drop_trigger(const char* event, std::uint32_t of) const {
        return "DROP TRIGGER IF EXISTS `" + name(event, of) + "`";
    }
    std::string trigger(const char* which, std::uint32_t of, const std::string& event, const std::string& when,
                        int number) const {
        return "CREATE TRIGGER `" + name(which, of) + "` BEFORE " + event + " ON " + quoted_ + " FOR EACH ROW IF " +
               when + " THEN SIGNAL SQLSTATE '45000' SET MYSQL_ERRNO=" + std::to_string(number) +
               ",MESSAGE_TEXT='the shard of this key has changed'; END IF";
    }
    static void write_keys(Script& script, std::span<const std::string> keys) {
        script.sql("trace_id IN (");
        listed(script, keys, [&](const std::string& key) { script.bytes(key); });
        script.sql(")");
    }

    Result<bool> lock(Deadline deadline) {
        auto locked = query("SELECT GET_LOCK(" + lock_ + ",0)", deadline);
        if (!locked) return std::move(locked).error();
        return holds_lock_ = locked->number(0, 0) == 1;
    }

    Result<Answer> query(const Script& statement, Deadline deadline) { return query(statement.sql(), deadline); }
    Result<Answer> query(std::string_view sql, Deadline deadline) {
        if (!connection_ || !connection_->usable()) {
            if (std::exchange(holds_lock_, false)) return driver::split_lock_lost(table_);
            auto opened = Connection::open(options_, deadline);
            if (!opened) return std::move(opened).error();
            if ((*opened)->is_tidb())
                return unsupported_on_tidb("`nebis split`", "keep one table, which TiDB distributes itself");
            connection_ = *std::move(opened);
            if (auto set = connection_->query(settings, deadline); !set) return std::move(set).error();
        }
        return connection_->query(sql, deadline);
    }
    static Result<void> done(const Result<Answer>& answer) {
        if (!answer) return answer.error();
        return {};
    }
    /// Each DDL statement commits implicitly.
    Result<void> change(const std::vector<std::string>& statements, Deadline deadline) {
        for (const std::string& sql : statements) {
            auto changed = driver::retry_while_locked(deadline, is_lock_fault, [&] { return query(sql, deadline); });
            if (!changed) return changed;
        }
        return {};
    }

    Result<std::vector<RowMark>> marks_where(const Script& condition, Deadline deadline) {
        Script script;
        script.sql("SELECT trace_id,version,status,lease_expire_time,expire_time,update_time FROM ").sql(quoted_);
        script.sql(" WHERE ").sql(condition.sql());
        auto found = query(script, deadline);
        if (!found) return std::move(found).error();
        std::vector<RowMark> all;
        all.reserve(found->size());
        for (std::size_t i = 0; i < found->size(); ++i)
            all.push_back({std::string(found->bytes(i, 0)), static_cast<std::uint64_t>(found->number(i, 1)),
                           found->number(i, 2), found->number(i, 3), found->number(i, 4), found->number(i, 5)});
        return all;
    }

    Options options_;
    const std::string table_, quoted_, notes_, lock_;
    bool holds_lock_ = false;
    std::unique_ptr<Connection> connection_;
};

}  // namespace

std::shared_ptr<ShardTable> shard_table(Options options, std::string table) {
    return std::make_shared<MysqlShardTable>(std::move(options), std::move(table));
}

}  // namespace nebis::mysql
