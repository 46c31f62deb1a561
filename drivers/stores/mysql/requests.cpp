// SPDX-License-Identifier: Apache-2.0
#include "requests.hpp"

#include "base/digest.hpp"
#include "commit_locks.hpp"
#include "held_rows.hpp"
#include "payload/response_format.hpp"

#include <algorithm>
#include <vector>

namespace nebis::mysql {

using protocol::RowHead;
using std::chrono::milliseconds;

namespace {

constexpr std::size_t name_digits = 48;

}  // namespace

void write_statuses(Script& script, const FinishRequest& one) {
    std::vector<RecordStatus> from;
    if (one.from_processing) from.push_back(RecordStatus::processing);
    if (one.from_unknown) from.push_back(RecordStatus::unknown);
    if (one.from_marked) from.push_back(RecordStatus::marked);
    if (from.empty()) {
        script.sql(" AND FALSE");
        return;
    }
    // "+0" keeps the optimizer from estimating the cost of each index that begins with the status.
    script.sql(" AND status+0 IN (");
    listed(script, from, [&](RecordStatus status) { script.number(static_cast<int>(status)); });
    script.sql(")");
}

void write_clock(Script& script) {
    // An assignment cannot see an earlier one in the same SET, but both read the clock as of the statement's start.
    script.open("SET @us=").sql(server_micros).sql(",@ms=").sql(server_micros).sql(" DIV 1000").close();
}

void write_key_lock(Script& script, const std::string& table, std::string_view trace_id, milliseconds wait) {
    const auto digest = base::sha256(table + "/" + std::string(trace_id));
    script.sql("GET_LOCK('nebis:").sql(base::to_hex(digest).substr(0, name_digits)).sql("',");
    // MySQL would round a fraction of a second, possibly up and past the caller's deadline.
    const auto whole = std::chrono::floor<std::chrono::seconds>(wait);
    script.number(whole.count());
    if (wait > whole) script.sql("/*M!+").seconds(wait - whole).sql("*/");
    script.sql(")=1");
}

void write_new_version(Script& script, const std::string& table, std::string_view micros) {
    script.sql("GREATEST(").sql(micros).sql(",COALESCE((SELECT value+1 FROM idempotent_meta WHERE name='").sql(table);
    script.sql("/version_floor'),0))");
}

void write_values(Script& script, const BeginRequest& one) {
    script.bytes(one.trace_id).sql(",").text(one.operation).sql(",").number(static_cast<int>(one.status));
    script.sql(",@v,").bytes(bytes_of(one.owner)).sql(",1,").bytes(stored(one.request_hash)).sql(",");
    const bool leased = one.status != RecordStatus::marked;
    if (leased)
        script.sql("@ms+").number(one.lease_millis);
    else
        script.sql("0");
    script.sql(",@ms+").number(leased ? std::max(one.retention_millis, one.lease_millis) : one.retention_millis);
    script.sql(",@ms,@ms,").text(one.instance).sql(",").bytes(one.request_snapshot);
}

void open_look(Script& script, std::span<const BeginRequest> in, std::span<const std::size_t> which) {
    script.open("SELECT ").sql(durable_columns().substr(0, durable_columns().find(",request_body")));
    for (const std::string_view body : {"request_body", "response_body"}) {
        script.sql(",IF(request_hash IN (");
        listed(script, which, [&](std::size_t i) { script.bytes(stored(in[i].request_hash)); });
        script.sql("),").sql(body).sql(",NULL)");
    }
    script.sql(" FROM ");
}

void write_taken(Script& script, const std::string& quoted, const BeginRequest& request, const RowHead& found,
                 const RowHead& row) {
    script.open("UPDATE ").sql(quoted).sql(" SET biz_type=").text(request.operation);
    script.sql(",status=").number(static_cast<int>(row.status));
    script.sql(",version=").number(static_cast<std::int64_t>(row.version)).sql(",owner=").bytes(bytes_of(row.owner));
    script.sql(",attempts=").number(row.attempts).sql(",request_hash=").bytes(stored(row.request_hash));
    script.sql(",lease_expire_time=").number(row.lease_expire_time).sql(",expire_time=").number(row.expire_time);
    if (row.attempts == 1) script.sql(",create_time=").number(row.update_time);
    script.sql(",update_time=").number(row.update_time).sql(",instance=").text(request.instance);
    script.sql(",request_body=").bytes(request.request_snapshot).sql(",outcome_ref='',response_body=NULL");
    script.sql(" WHERE trace_id=").bytes(request.trace_id);
    script.sql(" AND version=").number(static_cast<std::int64_t>(found.version));
    script.sql(" AND owner=").bytes(bytes_of(found.owner)).close();
}

void write_finished(Script& script, std::span<const FinishRequest> in) {
    using One = const FinishRequest&;
    const auto goes_on = [](One one) { return one.status == RecordStatus::processing; };
    write_shared(script.sql(" SET expire_time="), in, [&](Script& to, One one) {
        if (goes_on(one))
            to.sql("GREATEST(@ms+").number(one.retention_millis).sql(",lease_expire_time)");
        else
            to.sql("@ms+").number(one.retention_millis);
    });
    write_shared(script.sql(",lease_expire_time="), in,
                 [&](Script& to, One one) { to.sql(goes_on(one) ? "lease_expire_time" : "@ms"); });
    write_shared(script.sql(",status="), in, [](Script& to, One one) { to.number(static_cast<int>(one.status)); });
    write_by_key(script.sql(",response_body="), in, [](Script& to, One one) {
        one.response ? to.bytes(payload::encode_response(*one.response)) : to.sql("NULL");
    });
    write_shared(script.sql(",update_time=@ms,owner="), in,
                 [](Script& to, One one) { one.new_owner ? to.bytes(bytes_of(*one.new_owner)) : to.sql("owner"); });
    write_shared(script.sql(",outcome_ref="), in, [](Script& to, One one) {
        one.outcome_ref.empty() ? to.sql("outcome_ref") : to.text(one.outcome_ref);
    });
}

void write_attempt(Script& script, std::uint64_t version, const Owner& owner) {
    script.sql("version=").number(static_cast<std::int64_t>(version));
    script.sql(" AND owner=").bytes(bytes_of(owner));
}

void write_mine(Script& script, std::string_view trace_id, std::uint64_t version, const Owner& owner) {
    write_attempt(script.sql(" WHERE trace_id=").bytes(trace_id).sql(" AND "), version, owner);
}

std::size_t write_finish(Script& script, std::string_view quoted, const FinishRequest& one) {
    write_finished(script.open("UPDATE ").sql(quoted), {&one, 1});
    write_mine(script, one.trace_id, one.version, one.owner);
    write_statuses(script, one);
    return script.close();
}

}  // namespace nebis::mysql
