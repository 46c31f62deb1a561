// SPDX-License-Identifier: Apache-2.0
// A program as it was written against the C API of Nebis 0.7.0, and the binary layout that it was compiled with.
//
//   user write|verify CONFIG [a.b=c ...]
#include <nebis/host.h>
#include <nebis/host_redis.h>
#include <nebis/nebis.h>
#include <nebis/plugin.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

_Static_assert(NEBIS_DEFAULTS_0_7 == 7 && NEBIS_EMPTY_SESSION == 8 && NEBIS_SERVICE_CALL == 16, "enums");
_Static_assert(NEBIS_NO_MARK == 0 && NEBIS_WRITE_MARK == 1 && NEBIS_COMPLETION_MARK == 2, "marks");

// This program does not call these new functions, but the library must still export them.
typedef void (*function)(void);
const function other_functions[] = {(function)nebis_completion_statement, (function)nebis_read_mark};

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

// Handles a remote procedure call from one instance of a service. The reply is the tenant's name, except that the key
// "committed" only reports that its work has committed.
static nebis_call* serve(nebis_operation* operation, const char* key, const char* tenant, const char* credential,
                         const char* instance) {
    const nebis_header headers[] = {{text("authorization"), text(credential)}, {text("x-instance"), text(instance)}};
    const nebis_sender sender = {
        .size = sizeof sender, .headers = headers, .header_count = 2, .flags = NEBIS_SERVICE_CALL};
    const nebis_request request = {.size = sizeof request, .key = text(key), .tenant = text(tenant), .sender = &sender};
    nebis_call* call;
    expect(nebis_begin(operation, &request, &call) == NEBIS_OK, "begin");
    if (nebis_get_answer(call)) return call;
    ++runs;
    const nebis_result reply = {.size = sizeof reply, .response = {.status = 200, .body = text(tenant)}};
    const nebis_result committed = {.size = sizeof committed, .not_stored = 1};
    expect(nebis_finish(call, strcmp(key, "committed") == 0 ? &committed : &reply) == NEBIS_OK, "finish");
    return call;
}

static void serve_calls(nebis_operation* reserve, int write) {
    const char* const instance = write ? "first" : "second";
    const char* const tenants[] = {"north", "south"};
    for (size_t i = 0; i < 2; ++i) {
        nebis_call* call = serve(reserve, "order", tenants[i], "Bearer one", instance);
        expect(write || equals(nebis_get_answer(call)->response.body, tenants[i]), "each tenant gets its own reply");
        nebis_free_call(call);
    }
    nebis_call* other = serve(reserve, "order", "north", "Bearer two", instance);
    expect(equals(nebis_get_answer(other)->problem, "other-credential"), "another credential is refused");
    nebis_free_call(other);

    nebis_call* committed = serve(reserve, "committed", "north", "Bearer one", instance);
    const nebis_answer* answer = nebis_get_answer(committed);
    expect(write || (answer->not_stored && answer->response.status == 0), "a repeat learns only of the commit");
    nebis_free_call(committed);
    expect(runs == (write ? 3 : 0), "each call runs once");
}

int main(int argc, char** argv) {
    if (argc < 3) return 2;
    const nebis_options options = {.size = sizeof options,
                                   .file = argv[2],
                                   .sets = (const char* const*)argv + 3,
                                   .flags = NEBIS_IGNORE_ENVIRONMENT};
    nebis_engine* engine;
    expect(nebis_open(&options, &engine) == NEBIS_OK, "open");
    expect(nebis_parse_defaults(text("v0.7.0")) == NEBIS_DEFAULTS_0_7, "parse the defaults");
    expect(!nebis_is_late_repeat(5000) && nebis_is_late_repeat(5001), "a double click comes within five seconds");
    expect(!nebis_may_be_undone(1, 1, 2000) && nebis_may_be_undone(1, 2, 0), "only another series undoes a request");
    expect(nebis_grpc_code(text("in-progress"), 0, 0) == 10, "a running request gives gRPC's ABORTED");
    const char* const settings[] = {"own-key=true", "defaults=0.7", NULL};
    nebis_operation* reserve;
    expect(nebis_register(engine, "reserveInC", settings, &reserve) == NEBIS_OK, "register");
    serve_calls(reserve, strcmp(argv[1], "write") == 0);
    nebis_close(engine);
    printf("checks=%d broken=0\n", checks);
    return 0;
}
