// SPDX-License-Identifier: Apache-2.0
#include "behind.hpp"

#include "support/mariadb_server.hpp"
#include "support/postgres_server.hpp"
#include "support/sqlite_bench.hpp"

namespace nebis::test {

Behind::Behind(const std::string& store, const std::string& folder) : store_(store) {
    if (store == "sqlite") {
        address_ = folder + "/orders.db";
        run_ = [this](const std::string& sql) { return Sql(address_).text(sql); };
        return;
    }
    server_.emplace(store == "mysql" ? "mariadb" : store);
    address_ = server_->address();
    run_ = [this](const std::string& sql) {
        return store_ == "mysql" ? ForeignMysql(address_).run(sql) : ForeignSession(address_).run(sql);
    };
}

void Behind::refuse() const {
    if (store_ == "sqlite") {  // its triggers have fixed words only
        run_(
            "CREATE TRIGGER no_order BEFORE INSERT ON orders WHEN NEW.item = 'poison' "
            "BEGIN SELECT RAISE(ABORT, 'refused'); END");
        run_(
            "CREATE TRIGGER no_record BEFORE INSERT ON idempotent_record "
            "WHEN instr(NEW.trace_id, CAST('-refuse-this' AS BLOB)) > 0 BEGIN SELECT RAISE(ABORT, 'refused'); END");
        return;
    }
    if (store_ == "mysql") {
        const auto trigger = [this](const std::string& table, const std::string& when, const std::string& column) {
            run_("CREATE TRIGGER no_" + table + " BEFORE INSERT ON " + table +
                 " FOR EACH ROW BEGIN DECLARE words TEXT DEFAULT CONCAT('refused: ', " + column + "); IF " + when +
                 " THEN SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = words; END IF; END");
        };
        trigger("orders", "NEW.item = 'poison'", "NEW.note");
        return trigger("idempotent_record", "LOCATE('-refuse-this', NEW.trace_id) > 0", "NEW.trace_id");
    }
    const auto trigger = [this](const std::string& table, const std::string& when, const std::string& column) {
        run_("CREATE FUNCTION no_" + table + "() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN IF " + when +
             " THEN RAISE EXCEPTION 'refused: %', " + column + "; END IF; RETURN NEW; END $$");
        run_("CREATE TRIGGER refuse BEFORE INSERT ON " + table + " FOR EACH ROW EXECUTE FUNCTION no_" + table + "()");
    };
    trigger("orders", "NEW.item = 'poison'", "NEW.note");
    trigger("idempotent_record", "position('-refuse-this'::bytea IN NEW.trace_id) > 0",
            "encode(NEW.trace_id, 'escape')");
}

std::string Behind::rows() const {
    if (store_ == "postgres") return run_("SELECT string_agg(r::text, chr(10)) FROM idempotent_record r");
    if (store_ == "mysql")
        return run_(
            "SELECT GROUP_CONCAT(CONCAT_WS(' ', HEX(trace_id), biz_type, instance, outcome_ref, "
            "HEX(request_body), HEX(response_body)) SEPARATOR '\\n') FROM idempotent_record");
    return run_(
        "SELECT group_concat(hex(trace_id) || ' ' || biz_type || instance || outcome_ref || ' ' || "
        "hex(request_body) || ' ' || hex(response_body), char(10)) FROM idempotent_record");
}

void Behind::damage() const {
    run_(store_ == "mysql"      ? "UPDATE idempotent_record SET response_body = CONCAT(response_body, 'x')"
         : store_ == "postgres" ? "UPDATE idempotent_record SET response_body = response_body || 'x'::bytea"
                                : "UPDATE idempotent_record SET response_body = CAST(response_body || 'x' AS BLOB)");
}

}  // namespace nebis::test
