// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.method;

import io.nebis.jni.NativeOperation;
import io.nebis.spring.Idempotent;
import io.nebis.spring.effects.DeclaredEffects;
import java.lang.reflect.Method;
import java.util.stream.Stream;
import org.springframework.core.annotation.MergedAnnotations;

/** A protected method, as its checks, steps and transaction strategies see it. */
public interface IdempotentMethod {
    /** Returns the operation's name. */
    String name();

    /** Returns the most specific method of the bean's class. */
    Method method();

    /** Returns the bean's class, without proxies. */
    Class<?> targetClass();

    /** Returns the annotation. */
    Idempotent annotation();

    /** Returns what the method is declared to change. */
    DeclaredEffects effects();

    /** Returns whether the method returns a CompletableFuture, a CompletionStage or a Mono. */
    boolean returnsFuture();

    /**
     * Returns what the application asks for before registration: the operation's section, else the annotation, else
     * the general setting, else null.
     */
    String requestedSetting(String key);

    /** Returns whether the operation's section or the annotation has the setting. */
    default boolean hasOwnSetting(String key) {
        return false;
    }

    /** Returns the operation; null until it is registered. */
    NativeOperation operation();

    /** Returns the effective mode, such as "atomic"; null until it is registered. */
    String mode();

    /** Returns whether the method is a step, whose value is stored even if it wrote nothing. */
    default boolean isStep() {
        return false;
    }

    /** Returns whether it is a step of a request that has a transaction. */
    default boolean isStepInTransaction() {
        return false;
    }

    /** Returns whether the engine may refuse the method's value because of its steps, so that the caller must wait. */
    default boolean needsAcceptance() {
        return false;
    }

    /** Returns whether the method does not accept repeats with {@code on-unknown: retry}. */
    default boolean mayHold() {
        return false;
    }

    /** Returns what calls the method. */
    MethodKind kind();

    /** Returns whether the method or its class has an annotation, which may be missing from the class path. */
    default boolean hasAnnotation(String type) {
        return Stream.of(method(), targetClass()).anyMatch(element ->
                MergedAnnotations.from(element, MergedAnnotations.SearchStrategy.TYPE_HIERARCHY).isPresent(type));
    }
}
