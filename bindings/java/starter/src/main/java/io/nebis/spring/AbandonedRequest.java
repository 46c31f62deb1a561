// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An unfinished request that its client has not retried.
 *
 * <p>{@code canResume} is false in these cases:
 *
 * <ul>
 * <li>A parameter is a login, a cookie, a credential, a stream, a file, or the whole request or message. Move the steps
 * to a service method that takes only data. A plain Principal is restored.
 * <li>The caller has a tenant, or a login that is more than a name, such as a UserDetails, a JWT or a Sa-Token session.
 * Override {@link AbandonedCallback#runAsCaller}, and set them there. If no step reads them, just run the work. With
 * the public scope, a tenant that is only in a header is not noticed.
 * </ul>
 *
 * <p>It is also false in these cases, in which you can undo the request from the values of its steps:
 *
 * <ul>
 * <li>An argument was redacted or has a transient value, or the arguments exceed 1 MiB.
 * <li>The operation has "redact", and an argument has a value in a {@code @JsonIgnore} field.
 * <li>A deploy has changed a parameter, or removed a field that had a value.
 * </ul>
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
