// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.core.annotation.AliasFor;

/**
 * Makes a bean's method one of the {@link Idempotent#steps} of a request. It runs once for that request, and a retry
 * gets its stored value. Call it directly from the request's method: on its thread, or as a part of its Mono.
 *
 * <pre>
 * &#64;Transactional
 * &#64;IdempotentStep(value = "create", effects = Effects.DATABASE)
 * public long create(NewOrder order) { ... }
 * </pre>
 *
 * <p>Most steps need only a {@linkplain #value name} and their {@link #effects}. A step that calls another system also
 * lists that system's refusals in {@link #finalExceptions}. To continue after a crash, it needs an
 * {@link #outcomeResolver}, or "on-unknown=retry" in {@link #settings} if that system recognizes a repeated key.
 *
 * <p>Its operation is {@code <bizType>.<step>}. A replay also restores what it changed in its arguments.
 * {@link IdempotentContext#attempt} has a key for another system, which is the same in every attempt.
 *
 * <p>A replay needs the step's result as it was:
 *
 * <ul>
 * <li>If it cannot repeat a change to the arguments, the request is stopped. A result from a resolver or an operator
 * has no such changes.
 * <li>A value with a comparator, such as a reversed TreeMap, is not stored, so a retry is stopped.
 * <li>A value that the step returned after a rollback or {@link IdempotentContext#markNotExecuted} is stored up to 64
 * KiB.
 * <li>An exception is thrown again with its class, its message and the fields that can be stored, but without its
 * cause.
 * <li>A step that was settled with {@code --refused} throws its only final exception without fields, or else a
 * {@link RejectedException}. With {@code --exception-type}, it throws that class if it lists or declares it. Otherwise
 * the request is stopped.
 * </ul>
 *
 * <p>A JPA entity in the arguments of a replayed step is detached, so pass its id to later steps. A transactional step
 * throws if it sets a column of such an entity without saving it. Nebis does not notice a change to an association, or
 * one that the request's method makes.
 *
 * <p>{@code @Retryable} runs an "external" step again only if it was not executed, or has "on-unknown=retry". Otherwise
 * each try gets the first exception. Put a fallback step into the request's catch block, and not into {@code @Recover}.
 *
 * <p>Only another step, or a protected method without steps, may call a step on {@code this}.
 *
 * <p>Cancelling a step's Mono, as a timeout does, interrupts the attempt. No fallback starts, and a retry continues.
 * The error of an independent Mono step is delivered when those that run beside it have ended.
 */
@Documented
@Idempotent
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface IdempotentStep {
    /** The step's name: 1 to 32 letters, digits, '_' and '-'. */
    @AliasFor(annotation = Idempotent.class, attribute = "bizType")
    String value();

    /** For a step in a loop: a SpEL expression that tells its calls apart, such as {@code #line.sku}. */
    String item() default "";

    /**
     * What waits for the step's outcome.
     *
     * <ul>
     * <li>"ordered", the default: every later step, and the end of the request.
     * <li>"independent": the same, except for other independent steps. They may run in parallel.
     * <li>"optional": nothing. Use it for a best-effort mail.
     * <li>"lookup": the step has no effect, so it runs again after a crash. It needs no {@link #effects}.
     * </ul>
     *
     * @see Kind
     */
    String kind() default "";

    /**
     * The steps whose effects this one reverses, as far as they have run. With an {@link #item}, it reverses only their
     * calls with that item. Once it has been called, the request stays open until it succeeds.
     */
    String[] undoes() default {};

    /**
     * How much of those effects the step reverses. It is required if another step undoes the same effect.
     *
     * <ul>
     * <li>"whole": all of it. Several such steps are alternatives, such as a refund and a voucher.
     * <li>"part": something beside that, such as a coupon. It neither clears the effect nor replaces another step.
     * </ul>
     *
     * @see Extent
     */
    String extent() default "";

    /**
     * The step's effect may stay if the request fails, so the request is not listed for it. A "database" step that is
     * listed before a step that can be refused needs either this or a step that undoes it.
     */
    boolean stays() default false;

    /**
     * A SpEL condition for the values that report a refusal, such as {@code !#result.approved}. Such a value is no
     * effect that must be undone, and no successful undo. A step that returns an envelope or a boolean needs
     * its own expression, or "none". Otherwise the general expression applies only to undo steps.
     */
    @AliasFor(annotation = Idempotent.class)
    String failureExpression() default "";

    /**
     * SpEL expressions for the values that must be the same in a retry, such as {@code #cart.id}. By default, all
     * arguments count. With {@code {}}, none does.
     *
     * <p>Arguments are compared by their fields, without JPA associations, beans, and transient or {@code @JsonIgnore}
     * fields. Streams, files, lambdas and a library's objects without equals cannot be compared. A step with one must
     * name its arguments, or the start or the call fails. In a named argument, such a part is left out, so name the
     * values in it.
     */
    String[] arguments() default "*";

    /** See {@link Idempotent#effects}. With "database" and {@code @Transactional}, the step runs exactly once. */
    @AliasFor(annotation = Idempotent.class)
    String effects() default "";

    /** See {@link Idempotent#mode}. */
    @AliasFor(annotation = Idempotent.class)
    String mode() default "";

    /** See {@link Idempotent#outcomeResolver}. Its question has the step's {@link IdempotentContext#providerKey}. */
    @AliasFor(annotation = Idempotent.class)
    String outcomeResolver() default "";

    /** See {@link Idempotent#businessFields}. The step also has those of its request. */
    @AliasFor(annotation = Idempotent.class)
    String[] businessFields() default {};

    /** See {@link Idempotent#exceptionClassifier}. */
    @AliasFor(annotation = Idempotent.class)
    String exceptionClassifier() default "";

    /** Exceptions that mean that the step had no effect, so a retry runs it again. */
    @AliasFor(annotation = Idempotent.class)
    Class<? extends Throwable>[] retryableExceptions() default {};

    /** Exceptions that are a final refusal of the step, and of its request unless that catches them. */
    @AliasFor(annotation = Idempotent.class)
    Class<? extends Throwable>[] finalExceptions() default {};

    /** Exceptions after which the step's effect may have happened. */
    @AliasFor(annotation = Idempotent.class)
    Class<? extends Throwable>[] unknownExceptions() default {};

    /** Any other keys of an operation's configuration, such as "on-unknown=retry". */
    @AliasFor(annotation = Idempotent.class)
    String[] settings() default {};

    /** The values of {@link IdempotentStep#extent}. */
    final class Extent {
        /** The step reverses all of the effect. */
        public static final String WHOLE = "whole";
        /** The step reverses a part, and is owed once it has been called. */
        public static final String PART = "part";

        private Extent() { }
    }

    /** The values of {@link IdempotentStep#kind}. */
    final class Kind {
        /** Every later step waits for this one, and so does the end of the request. */
        public static final String ORDERED = "ordered";
        /** The step may run in any order with other independent steps, or beside them. */
        public static final String INDEPENDENT = "independent";
        /** Nothing waits for the step's outcome. */
        public static final String OPTIONAL = "optional";
        /** The step has no effect. A retry gets the value that it read or generated. */
        public static final String LOOKUP = "lookup";

        private Kind() { }
    }
}
