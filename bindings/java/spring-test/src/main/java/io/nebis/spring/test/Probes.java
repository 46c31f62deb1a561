// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import io.nebis.engine.NativeCall;
import io.nebis.spring.attempt.CrashHooks;
import io.nebis.spring.attempt.Execution;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.support.CurrentAttempt;
import io.nebis.spring.web.CurrentRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ScopedValue.CallableOp;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.sql.Connection;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.Function;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.framework.ProxyFactory;

/** Finds the attempt for which a thread works, and reports its points. All other threads pass through. */
final class Probes implements CrashHooks {
    static final String INJECTED = "the crash test has injected this failure";
    /** How long the first of several concurrent copies waits in its method. The others may be waiting for it. */
    private static final long OVERLAP_MILLIS = 200;

    final SourceLines lines;
    /** The newest first. A dead attempt stays here during its retry. */
    final Deque<Attempt> attempts = new ConcurrentLinkedDeque<>();
    private final ScopedValue<RequestThread> current = ScopedValue.newInstance();

    Probes(SourceLines lines) {
        this.lines = lines;
    }

    /** Returns null unless this thread works for an attempt. */
    RequestThread thread() {
        return current.isBound() ? current.get() : null;
    }

    <T, E extends Throwable> T runFor(Attempt attempt, CallableOp<T, E> work) throws E {
        if (thread() != null) {
            return work.call();
        }
        RequestThread thread = new RequestThread(attempt);
        attempt.threads.add(thread);
        try {
            return ScopedValue.where(current, thread).call(work);
        } finally {
            attempt.threads.remove(thread);
        }
    }

    /** Returns whether this thread's statements and calls are points. */
    boolean isProbing() {
        RequestThread thread = thread();
        return thread != null && thread.hasPoints && !thread.isInProbe && !thread.attempt.isUnwinding();
    }

    /** Reports a point at a statement or a call, and returns whether that must fail. Needs {@link #isProbing}. */
    boolean reach(Point.Kind kind, String subject) {
        boolean isCall = kind != Point.Kind.BEFORE_SQL && kind != Point.Kind.AFTER_SQL;
        // Sharded tables differ in their digits.
        return reach(kind, subject, isCall ? "" : subject.replaceAll("\\d", ""), lines.ofCaller(!isCall));
    }

    <T, E extends Throwable> T withoutPoints(CallableOp<T, E> work) throws E {
        thread().isInProbe = true;
        try {
            return work.call();
        } finally {
            thread().isInProbe = false;
        }
    }

    /** Makes a call to another system, which may be refused or lose its reply. */
    <T, E extends Throwable> T call(String name, CallableOp<T, E> call, Function<IOException, E> asFailure) throws E {
        if (!isProbing()) {
            return call.call();
        }
        if (reach(Point.Kind.BEFORE_CALL, name)) {
            throw asFailure.apply(new ConnectException(INJECTED));
        }
        T reply = withoutPoints(call);
        if (reach(Point.Kind.AFTER_CALL, name)) {
            throw asFailure.apply(new SocketTimeoutException(INJECTED));
        }
        return reply;
    }

    /** The same for a client that may send several requests in one call. */
    <T, E extends Throwable> T opaqueCall(String name, CallableOp<T, E> call, Function<IOException, E> asFailure)
            throws E {
        if (isProbing()) {
            thread().attempt.opaqueCalls.add(name);
        }
        return call(name, call, asFailure);
    }

    @Override
    public Connection probe(Connection connection, Class<?> declared) {
        return thread() == null ? connection : ProbedConnection.wrap(connection, declared, this);
    }

    @Override
    public Object aroundCall(MethodInvocation invocation, MethodInterceptor outerAdvice) throws Throwable {
        String name = invocation.getMethod().getName() + "()";
        if (thread() != null) {
            return follow(invocation, outerAdvice, name);
        }
        Attempt request = CurrentAttempt.get() instanceof Execution caller ? ownerOf(caller.call()).orElse(null) : null;
        Attempt sender = request == null && CurrentRequest.get().isServiceCall() ? senderOfRemoteCall() : null;
        if (sender != null) {
            return runFor(sender, () -> {
                thread().servesRemoteCall = true;
                return follow(invocation, outerAdvice, name);
            });
        }
        if (request == null) {
            attempts.forEach(attempt -> attempt.unfollowed.add(name));
            return outerAdvice.invoke(invocation);
        }
        request.hasParallelSteps = true;
        return runFor(request, () -> follow(invocation, outerAdvice, name));
    }

    @Override
    public void began(IdempotentMethod method, NativeCall call) {
        ProtectedCall own = thread() == null ? null : thread().calls.peek();
        if (own != null) {
            lines.addApplicationClass(method.targetClass());
            own.method = method;
            own.call = call;
            own.traceId = call.answer() == null ? call.attempt().traceId() : null;
        }
    }

    @Override
    public void claimedAlso(NativeCall call, NativeCall second) {
        ownerOf(call).ifPresent(attempt -> attempt.sessionRecords.add(second));
    }

    @Override
    public MethodInvocation aroundMethod(MethodInvocation invocation) {
        if (thread() == null || thread().method(0) == null) {
            return invocation;
        }
        return ProxyFactory.getProxy(MethodInvocation.class, (MethodInterceptor) call ->
                "proceed".equals(call.getMethod().getName()) ? runMethod(invocation)
                        : call.getMethod().invoke(invocation, call.getArguments()));
    }

    private Object follow(MethodInvocation invocation, MethodInterceptor outerAdvice, String name) throws Throwable {
        RequestThread thread = thread();
        thread.hasPoints = true;
        thread.attempt.stopIfDead(thread);
        if (Methods.isAsynchronous(invocation.getMethod())) {
            thread.attempt.unsupported = name + " returns a Mono or a future, or is a suspend function. Only blocking "
                    + "methods are supported";
            throw new UnsupportedOperationException(thread.attempt.unsupported);
        }
        ProtectedCall call = new ProtectedCall(thread.calls.isEmpty() && CurrentAttempt.get() == null);
        call.isAcknowledgedOnReturn = call.isOutermost && Listeners.acknowledgeOnReturn(invocation.getMethod());
        thread.attempt.calls.add(call);
        thread.calls.push(call);
        try {
            Object value = outerAdvice.invoke(invocation);
            call.returnedFailure = call.method != null && Methods.isFailure(call.method, value);
            return value;
        } catch (Throwable failure) {
            call.failure = failure;
            throw failure;
        } finally {
            try {
                if (call.ran) {
                    reach(Point.Kind.AFTER_METHOD, name, call.method.name(), lines.lastOf(call.method.method()));
                }
            } finally {
                thread.calls.pop();
            }
        }
    }

    private Object runMethod(MethodInvocation invocation) throws Throwable {
        ProtectedCall call = thread().calls.element();
        IdempotentMethod method = call.method;
        call.ran = true;
        call.writes = CurrentAttempt.get() instanceof Execution running ? running.effects().orElse(null) : null;
        if (call.isOutermost && thread().attempt.clients.getCount() > 1 && thread().attempt.lockstep == null) {
            Thread.sleep(OVERLAP_MILLIS);
        }
        if (reach(Point.Kind.START, Methods.nameOf(method), method.name(), lines.firstOf(method.method()))) {
            throw new IllegalStateException(INJECTED);
        }
        Object value = invocation.proceed();
        if (reach(Point.Kind.RETURN, Methods.nameOf(method), method.name(), lines.lastOf(method.method()))) {
            throw new UncheckedIOException(new SocketTimeoutException(INJECTED));
        }
        return value;
    }

    private boolean reach(Point.Kind kind, String subject, String identity, String line) {
        RequestThread thread = thread();
        IdempotentMethod method = thread.method(0);
        if (method != null && "hooked".equals(method.mode()) || Libraries.isInGlobalTransaction()) {
            thread.attempt.unsupported = "it has a global transaction, whose coordinator would not notice a simulated "
                    + "death. Only local transactions are supported";
        }
        if (thread.attempt.lockstep != null && (kind == Point.Kind.BEFORE_SQL || kind == Point.Kind.BEFORE_CALL)) {
            thread.attempt.lockstep.await();
        }
        String site = kind + " " + identity + " " + line + (method == null ? "" : " " + method.name());
        boolean fails = thread.attempt.reach(kind, subject, line, site,
                kind == Point.Kind.START ? thread.method(1) : method);
        thread.attempt.stopIfDead(thread);
        return fails;
    }

    /** Returns null unless the test's own client has sent the call. A protected method may also call this server. */
    private Attempt senderOfRemoteCall() {
        Attempt newest = attempts.peek();
        boolean isFromClient = newest != null && !newest.isDead()
                && newest.threads.stream().allMatch(one -> one.servesRemoteCall || !one.hasPoints);
        return isFromClient ? newest : null;
    }

    private Optional<Attempt> ownerOf(NativeCall call) {
        return attempts.stream().filter(attempt -> attempt.owns(call)).findFirst();
    }
}
