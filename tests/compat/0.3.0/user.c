// SPDX-License-Identifier: Apache-2.0
// A program for the records of release 0.3.0.
//
//   user write|verify CONFIG [a.b=c ...]
#include <nebis/host.h>
#include <nebis/nebis.h>
#include <stdio.h>
#include <string.h>

enum { patience_millis = 60000 };

static nebis_bytes text(const char* string) { return (nebis_bytes){string, strlen(string)}; }

static int broken(const char* what) {
    printf("broken: %s: %s\n", what, nebis_last_error());
    return 1;
}

static int call_without_blocking(nebis_operation* operation, const nebis_request* request, int write) {
    nebis_queue* queue;
    nebis_call* call;
    if (nebis_create_queue(&queue) != NEBIS_OK) return broken("create a queue");
    if (nebis_begin_async(operation, request, queue, NULL, &call) != NEBIS_OK) return broken("begin");
    if (nebis_wait_ready(queue, patience_millis) != call) return broken("wait for the claim");
    if (write) {
        const nebis_result result = {
            .size = sizeof result, .response = {.status = 201, .body = text("credited")}, .flags = NEBIS_HTTP_RULES};
        if (nebis_finish_async(call, &result) != NEBIS_OK) return broken("finish");
        if (nebis_wait_ready(queue, patience_millis) != call) return broken("wait for the answer");
    }
    const nebis_answer* answer = nebis_get_answer(call);
    if (!answer || answer->outcome != (write ? NEBIS_OUTCOME_FRESH : NEBIS_OUTCOME_REPLAYED) ||
        strcmp(answer->response.body.data, "credited") != 0)
        return broken("the answer");
    nebis_free_call(call);
    nebis_free_queue(queue);
    return 0;
}

int main(int argc, char** argv) {
    if (argc < 3) return 2;
    const nebis_options options = {.size = sizeof options,
                                   .file = argv[2],
                                   .sets = (const char* const*)argv + 3,
                                   .flags = NEBIS_IGNORE_ENVIRONMENT};
    const nebis_host_section* const no_hosts[] = {NULL};
    nebis_engine* engine;
    if (nebis_open_with_hosts(&options, no_hosts, &engine) != NEBIS_OK) return broken("open");
    const char* const settings[] = {"key-expression=#id", "request-forms=true", NULL};
    nebis_operation* operation;
    if (nebis_register(engine, "creditInC", settings, &operation) != NEBIS_OK) return broken("register");

    const nebis_request received = {.size = sizeof received,
                                    .method = text("POST"),
                                    .path = text("/credits/C-1"),
                                    .content_type = text("application/json"),
                                    .body = text("{\"cents\": 100}")};
    const nebis_header id = {text("id"), text("C-1")};
    const nebis_request request = {.size = sizeof request,
                                   .principal = text("user-1"),
                                   .body = text("{\"id\": \"C-1\", \"credit\": {\"cents\": 100}}"),
                                   .arguments = 1,
                                   .parameters = &id,
                                   .parameter_count = 1,
                                   .received = &received,
                                   .fields = &id,
                                   .field_count = 1};
    if (call_without_blocking(operation, &request, strcmp(argv[1], "write") == 0)) return 1;
    const nebis_record* record;
    if (nebis_inspect(operation, &request, &record) != NEBIS_OK || !record || record->status != NEBIS_RECORD_SUCCESS)
        return broken("inspect");
    nebis_free_record(record);
    nebis_close(engine);
    printf("checks=2 broken=0\n");
    return 0;
}
