// SPDX-License-Identifier: Apache-2.0
// A program as it was written against the C API of Nebis 0.5.0, and the binary layout that it was compiled with.
//
//   user write|verify CONFIG [a.b=c ...]
#include <nebis/host.h>
#include <nebis/host_redis.h>
#include <nebis/nebis.h>
#include <nebis/plugin.h>
#include <stdio.h>
#include <string.h>

// The last member of each struct that is new or has grown: nothing may be inserted before it.
#if UINTPTR_MAX == UINT64_MAX
_Static_assert(offsetof(nebis_request, saved_arguments) == 312, "request");
_Static_assert(offsetof(nebis_abandoned, can_resume) == 32, "abandoned");
#endif
_Static_assert(NEBIS_DEFAULTS_0_5 == 5 && NEBIS_STEP_NEEDS_NO_VALUE == 3, "enums");

static nebis_bytes text(const char* string) { return (nebis_bytes){string, strlen(string)}; }

static int broken(const char* what) {
    printf("broken: %s: %s\n", what, nebis_last_error());
    return 1;
}

// Returns the outcome of a call whose handler answers "done", or -1.
static int outcome_of(nebis_operation* operation, const nebis_request* request) {
    nebis_call* call;
    if (nebis_begin(operation, request, &call) != NEBIS_OK) return -1;
    const nebis_result result = {.size = sizeof result, .response = {.status = 201, .body = text("done")}};
    if (!nebis_get_answer(call) && nebis_finish(call, &result) != NEBIS_OK) return -1;
    const int outcome = (int)nebis_get_answer(call)->outcome;
    nebis_free_call(call);
    return outcome;
}

static int send_from(nebis_operation* operation, const char* workspace) {
    const nebis_header header = {text("X-Workspace-Id"), text(workspace)};
    const nebis_sender sender = {.size = sizeof sender, .headers = &header, .header_count = 1};
    const nebis_request request = {
        .size = sizeof request, .key = text("N-1"), .principal = text("user-1"), .sender = &sender};
    return outcome_of(operation, &request);
}

// The first attempt ends after its step. The second replays that step, and finishes.
static int check_out(nebis_engine* engine, int write) {
    const char* const request_settings[] = {"own-key=true", "steps=ship", "defaults=0.5", NULL};
    const char* const step_settings[] = {"step-of=checkoutInC", "step-kind=independent", NULL};
    nebis_operation *checkout, *ship;
    if (nebis_register(engine, "checkoutInC", request_settings, &checkout) != NEBIS_OK ||
        nebis_register(engine, "checkoutInC.ship", step_settings, &ship) != NEBIS_OK)
        return broken("register steps");
    const nebis_request request = {.size = sizeof request, .key = text("C-1"), .principal = text("user-1")};
    nebis_call* call;
    if (nebis_begin(checkout, &request, &call) != NEBIS_OK || nebis_get_answer(call)) return broken("begin");
    const nebis_request step = {
        .size = sizeof step, .parent = call, .item = text("parcel-1"), .step_arguments = text("north")};
    if (outcome_of(ship, &step) != (write ? NEBIS_OUTCOME_FRESH : NEBIS_OUTCOME_REPLAYED)) return broken("the step");
    const nebis_result result = {
        .size = sizeof result, .certainty = write ? NEBIS_NOT_EXECUTED : NEBIS_DONE, .response = {.status = 200}};
    if (nebis_finish(call, &result) != NEBIS_OK) return broken("finish");
    nebis_free_call(call);
    return 0;
}

int main(int argc, char** argv) {
    if (argc < 3) return 2;
    const int write = strcmp(argv[1], "write") == 0;
    const nebis_options options = {.size = sizeof options,
                                   .file = argv[2],
                                   .sets = (const char* const*)argv + 3,
                                   .flags = NEBIS_IGNORE_ENVIRONMENT};
    nebis_engine* engine;
    if (nebis_open(&options, &engine) != NEBIS_OK) return broken("open");
    if (nebis_parse_defaults(text("v0.5.0")) != NEBIS_DEFAULTS_0_5) return broken("parse the defaults");
    const char* const settings[] = {"own-key=true", "defaults=0.5", NULL};
    nebis_operation* notify;
    if (nebis_register(engine, "notifyInC", settings, &notify) != NEBIS_OK) return broken("register");
    if (send_from(notify, "north") != (write ? NEBIS_OUTCOME_FRESH : NEBIS_OUTCOME_REPLAYED)) return broken("a sender");
    if (send_from(notify, "south") != NEBIS_OUTCOME_REFUSED) return broken("another sender");
    if (check_out(engine, write)) return 1;
    nebis_close(engine);
    printf("checks=4 broken=0\n");
    return 0;
}
