// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.web;

import io.nebis.engine.Request;
import io.nebis.jni.Response;
import java.io.IOException;
import java.util.function.Consumer;

/** The HTTP request that calls a protected controller method, and its response. */
public interface ControllerExchange {
    /** Marks a stored response that is sent as it is. Its value is "body", or "error" for the server's error page. */
    String STORED_AS_HTTP = "Nebis-Http";

    /** Returns what the client sent, with one more query parameter; null if the body is too large or consumed. */
    Request received(String extraParameter) throws IOException;

    /** Like {@link #received}, with the body that the application's advice has made of it; null if that is the same. */
    default Request receivedAfterAdvice(String extraParameter) {
        return null;
    }

    /** Notes that the method is called for the request. */
    void called();

    /** Returns false if a validator has refused the request, which may then only be answered from its record. */
    boolean mayRun();

    /** Returns the status that the method has set on the response or by an annotation, or 0. */
    default int status() {
        return 0;
    }

    /** Returns whether the application has advice that can change a response's body. */
    default boolean hasResponseAdvice() {
        return false;
    }

    /** Returns whether that advice has rendered something in place of this body, and not only wrapped it. */
    default boolean adviceReplaced(Object body) {
        return false;
    }

    /** Holds the response back until the listener of {@link #whenRendered} has run, unless it exceeds the limit. */
    void capture(int maxBytes);

    /**
     * Calls the listener once. It gets null if the method's value did not become the response, and a null body if that
     * was too large.
     */
    void whenRendered(Consumer<Response> listener);

    /** Returns the response for a value without sending it, or null if the value is not a response body. */
    Response render(Object value);

    /** Sends this response instead of what the method returns. */
    void respondWith(Response response);
}
