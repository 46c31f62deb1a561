// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare.code;

import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.DirectMethodHandleDesc;
import java.lang.invoke.MethodHandleInfo;
import java.lang.invoke.MethodType;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Optional;
import org.apache.commons.logging.LogFactory;

/** Reads the class files of the application. */
public final class ByteCode {
    /** Kotlin moves the body of an open suspend function to a static method, whose name has this suffix. */
    public static final String SUSPEND_BODY = "$suspendImpl";

    private ByteCode() { }

    /** Is empty for a generated class. {@code name} is that of {@code neighbour}, or of a class in its module. */
    public static Optional<ClassModel> read(Class<?> neighbour, String name) {
        try (InputStream code = neighbour.getResourceAsStream("/" + name.replace('.', '/') + ".class")) {
            return code == null ? Optional.empty() : Optional.of(ClassFile.of().parse(code.readAllBytes()));
        } catch (IOException | IllegalArgumentException e) {
            LogFactory.getLog(ByteCode.class).warn("Cannot check the code of " + name, e);
            return Optional.empty();
        }
    }

    /** Returns a method's instructions, labels and line numbers. */
    public static List<CodeElement> of(MethodModel method) {
        return method.code().map(CodeModel::elementList).orElse(List.of());
    }

    /** Returns the method's name and descriptor. */
    public static String signatureOf(Method method) {
        return method.getName()
                + MethodType.methodType(method.getReturnType(), method.getParameterTypes()).descriptorString();
    }

    public static String signatureOf(MethodModel method) {
        return method.methodName().stringValue() + method.methodType().stringValue();
    }

    /** Returns the name as {@code Class.getName()} gives it, or the descriptor of an array or a primitive type. */
    public static String nameOf(ClassDesc type) {
        String descriptor = type.descriptorString();
        return type.isClassOrInterface() ? descriptor.substring(1, descriptor.length() - 1).replace('/', '.')
                : descriptor;
    }

    /** Returns the methods that a lambda or a method reference stands for. */
    static List<DirectMethodHandleDesc> targetsOf(InvokeDynamicInstruction lambda) {
        return lambda.bootstrapArgs().stream().filter(DirectMethodHandleDesc.class::isInstance)
                .map(DirectMethodHandleDesc.class::cast)
                .filter(target -> target.refKind() >= MethodHandleInfo.REF_invokeVirtual).toList();
    }
}
