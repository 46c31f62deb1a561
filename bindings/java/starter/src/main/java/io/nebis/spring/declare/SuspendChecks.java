// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare;

import io.nebis.spring.IdempotentContext;
import io.nebis.spring.declare.code.ByteCode;
import io.nebis.spring.support.SuspendFunctions;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.NewObjectInstruction;
import java.lang.reflect.Method;
import java.util.HashSet;
import java.util.Set;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.core.KotlinDetector;
import org.springframework.util.ClassUtils;

/** Finds what would keep a suspend function from being protected. */
public final class SuspendChecks {
    private SuspendChecks() { }

    /** Returns the fault and its remedy, or null. */
    static String fault(Method function) {
        ClassLoader loader = SuspendChecks.class.getClassLoader();
        if (!KotlinDetector.isKotlinReflectPresent()
                || !ClassUtils.isPresent("kotlinx.coroutines.reactor.MonoKt", loader)) {
            return "Spring needs kotlin-reflect and kotlinx-coroutines-reactor to follow a suspend function to its "
                    + "end; add both dependencies";
        }
        return !asksThread(function, function.getDeclaringClass().getName(), new HashSet<>()) ? null
                : "it calls IdempotentContext.current(), which has no attempt in a suspend function; "
                + "use coroutineContext[ReactorContext]?.context?.get(IdempotentContext::class.java)";
    }

    /** Throws if a service could miss its caller. Users would then share keys, and a retry could get another key. */
    public static void checkCallerIsVisible(IdempotentMethod method, ConfigurableBeanFactory beans) {
        boolean isService = method.kind() == MethodKind.SERVICE && !method.isStep();
        if (!isService || !SuspendFunctions.isSuspend(method.method())) {
            return;
        }
        boolean hasServlets = beans.getRegisteredScope("request") != null;
        if (hasServlets && Set.of("caller", "tenant").contains(method.operation().setting("scope"))) {
            throw new IllegalArgumentException("under Spring MVC, a coroutine may leave the only thread that knows the "
                    + "caller; annotate the controller instead, or put the user into the key and set scope = "
                    + "\"public\"");
        }
    }

    /** Spring's proxy boxes a Result once too often if it is ready before the caller suspends, as a replay can be. */
    public static void checkResultType(DeclaredMethod method) {
        if (!SuspendFunctions.isSuspend(method.method())
                || !SuspendFunctions.resultType(method.method()).getTypeName().startsWith("kotlin.Result<")) {
            return;
        }
        throw new IllegalArgumentException("Spring's proxy can turn the failed Result of a suspend function into a "
                + "success; return the value itself, and use runCatching in the caller");
    }

    /** Reads the function, or one of the classes into which Kotlin has compiled its lambdas. */
    private static boolean asksThread(Method function, String className, Set<String> lambdas) {
        Class<?> owner = function.getDeclaringClass();
        // The body of an open function is in a static method, whose first parameter is the object.
        String own = ByteCode.signatureOf(function);
        Set<String> bodies = Set.of(own, own.replace("(", ByteCode.SUSPEND_BODY + "(" + owner.descriptorString()));
        return ByteCode.read(owner, className).stream().flatMap(model -> model.methods().stream())
                .filter(method -> !className.equals(owner.getName()) || bodies.contains(ByteCode.signatureOf(method)))
                .flatMap(method -> ByteCode.of(method).stream()).anyMatch(element -> switch (element) {
                    case InvokeInstruction call -> call.name().equalsString("current")
                            && ByteCode.nameOf(call.owner().asSymbol()).equals(IdempotentContext.class.getName());
                    case NewObjectInstruction created -> {
                        String type = ByteCode.nameOf(created.className().asSymbol());
                        yield type.startsWith(owner.getName() + "$" + function.getName() + "$") && lambdas.add(type)
                                && asksThread(function, type, lambdas);
                    }
                    default -> false;
                });
    }
}
