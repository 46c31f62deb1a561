// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine.foreign;

import static io.nebis.engine.foreign.Type.ARRAY;
import static io.nebis.engine.foreign.Type.INT;
import static io.nebis.engine.foreign.Type.LONG;
import static io.nebis.engine.foreign.Type.NAME;
import static io.nebis.engine.foreign.Type.NAMES;
import static io.nebis.engine.foreign.Type.OPTIONAL_NAME;
import static io.nebis.engine.foreign.Type.POINTER;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The structures of the C API, with the names and the order of its headers. A test compares them with those. */
public enum Layout {
    BYTES(POINTER.named("data"), LONG.named("size")),
    HEADER(bytes("name", "value")),
    OPTIONS(size(), OPTIONAL_NAME.named("file", "text"), NAMES.named("sets"), INT.named("flags")),
    SENDER(size(), ARRAY.named("headers"), bytes("query", "address", "session", "principal", "tenant"),
            LONG.named("flags")),
    REQUEST(size(), bytes("key", "method", "path", "query", "content_type", "body"), ARRAY.named("headers"),
            bytes("principal", "tenant", "request_id"), INT.named("arguments"), ARRAY.named("parameters"),
            POINTER.named("received"), bytes("previous_principal", "previous_tenant"), LONG.named("flags"),
            ARRAY.named("fields"), POINTER.named("message", "sender", "parent"),
            bytes("item", "step_arguments", "saved_arguments", "previous_key")),
    RESPONSE(INT.named("status"), ARRAY.named("headers"), bytes("body")),
    RESULT(size(), INT.named("certainty"), response(), INT.named("not_stored"), NAMES.named("exception_types"),
            LONG.named("flags", "failed_step")),
    ATTEMPT(bytes("key", "trace_id", "transaction_id"), LONG.named("fencing_token"), INT.named("number"),
            bytes("request_id")),
    ANSWER(INT.named("outcome"), response(), INT.named("rejected"), bytes("refusal_type"),
            INT.named("not_stored", "recorded", "produced"), LONG.named("retry_after_millis"),
            bytes("message", "problem"), INT.named("step_id", "not_executed")),
    MESSAGE(size(), INT.named("broker"), bytes("id", "topic", "routing", "type", "body", "position", "partition"),
            LONG.named("offset", "timestamp"), ARRAY.named("headers"), LONG.named("flags"), bytes("origin")),
    DEAD_LETTERS(size(), POINTER.named("context", "is_running", "review", "resend")),
    DECISION(INT.named("action"), LONG.named("delay_millis"), ARRAY.named("headers")),
    QUESTION(bytes("operation", "key", "principal", "tenant"), LONG.named("fencing_token", "timeout_millis"),
            POINTER.named("request"), bytes("provider_key")),
    STEP_STATE(bytes("name", "item"), INT.named("certainty"), response(), INT.named("not_stored")),
    ABANDONED(POINTER.named("request"), ARRAY.named("steps"), LONG.named("age_millis"), INT.named("can_resume")),
    PARAMETER(INT.named("type"), LONG.named("integer"), bytes("bytes")),
    STATEMENT(bytes("text"), ARRAY.named("parameters"), INT.named("timeout_seconds")),
    CLAIM_RESULT(size(), LONG.named("changed_rows", "generated_id"), OPTIONAL_NAME.named("sqlstate"),
            INT.named("vendor_code", "can_restart")),
    HOST_SECTION(size(), NAME.named("section"), POINTER.named("context", "release", "sql", "redis")),
    HOST_SQL(size(), POINTER.named("borrow", "run", "give_back", "resume")),
    HOST_REDIS(size(), POINTER.named("connect", "send", "receive", "close")),
    REDIS_ENDPOINT(size(), NAME.named("host"), INT.named("port", "sentinel", "tls"),
            NAME.named("tls_ca_file", "tls_cert_file", "tls_key_file", "tls_server_name"));

    record Member(String name, Type type, int offset) { }

    final Map<String, Member> members = new HashMap<>();
    final int size;

    @SafeVarargs
    Layout(List<Member>... groups) {
        int end = 0;
        for (List<Member> group : groups) {
            for (Member member : group) {
                int offset = roundUp(end, Math.min(member.type.size, Long.BYTES));
                members.put(member.name, new Member(member.name, member.type, offset));
                end = offset + member.type.size;
            }
        }
        size = roundUp(end, Long.BYTES);
    }

    /** Returns the structure at this address, or null for a null pointer. */
    public Struct at(long address) {
        return address == 0 ? null : new Struct(this, address, null);
    }

    private static int roundUp(int offset, int alignment) {
        return Math.ceilDiv(offset, alignment) * alignment;
    }

    private static List<Member> size() {
        return LONG.named("size");
    }

    private static List<Member> bytes(String... names) {
        return Type.BYTES.named(names);
    }

    private static List<Member> response() {
        return Type.RESPONSE.named("response");
    }
}
