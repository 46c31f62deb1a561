// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.steps;

import io.nebis.engine.Answer;
import io.nebis.engine.StepReport;
import io.nebis.jni.Response;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.RejectedException;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.value.ExceptionCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.util.ClassUtils;

/** Turns a step's stored result into the value or the exception that its request got the first time. */
public record StepReplay(IdempotentMethod method, StepCall call, Answer answer) {
    private static final Log LOG = LogFactory.getLog(StepReplay.class);
    private static final String BY_OPERATOR = "Nebis-Settled";

    /** Returns the exceptions with which a step may be settled as refused. */
    public static List<Class<?>> refusalTypes(IdempotentMethod step) {
        return Stream.of(listed(step, "final-exceptions"), listed(step, "retryable-exceptions"),
                        List.of(step.method().getExceptionTypes()),
                        List.<Class<?>>of(RejectedException.class, NotExecutedException.class))
                .<Class<?>>flatMap(List::stream).distinct().toList();
    }

    public Object deliver() throws Throwable {
        CalledSteps steps = call.caller().calledSteps();
        steps.noteReplay();
        if (answer.notStored()) {
            if (method.values().isVoid() && !answer.rejected()) {
                call.report(StepReport.NEEDS_NO_VALUE);
                return null;
            }
            throw unreadable("its result was not stored", null);
        }
        Response stored = answer.response();
        if (CarriedValue.isIn(stored) || !answer.rejected() && !ExceptionCodec.isException(stored)) {
            return value();
        }
        Throwable failure = ExceptionCodec.isException(stored) ? storedException() : settledException();
        steps.failed(failure, answer.stepId(), !answer.notExecuted());
        if (stored.header(BY_OPERATOR) != null) {
            // Any other exception would reach the client as a fault of the server.
            boolean isOwnRefusal = failure instanceof RejectedException || method.classifier().isFinal(failure);
            steps.settled(failure,
                    isOwnRefusal ? failure : method.exceptions().create(RejectedException.class, stored));
        }
        throw failure;
    }

    private Object value() {
        Response stored = answer.response();
        if (StepArguments.hasRows(stored)) {
            throw unusable(StepReport.LOST_ROWS, "the rows that it wrote in its request's transaction were rolled "
                    + "back. Write them by hand, if they are needed");
        }
        Object value;
        try {
            stored = CarriedValue.isIn(stored) ? CarriedValue.read(stored) : stored;
            value = method.values().decode(stored);
        } catch (IOException | RuntimeException e) {
            throw unreadable("its stored value is not a " + method.values().valueClass().getSimpleName(), e);
        }
        if (!StepArguments.restoreChanges(stored, call.changes())) {
            throw unreadable("its changes to its arguments cannot be repeated", null);
        }
        return value;
    }

    /** A RejectedException in place of a class that a deploy has removed would pass the request's catch blocks. */
    private Throwable storedException() {
        Throwable failure = method.exceptions().decode(answer.response());
        if (ExceptionCodec.isStandIn(failure, answer.response())) {
            throw unreadable("the class of its stored exception is missing", null);
        }
        return failure;
    }

    /** An operator can choose only among the exceptions that the step lists or declares. */
    private Throwable settledException() {
        Response stored = answer.response();
        if (answer.notExecuted()) {
            return new NotExecutedException(stored.text());
        }
        List<Class<?>> finals = listed(method, "final-exceptions");
        String name = answer.refusalType().replace("::", ".");
        if (name.isEmpty()) {
            return method.exceptions().create(finals.size() == 1 ? finals.get(0) : RejectedException.class, stored);
        }
        Class<?> type = refusalTypes(method).stream()
                .filter(one -> Arrays.asList(one.getName(), one.getCanonicalName(), one.getSimpleName()).contains(name))
                .findFirst().orElseThrow(() -> unreadable("it neither lists nor declares the exception " + name, null));
        return method.exceptions().create(type, stored);
    }

    private static List<Class<?>> listed(IdempotentMethod method, String setting) {
        List<Class<?>> types = new ArrayList<>();
        ClassLoader loader = method.targetClass().getClassLoader();
        for (String listed : method.operation().list(setting)) {
            String name = listed.replace("::", ".");
            if (ClassUtils.isPresent(name, loader)) {
                types.add(ClassUtils.resolveClassName(name, loader));
            }
        }
        return types;
    }

    /** The cause is left out, because its message may quote the stored value. */
    private IdempotentException unreadable(String reason, Exception cause) {
        return unusable(StepReport.UNREADABLE,
                reason + (cause == null ? "" : " (" + cause.getClass().getSimpleName() + ")"));
    }

    private IdempotentException unusable(StepReport report, String reason) {
        String message = "The step '" + method.name() + "' cannot be replayed: " + reason
                + ". Correct its result on the dashboard, or with `nebis records settle`.";
        if (!call.allowSecondRun()) {
            call.report(report);
            LOG.error(message);
        }
        return new IdempotentException("stopped", message, 0, null, null);
    }
}
