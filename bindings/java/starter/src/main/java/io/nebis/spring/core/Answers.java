// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.jni.Answer;
import io.nebis.jni.NativeCall;
import io.nebis.jni.Outcome;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.IdempotentInvocation;
import io.nebis.spring.RepeatSubmitException;
import io.nebis.spring.listener.SkippedListener;
import io.nebis.spring.web.CurrentRequest;
import java.io.IOException;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/** Turns the engine's answer into a value or an exception, for a call that does not return its own. */
final class Answers {
    private static final Log LOG = LogFactory.getLog(Answers.class);

    private final MethodKind kind;
    private final ValueCodec values;
    private final ExceptionCodec exceptions;
    /** Null unless duplicates return a value. */
    private final DuplicateValues duplicates;

    Answers(MethodKind kind, ValueCodec values, ExceptionCodec exceptions, DuplicateValues duplicates) {
        this.kind = kind;
        this.values = values;
        this.exceptions = exceptions;
        this.duplicates = duplicates;
    }

    /** The cause is the exception of this call's own attempt, or null. */
    Object deliver(NativeCall call, IdempotentInvocation invocation, Throwable cause) throws Throwable {
        Object value = valueOf(call, invocation, cause);
        if (kind == MethodKind.LISTENER) {
            SkippedListener.acknowledge(invocation.arguments());
        }
        return value;
    }

    private Object valueOf(NativeCall call, IdempotentInvocation invocation, Throwable cause) throws Throwable {
        Answer answer = call.answer();
        Outcome outcome = answer.outcome();
        boolean replayed = outcome == Outcome.REPLAYED;
        boolean finished = replayed || outcome == Outcome.DUPLICATE;
        if (replayed && !answer.notStored()) {
            return replay(call, invocation);
        }
        // A listener that returns acknowledges its message, which is right only if the work is finished.
        if (kind == MethodKind.LISTENER && finished && values.isVoid()) {
            return null;
        }
        if (!finished && outcome != Outcome.IN_PROGRESS && outcome != Outcome.UNKNOWN) {
            throw new IdempotentException(answer.problem(), answer.message(), answer.retryAfterMillis(),
                    call.httpResponse(), cause);
        }
        boolean mayReturn = finished || kind != MethodKind.LISTENER;
        if (answer.produced() && mayReturn) {
            return decode(answer, invocation);
        }
        RepeatSubmitException duplicate = new RepeatSubmitException(answer.problem(), answer.message(),
                answer.retryAfterMillis(), call.httpResponse(), cause);
        if (duplicates != null && mayReturn) {
            return duplicates.produce(invocation, duplicate);
        }
        throw duplicate;
    }

    private Object replay(NativeCall call, IdempotentInvocation invocation) throws Throwable {
        Answer answer = call.answer();
        if (kind == MethodKind.CONTROLLER) {
            CurrentRequest.setHeader("Idempotency-Replayed", "true");
        }
        if (!answer.rejected() && !ExceptionCodec.isException(answer.response())) {
            return decode(answer, invocation);
        }
        Throwable refusal = exceptions.decode(answer.response());
        if (refusal instanceof IdempotentException own && answer.rejected()) {
            own.initHttpResponse(call.httpResponse());
        }
        throw refusal;
    }

    private Object decode(Answer answer, IdempotentInvocation invocation) {
        try {
            return values.decode(answer.response());
        } catch (IOException | RuntimeException e) {
            // Jackson's message may quote the stored value.
            LOG.error("Operation '" + invocation.bizType() + "': a stored value cannot be read as "
                    + invocation.method().getGenericReturnType().getTypeName() + " (" + e.getClass().getSimpleName()
                    + "). Keep the type compatible with the records of the retention period.");
            throw Problems.doneNotStored(e);
        }
    }
}
