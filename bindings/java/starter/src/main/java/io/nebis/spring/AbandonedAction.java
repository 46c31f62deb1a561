// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring;

/** What becomes of an {@link AbandonedRequest}. */
public enum AbandonedAction {
    /** Ask again later. */
    WAIT,
    /** Run the request's method as a retry would. Without {@link AbandonedRequest#canResume}, it means WAIT. */
    RESUME,
    /** End the request as refused, unless a step is unknown. A later retry gets a {@link RejectedException}. */
    END
}
