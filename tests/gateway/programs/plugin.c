// SPDX-License-Identifier: Apache-2.0
// A plug-in with every function, for plugins_test.py. Requests and files in the working directory steer it.
#include <nebis/plugin.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static nebis_bytes text(const char* data) { return (nebis_bytes){data, strlen(data)}; }

static void note(const char* file, const char* line) {
    FILE* out = fopen(file, "a");
    fprintf(out, "%s\n", line);
    fclose(out);
}

static void respond(nebis_host* host, int status, const char* type, const char* body) {
    const nebis_header header = {text("Content-Type"), text(type)};
    host->set_response(host, &(nebis_response){status, &header, 1, text(body)});
}

static nebis_status open_plugin(nebis_host* host, void** state) {
    *state = (void*)host->setting(host, "label").data;
    note("lifetime", "open");
    return NEBIS_OK;
}

static void close_plugin(void* state) {
    (void)state;
    note("lifetime", "close");
}

static nebis_status generate_key(void* state, nebis_host* host, const nebis_request* request) {
    (void)state;
    if (strcmp(request->query.data, "fail") == 0) return NEBIS_UNAVAILABLE;
    if (strcmp(request->query.data, "blank") == 0) return NEBIS_OK;
    const nebis_bytes key = request->query.size ? host->field(host, "/absent") : host->parameter(host, "id");
    host->set_key(host, key);
    return key.data ? NEBIS_OK : NEBIS_INVALID;
}

static nebis_status produce_response(void* state, nebis_host* host, const nebis_duplicate* duplicate) {
    char body[200];
    snprintf(body, sizeof body, "%s %s %d %s", (const char*)state, duplicate->operation.data, (int)duplicate->outcome,
             duplicate->request->path.data);
    respond(host, host->header(host, "Bad-Status").data ? 99 : 202,
            host->header(host, "Bad-Header").data ? "text/plain\r\nSet-Cookie: a=b" : "text/plain", body);
    return NEBIS_OK;
}

static nebis_certainty classify_exception(void* state, nebis_host* host, const nebis_failure* failure) {
    (void)state, (void)host;
    const int is_502 = strcmp(failure->type.data, "nebis::OutcomeUnknown") == 0 &&
                       strcmp(failure->message.data, "the upstream responded with the status 502") == 0;
    return is_502 ? NEBIS_NOT_EXECUTED : NEBIS_UNLISTED;
}

static nebis_certainty resolve_outcome(void* state, nebis_host* host, const nebis_question* question) {
    (void)state;
    const char* key = question->key.data;
    note("asked", key);
    while (access("hold", F_OK) == 0) usleep(1000);
    if (strcmp(key, "lost") == 0) return NEBIS_NOT_EXECUTED;
    if (strcmp(key, "no-response") == 0) return NEBIS_DONE;
    respond(host, strcmp(key, "refused") == 0 ? 402 : 201, "text/plain", question->request ? "duplicate" : "operator");
    if (strcmp(key, "refused") == 0) return NEBIS_REJECTED;
    return strcmp(key, "paid") == 0 ? NEBIS_DONE : NEBIS_UNKNOWN;
}

const nebis_plugin* nebis_plugin_entry(void) {
    static const nebis_plugin plugin = {NEBIS_PLUGIN_VERSION, open_plugin,        close_plugin,   generate_key,
                                        produce_response,     classify_exception, resolve_outcome};
    return &plugin;
}
