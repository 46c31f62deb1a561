// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.jni.NativeCall;
import io.nebis.jni.NativeException;
import io.nebis.jni.NativeOperation;
import io.nebis.jni.Response;
import io.nebis.jni.Result;
import io.nebis.jni.Status;
import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentExceptionClassifier;
import io.nebis.spring.IdempotentInvocation;
import io.nebis.spring.IdempotentResponseProducer;
import java.io.IOException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.aopalliance.intercept.MethodInvocation;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;

/** One {@code @Idempotent} method with its registered operation. All that does not depend on a call is decided here. */
final class ProtectedMethod implements IdempotentMethod {
    private static final Log LOG = LogFactory.getLog(ProtectedMethod.class);
    private static final TransactionPlan NO_TRANSACTION = new TransactionPlan() { };

    private record Invocation(ProtectedMethod owner, Object[] arguments) implements IdempotentInvocation {
        @Override
        public String bizType() {
            return owner.name();
        }

        @Override
        public Method method() {
            return owner.method;
        }

        @Override
        public String header(String name) {
            return owner.requests.header(arguments, name);
        }
    }

    private final Method method;
    private final Class<?> targetClass;
    private final Idempotent annotation;
    private final MethodKind kind;
    private final OperationPolicy policy;
    private final List<TransactionStrategy> strategies;
    private final RequestBuilder requests;
    private final TransactionPlan plan;
    private final NativeOperation operation;
    private final String mode;
    private final boolean storesValues;
    private final ValueCodec values;
    private final ExceptionCodec exceptions;
    private final FailureClassifier classifier;
    private final Answers answers;
    private final AtomicBoolean warned = new AtomicBoolean();
    private volatile boolean readBack;

    ProtectedMethod(Method method, Class<?> targetClass, Collaborators shared) {
        this.method = method;
        this.targetClass = targetClass;
        annotation = AnnotatedElementUtils.findMergedAnnotation(method, Idempotent.class);
        StartupChecks.checkInterceptable(method, targetClass);
        kind = MethodKind.of(method);
        policy = new OperationPolicy(annotation, method, targetClass, shared.settings(),
                shared.beans()::resolveEmbeddedValue);
        strategies = shared.strategies();
        requests = new RequestBuilder(this, kind, policy, shared);
        plan = choosePlan();

        List<String> settings = new ArrayList<>(plan.settings());
        settings.addAll(requests.settings(policy));
        operation = shared.engine().register(policy.name(), policy.forEngine(settings));
        mode = operation.setting("mode");
        storesValues = !"mark".equals(mode) && !"0".equals(operation.setting("max-response-bytes"));
        if (storesValues) {
            StartupChecks.checkStorable(method, targetClass, kind);
        }
        if (plan == NO_TRANSACTION && "atomic".equals(mode)) {
            throw new IllegalArgumentException("the mode is atomic, but the method has no transaction on the database "
                    + "of the records; add @Transactional, or use the mode execute");
        }
        requests.registered(operation);
        plan.registered(operation);

        values = new ValueCodec(method, targetClass, shared.valueJson());
        exceptions = new ExceptionCodec(shared.valueJson(), targetClass.getClassLoader());
        classifier = new FailureClassifier(operation,
                shared.extension(policy, "exception-classifier", IdempotentExceptionClassifier.class));
        answers = new Answers(kind, values, exceptions, !"return".equals(operation.setting("duplicate-handler")) ? null
                : new DuplicateValues(values.valueClass(), kind,
                        shared.extension(policy, "response-producer", IdempotentResponseProducer.class)));
    }

    /** Returns the items of a setting. */
    static List<String> list(NativeOperation operation, String key) {
        return Arrays.stream(operation.setting(key).split(",")).map(String::strip).filter(item -> !item.isEmpty())
                .toList();
    }

    /** The outer advice. */
    Object invoke(MethodInvocation target) throws Throwable {
        IdempotentInvocation invocation = new Invocation(this, target.getArguments());
        if (!returnsFuture()) {
            NativeCall call = begin(invocation);
            return call.answer() == null ? new RunningAttempt(this, call, target, invocation).run()
                    : answer(call, invocation);
        }
        try {
            NativeCall call = begin(invocation);
            return call.answer() == null ? new RunningAttempt(this, call, target, invocation).run()
                    : CompletableFuture.completedFuture(answer(call, invocation));
        } catch (Exception e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    Result success(Object value) {
        if (!storesValues && !values.isVoid()) {
            return Result.doneNotStored();
        }
        try {
            Response response = values.encode(value);
            if (!readBack && value != null) {
                readBack = true;
                checkReplay(response);
            }
            return Result.done(response);
        } catch (IOException | RuntimeException e) {
            warnOnce("cannot be written as JSON, so duplicates learn only that the request is done", e);
            return Result.doneNotStored();
        }
    }

    MethodKind kind() {
        return kind;
    }

    TransactionPlan plan() {
        return plan;
    }

    ExceptionCodec exceptions() {
        return exceptions;
    }

    FailureClassifier classifier() {
        return classifier;
    }

    Answers answers() {
        return answers;
    }

    @Override
    public String name() {
        return policy.name();
    }

    @Override
    public Method method() {
        return method;
    }

    @Override
    public Class<?> targetClass() {
        return targetClass;
    }

    @Override
    public Idempotent annotation() {
        return annotation;
    }

    @Override
    public boolean returnsFuture() {
        return ValueCodec.returnsFuture(method);
    }

    @Override
    public String requestedSetting(String key) {
        return policy.requested(key);
    }

    @Override
    public NativeOperation operation() {
        return operation;
    }

    @Override
    public String mode() {
        return mode;
    }

    private TransactionPlan choosePlan() {
        for (TransactionStrategy strategy : strategies) {
            TransactionPlan chosen = strategy.plan(this);
            if (chosen != null) {
                return chosen;
            }
        }
        return NO_TRANSACTION;
    }

    private NativeCall begin(IdempotentInvocation invocation) {
        for (TransactionStrategy strategy : strategies) {
            strategy.beforeCall(this);
        }
        try {
            return operation.begin(requests.build(invocation));
        } catch (NativeException e) {
            throw e.status() == Status.UNAVAILABLE ? Problems.unavailable(e) : e;
        }
    }

    private Object answer(NativeCall call, IdempotentInvocation invocation) throws Throwable {
        try (call) {
            return answers.deliver(call, invocation, null);
        }
    }

    /** Reads the first value back, so that a type that cannot be replayed shows before the first duplicate. */
    private void checkReplay(Response response) {
        try {
            // Lengths are compared because the order of a set may differ.
            if (values.encode(values.decode(response)).body().length != response.body().length) {
                warnOnce("changes when it is read back from its JSON, so duplicates will get a different one; declare "
                        + "concrete types or add @JsonTypeInfo", null);
            }
        } catch (IOException | RuntimeException e) {
            warnOnce("cannot be read back from its JSON, so duplicates will learn only that the request is done; "
                    + "declare concrete types or add @JsonTypeInfo", e);
        }
    }

    private void warnOnce(String what, Exception cause) {
        if (!warned.getAndSet(true)) {
            LOG.warn("The value of " + StartupChecks.describe(method) + " " + what, cause);
        }
    }
}
