// SPDX-License-Identifier: Apache-2.0
// The C functions for rules that bindings would otherwise repeat. They need no engine.
#include "base/rules/repeat_rules.hpp"
#include "errors.hpp"
#include "grpc_codes.hpp"
#include "headers.hpp"
#include "identify/senders/field_roles.hpp"
#include "inputs.hpp"
#include "outputs.hpp"
#include "problems.hpp"
#include "sql/server_errors.hpp"

#include <algorithm>
#include <initializer_list>
#include <memory>

namespace nebis::c {
namespace {

/// The program gets a pointer to the base.
struct OwnedProblem : nebis_response {
    Response response;
    ResponseView view;
};

}  // namespace
}  // namespace nebis::c

nebis_status nebis_http_problem(const char* type, nebis_bytes detail, int64_t retry_after_millis,
                                const nebis_response** response) {
    if (!type || !response) return nebis::c::misuse("nebis_http_problem: an argument is null");
    *response = nullptr;
    if (nebis::http::problem_type(type).word != type)
        return nebis::c::misuse("nebis_http_problem: `type` must be a word of docs/reference/problems.md");
    return nebis::c::guarded([&] {
        auto made = std::make_unique<nebis::c::OwnedProblem>();
        const std::int64_t seconds = retry_after_millis <= 0 ? 0 : (retry_after_millis - 1) / 1000 + 1;
        made->response = nebis::http::problem_response(
            {.word = type, .detail = std::string(nebis::c::view(detail)), .retry_after = seconds}, {});
        made->view.show(made->response);
        static_cast<nebis_response&>(*made) = made->view.shown;
        *response = made.release();
        return NEBIS_OK;
    });
}

void nebis_free_problem(const nebis_response* response) { delete static_cast<const nebis::c::OwnedProblem*>(response); }

nebis_certainty nebis_http_certainty(const nebis_response* response) {
    if (!response) return NEBIS_UNKNOWN;
    nebis_certainty certainty = NEBIS_UNKNOWN;
    nebis::c::guarded([&] {
        const nebis::http::Reply reply{
            response->status, {}, nebis::c::headers_of(response->headers, response->header_count)};
        const nebis::Certainty found = nebis::http::certainty_of(reply);
        if (found == nebis::Certainty::done) certainty = NEBIS_DONE;
        if (found == nebis::Certainty::not_executed) certainty = NEBIS_NOT_EXECUTED;
        return NEBIS_OK;
    });
    return certainty;
}

int nebis_http_may_replay(nebis_bytes header_name) {
    return static_cast<int>(nebis::http::may_replay_header(nebis::c::view(header_name)));
}

int nebis_names_caller(nebis_bytes header_name) {
    using nebis::identify::FieldRole;
    FieldRole role = FieldRole::credential;
    nebis::c::guarded([&] {
        role = nebis::identify::role_of(nebis::c::view(header_name));
        return NEBIS_OK;
    });
    return static_cast<int>(role == FieldRole::account || role == FieldRole::credential);
}

int nebis_grpc_code(nebis_bytes problem, int http_status, int handler_ran) {
    return static_cast<int>(nebis::remote::grpc_code_of(nebis::c::view(problem), http_status, handler_ran != 0));
}

unsigned nebis_sql_error_traits(nebis_bytes sqlstate, int mysql_number) {
    namespace trait = nebis::driver::sql_trait;
    static_assert(trait::refusal == NEBIS_SQL_REFUSAL && trait::transient == NEBIS_SQL_TRANSIENT &&
                  trait::session_fault == NEBIS_SQL_SESSION_FAULT && trait::conflict == NEBIS_SQL_CONFLICT);
    return nebis::driver::sql_error_traits(nebis::c::view(sqlstate), mysql_number);
}

int nebis_is_late_repeat(int64_t millis_after_response) {
    return static_cast<int>(nebis::base::is_late_repeat(millis_after_response));
}

int nebis_may_be_undone(uint64_t first_series, uint64_t series, int64_t millis_after_response) {
    return static_cast<int>(nebis::base::may_be_undone(first_series, series, millis_after_response));
}

nebis_redelivery nebis_redelivery_for(nebis_bytes problem) {
    const auto is_one_of = [&](std::initializer_list<std::string_view> types) {
        return std::ranges::find(types, nebis::c::view(problem)) != types.end();
    };
    if (is_one_of({"in-progress", "fenced-off", "unavailable", "overloaded", "too-many-new-keys"}))
        return NEBIS_REDELIVERY_WAIT;
    if (is_one_of({"outcome-unknown", "handler-failed", "unfinished", "stopped", "corrupt", "misconfigured"}))
        return NEBIS_REDELIVERY_HOLD;
    return NEBIS_REDELIVERY_FAIL;
}
