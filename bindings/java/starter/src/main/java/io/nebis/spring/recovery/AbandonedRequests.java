// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.recovery;

import io.nebis.engine.NativeAbandonedCallback;
import io.nebis.engine.NativeCall;
import io.nebis.engine.Result;
import io.nebis.spring.AbandonedAction;
import io.nebis.spring.AbandonedCallback;
import io.nebis.spring.AbandonedRequest;
import io.nebis.spring.StepState;
import io.nebis.spring.attempt.AttemptParts;
import io.nebis.spring.caller.Caller;
import io.nebis.spring.caller.Callers;
import io.nebis.spring.caller.RecordedCaller;
import io.nebis.spring.caller.SavedLogin;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.key.SavedArguments;
import io.nebis.spring.request.RequestBuilder;
import io.nebis.spring.support.LoggedFailure;
import io.nebis.spring.support.Wrappers;
import io.nebis.spring.value.ExceptionCodec;
import io.nebis.spring.value.ReturnTypes;
import io.nebis.spring.value.ValueCodec;
import io.nebis.spring.web.OpenRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.util.ClassUtils;

/** Passes the abandoned requests of one method to its {@link AbandonedCallback}, and carries out the decision. */
public final class AbandonedRequests extends NativeAbandonedCallback {
    private static final Log LOG = LogFactory.getLog(AbandonedRequests.class);

    private final IdempotentMethod method;
    private final RequestBuilder requests;
    private final AttemptParts parts;
    private final ConfigurableBeanFactory beans;
    private final RegisteredMethods methods;
    private final ContextReadiness readiness;
    private final String beanName;
    private final boolean isBuiltIn;
    private final SavedArguments saved;

    public AbandonedRequests(RequestBuilder requests, AttemptParts parts, ConfigurableBeanFactory beans,
            Callers callers) {
        this.requests = requests;
        this.parts = parts;
        this.beans = beans;
        method = requests.method();
        saved = requests.saved();
        methods = beans.getBean(RegisteredMethods.class);
        readiness = beans.getBean(ContextReadiness.class);
        beanName = beans.resolveEmbeddedValue(method.annotation().onAbandoned());
        isBuiltIn = !beans.containsBean(beanName) || !beans.isTypeMatch(beanName, AbandonedCallback.class);
        if (isBuiltIn) {
            Resume.check(beanName, method, callers);
        }
        // Each question that finds the application starting would delay the next one.
        readiness.watch(running -> method.operation().pauseAbandoned(!running));
    }

    @Override
    protected void ask(Abandoned stored, NativeCall call) {
        if (!readiness.isRunning()) {
            return;
        }
        Thread thread = Thread.currentThread();
        ClassLoader previous = thread.getContextClassLoader();
        thread.setContextClassLoader(beans.getBeanClassLoader());
        try {
            askAsCaller(stored, call);
        } catch (RuntimeException | Error e) {
            warn("failed", e);
        } finally {
            thread.setContextClassLoader(previous);
        }
    }

    private void askAsCaller(Abandoned stored, NativeCall call) {
        AbandonedCallback callback = isBuiltIn ? new Resume() : beans.getBean(beanName, AbandonedCallback.class);
        Caller caller = loginOf(stored).caller();
        SavedArguments.Restored restored = saved.read(stored.savedArguments(), caller.principal());
        String obstacle = obstacleToResuming(stored, restored, callback);
        AbandonedRequest request = new AbandonedRequest(method.name(), call.attempt().key(), caller.principal(),
                caller.tenant(), Arrays.stream(restored.arguments()).toList(), Duration.ofMillis(stored.ageMillis()),
                stored.steps().stream().map(this::stateOf).toList(), obstacle == null);
        RecordedCaller.run(caller, () -> callback.runAsCaller(request, () -> {
            UndoAttempt undo = new UndoAttempt(method, call);
            AbandonedAction action = undo.ask(callback, request);
            if (action == AbandonedAction.END) {
                undo.endRequest();
            } else if (action == AbandonedAction.RESUME) {
                resume(stored, call, undo.hasBegun() ? "it has called a step, which undoes the request" : obstacle);
            }
        }));
    }

    private void resume(Abandoned stored, NativeCall call, String obstacle) {
        if (obstacle != null) {
            warn("cannot resume a request, because " + obstacle, null);
            return;
        }
        // The callback may have changed its copy of the arguments.
        Object[] arguments = saved.read(stored.savedArguments(), loginOf(stored).caller().principal()).arguments();
        Throwable failure = ResumedAttempt.run(requests, parts, call, methods.proxyOf(method).orElseThrow(), arguments);
        if (OpenRequest.isLeftOpen(call.answer().problem())) {
            warn("has resumed a request, which did not finish", failure);
        }
    }

    /** Returns null if the request can be resumed. */
    private String obstacleToResuming(Abandoned stored, SavedArguments.Restored restored, AbandonedCallback callback) {
        if (!stored.canResume()) {
            return "it was redacted, its caller was a credential, or it is being undone";
        }
        if (!restored.complete()) {
            return "its arguments cannot be restored completely";
        }
        SavedLogin login = loginOf(stored);
        if (login.caller().tenant() != null && !setsUpCaller(callback)) {
            return "it has a tenant; " + Resume.OWN_BEAN;
        }
        if (!login.isPlain() && !setsUpCaller(callback)) {
            return "its login is more than a name; " + Resume.OWN_BEAN;
        }
        if (!ReturnTypes.isStorable(ValueCodec.storedClass(method.method(), method.targetClass()))) {
            return "the method's value can be stored only during an HTTP request";
        }
        return methods.proxyOf(method).isEmpty() ? "the method's class does not have exactly one bean" : null;
    }

    private static boolean setsUpCaller(AbandonedCallback callback) {
        return ClassUtils.getMethod(Wrappers.targetClass(callback), "runAsCaller", AbandonedRequest.class,
                Runnable.class).getDeclaringClass() != AbandonedCallback.class;
    }

    private StepState stateOf(StartedStep step) {
        StepState.Status status = switch (step.certainty()) {
            case DONE -> ExceptionCodec.isException(step.response()) ? StepState.Status.REFUSED : StepState.Status.DONE;
            case REJECTED -> StepState.Status.REFUSED;
            case NOT_EXECUTED -> StepState.Status.FAILED;
            default -> StepState.Status.UNKNOWN;
        };
        if (status != StepState.Status.DONE) {
            return new StepState(step.name(), step.item(), status, null);
        }
        IdempotentMethod declared = methods.named(method.name() + "." + step.name());
        boolean isRefusal = declared != null && declared.successRule().hasExpression()
                && step.response().header(Result.RETURNED_FAILURE.name()) != null;
        return new StepState(step.name(), step.item(), isRefusal ? StepState.Status.REFUSED : status,
                valueOf(step, declared));
    }

    private static Object valueOf(StartedStep step, IdempotentMethod declared) {
        try {
            return declared == null || step.notStored() ? null : declared.values().decode(step.response());
        } catch (IOException | RuntimeException unreadable) {
            return null;
        }
    }

    private static SavedLogin loginOf(Abandoned stored) {
        SavedLogin noted = SavedLogin.read(SavedArguments.noteIn(stored.savedArguments()))
                .orElse(new SavedLogin(Caller.NOBODY, true));
        return new SavedLogin(new Caller(stored.principal().isEmpty() ? noted.caller().principal() : stored.principal(),
                stored.tenant().isEmpty() ? noted.caller().tenant() : stored.tenant()), noted.isPlain());
    }

    private void warn(String what, Throwable cause) {
        LOG.warn("Operation '" + method.name() + "': the callback '" + beanName + "' " + what
                + ". It is asked again later.", LoggedFailure.of(cause, method.operation()));
    }
}
