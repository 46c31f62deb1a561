// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.cloud;

import io.nebis.spring.calls.ChangingCalls;
import java.time.Duration;

/** Where an application sends a request, before a load balancer picks an instance. The path includes the query. */
record Destination(String application, String service, String method, String path, Duration maxWait) {
    boolean needsKey() {
        return !ChangingCalls.isSafe(method);
    }

    /** Leaves out the path, which may hold a secret or a key. */
    @Override
    public String toString() {
        return "A " + method + " request to the service " + service;
    }
}
