// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine;

import io.nebis.engine.foreign.Layout;
import io.nebis.engine.foreign.Memory;
import io.nebis.engine.foreign.Struct;
import io.nebis.jni.Header;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;

/** The input of {@link NativeOperation#begin}. Every part is optional. */
public final class Request implements Memory.Content {
    private static final int CALLER_CHANGED = 1;
    private static final int ARGUMENTS_VARY = 2;
    private static final int HEADERS_ARE_NEW = 4;
    private static final int MARKS_WRITES = 8;
    private static final int SPRING_KEYS = 32;
    private static final int EARLIER_CONTENT = 64;

    private final List<Header> headers = new ArrayList<>();
    private final List<Header> fields = new ArrayList<>();
    private String key;
    private String previousKey;
    private String method;
    private String path;
    private String query;
    private String contentType;
    private String principal;
    private String tenant;
    private String requestId;
    private byte[] body;
    private boolean arguments;
    private Request received;
    private String previousPrincipal;
    private String previousTenant;
    private BrokerMessage message;
    private int flags;
    private Sender sender;
    private String senderPrincipal;
    private String senderTenant;
    private int senderFlags;
    private NativeCall parent;
    private String item;
    private String stepArguments;
    private byte[] savedArguments;

    /** Sets the key of an operation that was registered with "own-key". */
    public Request key(String value) {
        key = value;
        return this;
    }

    /** Sets the key that an earlier release gives the request, if it differs, so that its record still answers. */
    public Request previousKey(String value) {
        previousKey = value;
        return this;
    }

    /** Sets the HTTP method. */
    public Request method(String value) {
        method = value;
        return this;
    }

    /** Sets the path. */
    public Request path(String value) {
        path = value;
        return this;
    }

    /** Sets the query, without its question mark. */
    public Request query(String value) {
        query = value;
        return this;
    }

    /** Sets the media type of the body. */
    public Request contentType(String value) {
        contentType = value;
        return this;
    }

    /** Sets the authenticated caller. */
    public Request principal(String value) {
        principal = value;
        return this;
    }

    /** Returns whether the request has a tenant. */
    public boolean hasTenant() {
        return tenant != null && !tenant.isEmpty();
    }

    /** Sets the caller's tenant. */
    public Request tenant(String value) {
        tenant = value;
        return this;
    }

    /** Sets an id that is used for tracing only. */
    public Request requestId(String value) {
        requestId = value;
        return this;
    }

    /** Sets the body. */
    public Request body(byte[] value) {
        body = value;
        return this;
    }

    /** Sets the body to a JSON object of a method's arguments, by name. */
    public Request arguments(byte[] json) {
        arguments = true;
        return body(json);
    }

    /** Replaces the headers of this name. */
    public Request setHeader(String name, String value) {
        headers.removeIf(header -> header.name().equalsIgnoreCase(name));
        return header(name, value);
    }

    /** Adds a business field. Its value may be null. */
    public Request field(String name, String value) {
        fields.add(new Header(name, value == null ? "" : value));
        return this;
    }

    /** Adds a header. */
    public Request header(String name, String value) {
        headers.add(new Header(name, value));
        return this;
    }

    /**
     * Sets the request from which the arguments were made. It is hashed in their place.
     *
     * @param argumentsVary the arguments may differ between retries, so a record with their hash is never a mismatch
     */
    public Request received(Request value, boolean argumentsVary) {
        received = value;
        flags |= argumentsVary ? ARGUMENTS_VARY : 0;
        return this;
    }

    /** Replaces the received form. The key of the replaced one is an old key. */
    public Request replaceReceived(Request value) {
        value.received = received;
        received = value;
        return this;
    }

    /** Sets the arguments, the received form and the previous key that an earlier release gives this request. */
    public Request earlier(Request value) {
        flags |= EARLIER_CONTENT;
        received = value;
        return this;
    }

    /** Returns the body or the arguments. */
    public byte[] body() {
        return body;
    }

    /** Returns the key of an operation with "own-key", or null. */
    public String key() {
        return key;
    }

    /** Returns what {@link #previousKey(String)} has set, or null. */
    public String previousKey() {
        return previousKey;
    }

    /** Returns whether anything is hashed in place of the arguments. */
    public boolean hasReceivedForm() {
        return received != null;
    }

    /** Sets the caller as release 0.2.0 named it, so that its records still answer. */
    public Request previousCaller(String oldPrincipal, String oldTenant) {
        previousPrincipal = oldPrincipal;
        previousTenant = oldTenant;
        flags |= CALLER_CHANGED;
        return this;
    }

    /** Names the caller that release 0.8.0 found for this call, if that may differ. Either part may be null. */
    public Request earlierCaller(String oldPrincipal, String oldTenant) {
        return previousCaller(oldPrincipal, oldTenant).header(":earlier-caller", "1");
    }

    /** Says that release 0.8.0 did not see this header. */
    public Request headerIsNew(String name) {
        return header(":new-header", name);
    }

    /** Says that release 0.2.0 did not see the headers, and so made the key from the arguments. */
    public Request headersAreNew() {
        flags |= HEADERS_ARE_NEW;
        return this;
    }

    /** Sets the message that causes the request, or null. */
    public Request message(BrokerMessage value) {
        message = value;
        return this;
    }

    /**
     * Sets who sent the HTTP request that causes the call.
     *
     * @param knownPrincipal the verified user, whom the keys may leave out; may be null, like the tenant
     * @param options the flags of {@link Sender}
     */
    public Request sender(Sender value, String knownPrincipal, String knownTenant, int options) {
        sender = value;
        senderPrincipal = knownPrincipal;
        senderTenant = knownTenant;
        senderFlags = options | Sender.SPRING_RECORDS;
        return this;
    }

    /** Gives an anonymous sender its own keys. See src/identify/visitor.hpp. */
    public Request visitor(String id) {
        return header(":visitor", id);
    }

    /** Returns what {@link #sender(Sender, String, String, int)} has set, or null. */
    public Sender sender() {
        return sender;
    }

    /** Returns what tells this call from another one of the same operation and sender. */
    public List<Object> identity(boolean byContent) {
        return Arrays.asList(principal, tenant, byContent && key == null ? ByteBuffer.wrap(body) : key);
    }

    /** For {@link NativeOperation#noteRequest}: sets the sender's address in front of any proxies. */
    public Request clientAddress(String address) {
        return header(":address", address);
    }

    /** For {@link NativeOperation#noteRequest}: only requests with this name end the request's series. */
    public Request series(String name) {
        return header(":series", name);
    }

    /** Makes this the call of a step. The item tells the calls of a loop apart, and may be null. */
    public Request stepOf(NativeCall request, String itemOfLoop) {
        parent = request;
        item = itemOfLoop;
        return this;
    }

    /** Sets what must be the same when a retry calls this step. */
    public Request stepArguments(String digest) {
        stepArguments = digest;
        return this;
    }

    /** Sets what the callback for abandoned requests needs to run this request again. */
    public Request savedArguments(byte[] value) {
        savedArguments = value;
        return this;
    }

    /** Sets whether the attempt promises that no write becomes durable without a mark on its record. */
    public Request marksWrites(boolean promises) {
        flags = promises ? flags | MARKS_WRITES : flags & ~MARKS_WRITES;
        return this;
    }

    @Override
    public Struct write(Memory memory) {
        Struct request = writeForm(memory).set("key", key).set("previous_key", previousKey)
                .setHeaders("headers", headers).setHeaders("fields", fields).set("request_id", requestId)
                .set("principal", principal).set("tenant", tenant)
                .set("previous_principal", previousPrincipal).set("previous_tenant", previousTenant)
                .set("message", message == null ? null : message.write(memory))
                .set("sender", sender == null ? null : writeSender(memory)).set("flags", flags | SPRING_KEYS)
                .set("item", item).set("step_arguments", stepArguments).set("saved_arguments", savedArguments);
        Struct last = request;
        for (Request form = received; form != null; form = form.received) {
            Struct written = form.writeForm(memory);
            last.set("received", (flags & EARLIER_CONTENT) == 0 ? written
                    : written.set("previous_key", form.previousKey));
            last = written;
        }
        return request;
    }

    /** Passes the request to a function that begins it. A step's parent stays allocated until that returns. */
    <T> T withParent(Function<Memory.Content, T> begin) {
        return parent == null ? begin.apply(this)
                : parent.asParent(handle -> begin.apply(memory -> write(memory).set("parent", handle)));
    }

    private Struct writeForm(Memory memory) {
        return memory.struct(Layout.REQUEST).set("method", method).set("path", path).set("query", query)
                .set("content_type", contentType).set("body", body).set("arguments", arguments);
    }

    private Struct writeSender(Memory memory) {
        boolean isEmpty = sender.emptySession() != null;
        Struct written = memory.struct(Layout.SENDER).setHeaders("headers", sender.headers())
                .set("query", sender.query()).set("address", sender.address())
                .set("session", isEmpty ? sender.emptySession() : sender.session())
                .set("flags", senderFlags | (isEmpty ? Sender.EMPTY_SESSION : 0));
        if (senderPrincipal != null) {
            written.set("principal", senderPrincipal);
        }
        return senderTenant == null ? written : written.set("tenant", senderTenant);
    }
}
