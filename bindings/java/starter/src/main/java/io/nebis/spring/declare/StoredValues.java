// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare;

import io.nebis.engine.NativeOperation;
import io.nebis.engine.Result;
import io.nebis.jni.Response;
import io.nebis.spring.arguments.DeclaredTypes;
import io.nebis.spring.arguments.FilledFields;
import io.nebis.spring.json.FieldJson;
import io.nebis.spring.json.ValueJson;
import io.nebis.spring.key.Parameters;
import io.nebis.spring.value.FilledArguments;
import io.nebis.spring.value.ReturnTypes;
import io.nebis.spring.value.SettledValueCheck;
import io.nebis.spring.value.ValueCodec;
import io.nebis.spring.web.HttpValues;
import java.io.IOException;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.core.ResolvableType;
import org.springframework.util.unit.DataSize;

/** Decides in which form one method's results are stored, and encodes its values. */
public final class StoredValues {
    private static final Log LOG = LogFactory.getLog(StoredValues.class);
    /** Method security that needs the value, also in a replay. */
    private static final List<String> CHECKS_OF_VALUES = List.of(
            "org.springframework.security.access.prepost.PostAuthorize",
            "org.springframework.security.access.prepost.PostFilter");
    private static final Set<String> OWN_RESPONSES =
            Set.of("jakarta.servlet.ServletResponse", "java.io.OutputStream", "java.io.Writer");

    private final Method method;
    private final Class<?> targetClass;
    private final FieldJson fields;
    private final boolean[] hashed;
    private final boolean watchesArguments;
    private final boolean mayRenderView;
    private final boolean writesOwnResponse;
    private final boolean storesValues;
    private final boolean storesResponses;
    private final boolean needsExactReplay;
    private final boolean isShared;
    private final int maxResponseBytes;
    private final int maxCapturedBytes;
    private final ValueCodec codec;
    private final AtomicBoolean warned = new AtomicBoolean();
    private volatile boolean readBack;

    StoredValues(DeclaredMethod owner, NativeOperation operation, Collaborators shared) {
        method = owner.method();
        targetClass = owner.targetClass();
        String mode = operation.setting("mode");
        boolean controller = owner.kind() == MethodKind.CONTROLLER;
        storesValues = !"mark".equals(mode) && !"0".equals(operation.setting("max-response-bytes"));
        storesResponses = storesValues && controller && shared.seesHttp()
                && CHECKS_OF_VALUES.stream().noneMatch(owner::hasAnnotation);
        needsExactReplay = owner.isStep();
        maxResponseBytes = Math.max(bytes(operation, "max-response-bytes"), bytes(operation, "max-spilled-bytes"));
        maxCapturedBytes = owner.hasSteps() ? Integer.MAX_VALUE : maxResponseBytes;
        if (storesValues && !(storesResponses && "execute".equals(mode))) {
            StartupChecks.checkStorable(method, targetClass);
        }
        if (storesValues && owner.isStep()) {
            SecretMembers.checkStep(method, targetClass, operation);
        }
        codec = new ValueCodec(method, targetClass, shared.valueJson(), maxResponseBytes);
        fields = shared.valueJson().fields();
        boolean runsAgain = "execute".equals(mode) && "retry".equals(operation.setting("on-unknown"));
        if (owner.policy().isStepWithEffect() && !runsAgain && !codec.isVoid()) {
            checkValueOfStep(shared.valueJson());
        }
        watchesArguments = storesValues && !owner.isStep() && owner.kind() != MethodKind.LISTENER;
        mayRenderView = controller && !HttpValues.isEntity(codec.valueClass())
                && !owner.hasAnnotation("org.springframework.web.bind.annotation.ResponseBody");
        Parameters parameters = owner.key().parameters();
        hashed = parameters.hashed();
        writesOwnResponse = controller && codec.isVoid() && parameters.has(OWN_RESPONSES);
        isShared = watchesArguments && !codec.isVoid() && method.getReturnType() != void.class
                && !"caller".equals(operation.setting("scope"));
        if (storesValues) {
            new SettledValueCheck(codec, owner.isStep()).declareFor(operation);
        }
    }

    public boolean storesValues() {
        return storesValues;
    }

    /** Returns whether an HTTP request's response is stored in place of the method's value. */
    public boolean storesResponses() {
        return storesResponses;
    }

    /** Returns whether one caller may get the value that the method has returned to another. */
    public boolean isShared() {
        return isShared;
    }

    /** Returns whether a controller's value is its response's body, and not a view. */
    public boolean rendersValue() {
        return !mayRenderView;
    }

    public int maxResponseBytes() {
        return maxResponseBytes;
    }

    /** Returns how much of an HTTP response is held back until it is recorded. */
    public int maxCapturedBytes() {
        return maxCapturedBytes;
    }

    ValueCodec codec() {
        return codec;
    }

    /** Returns whether the method is a controller whose response is not its value. */
    public boolean writesOwnResponse() {
        return writesOwnResponse;
    }

    /** Call it before a call's advice runs. A remote client sees the arguments again only in a view. */
    public FilledArguments watch(Object[] arguments, boolean answersClient) {
        return !watchesArguments || answersClient && !mayRenderView ? FilledArguments.UNSEEN
                : new FilledArguments(new FilledFields(arguments, hashed, targetClass, fields), maxResponseBytes);
    }

    public Result success(Object value) {
        if (!storesValues && !codec.isVoid() || writesOwnResponse && !storesResponses) {
            return Result.doneNotStored();
        }
        Object body = storesResponses ? HttpValues.bodyOf(value) : null;
        if (body != null && !ReturnTypes.isStorable(body.getClass())) {
            return Result.doneNotStored();
        }
        try {
            Response response = codec.encode(value);
            if (needsExactReplay && codec.losesComparator(value, response)) {
                warnOnce("has a comparator, which cannot be stored, so a retry of its request will be stopped; return "
                        + "a list or a LinkedHashMap", null);
                return Result.doneNotStored();
            }
            boolean isByFields = FieldJson.wrote(response.body());
            if (value != null && !(readBack && isByFields)) {
                readBack = true;
                if (changesInReplay(value, response) && !isByFields) {
                    return Result.doneNotStored();
                }
            }
            return Result.done(response);
        } catch (IOException | RuntimeException e) {
            warnOnce("cannot be written as JSON, so duplicates learn only that the request is done", e);
            return Result.doneNotStored();
        }
    }

    /** A retry would be stopped, and only after the step's effect. */
    private void checkValueOfStep(ValueJson json) {
        String remedy = ", so a retry could not continue. If the other system recognizes a repeated providerKey(), "
                + "set on-unknown=retry. Otherwise ";
        if (!storesValues) {
            throw new IllegalArgumentException("the step's value is not stored" + remedy + "raise max-response-bytes");
        }
        DeclaredTypes.findUnstorable(ResolvableType.forType(ValueCodec.valueType(method, targetClass)), json)
                .ifPresent(type -> {
                    throw new IllegalArgumentException("the step's value has a " + type.getName() + ", which cannot be "
                            + "stored" + remedy + "return an id, or a record with the fields that the request needs");
                });
    }

    private static int bytes(NativeOperation operation, String key) {
        return (int) DataSize.parse(operation.setting(key).replace("iB", "B")).toBytes();
    }

    /**
     * Reads a value back. The application's JSON may lose a part of any value. The fields lose nothing, so only the
     * first such value is read, to show a type that cannot be replayed before the first duplicate.
     */
    private boolean changesInReplay(Object value, Response response) {
        try {
            if (!codec.replaysEqually(value, response)) {
                warnOnce("changes when it is read back from its JSON, so it cannot be replayed; declare concrete "
                        + "types or add @JsonTypeInfo", null);
                return true;
            }
        } catch (IOException | RuntimeException e) {
            warnOnce("cannot be read back from its JSON, so duplicates will learn only that the request is done; "
                    + "declare concrete types or add @JsonTypeInfo", e);
        }
        return false;
    }

    private void warnOnce(String what, Exception cause) {
        if (!warned.getAndSet(true)) {
            LOG.warn("The value of " + StartupChecks.describe(method) + " " + what, cause);
        }
    }
}
