// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring;

import org.jspecify.annotations.Nullable;

/**
 * A step that an {@link AbandonedRequest} has started.
 *
 * @param item empty unless the step is called in a loop
 * @param value what the step returned, without a future or Mono around it; null if it has no readable value
 */
public record StepState(String name, String item, Status status, @Nullable Object value) {
    /** How a step ended. */
    public enum Status {
        /** It succeeded. */
        DONE,
        /** It ended with a final exception, or with a value that its {@code failureExpression} matches. */
        REFUSED,
        /** It had no effect, or an undo step has reversed it. */
        FAILED,
        /** Its effect may have happened. */
        UNKNOWN
    }

    /** Returns the value. Throws IllegalStateException if the step has none of this class. */
    public <T> T value(Class<T> type) {
        if (!type.isInstance(value)) {
            throw new IllegalStateException("the step '" + name + "' has no stored " + type.getName());
        }
        return type.cast(value);
    }

    /** Leaves out the item and the value. */
    @Override
    public String toString() {
        return name + ": " + status;
    }
}
