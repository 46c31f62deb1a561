// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare;

import io.nebis.spring.Idempotent;
import io.nebis.spring.declare.code.SelfInvocations;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.springframework.core.annotation.AnnotatedElementUtils;

/** Stops the start for a protected method or step that its own bean calls without the proxy, and without a record. */
public final class CallsOnThis {
    private CallsOnThis() { }

    /** Follows the calls on {@code this} back from the method. A caller with a record of its own protects it. */
    public static void check(DeclaredMethod method) {
        if (method.targetClass().isInterface()) {
            return; // in a repository or an HTTP client, "this" is the proxy
        }
        Set<SelfInvocations.Call> calls = SelfInvocations.find(method.targetClass());
        Set<String> entries = new TreeSet<>();
        List<Method> reached = new ArrayList<>(List.of(method.method()));
        for (int i = 0; i < reached.size(); i++) {
            for (SelfInvocations.Call call : calls) {
                if (!call.callee().equals(reached.get(i))) {
                    continue;
                }
                Method from = call.from();
                Idempotent annotation =
                        from == null ? null : AnnotatedElementUtils.findMergedAnnotation(from, Idempotent.class);
                // A request with steps runs again when it resumes.
                if (annotation != null ? annotation.steps().length > 0 : from == null || isEntry(from, calls)) {
                    entries.add(from == null || from.isSynthetic() ? call.caller() : StartupChecks.describe(from));
                } else if (annotation == null && !reached.contains(from)) {
                    reached.add(from);
                }
            }
        }
        if (!entries.isEmpty()) {
            String what = method.isStep() ? "step" : "method";
            throw new IllegalArgumentException(String.join(" and ", entries)
                    + (entries.size() == 1 ? " calls this " : " call this ") + what + " on 'this', so a retry would "
                    + "run it again; move the " + what + " to another bean, or call it through an injected reference, "
                    + "such as the field @Lazy @Autowired " + method.targetClass().getSimpleName() + " self. If that "
                    + "caller needs no protection, move the body into a plain method that both call");
        }
    }

    /** Returns whether another bean or a framework may call the method. */
    private static boolean isEntry(Method method, Set<SelfInvocations.Call> calls) {
        boolean isCalledByBean = calls.stream().anyMatch(call -> call.callee().equals(method));
        if (Modifier.isPrivate(method.getModifiers())) {
            return !isCalledByBean && method.getAnnotations().length > 0;
        }
        return !isCalledByBean || !Modifier.isProtected(method.getModifiers());
    }
}
