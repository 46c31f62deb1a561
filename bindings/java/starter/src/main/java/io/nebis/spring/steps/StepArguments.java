// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.steps;

import io.nebis.engine.Result;
import io.nebis.jni.Header;
import io.nebis.jni.Response;
import io.nebis.spring.IdempotentInvocation;
import io.nebis.spring.IdempotentStep;
import io.nebis.spring.arguments.ArgumentChanges;
import io.nebis.spring.arguments.ArgumentSnapshot;
import io.nebis.spring.arguments.DeclaredTypes;
import io.nebis.spring.declare.DeclaredMethod;
import io.nebis.spring.declare.StartupChecks;
import io.nebis.spring.json.FieldJson;
import io.nebis.spring.key.ExpressionKey;
import io.nebis.spring.key.KeySource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.core.ResolvableType;

/** Hashes the arguments of one step for the engine to compare, and stores the step's changes to them with its value. */
public final class StepArguments {
    private static final Log LOG = LogFactory.getLog(StepArguments.class);
    /** The changes in base64, or {@link #NOT_STORED}. */
    private static final String CHANGES = "Nebis-Argument-Changes";
    private static final String NOT_STORED = "-";
    private static final String WROTE_ROWS = "Nebis-Wrote-Rows";
    private static final int OTHER_HEADER_BYTES = 1024;

    private final DeclaredMethod method;
    private final FieldJson json;
    private final KeySource item;
    /** Null if all arguments count. */
    private final List<ExpressionKey> named;
    private final Set<String> warnings = ConcurrentHashMap.newKeySet();

    StepArguments(DeclaredMethod method, IdempotentStep step, FieldJson json) {
        this.method = method;
        this.json = json;
        item = step.item().isEmpty() ? null : method.key().parse(step.item());
        List<String> sources = List.of(step.arguments());
        try {
            named = sources.equals(List.of("*")) ? null : sources.stream().map(method.key()::parse).toList();
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(e.getMessage().replaceFirst("^keyExpression", "arguments"), e);
        }
        json.addApplicationPackage(method.targetClass().getPackageName());
        for (int i = 0; named == null && i < method.method().getParameterCount(); i++) {
            DeclaredTypes.findUncompared(ResolvableType.forMethodParameter(method.method(), i, method.targetClass()),
                    json).ifPresent(type -> {
                        throw new IllegalArgumentException(uncompared(type.getName()));
                    });
        }
    }

    /** Returns null unless the step is called in a loop. */
    public KeySource item() {
        return item;
    }

    ArgumentChanges watch(Object[] arguments) {
        return new ArgumentChanges(method.method(), method.targetClass(), arguments.clone(), json);
    }

    public String digest(IdempotentInvocation invocation, StepCall call) {
        ArgumentSnapshot compared = named == null ? call.changes().before()
                : new ArgumentSnapshot(named.stream().map(expression -> expression.value(invocation)).toArray(), json);
        if (!compared.skippedTypes().isEmpty() && named == null) {
            String types = String.join(", ", compared.skippedTypes());
            if (!call.caller().call().hasStepEffects()) {
                throw StartupChecks.refusal(method.method(), uncompared(types), null);
            }
            // A refusal would leave the request half done. So the arguments count as changed in every other attempt.
            warnOnce("stops every retry of its request", uncompared(types));
            return compared.digest() + call.caller().call().attempt().fencingToken();
        }
        return compared.digest();
    }

    private static String uncompared(String type) {
        return "the step's arguments have a " + type + ", which Nebis cannot compare, so a retry with another one "
                + "would get the first result. Name the values that count, as in arguments = {\"#order.id\", "
                + "\"#amount\"}. Open requests resume only if you name all parameters in their order";
    }

    public Result withChanges(Result success, ArgumentChanges changes, int maxResponseBytes) {
        long room = maxResponseBytes - success.response().body().length - OTHER_HEADER_BYTES;
        String text;
        try {
            text = Base64.getEncoder().encodeToString(changes.write(room / 4 * 3));
        } catch (IOException | RuntimeException e) {
            warnOnce("changes its arguments in a way that a replay cannot repeat; return the new values instead",
                    e instanceof IOException ? e.getMessage() : e.getClass().getName());
            text = NOT_STORED;
        }
        return text.isEmpty() ? success : success.with(List.of(new Header(CHANGES, text)));
    }

    /** Marks the success of a step that has written in its request's transaction. Release 0.9.0 then stops too. */
    static Result withRows(Result success) {
        Response value = success.response();
        List<Header> headers = new ArrayList<>(value.headers());
        headers.removeIf(header -> header.name().equals(CHANGES));
        headers.addAll(List.of(new Header(CHANGES, NOT_STORED), new Header(WROTE_ROWS, "true")));
        return success.notStored() ? success : Result.done(new Response(value.status(), headers, value.body()));
    }

    static boolean hasRows(Response stored) {
        return stored.header(WROTE_ROWS) != null;
    }

    /** Returns false if the stored step had changed its arguments, and that cannot be repeated. */
    static boolean restoreChanges(Response stored, ArgumentChanges changes) {
        String text = stored.header(CHANGES);
        if (text == null || text.equals(NOT_STORED)) {
            return text == null;
        }
        try {
            changes.restore(Base64.getDecoder().decode(text));
            return true;
        } catch (IOException | RuntimeException e) {
            return false;
        }
    }

    private void warnOnce(String problem, String detail) {
        if (warnings.add(problem)) {
            LOG.warn("The step '" + method.name() + "' " + problem + " (" + detail + ")");
        }
    }
}
