// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "support/sql_server.hpp"

#include <memory>
#include <string>

namespace nebis::test {

/// Runs `body` before every write of the key `bad`.
class Trigger {
public:
    Trigger(const SqlServer& server, std::string table, const std::string& body)
        : postgres_(server.is_postgres()), table_(std::move(table)), session_(server.session()) {
        const std::string guarded = "IF NEW.trace_id = 'bad' THEN " + body + " END IF";
        if (postgres_) {
            session_->run("CREATE OR REPLACE FUNCTION does_" + table_ +
                          "() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN " + guarded + "; RETURN NEW; END $$");
        }
        for (const std::string when : {"INSERT", "UPDATE"})
            session_->run("CREATE TRIGGER " + name(when) + " BEFORE " + when + " ON " + table_ + " FOR EACH ROW " +
                          (postgres_ ? "EXECUTE FUNCTION does_" + table_ + "()" : guarded));
    }
    void drop() {
        for (const std::string when : {"INSERT", "UPDATE"})
            session_->run("DROP TRIGGER " + name(when) + (postgres_ ? " ON " + table_ : ""));
    }

private:
    std::string name(const std::string& when) const { return "refuses_" + when + "_" + table_; }

    bool postgres_;
    std::string table_;
    std::unique_ptr<SqlSession> session_;
};

}  // namespace nebis::test
