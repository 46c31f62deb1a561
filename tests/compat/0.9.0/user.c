// SPDX-License-Identifier: Apache-2.0
// A program as it was written against the C API of Nebis 0.9.0, and the binary layout that it was compiled with.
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

_Static_assert(NEBIS_OWN_ROWS == 1 && NEBIS_ROWS_REPAIRED == 8 && NEBIS_REQUEST_BEFORE_EFFECT == 4, "enums");

// This program does not call these new functions, but the library must still export them.
typedef void (*function)(void);
const function other_functions[] = {(function)nebis_provider_key, (function)nebis_repeat_transaction,
                                    (function)nebis_dashboard_link, (function)nebis_check_renamed};

static int checks;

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

static nebis_operation* declare(nebis_engine* engine, const char* name, const char* setting) {
    const char* const settings[] = {"own-key=true", setting, NULL};
    nebis_operation* operation;
    expect(nebis_register(engine, name, settings, &operation) == NEBIS_OK, "register");
    return operation;
}

// `answer` is the expected problem or body. If it is null, the request must run, and ends with this certainty.
static void send(nebis_operation* operation, const nebis_request* request, nebis_certainty certainty,
                 const char* answer) {
    nebis_call* call;
    expect(nebis_begin(operation, request, &call) == NEBIS_OK, "begin");
    const nebis_answer* stored = nebis_get_answer(call);
    const nebis_result result = {
        .size = sizeof result, .certainty = certainty, .response = {.status = 200, .body = text("done")}};
    if (answer)
        expect(stored && equals(stored->problem.size > 0 ? stored->problem : stored->response.body, answer), answer);
    else
        expect(!stored && nebis_finish(call, &result) == NEBIS_OK, "a first request runs");
    nebis_free_call(call);
}

// A request without a sender or a principal is bound to its credential.
static void call_directly(nebis_engine* engine, int write) {
    nebis_operation* quote = declare(engine, "quoteInC", NULL);
    nebis_header token = {text("Authorization"), text("Bearer one")};
    const nebis_request request = {.size = sizeof request, .key = text("Q-1"), .headers = &token, .header_count = 1};
    send(quote, &request, NEBIS_DONE, write ? NULL : "done");
    token.value = text("Bearer two");
    send(quote, &request, NEBIS_DONE, "other-credential");
}

// A request that fails after an effect outside its steps is not continued.
static void leave_steps(nebis_engine* engine, int write) {
    nebis_operation* checkout = declare(engine, "mailInC", "steps=ship");
    const char* const step_settings[] = {"step-of=mailInC", NULL};
    nebis_operation* ship;
    expect(nebis_register(engine, "mailInC.ship", step_settings, &ship) == NEBIS_OK, "register a step");
    const nebis_request request = {.size = sizeof request, .key = text("C-1"), .principal = text("user-1")};
    if (write) {
        nebis_call* call;
        expect(nebis_begin(checkout, &request, &call) == NEBIS_OK, "begin");
        const nebis_request step = {.size = sizeof step, .parent = call};
        send(ship, &step, NEBIS_DONE, NULL);
        expect(nebis_report_step(call, 0, NEBIS_REQUEST_BEFORE_EFFECT) == NEBIS_OK, "report an effect");
        const nebis_result failure = {.size = sizeof failure, .certainty = NEBIS_UNKNOWN};
        expect(nebis_finish(call, &failure) == NEBIS_OK, "finish");
        nebis_free_call(call);
    }
    send(checkout, &request, NEBIS_DONE, "outcome-unknown");
}

// Reads the recorded notes before the registration writes them again.
static void read_notes(nebis_engine* engine) {
    char* found;
    const nebis_bytes filter = text("{\"text\":\"T-1\"}");
    expect(nebis_call_admin_api(engine, "records/search", filter, "compat", NULL, &found) == NEBIS_OK, "search");
    expect(strstr(found, "\"rows_missing\":true") != NULL, "a success needs the rows to be confirmed");
    expect(strstr(found, "\"has_status\":false") != NULL, "a success needs no status");
    expect(strstr(found, "Transfer {number: String}") != NULL, "an operator sees the shape of a value");
    nebis_free(found);
    expect(nebis_list_sources(engine, &found) == NEBIS_OK && strstr(found, "Bank.transfer"), "the code is known");
    nebis_free(found);
}

static void hold_transfer(nebis_engine* engine, int write) {
    nebis_operation* transfer = declare(engine, "transferInC", NULL);
    expect(nebis_declare_traits(transfer, NEBIS_OWN_ROWS) == NEBIS_OK, "declare the rows");
    expect(nebis_declare_values(transfer, NEBIS_JSON_VALUE, NULL, NULL) == NEBIS_OK, "declare the values");
    expect(nebis_describe_values(transfer, "Transfer {number: String}", 0) == NEBIS_OK, "describe the values");
    const char* const sources[] = {"transferInC\tBank.transfer", NULL};
    expect(nebis_note_sources(engine, sources) == NEBIS_OK, "note the code");
    const nebis_request request = {.size = sizeof request, .key = text("T-1"), .principal = text("user-1")};
    send(transfer, &request, NEBIS_UNKNOWN, write ? NULL : "outcome-unknown");
    int held = 0;
    expect(nebis_is_held(transfer, &request, &held) == NEBIS_OK && held, "the key is held");
}

int main(int argc, char** argv) {
    if (argc < 3) return 2;
    const int write = strcmp(argv[1], "write") == 0;
    const nebis_options options = {.size = sizeof options,
                                   .file = argv[2],
                                   .sets = (const char* const*)argv + 3,
                                   .flags = NEBIS_IGNORE_ENVIRONMENT};
    nebis_engine* engine;
    expect(nebis_open(&options, &engine) == NEBIS_OK, "open");
    if (!write) read_notes(engine);
    hold_transfer(engine, write);
    call_directly(engine, write);
    leave_steps(engine, write);
    nebis_close(engine);
    printf("checks=%d broken=0\n", checks);
    return 0;
}
