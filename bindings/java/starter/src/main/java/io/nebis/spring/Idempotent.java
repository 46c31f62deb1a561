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
 *
 * <p>Only a controller, a listener or a gRPC method uses that header by default, because a service may be called twice
 * for one request.
 *
 * <p>A call on {@code this} bypasses Spring's proxy, so it fails the start. It is allowed within another protected
 * method that has no steps, and in a private helper that only such methods call. Only the outer method's key then
 * counts.
 *
 * <p>The first of these rules that matches decides what a retry gets after an exception:
 *
 * <ul>
 * <li>After one that precedes the method, as from {@code @Validated}, it runs.
 * <li>After a {@link NotExecutedException} or a {@link RepeatSubmitException}, it runs.
 * <li>After a {@link RejectedException}, it gets the same refusal.
 * <li>After an {@link OutcomeUnknownException}, it gets "outcome-unknown".
 * <li>An {@link IdempotentExceptionClassifier} decides.
 * <li>{@link #unknownExceptions}, {@link #finalExceptions} or {@link #retryableExceptions} list the class or a
 * superclass.
 * <li>The method's {@link #effects} decide.
 * </ul>
 *
 * <p>No rule frees a key after a committed write or an undeclared effect, except "on-unknown=retry". An exception from
 * an inner protected method says nothing about the outer one, so only the classifier and the lists look at its type. If
 * an "external" method throws and a fallback returns a value, the exception still decides. A value is never stored if
 * the method did not start.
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
     * <p>The general setting applies to a method that declares none, unless its own settings imply them. The modes
     * "execute" and "mark" imply "external". The modes "atomic" and "hooked", and "claim=inside", imply "database".
     * Without any of these, a method with a {@link #window} is "external".
     *
     * @see Effects
     */
    String effects() default "";

    /**
     * For a "database" method: a SpEL condition that is true if the returned value is a failure, such as
     * {@code #result.code != 200}, or "none" if failures are never returned. Every other value is final.
     * It also serves a method with {@link #steps} or {@link #marksEffectStart}, until its first effect.
     *
     * <p>{@code #result} is the value, or the content of a Mono or ResponseEntity. An expression that reads
     * {@code #result.body} or {@code #result.statusCode} gets the entity. For a map, write {@code #result['code']}. An
     * HTTP status of 400 or more, a form with binding errors, and a RocketMQ status that asks for another delivery are
     * failures without an expression.
     *
     * <p>The start fails without an expression if the method returns a boolean or an envelope. An envelope has a flag
     * "success", a numeric "code", or a text "code" with a message or data. A controller that returns a text and takes
     * its key from its arguments needs one too.
     *
     * <p>The general "failure-expression" applies only to return types that have its properties, which excludes Object
     * and a plain Map. A method that returns such a type then needs its own. A general expression with
     * {@code instanceof} applies to all types. In YAML, put it in quotes, because '#' starts a comment.
     *
     * <p>Null is a success. A value on which the expression fails is a failure, and is logged. A step then throws
     * {@link OutcomeUnknownException}, unless it returns a future.
     */
    String failureExpression() default "";

    /**
     * The {@code @Transactional} method whose commit completes the request, as in "OrderService.place". If the attempt
     * dies or meets a temporary exception after that commit, the client and every retry get "done-not-stored". No write
     * or other effect may follow the commit. An "external" method may name itself. A "database" method that is
     * {@code @Transactional} needs none.
     *
     * <p>The name is a class, an interface or a singleton bean, and then the method, with all its overloads. That
     * method must begin the transaction, change a row in it, and return. Spring Retry may run it again after a
     * rollback, but not after a commit. The protected method must be blocking, and may neither be a step nor have
     * steps.
     *
     * <p>After the commit, a value or a business exception is replayed. These cases differ:
     *
     * <ul>
     * <li>A temporary exception is an Error, or a failure of I/O, a timeout, SQL, a transaction, Redis or a broker,
     * also as a cause. It frees no key, even if it is listed as retryable.
     * <li>A bug's exception has a class of the JDK, Kotlin, Spring or a persistence library. The client gets it, and
     * every retry gets "done-not-stored". It is a business exception instead if it is listed as final, has a 4xx
     * status, or is named by an exception handler that is no catch-all.
     * <li>A later write or outside effect logs an error and fails the crash test. A failure or a crash after it leaves
     * the outcome unknown.
     * </ul>
     */
    String commitsIn() default "";

    /**
     * For an "external" method: promises that it changes only rows until it calls
     * {@link IdempotentContext#markEffectStart}. A failure or a crash before that frees the key, unless a write has
     * committed.
     *
     * <p>A changing HTTP call starts the effect too, and so does a call of a protected method with outside effects.
     */
    boolean marksEffectStart() default false;

    /**
     * The names of the {@link IdempotentStep} methods that have this method's effects. A retry runs the method again,
     * gets the stored values of the finished steps, and continues. A {@code @Transactional} method that also writes
     * rows has the {@link #effects} "database", and its rows commit with its result. Any other has no effects.
     *
     * <p>An exception that leaves the request unfinished is answered with 503 "unfinished". That replaces a
     * 4xx or 500 of any handler or {@code catch} block, except 401, 408 and 429. A handler for
     * {@link IdempotentException} can write the body.
     *
     * <p>Do not call the method inside a transaction that its steps would join. Such a step has no result before the
     * commit, so the request cannot go on.
     */
    String[] steps() default {};

    /**
     * For a method with {@link #steps}: "resume", which finishes the requests whose clients do not retry, or the name
     * of an {@link AbandonedCallback} bean. The method's arguments are then stored. The built-in "resume" restores only
     * the caller's name, and leaves a request that is older than 12 hours to an operator.
     *
     * <p>Use the setting "redact" for a secret in a field of an argument, but see {@link AbandonedRequest}.
     */
    String onAbandoned() default "";

    /**
     * A SpEL expression for the key, such as {@code #request.orderId + ':' + #request.userId}.
     *
     * <p>It sees {@code #name}, {@code #p0}, {@code #root.args}, {@code #headers['X-Seq']}, {@code #principal},
     * {@code #tenant} and beans. {@code order-#{#id}} is a template. A null or blank operand of '+' gives
     * "key-missing", and never the text "null". An object stands for the hash of its content.
     *
     * <p>In YAML, the engine evaluates "key-expression" on the arguments, and knows only a subset of SpEL.
     */
    String keyExpression() default "";

    /**
     * The HTTP or message header that contains the key.
     *
     * <p>A second call of the method within one HTTP request or one delivery is refused as a "duplicate". So is a
     * second call with equal content in a {@link #window}. These cases differ:
     *
     * <ul>
     * <li>It runs if the first call has failed or was rolled back.
     * <li>It is replayed if it comes from retry advice on the method itself, or from a new round of Spring Retry. Nebis
     * cannot see other retry loops.
     * <li>It throws "misconfigured" while the first call waits for its caller's transaction.
     * </ul>
     */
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

    /**
     * For forms: a repeat within this time, such as "5s", gets the first response, and a later one runs again.
     *
     * <p>A repeat that comes more than five seconds after the first response is refused as a "duplicate". If the
     * request has a key in a header, it is replayed for the whole window.
     *
     * <p>The session is not content. If the method gets it from a field or from the request, put what it reads there,
     * such as the cart's id or version, into the form.
     */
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

    /**
     * What a duplicate gets while there is no value to replay: "throw", "return" or "wait".
     *
     * <p>With a {@link #window}, the default is "wait". With "return", the duplicate gets the first of these that
     * exists:
     *
     * <ul>
     * <li>The value of the {@link IdempotentResponseProducer}.
     * <li>The value of the return type's static {@code failed}, {@code fail}, {@code failure} or {@code error(String)}.
     * <li>An empty value, which a controller sends with 409.
     * </ul>
     *
     * <p>Nebis throws instead where that would look like a success: with {@code @ResponseStatus}, and in a service or
     * listener whose work is unfinished.
     *
     * <p>A void {@code @Scheduled} method returns quietly if its key is running or done, unless an HTTP request or
     * another protected method calls it. An unknown outcome or a stored exception is still thrown.
     */
    String duplicateHandler() default "";

    /** The name of the {@link IdempotentResponseProducer} bean or plug-in for "return". */
    String responseProducer() default "";

    /** The name of the {@link IdempotentExceptionClassifier} bean or plug-in. */
    String exceptionClassifier() default "";

    /** The name of the {@link IdempotentOutcomeResolver} bean or plug-in. It implies "on-unknown=ask". */
    String outcomeResolver() default "";

    /**
     * Exceptions that mean that there was no effect, so the key may run again.
     *
     * <p>The general "retryable-exceptions" and a general classifier free no key once an effect may have happened, and
     * Nebis lists the affected methods at the start. They apply fully under "on-unknown=retry" or the profile
     * "article". General refusals and unknown outcomes always apply.
     */
    Class<? extends Throwable>[] retryableExceptions() default {};

    /**
     * Exceptions that are a final refusal, which duplicates receive too.
     *
     * <p>A replayed refusal has the class, message and fields of the first, without its cause. One that cannot be
     * rebuilt is a {@link RejectedException}.
     */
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
