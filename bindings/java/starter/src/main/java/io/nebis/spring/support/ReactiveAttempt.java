// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.support;

import reactor.util.context.Context;

/** The attempt of a Mono, as the public API sees it. */
public interface ReactiveAttempt {
    /** Returns the context for work whose own transactions are no effect of this attempt. */
    Context withoutEffect(Context context);
}
