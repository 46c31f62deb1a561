// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.web;

import io.nebis.engine.Sender;
import io.nebis.spring.IdempotentException;
import java.lang.reflect.Method;
import java.security.Principal;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/**
 * The request that causes a call, in Spring MVC, WebFlux, gRPC or Dubbo. This class is its key in the Reactor context.
 * The default methods are those of {@link #NONE}.
 */
public interface InboundRequest {
    /** Stands in for the request of a call that has none. */
    InboundRequest NONE = new InboundRequest() { };

    /** Visits each value of the named headers or, if the names are null, of all headers. */
    default void headers(List<String> names, BiConsumer<String, String> visitor) { }

    /** Returns null if there is no request. */
    default Sender sender() {
        return null;
    }

    /** Returns whether another service makes a remote procedure call, which any of its instances may repeat. */
    default boolean isServiceCall() {
        return false;
    }

    /** Returns the user that a servlet container has authenticated, or null. */
    default Principal user() {
        return null;
    }

    /** Returns a servlet request's remote user, or null. */
    default String remoteUser() {
        return null;
    }

    /** Returns WebFlux's ServerWebExchange, or null. */
    default Object exchange() {
        return null;
    }

    /** Returns null unless the framework is calling this method for the request. */
    default ControllerExchange controller(Method method) {
        return null;
    }

    /** Returns a thread-safe map that lasts as long as the request, or null if no client has sent it. */
    default Map<Object, Object> notes() {
        return null;
    }

    /** Sets a header of the response. */
    default void setHeader(String name, String value) { }

    /** Sets the response's status. */
    default void setStatus(int status) { }

    /** Returns whether the status of {@link #setStatus} stays when a controller then returns an empty value. */
    default boolean keepsStatus() {
        return true;
    }

    /** Keeps a catch-all exception handler from changing the status of this refusal. */
    default void protectStatus(IdempotentException refusal) { }

    /** Returns whether the application finds the request through the current thread. */
    default boolean isBoundToThread() {
        return false;
    }

    /** Keeps a lost connection from cancelling the request until the future completes. */
    default void continueUntil(CompletableFuture<?> recorded) { }

    /** Holds a protected controller's rendered response back until the future completes. */
    default void respondAfter(CompletableFuture<?> recorded) { }
}
