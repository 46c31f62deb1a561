// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.jni.NativeOperation;
import io.nebis.jni.Response;
import io.nebis.jni.Result;
import io.nebis.spring.checks.StartupChecks;
import io.nebis.spring.json.ValueJson;
import io.nebis.spring.method.MethodKind;
import io.nebis.spring.method.ReturnTypes;
import io.nebis.spring.method.SettledValueCheck;
import io.nebis.spring.method.ValueCodec;
import io.nebis.spring.web.HttpValues;
import java.io.IOException;
import java.lang.reflect.Method;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.util.unit.DataSize;

/** Decides in which form one method's results are stored, and encodes its values. */
final class StoredValues {
    private static final Log LOG = LogFactory.getLog(StoredValues.class);
    /** Method security that needs the value, also in a replay. */
    private static final List<String> CHECKS_OF_VALUES = List.of(
            "org.springframework.security.access.prepost.PostAuthorize",
            "org.springframework.security.access.prepost.PostFilter");

    private final Method method;
    private final boolean storesValues;
    private final boolean storesResponses;
    private final boolean needsExactReplay;
    private final int maxResponseBytes;
    private final int maxCapturedBytes;
    private final ValueCodec codec;
    private final AtomicBoolean warned = new AtomicBoolean();
    private volatile boolean readBack;

    StoredValues(ProtectedMethod owner, ValueJson json) {
        method = owner.method();
        NativeOperation operation = owner.operation();
        boolean controller = owner.kind() == MethodKind.CONTROLLER;
        storesValues = !"mark".equals(owner.mode()) && !"0".equals(operation.setting("max-response-bytes"));
        storesResponses = storesValues && controller && owner.requests().seesHttp()
                && CHECKS_OF_VALUES.stream().noneMatch(owner::hasAnnotation);
        needsExactReplay = owner.isStep();
        maxResponseBytes = Math.max(bytes(operation, "max-response-bytes"), bytes(operation, "max-spilled-bytes"));
        maxCapturedBytes = owner.needsAcceptance() ? Integer.MAX_VALUE : maxResponseBytes;
        if (storesValues && !(storesResponses && "execute".equals(owner.mode()))) {
            StartupChecks.checkStorable(method, owner.targetClass(), controller && !storesResponses);
        }
        codec = new ValueCodec(method, owner.targetClass(), json, maxResponseBytes);
        if (storesValues) {
            operation.declareValues(!codec.isVoid(), new SettledValueCheck(codec));
        }
    }

    boolean storesValues() {
        return storesValues;
    }

    /** Returns whether an HTTP request's response is stored in place of the method's value. */
    boolean storesResponses() {
        return storesResponses;
    }

    int maxResponseBytes() {
        return maxResponseBytes;
    }

    /** Returns how much of an HTTP response is held back until it is recorded. */
    int maxCapturedBytes() {
        return maxCapturedBytes;
    }

    ValueCodec codec() {
        return codec;
    }

    Result success(Object value) {
        if (!storesValues && !codec.isVoid()) {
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
            if (!readBack && value != null) {
                readBack = true;
                checkReplay(value, response);
            }
            return Result.done(response);
        } catch (IOException | RuntimeException e) {
            warnOnce("cannot be written as JSON, so duplicates learn only that the request is done", e);
            return Result.doneNotStored();
        }
    }

    private static int bytes(NativeOperation operation, String key) {
        return (int) DataSize.parse(operation.setting(key).replace("iB", "B")).toBytes();
    }

    /** Reads the first value back, so that a type that cannot be replayed shows before the first duplicate. */
    private void checkReplay(Object value, Response response) {
        try {
            if (!codec.replaysEqually(value, response)) {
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
