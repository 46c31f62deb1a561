// SPDX-License-Identifier: Apache-2.0
package io.nebis.jni;

import java.util.ArrayList;
import java.util.List;

/** The input of {@link NativeOperation#begin}. Every part is optional. */
public final class Request {
    private final List<Header> headers = new ArrayList<>();
    private String key;
    private String method;
    private String path;
    private String query;
    private String contentType;
    private String principal;
    private String tenant;
    private String requestId;
    private byte[] body;
    private boolean arguments;

    /** Sets the key of an operation that was registered with "own-key". */
    public Request key(String value) {
        key = value;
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

    /** Adds a header. */
    public Request header(String name, String value) {
        headers.add(new Header(name, value));
        return this;
    }

    byte[] pack() {
        return new Packer(256 + (body == null ? 0 : body.length)).text(key).text(method).text(path).text(query)
                .text(contentType).bytes(body).headers(headers).text(principal).text(tenant).text(requestId)
                .flag(arguments).array();
    }
}
