// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Runs a bean's method once for each key. Duplicates receive the first call's value.
 *
 * <pre>
 * &#64;Transactional
 * &#64;Idempotent(bizType = "createOrder", effects = Effects.DATABASE, keyFromHeader = "Idempotency-Key")
 * public Order create(NewOrder order) { ... }
 * </pre>
 *
 * <p>Most methods need three attributes:
 *
 * <ul>
 * <li>{@link #bizType} names the operation.
 * <li>{@link #effects} says what it changes. A method that changes both rows and another system lists {@link #steps}.
 * <li>{@link #keyFromHeader} or {@link #keyExpression} says which calls are the same. A form has a {@link #window}.
 * </ul>
 *
 * <p>With a key such as an order number, also set {@link #scope} and {@link #recordExpireHours}. If the method returns
 * its failures, it needs a {@link #failureExpression}, here or in the configuration.
 *
 * <p>Set at most one source of the key. Without one, the key is the Idempotency-Key header if the request has it, and
 * otherwise the hash of its content. Attributes that are not set come from the configuration, and its section
 * {@code operations.<bizType>} overrides those that are. Names and settings may contain property placeholders.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.ANNOTATION_TYPE})
public @interface Idempotent {
    /** The operation's name in the records and the configuration. The default is the class and method name. */
    String bizType() default "";

    /**
     * What the method changes. With "database", only rows must happen exactly once, and it changes them through the
     * application's data sources and on its own thread. A retry then runs only after a rollback, or after a failure
     * that committed no write. With "external", it may change anything. Its value is then replayed, and an exception
     * leaves the outcome unknown.
     *
     * @see Effects
     */
    String effects() default "";

    /**
     * For a "database" method: a SpEL condition that is true if the returned value is a failure, such as
     * {@code #result.code != 200}, or "none" if failures are never returned. Every other value is final.
     * It also serves a method with {@link #steps} or {@link #marksEffectStart}, until its first effect.
     */
    String failureExpression() default "";

    /**
     * The {@code @Transactional} method whose commit completes the request, as in "OrderService.place". If the attempt
     * dies or meets a temporary exception after that commit, the client and every retry get "done-not-stored". No write
     * or other effect may follow the commit. An "external" method may name itself. A "database" method that is
     * {@code @Transactional} needs none.
     */
    String commitsIn() default "";

    /**
     * For an "external" method: promises that it changes only rows until it calls
     * {@link IdempotentContext#markEffectStart}. A failure or a crash before that frees the key, unless a write has
     * committed.
     */
    boolean marksEffectStart() default false;

    /**
     * The names of the {@link IdempotentStep} methods that have this method's effects. A retry runs the method again,
     * gets the stored values of the finished steps, and continues. A {@code @Transactional} method that also writes
     * rows has the {@link #effects} "database", and its rows commit with its result. Any other has no effects.
     */
    String[] steps() default {};

    /**
     * For a method with {@link #steps}: the name of the {@link AbandonedCallback} bean that finishes or undoes the
     * requests whose clients do not retry. The method's arguments are then stored.
     */
    String onAbandoned() default "";

    /** A SpEL expression for the key, such as {@code #request.orderId + ':' + #request.userId}. */
    String keyExpression() default "";

    /** The HTTP or message header that contains the key. */
    String keyFromHeader() default "";

    /** The header that contains a signed token from {@link IdempotentTokenService#createToken(String)}. */
    String keyFromToken() default "";

    /** The name of the {@link IdempotentKeyGenerator} bean or plug-in that computes the key. */
    String keyGenerator() default "";

    /** Values by which operators find the record: a name and a SpEL expression each, such as "order=#request.id". */
    String[] businessFields() default {};

    /** The lease: how long an attempt keeps its right to run without a renewal. */
    long lockExpireMillis() default -1;

    /** How long a finished record prevents duplicates. */
    long recordExpireHours() default -1;

    /** For forms: a repeat within this time, such as "5s", gets the first response, and a later one runs again. */
    String window() default "";

    /**
     * For a method whose key is its content: promises that it and the other protected methods never undo each other, as
     * with a view history. A call of it between two clicks then does not turn the second one into a "duplicate".
     */
    boolean independent() default false;

    /** Who shares a key: {@link Scope#CALLER}, {@link Scope#TENANT} or {@link Scope#PUBLIC}. */
    String scope() default "";

    /** Confirms that other methods with this {@link #bizType} do the same work, so that they share their records. */
    boolean shared() default false;

    /** How the record is written: a value of {@link Mode}. By default, the method's transaction decides. */
    String mode() default "";

    /** What a duplicate gets while there is no value to replay: "throw", "return" or "wait". */
    String duplicateHandler() default "";

    /** The name of the {@link IdempotentResponseProducer} bean or plug-in for "return". */
    String responseProducer() default "";

    /** The name of the {@link IdempotentExceptionClassifier} bean or plug-in. */
    String exceptionClassifier() default "";

    /** The name of the {@link IdempotentOutcomeResolver} bean or plug-in. It implies "on-unknown=ask". */
    String outcomeResolver() default "";

    /** Exceptions that mean that there was no effect, so the key may run again. */
    Class<? extends Throwable>[] retryableExceptions() default {};

    /** Exceptions that are a final refusal, which duplicates receive too. */
    Class<? extends Throwable>[] finalExceptions() default {};

    /** Exceptions after which the effect may have happened. */
    Class<? extends Throwable>[] unknownExceptions() default {};

    /** Any other keys of an operation's configuration, such as "compare=key". */
    String[] settings() default {};

    // These classes are nested so that `import io.nebis.spring.*` makes no name ambiguous, such as Spring's Scope.

    /** The values of {@link Idempotent#effects}. */
    final class Effects {
        /** The method changes only rows, through the application's data sources and on its own thread. */
        public static final String DATABASE = "database";
        /** The method may change anything: it may call a bank, send a message, or write to Redis or a file. */
        public static final String EXTERNAL = "external";

        private Effects() { }
    }

    /** The values of {@link Idempotent#scope}. */
    final class Scope {
        /** Each user has their own keys. */
        public static final String CALLER = "caller";
        /** The users of one tenant share their keys and responses. */
        public static final String TENANT = "tenant";
        /** All users and jobs share their keys and responses. */
        public static final String PUBLIC = "public";

        private Scope() { }
    }

    /** The values of {@link Idempotent#mode}. */
    final class Mode {
        /** The key is claimed before the method runs, and the result is stored afterwards. */
        public static final String EXECUTE = "execute";
        /** No value is stored, so {@link Idempotent#duplicateHandler} decides what a duplicate gets. */
        public static final String MARK = "mark";
        /** The result commits in the method's own transaction, together with its rows. */
        public static final String ATOMIC = "atomic";
        /** The record follows the outcome of a global transaction, as with Seata. */
        public static final String HOOKED = "hooked";

        private Mode() { }
    }
}
