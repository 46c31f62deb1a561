// SPDX-License-Identifier: Apache-2.0
// A program as it was written against the C API of Nebis 0.8.0, and the binary layout that it was compiled with.
//
//   user write|verify CONFIG [a.b=c ...]
#include <nebis/host.h>
#include <nebis/host_redis.h>
#include <nebis/nebis.h>
#include <nebis/operators.h>
#include <nebis/plugin.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

_Static_assert(NEBIS_RECEIVED_IS_NEW == 16 && NEBIS_NO_VALUE == 1 && NEBIS_JSON_VALUE == 2, "enums");

// This program does not call these new functions, but the library must still export them.
typedef void (*function)(void);
const function other_functions[] = {(function)nebis_sql_running, (function)nebis_open_dashboard,
                                    (function)nebis_serve_dashboard, (function)nebis_free_dashboard_response};

static int checks, runs;

static void expect(int holds, const char* what) {
    ++checks;
    if (holds) return;
    fprintf(stderr, "broken: %s: %s\n", what, nebis_last_error());
    _Exit(1);
}

static nebis_bytes text(const char* string) { return (nebis_bytes){string, strlen(string)}; }

static int equals(nebis_bytes bytes, const char* string) {
    return bytes.size == strlen(string) && memcmp(bytes.data, string, bytes.size) == 0;
}

// Handles a call within the process, which has a tenant of its own beside that of the request that makes it. Its
// arguments are hashed in the form that was received.
static nebis_call* serve(nebis_operation* operation, const char* tenant, const char* credential, const char* received) {
    const nebis_header headers[] = {{text("tenant-id"), text(tenant)},
                                    {text("x-token"), text(credential)},
                                    {text(":inherited:"), text("")},
                                    {text(":inherited:tenant-id"), text("outer")}};
    const nebis_sender sender = {.size = sizeof sender,
                                 .headers = headers,
                                 .header_count = 4,
                                 .flags = NEBIS_SPRING_RECORDS | NEBIS_SPRING_ACCOUNT_KEYS | NEBIS_SERVICE_CALL};
    const nebis_request form = {.size = sizeof form, .content_type = text("application/json"), .body = text(received)};
    const nebis_request request = {.size = sizeof request,
                                   .key = text("order"),
                                   .body = text("{\"note\":\"bytes\"}"),
                                   .arguments = 1,
                                   .received = &form,
                                   .flags = NEBIS_RECEIVED_IS_NEW,
                                   .sender = &sender};
    nebis_call* call;
    expect(nebis_begin(operation, &request, &call) == NEBIS_OK, "begin");
    if (nebis_get_answer(call)) return call;
    ++runs;
    expect(nebis_get_attempt(call)->request_id.size > 0, "an attempt has a request id");
    const nebis_result reply = {.size = sizeof reply, .response = {.status = 200, .body = text(tenant)}};
    expect(nebis_finish(call, &reply) == NEBIS_OK, "finish");
    return call;
}

static void serve_calls(nebis_operation* operation, int write) {
    const char* const note = write ? "{\"a\":1,\"b\":2}" : "{\"b\":2,\"a\":1}";
    const char* const tenants[] = {"north", "south"};
    for (size_t i = 0; i < 2; ++i) {
        nebis_call* call = serve(operation, tenants[i], "one", note);
        expect(write || equals(nebis_get_answer(call)->response.body, tenants[i]), "each tenant gets its own reply");
        nebis_free_call(call);
    }
    nebis_call* other = serve(operation, "north", "two", note);
    expect(equals(nebis_get_answer(other)->problem, "other-credential"), "another token is refused");
    nebis_free_call(other);
    expect(runs == (write ? 2 : 0), "each call runs once");
}

int main(int argc, char** argv) {
    if (argc < 3) return 2;
    const nebis_options options = {.size = sizeof options,
                                   .file = argv[2],
                                   .sets = (const char* const*)argv + 3,
                                   .flags = NEBIS_IGNORE_ENVIRONMENT};
    nebis_engine* engine;
    expect(nebis_open(&options, &engine) == NEBIS_OK, "open");
    expect(nebis_names_caller(text("x-token")) && !nebis_names_caller(text("accept")), "a token names a caller");
    const char* const settings[] = {"own-key=true", NULL};
    nebis_operation* operation;
    expect(nebis_register(engine, "storeInC", settings, &operation) == NEBIS_OK, "register");
    expect(nebis_declare_values(operation, NEBIS_NO_VALUE, NULL, NULL) == NEBIS_OK, "declare the values");
    serve_calls(operation, strcmp(argv[1], "write") == 0);
    char* listed;
    const nebis_bytes filter = text("{\"operation\":\"storeInC\",\"limit\":1000}");
    expect(nebis_call_admin_api(engine, "records/list", filter, "compat", NULL, &listed) == NEBIS_OK, "list");
    expect(strstr(listed, "storeInC") != NULL, "the admin API lists the records");
    nebis_free(listed);
    nebis_close(engine);
    printf("checks=%d broken=0\n", checks);
    return 0;
}
