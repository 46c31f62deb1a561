// SPDX-License-Identifier: Apache-2.0
#include "schema/adopt_table.hpp"

#include "identify/limits.hpp"
#include "identify/trace_id.hpp"
#include "payload/response_format.hpp"
#include "schema.hpp"
#include "sql/schema_text.hpp"

#include <algorithm>
#include <array>
#include <initializer_list>
#include <utility>

namespace nebis::mysql {
namespace {

using driver::RowCheck;
using StepKind = PlannedStep::Kind;

/// Independent of the session's time zone, because a trigger runs in the writer's session.
constexpr const char* now_millis = "CAST(FLOOR(UNIX_TIMESTAMP(NOW(3))*1000) AS SIGNED)";
/// Created in this order, so that updates and deletes are copied before the first row is inserted into the copy.
constexpr std::array events{std::pair("d", "DELETE"), std::pair("u", "UPDATE"), std::pair("i", "INSERT")};

bool one_of(std::string_view kind, std::initializer_list<std::string_view> kinds) {
    return std::ranges::find(kinds, kind) != kinds.end();
}
bool is_text(std::string_view kind) {
    return one_of(kind, {"varchar", "char", "tinytext", "text", "mediumtext", "longtext", "json"});
}
bool is_number(std::string_view kind) { return one_of(kind, {"tinyint", "smallint", "mediumint", "int", "bigint"}); }
bool is_time(std::string_view name) { return name.ends_with("_time"); }

/// Whether values of type `kind` can be converted to the Nebis column `name`.
bool convertible(std::string_view name, std::string_view kind) {
    if (name == "owner" || name == "request_hash") return one_of(kind, {"binary", "varbinary"});
    if (name == "trace_id") return is_text(kind) || kind == "varbinary";
    if (name.ends_with("_body"))
        return is_text(kind) || one_of(kind, {"varbinary", "tinyblob", "blob", "mediumblob", "longblob"});
    if (name == "biz_type" || name == "instance" || name == "outcome_ref") return is_text(kind);
    return is_number(kind) || (is_time(name) && one_of(kind, {"datetime", "timestamp"}));
}

std::string hex(std::string_view bytes) {
    Script script;
    script.bytes(bytes);
    return std::string(script.sql());
}

std::string backquoted(std::string_view name) { return "`" + std::string(name) + "`"; }
std::string column(std::string_view row, std::string_view name) { return std::string(row) + backquoted(name); }

std::string names() {
    std::string all;
    for (const ColumnRule& rule : column_rules()) all.append(all.empty() ? "" : ", ").append(rule.name);
    return all;
}

}  // namespace

PlannedStep step_of(std::string about, std::vector<std::string> statements, PlannedStep::Kind kind) {
    std::string sql;
    for (const auto& one : statements) sql.append(sql.empty() ? "" : "\n").append(one).append(";");
    return {{std::move(about), std::move(sql)}, kind, std::move(statements)};
}

TableAdoption::TableAdoption(const Catalogue& catalogue, std::string table, std::string time_zone)
    : catalogue_(catalogue),
      table_(std::move(table)),
      time_zone_(std::move(time_zone)),
      faults_(faults_of(catalogue, table_)) {
    const auto* const key = catalogue_.column("trace_id");
    ours_ = key && key->kind == "varbinary";
    anew_ = std::ranges::any_of(faults_, &SchemaFault::in_rows);
}

std::vector<std::string> TableAdoption::missing() const {
    std::vector<std::string> all;
    all.reserve(faults_.size());
    for (const auto& [message, detail, word, in_rows, index] : faults_)
        all.push_back(detail.empty() ? message : message + ", " + detail);
    if (interrupted()) all.emplace_back("an interrupted `up` left a table or triggers behind");
    return all;
}

// ---- converting a row. `row` is "NEW." in a trigger and "was." in a batch.

std::string TableAdoption::millis(std::string_view row, std::string_view name) const {
    const auto* const found = catalogue_.column(name);
    if (!found) return now_millis;
    std::string x = column(row, name);
    if (found->kind == "timestamp") return "CAST(FLOOR(UNIX_TIMESTAMP(" + x + ")*1000) AS SIGNED)";
    if (found->kind == "datetime")
        return "TIMESTAMPDIFF(MICROSECOND,'1970-01-01',CONVERT_TZ(" + x + ",'" + time_zone_ + "','+00:00')) DIV 1000";
    return x;
}

std::string TableAdoption::bytes(std::string_view row, std::string_view name) const {
    const auto* const found = catalogue_.column(name);
    std::string x = column(row, name);
    return found && is_text(found->kind) ? "CAST(CONVERT(" + x + " USING utf8mb4) AS BINARY)" : x;
}

/// identify::make_trace_id in SQL, for the operation `biz_type`, the key `trace_id` and an empty scope. It is SQL
/// because triggers must convert concurrent writes. It matches hex digits instead of bytes, because MySQL and MariaDB
/// differ in regular expressions on binary strings.
std::string TableAdoption::key(std::string_view row) const {
    if (ours_) return column(row, "trace_id");
    const std::string operation = bytes(row, "biz_type"), name = bytes(row, "trace_id");
    const std::string readable = "CONCAT(" + hex("||") + "," + operation + "," + hex("|") + "," + name + ")";
    const auto framed = [](const std::string& x) { return "UNHEX(LPAD(HEX(LENGTH(" + x + ")),16,'0'))," + x; };
    const auto clean = [](const std::string& x) {
        return "HEX(" + x + ") REGEXP '^([2-6][0-9A-F]|7[0-9A-E])*$' AND HEX(" + x + ") NOT LIKE '20%' AND HEX(" + x +
               ") NOT LIKE '%20'";
    };
    const std::string tag(identify::hashed_tag);
    return "CASE WHEN LENGTH(" + readable + ")<=" + std::to_string(identify::max_trace_id) + " AND " +
           clean(operation) + " AND " + clean(name) + " AND LOCATE(" + hex("|") + "," + operation + ")=0 AND LEFT(" +
           name + "," + std::to_string(tag.size()) + ")<>" + hex(tag) + " THEN " + readable + " ELSE CONCAT(" +
           hex(tag) + ",CAST(SHA2(CONCAT(" + hex(std::string(16, '\0')) + "," + framed(operation) + "," + framed(name) +
           "),256) AS BINARY)) END";
}

std::string TableAdoption::value_of(std::string_view row, std::string_view name) const {
    const auto* const found = catalogue_.column(name);
    if (name == "trace_id") return key(row);
    if (is_time(name) && found && ours_) return millis(row, name);
    const std::string status = column(row, "status"), updated = millis(row, "update_time");
    const std::string lease_end = updated + "+" + std::to_string(driver::adopted_lease);
    if (name == "expire_time")
        return "CASE WHEN " + status + "=0 THEN GREATEST(" + millis(row, name) + "," + lease_end + ") ELSE " +
               millis(row, name) + " END";
    if (name == "response_body" && !ours_) {
        const std::string tombstone = hex(payload::encode_response({200, {}, {}, true}));
        const std::string kept = found ? "COALESCE(CONCAT(" + hex(payload::bare_response({})) + "," + bytes(row, name) +
                                             ")," + tombstone + ")"
                                       : tombstone;
        return "CASE WHEN " + status + "=1 THEN " + kept + " END";
    }
    if (name.ends_with("_body")) return found ? bytes(row, name) : "NULL";
    if (name == "create_time" || name == "update_time") return millis(row, name);
    if (found) return column(row, name);
    if (name == "version") return "GREATEST((" + updated + ")*1000,1)";
    // A random owner for each row, which no running attempt holds.
    if (name == "owner") return "UNHEX(LEFT(SHA2(CONCAT(UUID()," + column(row, "id") + "),256),32))";
    if (name == "attempts") return "1";
    if (name == "request_hash") return "UNHEX(REPEAT('00',33))";
    return name == "lease_expire_time" ? lease_end : "''";
}

std::string TableAdoption::values(std::string_view row) const {
    std::string all;
    for (const ColumnRule& rule : column_rules())
        all.append(all.empty() ? "    " : ",\n    ").append(value_of(row, rule.name));
    return all;
}

std::string TableAdoption::assignments(std::string_view row) const {
    std::string all;
    for (const ColumnRule& rule : column_rules())
        all.append(all.empty() ? "    " : ",\n    ").append(rule.name).append("=").append(value_of(row, rule.name));
    return all;
}

// ---- the plan

std::vector<PlannedStep> TableAdoption::steps() const {
    std::vector<PlannedStep> steps;
    const std::string table = backquoted(table_), copy = backquoted(copy_of(table_));
    const auto trigger = [&](const char* letter) { return backquoted(copy_of(table_) + "_" + letter); };
    std::vector<std::string> drop_triggers;
    drop_triggers.reserve(events.size() + 1);
    for (const auto& [letter, event] : events) drop_triggers.push_back("DROP TRIGGER IF EXISTS " + trigger(letter));
    if (interrupted()) {
        auto drops = drop_triggers;
        drops.push_back("DROP TABLE IF EXISTS " + copy);
        steps.push_back(step_of("drop what an interrupted migration left", std::move(drops)));
    }
    if (!anew_) {
        std::string changes;
        const auto add = [&](const std::string& change) { changes.append("\n    ").append(change).append(","); };
        for (const auto& fault : faults_)
            if (std::string_view(fault.word) == "mysql-no-key") {
                if (catalogue_.index("uk_trace_id")) add("DROP KEY uk_trace_id");
                add("ADD UNIQUE KEY uk_trace_id (trace_id)");
            } else {
                const std::string& name = fault.index;
                const bool lease = name == "idx_lease";
                if (catalogue_.index(name)) add("DROP KEY " + name);
                add("ADD KEY " + name + (lease ? " (status, lease_expire_time)" : " (status, expire_time)"));
            }
        if (!changes.empty())
            steps.push_back(step_of("create the missing indexes",
                                    {"ALTER TABLE " + table + changes + "\n    ALGORITHM=INPLACE, LOCK=NONE"},
                                    StepKind::long_));
        return steps;
    }
    std::vector<std::string> made;
    for (const auto& statement : schema_statements(copy_of(table_)))
        if (statement.starts_with("CREATE TABLE IF NOT EXISTS `")) made.push_back(statement);
    steps.push_back(step_of("create the new table beside the old one", std::move(made)));
    std::vector<std::string> triggers;
    for (const auto& [letter, event] : events) {
        std::string follow;
        // A row that is not in the copy yet is copied later, in its state at that time. REPLACE is avoided here and in
        // the batches: its gap locks block other writers, and a duplicate key must fail as it will in the final table.
        switch (*letter) {
            case 'd': follow = "DELETE FROM " + copy + " WHERE id=OLD.id"; break;
            case 'u': follow = "UPDATE " + copy + " SET\n" + assignments("NEW.") + "\nWHERE id=OLD.id"; break;
            default: follow = "INSERT INTO " + copy + " (" + names() + ") VALUES (\n" + values("NEW.") + ")";
        }
        triggers.push_back("CREATE TRIGGER " + trigger(letter) + " AFTER " + event + " ON " + table +
                           " FOR EACH ROW\n" + follow);
    }
    steps.push_back(step_of("create triggers that copy concurrent writes", std::move(triggers)));
    // The first statement locks the range, so that no row changes while it is copied. It does not wait: a writer of the
    // old table already holds locks there, and the two would deadlock. The second statement locks nothing in the old
    // table, because a row inserted since then may be uncommitted; its trigger copies it.
    steps.push_back(step_of("copy the existing rows, in one transaction for each range of ids",
                            {"SELECT COUNT(*) FROM " + table +
                                 " AS was FORCE INDEX (PRIMARY) WHERE was.id>=$from AND was.id<=$to FOR UPDATE NOWAIT",
                             "INSERT INTO " + copy + " (" + names() + ")\nSELECT\n" + values("was.") + "\nFROM " +
                                 table + " AS was LEFT JOIN " + copy +
                                 " AS made ON made.id=was.id\nWHERE was.id>=$from AND "
                                 "was.id<=$to AND made.id IS NULL"},
                            StepKind::batches));
    steps.push_back(
        step_of("swap the new table with the old one",
                {"RENAME TABLE " + table + " TO " + backquoted(before_of(table_)) + ", " + copy + " TO " + table}));
    steps.push_back(step_of("drop the old table's triggers", std::move(drop_triggers)));
    return steps;
}

// ---- obstacles

std::vector<SchemaObstacle> TableAdoption::obstacles_of_the_table() const {
    std::vector<SchemaObstacle> found;
    if (catalogue_.kind != "BASE TABLE") {
        found.push_back({"it is not a plain table", "a view or a temporary table cannot store records"});
        return found;
    }
    const auto extra = std::ranges::find_if(
        catalogue_.columns, [](const auto& one) { return driver::blocks_inserts(one, column_rules()); });
    if (extra != catalogue_.columns.end()) found.push_back(driver::extra_column(*extra));
    if (!anew_) return found;
    driver::require_core_columns(found, [&](const char* name) { return catalogue_.column(name); });
    const auto* const id = catalogue_.column("id");
    const auto* const primary = catalogue_.index("PRIMARY");
    if (!id || !is_number(id->kind) || !primary || primary->columns != "id")
        found.push_back({"it has no integer primary key named id",
                         "ALTER TABLE " + table_ + " ADD id BIGINT UNSIGNED NOT NULL AUTO_INCREMENT PRIMARY KEY"});
    for (const ColumnRule& rule : column_rules())
        if (const auto* const one = catalogue_.column(rule.name); one && !convertible(rule.name, one->kind))
            found.push_back(driver::inconvertible_column(*one, rule));
    if (catalogue_.before) found.push_back(driver::table_in_the_way(before_of(table_)));
    if (catalogue_.referred) found.push_back({"a foreign key refers to it or from it", "drop that key first"});
    if (std::ranges::any_of(catalogue_.triggers,
                            [&](const auto& name) { return !name.starts_with(copy_of(table_) + "_"); }))
        found.push_back({"it has a trigger", "drop it first"});
    return found;
}

std::vector<RowCheck> TableAdoption::checks_of_the_rows() const {
    const std::string from = "SELECT COUNT(*) FROM " + backquoted(table_) + " AS was WHERE ";
    std::vector<RowCheck> checks;
    if (!catalogue_.key())
        checks.push_back(RowCheck::duplicate_key(
            "SELECT COUNT(*) FROM (SELECT 1 FROM " + backquoted(table_) + " WHERE trace_id IS NOT NULL GROUP BY " +
            (ours_ ? "trace_id" : bytes("", "biz_type") + "," + bytes("", "trace_id")) +
            " HAVING COUNT(*)>1) AS twice"));
    if (!anew_) return checks;
    checks.push_back(RowCheck::no_key(from + "was.trace_id IS NULL OR was.biz_type IS NULL"));
    checks.push_back(RowCheck::long_key(from + "LENGTH(" + bytes("was.", "trace_id") + ")>" +
                                        std::to_string(identify::max_trace_id)));
    const std::string last = ours_ ? "5" : "2";
    checks.push_back(RowCheck::bad_status(from + "was.status IS NULL OR was.status<0 OR was.status>" + last, last));
    for (const ColumnRule& rule : column_rules()) {
        const std::string name(rule.name);
        const auto* const found = catalogue_.column(name);
        if (!found || !rule.required || name == "trace_id" || name == "biz_type" || name == "status") continue;
        if (is_time(name)) {
            checks.push_back({from + "(" + millis("was.", name) + ") IS NULL", "rows have no readable " + name});
            if (name != "expire_time" && found->kind == "datetime")
                checks.push_back(RowCheck::future_time(from + "(" + millis("was.", name) + ")>" + now_millis + "+60000",
                                                       name, time_zone_));
        } else if (!found->required) {
            checks.push_back({from + column("was.", name) + " IS NULL", "rows have no " + name});
        }
    }
    return checks;
}

Result<std::vector<SchemaObstacle>> TableAdoption::obstacles(Connection& connection, Deadline deadline) const {
    if (auto found = obstacles_of_the_table(); !found.empty()) return found;
    return driver::run_row_checks({}, checks_of_the_rows(), [&](const std::string& sql) -> Result<std::string> {
        auto count = connection.query(sql, deadline);
        if (!count) return std::move(count).error();
        return std::string(count->bytes(0, 0));
    });
}

}  // namespace nebis::mysql
