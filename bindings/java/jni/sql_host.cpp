// SPDX-License-Identifier: Apache-2.0
// Passes the callbacks of `nebis_host_sql` to io.nebis.jni.SqlHost.

#include "hosts.hpp"

namespace nebis::jni {
namespace {

enum SqlFunction { sql_borrow, sql_run, sql_give_back, sql_resume };
/// Follows the results of a call.
enum SqlEnd { sql_done, sql_failed, sql_running };

/// `write` packs the arguments, and `read` unpacks the result, which a failure may follow.
template <class Write, class Read>
void call_sql_host(void* context, SqlFunction function, nebis_sql_reply* reply, const Write& write, const Read& read) {
    try {
        Writer out;
        write(out);
        auto in = static_cast<const Upcall*>(context)->call(function, out);
        if (!in) throw std::runtime_error("the call into Java failed");
        read(*in);
        const std::int64_t end = in->number();
        if (end == sql_running) nebis_sql_running(reply);
        if (end != sql_failed) return;
        const char* sqlstate = in->name();
        const auto vendor_code = static_cast<int>(in->number());
        const char* message = in->name();
        nebis_sql_fail(reply, sqlstate, vendor_code, message, static_cast<int>(in->number()));
    } catch (const std::exception& error) {
        nebis_sql_fail(reply, "08006", 0, error.what(), 1);
    }
}

void read_sql_result(Reader& in, nebis_sql_reply* reply) {
    std::vector<nebis_parameter> row;
    for (std::int64_t rows = in.number(); rows > 0; --rows) {
        row.resize(static_cast<std::size_t>(in.number()));
        for (nebis_parameter& value : row) {
            value.type = static_cast<nebis_parameter_type>(in.number());
            if (value.type == NEBIS_INTEGER) value.integer = in.number();
            if (value.type == NEBIS_TEXT || value.type == NEBIS_BYTES) value.bytes = in.bytes();
        }
        nebis_sql_add_row(reply, row.data(), row.size());
    }
    nebis_sql_done(reply, in.number());
}

void read_sql_results(Reader& in, nebis_sql_reply* reply) {
    for (std::int64_t left = in.number(); left > 0; --left) read_sql_result(in, reply);
}

void* borrow_sql(void* context, nebis_sql_purpose purpose, std::int64_t timeout_millis, nebis_sql_reply* reply) {
    std::int64_t id = 0;
    call_sql_host(
        context, sql_borrow, reply, [&](Writer& out) { out.number(purpose).number(timeout_millis); },
        [&](Reader& in) { id = in.number(); });
    return reinterpret_cast<void*>(id);
}

void run_sql(void* context, void* connection, const nebis_statement* const* statements, std::size_t count,
             std::int64_t timeout_millis, nebis_sql_reply* reply) {
    const auto write = [&](Writer& out) {
        out.number(reinterpret_cast<std::int64_t>(connection)).number(timeout_millis);
        out.number(nebis_sql_phase_of(reply)).number(static_cast<std::int64_t>(count));
        for (std::size_t i = 0; i < count; ++i) out.statement(*statements[i]);
    };
    call_sql_host(context, sql_run, reply, write, [&](Reader& in) { read_sql_results(in, reply); });
}

void resume_sql(void* context, void* connection, std::int64_t timeout_millis, nebis_sql_reply* reply) {
    const auto write = [&](Writer& out) {
        out.number(reinterpret_cast<std::int64_t>(connection)).number(timeout_millis);
    };
    call_sql_host(context, sql_resume, reply, write, [&](Reader& in) { read_sql_results(in, reply); });
}

void give_back_sql(void* context, void* connection, int discard) {
    const auto write = [&](Writer& out) { out.number(reinterpret_cast<std::int64_t>(connection)).number(discard); };
    call_sql_host(context, sql_give_back, nullptr, write, [](Reader&) {});
}

}  // namespace

const nebis_host_sql sql_functions{sizeof sql_functions, borrow_sql, run_sql, give_back_sql, nullptr};
const nebis_host_sql resuming_sql_functions{sizeof sql_functions, borrow_sql, run_sql, give_back_sql, resume_sql};

}  // namespace nebis::jni
