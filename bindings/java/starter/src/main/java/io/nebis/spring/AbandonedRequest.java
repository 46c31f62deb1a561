// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring;

import io.nebis.spring.annotation.Nullable;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * An unfinished request that its client has not retried.
 *
 * @param key the idempotency key; never log it
 * @param principal the user who sent it, or null
 * @param tenant that user's tenant, followed by a line "name=value" for each tenant header; or null
 * @param arguments those of the request's method, with null for each that was not stored
 * @param age the time since its first attempt
 * @param steps those that have started
 * @param canResume false if an argument or the caller cannot be restored, or the request is being undone
 */
public record AbandonedRequest(String bizType, String key, @Nullable String principal, @Nullable String tenant,
                               List<@Nullable Object> arguments, Duration age, List<StepState> steps,
                               boolean canResume) {
    /** Returns the only argument of a type. Throws IllegalStateException if there is none, or more than one. */
    public <T> T argument(Class<T> type) {
        List<T> found = arguments.stream().filter(type::isInstance).map(type::cast).toList();
        if (found.size() != 1) {
            throw new IllegalStateException("a request of '" + bizType + "' has " + found.size()
                    + " stored arguments of the type " + type.getName() + "; use arguments() or the steps' values");
        }
        return found.get(0);
    }

    /** Returns a step without an item, if it has started. */
    public Optional<StepState> step(String name) {
        return step(name, "");
    }

    /** Returns one call of a step in a loop, if it has started. */
    public Optional<StepState> step(String name, String item) {
        return steps.stream().filter(step -> step.name().equals(name) && step.item().equals(item)).findFirst();
    }

    /** Returns whether a step has succeeded and was not undone; in a loop, for any item. */
    public boolean isDone(String name) {
        return steps.stream().anyMatch(step -> step.name().equals(name) && step.status() == StepState.Status.DONE);
    }

    /** Leaves out the key and the arguments. */
    @Override
    public String toString() {
        return "AbandonedRequest[bizType=" + bizType + ", steps=" + steps + "]";
    }
}
