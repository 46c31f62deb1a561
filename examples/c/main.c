// SPDX-License-Identifier: Apache-2.0
// Pays one order three times, and another twice from an event loop. Each card is charged once.
#include <nebis/nebis.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static nebis_bytes text(const char* string) { return (nebis_bytes){string, strlen(string)}; }

static void check(nebis_status status) {
    if (status == NEBIS_OK) return;
    fprintf(stderr, "%s\n", nebis_last_error());
    exit(1);
}

// [call]
static void pay(nebis_operation* operation, const char* order, const char* body) {
    const nebis_request request = {
        .size = sizeof request, .key = text(order), .content_type = text("application/json"), .body = text(body)};
    nebis_call* call;
    check(nebis_begin(operation, &request, &call));
    if (!nebis_get_answer(call)) {
        printf("charging the card\n");
        const nebis_result result = {.size = sizeof result, .response = {.body = text("receipt 1")}};
        check(nebis_finish(call, &result));
    }
    const nebis_answer* answer = nebis_get_answer(call);
    printf("%s\n", answer->problem.size > 0 ? answer->problem.data : answer->response.body.data);
    nebis_free_call(call);
}
// [/call]

static void pay_twice_without_blocking(nebis_operation* operation) {
    nebis_queue* queue;
    check(nebis_create_queue(&queue));
    const nebis_request request = {.size = sizeof request, .key = text("B-1")};
    nebis_call* call;
    int open_calls = 0;
    for (; open_calls < 2; ++open_calls) check(nebis_begin_async(operation, &request, queue, NULL, &call));

    struct pollfd ready = {.fd = nebis_queue_descriptor(queue), .events = POLLIN};
    while (open_calls > 0 && poll(&ready, 1, -1) > 0) {
        while ((call = nebis_next_ready(queue))) {
            if (nebis_get_answer(call)) {
                printf("%s\n", nebis_get_answer(call)->response.body.data);
                nebis_free_call(call);
                --open_calls;
            } else {
                printf("charging the card\n");
                const nebis_result result = {.size = sizeof result, .response = {.body = text("receipt 2")}};
                check(nebis_finish_async(call, &result));
            }
        }
    }
    nebis_free_queue(queue);
}

int main(void) {
    // [open]
    // Or .file = "nebis.yaml". The default store is SQLite.
    const nebis_options options = {.size = sizeof options, .text = "nebis: {idempotent: {record-expire-hours: 24}}"};
    nebis_engine* engine;
    check(nebis_open(&options, &engine));

    const char* const settings[] = {"own-key=order number", "duplicate-handler=wait", NULL};
    nebis_operation* operation;
    check(nebis_register(engine, "pay", settings, &operation));
    // [/open]

    pay(operation, "A-1", "{\"amount\": 100}");
    pay(operation, "A-1", "{\"amount\": 100}");
    pay(operation, "A-1", "{\"amount\": 999}");
    pay_twice_without_blocking(operation);
    nebis_close(engine);
    return 0;
}
