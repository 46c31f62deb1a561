// SPDX-License-Identifier: Apache-2.0
// A key generator for callers that send their own sequence number: old ones in the body, newer ones in a header.
#include <nebis/plugin.h>

static nebis_status open_plugin(nebis_host* host, void** state) {
    const nebis_bytes field = host->setting(host, "field");
    if (field.data && field.data[0] != '/') {
        host->set_error(host, "field must be a JSON pointer, such as /bizSeqNo");
        return NEBIS_MISCONFIGURED;
    }
    *state = (void*)(field.data ? field.data : "/bizSeqNo");
    return NEBIS_OK;
}

static nebis_status generate_key(void* state, nebis_host* host, const nebis_request* request) {
    (void)request;
    nebis_bytes number = host->header(host, "X-Biz-Seq-No");
    if (number.size == 0) number = host->field(host, (const char*)state);
    if (number.size == 0) {
        host->set_error(host, "send bizSeqNo in the body or in the header X-Biz-Seq-No");
        return NEBIS_INVALID;
    }
    host->set_key(host, number);
    return NEBIS_OK;
}

const nebis_plugin* nebis_plugin_entry(void) {
    static const nebis_plugin plugin = {
        .version = NEBIS_PLUGIN_VERSION, .open = open_plugin, .generate_key = generate_key};
    return &plugin;
}
