// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.checks;

import io.nebis.spring.IdempotentContext;
import io.nebis.spring.core.DeclaredMethod;
import io.nebis.spring.core.IdempotentMethod;
import io.nebis.spring.method.MethodKind;
import io.nebis.spring.support.SuspendFunctions;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.util.HashSet;
import java.util.Set;
import org.apache.commons.logging.LogFactory;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.core.KotlinDetector;
import org.springframework.util.ClassUtils;

/** Finds what would keep a suspend function from being protected. */
public final class SuspendChecks {
    private static final String CONTEXT = Type.getInternalName(IdempotentContext.class);

    private final Method function;
    private final String owner;
    private final Set<String> lambdas = new HashSet<>();
    private boolean asksThread;

    private SuspendChecks(Method function) {
        this.function = function;
        owner = Type.getInternalName(function.getDeclaringClass());
    }

    /** Returns the fault and its remedy, or null. */
    static String fault(Method function) {
        ClassLoader loader = SuspendChecks.class.getClassLoader();
        if (!KotlinDetector.isKotlinReflectPresent()
                || !ClassUtils.isPresent("kotlinx.coroutines.reactor.MonoKt", loader)) {
            return "Spring needs kotlin-reflect and kotlinx-coroutines-reactor to follow a suspend function to its "
                    + "end; add both dependencies";
        }
        SuspendChecks search = new SuspendChecks(function);
        search.read(search.owner);
        return !search.asksThread ? null : "it calls IdempotentContext.current(), which has no attempt in a suspend "
                + "function; use coroutineContext[ReactorContext]?.context?.get(IdempotentContext::class.java)";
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
    private void read(String className) {
        try (InputStream code = function.getDeclaringClass().getResourceAsStream("/" + className + ".class")) {
            if (code == null) {
                return;
            }
            new ClassReader(code).accept(new ClassVisitor(SpringAsmInfo.ASM_VERSION) {
                @Override
                public MethodVisitor visitMethod(int access, String name, String type, String generic,
                                                 String[] thrown) {
                    return !className.equals(owner) || isBody(name, type) ? new Calls() : null;
                }
            }, ClassReader.SKIP_DEBUG | ClassReader.SKIP_FRAMES);
        } catch (IOException | IllegalArgumentException e) {
            LogFactory.getLog(SuspendChecks.class).warn("Cannot check the code of " + className, e);
        }
    }

    /** The body of an open function is in a static method, whose first parameter is the object. */
    private boolean isBody(String name, String descriptor) {
        String own = Type.getMethodDescriptor(function);
        return name.equals(function.getName()) && descriptor.equals(own)
                || name.equals(function.getName() + SelfInvocations.SUSPEND_BODY)
                        && descriptor.equals("(L" + owner + ";" + own.substring(1));
    }

    private final class Calls extends MethodVisitor {
        Calls() {
            super(SpringAsmInfo.ASM_VERSION);
        }

        @Override
        public void visitTypeInsn(int opcode, String type) {
            if (opcode == Opcodes.NEW && type.startsWith(owner + "$" + function.getName() + "$") && lambdas.add(type)) {
                read(type);
            }
        }

        @Override
        public void visitMethodInsn(int opcode, String type, String name, String descriptor, boolean isInterface) {
            asksThread |= type.equals(CONTEXT) && "current".equals(name);
        }
    }
}
