// SPDX-License-Identifier: Apache-2.0
#include "engines.hpp"
#include "harness.hpp"
#include "payload/response_format.hpp"
#include "table_floor.hpp"
#include "workload.hpp"

#include <mysql.h>

#include <string>
#include <vector>

namespace nebis::bench {
namespace {

constexpr const char* clock =
    "SET @us=TIMESTAMPDIFF(MICROSECOND,'1970-01-01',UTC_TIMESTAMP(6)),@ms=TIMESTAMPDIFF(MICROSECOND,'1970-01-01',"
    "UTC_TIMESTAMP(6)) DIV 1000;";

std::string hex(std::string_view bytes) {
    std::string digits(2 * bytes.size() + 1, '\0');
    digits.resize(mysql_hex_string(digits.data(), bytes.data(), bytes.size()));
    return "x'" + digits + "'";
}

class MariadbFloor final : public TableFloor {
public:
    MariadbFloor() : connection_(mysql_init(nullptr), mysql_close) {
        mariadb_table("floor_record")->create_schema(Clock::now() + std::chrono::seconds(30)).value();
        if (!mysql_real_connect(connection_.get(), "127.0.0.1", "app", "app-secret", "app", mariadb_server().port(),
                                nullptr, CLIENT_MULTI_STATEMENTS | CLIENT_FOUND_ROWS))
            fail();
        send("SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED;SET group_concat_max_len=1048576");
    }

    void insert(std::span<const std::string> keys) override {
        std::string locks, values;
        trace_ids_.clear();
        for (const auto& key : keys) {
            trace_ids_.push_back(hex("shop-7|createOrder|" + key));
            locks += " AND GET_LOCK('floor:" + key + "',0)=1";
            values += (values.empty() ? "(" : ",(") + trace_ids_.back() + ",'createOrder',0,@v," + owner_ + ",1," +
                      hash_ + ",@ms+10000,@ms+86400000,@ms,@ms,'bench-host-1-4242',x'')";
        }
        send("START TRANSACTION;" + (clock + ("SELECT TRUE" + locks)) +
             " INTO @free;SELECT IF(@free AND NOT EXISTS (SELECT 1 FROM floor_record WHERE trace_id IN (" + listed() +
             ")),GREATEST(@us,COALESCE((SELECT value+1 FROM idempotent_meta WHERE "
             "name='floor_record/version_floor'),0)),NULL) INTO @v;INSERT INTO floor_record (trace_id,biz_type,status,"
             "version,owner,attempts,request_hash,lease_expire_time,expire_time,create_time,update_time,instance,"
             "request_body) VALUES " +
             values + ";SELECT @v;" + commit(keys));
    }

    void update(std::span<const std::string> keys) override {
        std::string mine, responses, held;
        for (std::size_t i = 0; i < trace_ids_.size(); ++i) {
            const std::string when = " WHEN " + trace_ids_[i] + " THEN ", place = std::to_string(i);
            mine += when + "IF(version=" + version_ + " AND owner=" + owner_ + " AND status IN (0)," + place + ",NULL)";
            responses += when + response_;
            held += (i == 0 ? "" : ",") + ("IF(FIND_IN_SET(" + place) + ",@held)," + trace_ids_[i] + ",NULL)";
        }
        const std::size_t updated = send(
            "START TRANSACTION;SELECT GROUP_CONCAT(CASE trace_id" + mine +
            " END) INTO @held FROM floor_record WHERE trace_id IN (" + listed() + ") FOR UPDATE SKIP LOCKED;" + clock +
            "UPDATE floor_record SET expire_time=@ms+86400000,lease_expire_time=@ms,status=1,response_body=CASE "
            "trace_id" +
            responses + " END,update_time=@ms WHERE trace_id IN (" + held + ");" + commit(keys));
        if (updated != keys.size() + 1)
            give_up("floor: a row to finish isn't there");  // GROUP_CONCAT's row counts, too
    }

private:
    [[noreturn]] void fail() const { give_up("floor: " + std::string(mysql_error(connection_.get()))); }

    /// Under the locks that keep readers from what isn't on the disk yet.
    static std::string commit(std::span<const std::string> keys) {
        std::string sql = "DO 0";
        for (const auto& key : keys) sql += ",GET_LOCK('floor!" + key + "',1)";
        return sql + ";COMMIT;DO RELEASE_ALL_LOCKS()";
    }

    std::string listed() const {
        std::string all;
        for (const auto& trace_id : trace_ids_) all += (all.empty() ? "" : ",") + trace_id;
        return all;
    }

    /// How many rows the statements have touched; what they select becomes `version_`.
    std::size_t send(const std::string& sql) {
        MYSQL* const link = connection_.get();
        std::size_t touched = 0;
        int more = mysql_real_query(link, sql.data(), sql.size());
        for (; more == 0; more = mysql_next_result(link)) {
            MYSQL_RES* const rows = mysql_store_result(link);
            if (rows) version_ = mysql_fetch_row(rows)[0];
            if (!rows) touched += mysql_affected_rows(link);
            mysql_free_result(rows);
        }
        if (more > 0) fail();
        return touched;
    }

    const std::unique_ptr<MYSQL, void (*)(MYSQL*)> connection_;
    const std::string owner_ = hex(std::string(16, 'o')), hash_ = hex(std::string(33, 'h')),
                      response_ = hex(payload::encode_response(order_answer()));
    std::vector<std::string> trace_ids_;  ///< of the rows inserted last
    std::string version_;                 ///< of all of them
};

}  // namespace

std::unique_ptr<TableFloor> mariadb_floor() { return std::make_unique<MariadbFloor>(); }

}  // namespace nebis::bench
