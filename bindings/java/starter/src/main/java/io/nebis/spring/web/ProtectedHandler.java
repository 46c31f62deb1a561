// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.web;

import org.aopalliance.intercept.MethodInvocation;

/** A protected controller method, as the adapters of Spring MVC and WebFlux see it. */
public interface ProtectedHandler {
    /** Returns what is needed of the request. */
    BodyUse bodyUse();

    /** Returns whether a call with these arguments has a record that answers it. It claims nothing, and blocks. */
    boolean isRepeat(MethodInvocation call, ControllerExchange exchange);
}
