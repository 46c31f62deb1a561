// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.security.CodeSource;
import java.util.Arrays;
import java.util.IntSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.Label;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Finds lines in the application's own code, such as "Orders.java:41". An unknown line is an empty text. */
final class SourceLines {
    private static final StackWalker STACK = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

    private final ConfigurableListableBeanFactory beans;
    private final Set<CodeSource> applicationCode = ConcurrentHashMap.newKeySet();
    private final Map<Method, MethodLines> methods = new ConcurrentHashMap<>();

    /** Reads the debug information of one method. */
    private static final class MethodLines extends ClassVisitor {
        private final Method method;
        private final IntSummaryStatistics numbers = new IntSummaryStatistics();
        private String file;

        MethodLines(Method method) {
            super(SpringAsmInfo.ASM_VERSION);
            this.method = method;
            Class<?> type = method.getDeclaringClass();
            try (InputStream code = type.getResourceAsStream(ClassUtils.getClassFileName(type))) {
                new ClassReader(code).accept(this, ClassReader.SKIP_FRAMES);
            } catch (IOException | IllegalArgumentException generatedOrTooNew) {
                file = null;
            }
        }

        @Override
        public void visitSource(String source, String debug) {
            file = source;
        }

        @Override
        public MethodVisitor visitMethod(int access, String name, String descriptor, String generic, String[] thrown) {
            boolean matches = name.equals(method.getName()) && descriptor.equals(Type.getMethodDescriptor(method));
            return !matches ? null : new MethodVisitor(api) {
                @Override
                public void visitLineNumber(int line, Label start) {
                    numbers.accept(line);
                }
            };
        }

        String line(ToIntFunction<IntSummaryStatistics> which) {
            return file == null || numbers.getCount() == 0 ? "" : file + ":" + which.applyAsInt(numbers);
        }
    }

    SourceLines(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    static boolean isCalledFrom(String className) {
        return STACK.walk(frames -> frames.anyMatch(frame -> frame.getClassName().equals(className)));
    }

    void addApplicationClass(Class<?> type) {
        Optional.ofNullable(type.getProtectionDomain().getCodeSource()).ifPresent(applicationCode::add);
    }

    String firstOf(Method method) {
        return methods.computeIfAbsent(method, MethodLines::new).line(IntSummaryStatistics::getMin);
    }

    String lastOf(Method method) {
        return methods.computeIfAbsent(method, MethodLines::new).line(IntSummaryStatistics::getMax);
    }

    /** With {@code inAdvice}, what a proxy does after its method, such as a commit, belongs to that method's end. */
    String ofCaller(boolean inAdvice) {
        boolean onlyProceeds = false;
        for (StackWalker.StackFrame frame : STACK.walk(Stream::toList)) {
            Class<?> type = ClassUtils.getUserClass(frame.getDeclaringClass());
            if (!onlyProceeds && isApplication(type)) {
                if (frame.getLineNumber() > 0) {
                    return frame.getFileName() + ":" + frame.getLineNumber();
                }
                Method advised = !inAdvice ? null : ReflectionUtils.findMethod(type, frame.getMethodName(),
                        frame.getMethodType().parameterArray());
                if (advised != null && isApplication(advised.getDeclaringClass()) && !lastOf(advised).isEmpty()) {
                    return lastOf(advised);
                }
            }
            onlyProceeds = "proceed".equals(frame.getMethodName()); // the next frame is an aspect or an interceptor
        }
        return "";
    }

    /** Returns where another thread is. */
    String of(Thread thread) {
        ClassLoader loader = beans.getBeanClassLoader();
        return Arrays.stream(thread.getStackTrace())
                .filter(frame -> frame.getLineNumber() > 0 && ClassUtils.isPresent(frame.getClassName(), loader)
                        && isApplication(ClassUtils.resolveClassName(frame.getClassName(), loader)))
                .map(frame -> frame.getFileName() + ":" + frame.getLineNumber()).findFirst().orElse("");
    }

    private boolean isApplication(Class<?> type) {
        CodeSource source = type.getProtectionDomain().getCodeSource();
        return source != null && applicationCode.contains(source) || AutoConfigurationPackages.has(beans)
                && AutoConfigurationPackages.get(beans).stream().anyMatch(one -> type.getName().startsWith(one + "."));
    }
}
