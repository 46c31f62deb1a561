// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import io.nebis.spring.declare.code.ByteCode;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassModel;
import java.lang.classfile.instruction.LineNumber;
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

    /** The debug information of one method. {@code file} is null if there is none. */
    private record MethodLines(String file, IntSummaryStatistics numbers) {
        static MethodLines of(Method method) {
            Optional<ClassModel> type = ByteCode.read(method.getDeclaringClass(), method.getDeclaringClass().getName());
            return new MethodLines(type.flatMap(model -> model.findAttribute(Attributes.sourceFile()))
                    .map(source -> source.sourceFile().stringValue()).orElse(null),
                    type.stream().flatMap(model -> model.methods().stream())
                            .filter(one -> ByteCode.signatureOf(one).equals(ByteCode.signatureOf(method)))
                            .flatMap(one -> ByteCode.of(one).stream()).filter(LineNumber.class::isInstance)
                            .mapToInt(element -> ((LineNumber) element).line()).summaryStatistics());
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
        return methods.computeIfAbsent(method, MethodLines::of).line(IntSummaryStatistics::getMin);
    }

    String lastOf(Method method) {
        return methods.computeIfAbsent(method, MethodLines::of).line(IntSummaryStatistics::getMax);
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
