// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.recovery;

import io.nebis.engine.Result;
import io.nebis.jni.Certainty;
import io.nebis.jni.Response;
import io.nebis.spring.IdempotentOutcomeResolver.Finding;
import io.nebis.spring.declare.FailureClassifier;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.replay.Answers;
import io.nebis.spring.value.ValueCodec;
import io.nebis.spring.web.HttpValues;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.springframework.core.ResolvableType;
import org.springframework.util.ClassUtils;

/** Encodes what a resolver or the application's own reconciliation has found out about an attempt. */
final class Findings {
    private Findings() { }

    /** Returns null if the outcome is still unknown. Throws IllegalArgumentException for a value that does not fit. */
    static Result encode(IdempotentMethod method, Finding finding) {
        return switch (finding.certainty()) {
            case DONE -> happened(method, finding.value());
            case REJECTED -> new Result(Certainty.REJECTED,
                    method.exceptions().encode((Throwable) finding.value()).with(List.of(Answers.RESOLVED)), false,
                    FailureClassifier.typeNames((Throwable) finding.value()));
            case NOT_EXECUTED -> Result.failed(Certainty.NOT_EXECUTED, "the resolver found no effect");
            default -> null;
        };
    }

    /** Adds what the finding says about the method's own rows. The result may be null. */
    static Result withRows(Finding finding, Result result) {
        return result != null && finding.rowsRepaired() ? result.withFlag(Result.ROWS_REPAIRED) : result;
    }

    /** Its caller can be told, so it also refuses a value that a retry would not get. */
    static Result forOperator(IdempotentMethod method, Finding finding) {
        Result result = encode(method, finding);
        if (result == null) {
            throw new IllegalArgumentException("the finding has no outcome; leave such a request as it is");
        }
        if (finding.certainty() != Certainty.DONE) {
            return result;
        }
        if (finding.value() == null) {
            // The admin API takes a step's value only as a body, and a primitive one cannot be null.
            boolean isNullValue = method.isStep()
                    && (method.values().isVoid() || !method.values().valueClass().isPrimitive());
            return isNullValue ? Result.done(new Response(200, List.of(), "null".getBytes(StandardCharsets.UTF_8)))
                    : result;
        }
        if (method.values().isVoid()) {
            throw new IllegalArgumentException("'" + method.name() + "' returns nothing; give null as its value");
        }
        if (method.stored().storesValues() && (result.notStored() || !isReadable(method, result.response()))) {
            throw new IllegalArgumentException("the value for '" + method.name() + "' cannot be stored and read back; "
                    + "give one that the method could return, or null");
        }
        return result;
    }

    private static Result happened(IdempotentMethod method, Object found) {
        if (method.values().isVoid()) {
            return method.stored().success(null);
        }
        if (found == null) {
            return Result.doneNotStored();
        }
        Class<?> declared = method.values().valueClass();
        boolean isEntity = HttpValues.isEntity(declared);
        Object value = isEntity && !declared.isInstance(found) ? HttpValues.join(200, List.of(), found) : found;
        ResolvableType type = ResolvableType.forType(ValueCodec.valueType(method.method(), method.targetClass()));
        ResolvableType stored = isEntity ? type.getGeneric() : type;
        if (!ClassUtils.isAssignableValue(declared, value) || !fits(HttpValues.bodyOf(value), stored)) {
            throw new IllegalArgumentException("the " + found.getClass().getName() + " does not fit '" + method.name()
                    + "'; give a " + stored + ", as the method does");
        }
        Result result = method.stored().success(value);
        return result.notStored() ? result : result.with(List.of(Answers.RESOLVED));
    }

    /** Also looks into containers, whose classes do not show what they hold. */
    private static boolean fits(Object value, ResolvableType type) {
        if (!ClassUtils.isAssignableValue(type.toClass(), value)) {
            return false;
        }
        if (value instanceof Collection<?> items) {
            return allFit(items, type.as(Iterable.class).getGeneric());
        }
        if (value instanceof Map<?, ?> map) {
            return allFit(map.keySet(), type.asMap().getGeneric(0)) && allFit(map.values(), type.asMap().getGeneric(1));
        }
        return !(value instanceof Optional<?> optional) || allFit(optional.stream().toList(), type.getGeneric());
    }

    private static boolean allFit(Collection<?> items, ResolvableType type) {
        return type.toClass() == Object.class || items.stream().allMatch(item -> fits(item, type));
    }

    private static boolean isReadable(IdempotentMethod method, Response response) {
        try {
            method.values().decode(response);
            return true;
        } catch (IOException | RuntimeException e) {
            return false;
        }
    }
}
