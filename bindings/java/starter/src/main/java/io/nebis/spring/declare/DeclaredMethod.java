// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentStep;
import io.nebis.spring.declare.MissingDeclarations.Missing;
import io.nebis.spring.rpc.EntryPoint;
import io.nebis.spring.value.ReturnTypes;
import io.nebis.spring.value.ValueCodec;
import io.nebis.spring.watch.effects.DeclaredEffects;
import java.lang.reflect.Method;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.MergedAnnotations;

/** What the application declares about a protected method or step, before the engine knows it. It is immutable. */
public sealed class DeclaredMethod permits IdempotentMethod {
    private final Method method;
    private final Class<?> targetClass;
    private final Idempotent annotation;
    private final MethodKind kind;
    private final boolean returnsFuture;
    private final OperationPolicy policy;
    private final EntryPoint entryPoint;
    private final DeclaredKey key;
    private final SuccessRule successRule;

    /** Throws for a wrong or missing declaration. {@code request} is null unless the method is one of its steps. */
    public DeclaredMethod(Method method, Class<?> targetClass, DeclaredMethod request, Collaborators shared) {
        this.method = method;
        this.targetClass = targetClass;
        annotation = AnnotatedElementUtils.findMergedAnnotation(method, Idempotent.class);
        if (request != null) {
            StepChecks.checkKind(method);
        }
        StartupChecks.checkInterceptable(method, targetClass);
        kind = MethodKind.of(method, targetClass);
        returnsFuture = ValueCodec.returnsFuture(method) || ReturnTypes.returnsMono(method);
        policy = new OperationPolicy(annotation, method, targetClass, shared.settings(),
                shared.beans()::resolveEmbeddedValue, request == null ? null : request.policy);
        entryPoint = EntryPoints.of(this);
        key = new DeclaredKey(this, shared);
        // The store keeps the key rule of a registered operation, so a later declaration would count as a change.
        List<Missing> missing = key.missing();
        if (policy.effects() == null) {
            missing.addFirst(Missing.EFFECTS);
            throw new MissingDeclarations(method, annotation, missing);
        }
        StepChecks.check(this, shared.beans());
        EffectsContract.check(this, shared);
        successRule = new SuccessRule(this, shared.beans());
        successRule.missing().ifPresent(missing::add);
        if (!missing.isEmpty()) {
            throw new MissingDeclarations(method, annotation, missing);
        }
    }

    DeclaredMethod(DeclaredMethod same) {
        method = same.method;
        targetClass = same.targetClass;
        annotation = same.annotation;
        kind = same.kind;
        returnsFuture = same.returnsFuture;
        policy = same.policy;
        entryPoint = same.entryPoint;
        key = same.key;
        successRule = same.successRule;
    }

    /** Returns null if the method is not a step. */
    public static IdempotentStep stepOf(Method method) {
        return AnnotatedElementUtils.findMergedAnnotation(method, IdempotentStep.class);
    }

    /** Returns the operation's name. */
    public String name() {
        return policy.name();
    }

    /** Returns the most specific method of the bean's class. */
    public Method method() {
        return method;
    }

    /** Returns the bean's class, without proxies. */
    public Class<?> targetClass() {
        return targetClass;
    }

    public Idempotent annotation() {
        return annotation;
    }

    public MethodKind kind() {
        return kind;
    }

    public OperationPolicy policy() {
        return policy;
    }

    /** Returns the transport that calls the method. */
    public EntryPoint entryPoint() {
        return entryPoint;
    }

    public DeclaredKey key() {
        return key;
    }

    public SuccessRule successRule() {
        return successRule;
    }

    /** Returns what the method is declared to change. */
    public DeclaredEffects effects() {
        return policy.effects();
    }

    /** Returns the names of the steps that the method lists. */
    public List<String> steps() {
        return policy.steps();
    }

    /** With steps, the engine may refuse the method's value, so the caller must wait for the record. */
    public boolean hasSteps() {
        return !policy.steps().isEmpty();
    }

    public boolean isStep() {
        return policy.isStep();
    }

    /** Returns whether it is a step of a request that has a transaction. */
    public boolean isStepInTransaction() {
        return policy.isStepInTransaction();
    }

    public boolean hasWindow() {
        return policy.hasWindow();
    }

    /** Returns whether the method does not accept repeats with {@code on-unknown: retry}. */
    public boolean mayHold() {
        return !"retry".equals(policy.requested("on-unknown"));
    }

    /** Returns whether the method returns a CompletableFuture, a CompletionStage or a Mono. */
    public boolean returnsFuture() {
        return returnsFuture;
    }

    /** Returns a value in the form in which a blocking call of the method returns it. */
    public Object asReturned(Object value) {
        return returnsFuture ? CompletableFuture.completedFuture(value) : value;
    }

    /** Returns the setting of the operation's section, else the annotation's, else the general one, else null. */
    public String requestedSetting(String setting) {
        return OperationPolicy.RESOLVER.equals(setting) ? policy.resolver() : policy.requested(setting);
    }

    /** Returns whether the operation's section or the annotation has the setting. */
    public boolean hasOwnSetting(String setting) {
        return policy.isOwn(setting);
    }

    /** Returns whether the method or its class has an annotation, which may be missing from the class path. */
    public boolean hasAnnotation(String type) {
        return Stream.of(method, targetClass).anyMatch(element ->
                MergedAnnotations.from(element, MergedAnnotations.SearchStrategy.TYPE_HIERARCHY).isPresent(type));
    }
}
