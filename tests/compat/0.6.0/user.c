// SPDX-License-Identifier: Apache-2.0
// A program as it was written against the C API of Nebis 0.6.0, and the binary layout that it was compiled with.
//
//   user write|verify CONFIG [a.b=c ...]
#include <nebis/host.h>
#include <nebis/host_redis.h>
#include <nebis/nebis.h>
#include <nebis/plugin.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// The last member of each struct that has grown: nothing may be inserted before it.
#if UINTPTR_MAX == UINT64_MAX
_Static_assert(offsetof(nebis_request, previous_key) == 328, "request");
#endif
_Static_assert(NEBIS_DEFAULTS_0_6 == 6 && NEBIS_MARKS_WRITES == 8, "enums");
_Static_assert(NEBIS_IGNORE_RETRYABLE_LIST == 2 && NEBIS_IGNORE_CLASSIFIER_RETRY == 4, "flags of a result");

// This program does not call these new functions, but the library must still export them.
typedef void (*function)(void);
const function other_functions[] = {(function)nebis_argument_noise, (function)nebis_has_step_effects,
                                    (function)nebis_pause_abandoned, (function)nebis_mark_statement,
                                    (function)nebis_replay_prepared};

static int checks;

static void expect(int holds, const char* what) {
    ++checks;
    if (holds) return;
    fprintf(stderr, "broken: %s: %s\n", what, nebis_last_error());
    _Exit(1);
}

static nebis_bytes text(const char* string) { return (nebis_bytes){string, strlen(string)}; }

static nebis_call* begin(nebis_operation* operation, const char* key, const char* previous_key, uint64_t flags) {
    const nebis_request request = {.size = sizeof request,
                                   .key = text(key),
                                   .principal = text("user-1"),
                                   .flags = flags,
                                   .previous_key = text(previous_key)};
    nebis_call* call;
    expect(nebis_begin(operation, &request, &call) == NEBIS_OK, "begin");
    return call;
}

// Returns the outcome of a call whose handler answers "done".
static nebis_outcome outcome_of(nebis_operation* operation, const char* key, const char* previous_key) {
    nebis_call* call = begin(operation, key, previous_key, NEBIS_MARKS_WRITES);
    const nebis_result result = {.size = sizeof result, .response = {.status = 201, .body = text("done")}};
    if (!nebis_get_answer(call))
        expect(nebis_mark_write(call) == NEBIS_OK && nebis_finish(call, &result) == NEBIS_OK, "finish");
    const nebis_outcome outcome = nebis_get_answer(call)->outcome;
    nebis_free_call(call);
    return outcome;
}

static void crash(nebis_call* call) { expect(nebis_simulate_crash(call) == NEBIS_OK, "crash"); }

static void write_records(nebis_operation* book) {
    expect(outcome_of(book, "finished", "") == NEBIS_OUTCOME_FRESH, "a first request runs");
    expect(outcome_of(book, "renamed", "reserved") == NEBIS_OUTCOME_FRESH, "a request with two keys runs");
    crash(begin(book, "unmarked", "", NEBIS_MARKS_WRITES));
    crash(begin(book, "no-promise", "", 0));
    nebis_call* marked = begin(book, "marked", "", NEBIS_MARKS_WRITES);
    expect(nebis_mark_write(marked) == NEBIS_OK, "mark");
    crash(marked);
}

static void verify_records(nebis_operation* book, int store_has_marks) {
    // After a simulated crash, a new engine does not wait for the owners of expired leases.
    crash(begin(book, "other", "", 0));
    expect(outcome_of(book, "finished", "") == NEBIS_OUTCOME_REPLAYED, "a marked success is replayed");
    expect(outcome_of(book, "new", "finished") == NEBIS_OUTCOME_REPLAYED, "a previous key answers");
    expect(outcome_of(book, "renamed", "reserved") == NEBIS_OUTCOME_REPLAYED, "a request with two keys is replayed");
    expect(outcome_of(book, "marked", "") == NEBIS_OUTCOME_UNKNOWN, "a crash after a mark holds the key");
    expect(outcome_of(book, "no-promise", "") == NEBIS_OUTCOME_UNKNOWN, "a crash without the flag holds the key");
    expect(outcome_of(book, "unmarked", "") == (store_has_marks ? NEBIS_OUTCOME_FRESH : NEBIS_OUTCOME_UNKNOWN),
           "a crash before the mark frees the key, except on SQLite");
}

int main(int argc, char** argv) {
    if (argc < 3) return 2;
    const nebis_options options = {.size = sizeof options,
                                   .file = argv[2],
                                   .sets = (const char* const*)argv + 3,
                                   .flags = NEBIS_IGNORE_ENVIRONMENT};
    nebis_engine* engine;
    expect(nebis_open(&options, &engine) == NEBIS_OK, "open");
    expect(nebis_parse_defaults(text("v0.6.0")) == NEBIS_DEFAULTS_0_6, "parse the defaults");
    const char* const settings[] = {"own-key=true", "defaults=0.6", NULL};
    nebis_operation* book;
    expect(nebis_register(engine, "bookInC", settings, &book) == NEBIS_OK, "register");
    char* server;
    expect(nebis_store_location(engine, NULL, &server) == NEBIS_OK, "locate the store");
    if (strcmp(argv[1], "write") == 0)
        write_records(book);
    else
        verify_records(book, server[0] != '\0');
    printf("checks=%d broken=0\n", checks);
    // Freeing the crashed calls would change their records.
    _Exit(fflush(stdout) == 0 ? 0 : 1);
}
