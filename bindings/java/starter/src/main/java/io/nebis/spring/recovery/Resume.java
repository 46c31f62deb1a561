// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.recovery;

import io.nebis.spring.AbandonedAction;
import io.nebis.spring.AbandonedCallback;
import io.nebis.spring.AbandonedRequest;
import io.nebis.spring.caller.Callers;
import io.nebis.spring.declare.IdempotentMethod;
import java.time.Duration;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/** What {@code onAbandoned = "resume"} does unless the application has a callback of that name. */
final class Resume implements AbandonedCallback {
    static final String OWN_BEAN = "write an AbandonedCallback bean whose runAsCaller() sets that up (see "
            + "docs/spring/order.md)";

    private static final Log LOG = LogFactory.getLog(Resume.class);
    /** Providers forget their keys, most of them after a day. An older request is left to an operator. */
    private static final Duration MAX_AGE = Duration.ofHours(12);

    /** Throws unless this is the callback of that name, and it could resume a request of the method. */
    static void check(String name, IdempotentMethod method, Callers callers) {
        if (!"resume".equals(name)) {
            throw new IllegalArgumentException("onAbandoned names '" + name + "', but there is no AbandonedCallback "
                    + "bean of that name; only \"resume\" is built in");
        }
        if ("tenant".equals(method.operation().setting("scope"))) {
            throw new IllegalArgumentException("the built-in \"resume\" cannot restore a tenant; " + OWN_BEAN);
        }
        if (callers.hasUsers()) {
            LOG.warn("Operation '" + method.name() + "' uses the built-in \"resume\", which leaves a request with a "
                    + "tenant, or with a login that is more than a name, to an operator. To resume those, " + OWN_BEAN);
        }
    }

    @Override
    public AbandonedAction decide(AbandonedRequest request) {
        return request.age().compareTo(MAX_AGE) < 0 ? AbandonedAction.RESUME : AbandonedAction.WAIT;
    }
}
