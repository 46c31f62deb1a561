// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare.code;

import java.lang.classfile.Annotation;
import java.lang.classfile.Attributes;
import java.lang.classfile.CodeElement;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.invoke.MethodHandleInfo;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** What the byte code of one method refers to. A lambda counts as a call. */
public final class MethodCode {
    private static final ClassValue<Map<String, MethodCode>> OF_CLASS = new ClassValue<>() {
        @Override
        protected Map<String, MethodCode> computeValue(Class<?> type) {
            return ByteCode.read(type, type.getName()).stream().flatMap(model -> model.methods().stream())
                    .collect(Collectors.toMap(ByteCode::signatureOf, MethodCode::new));
        }
    };

    /** A method with its descriptor, or a field with the name of its type. {@code owner} is a class's name. */
    public record Member(String owner, String name, String type, boolean isStatic) { }

    private final List<Member> calls = new ArrayList<>();
    private final List<Member> fields = new ArrayList<>(0);
    private final Set<Object> constants = new HashSet<>(0);
    private final Set<String> annotations = new HashSet<>(0);
    private boolean followsLambda;

    private MethodCode(MethodModel method) {
        method.findAttribute(Attributes.runtimeVisibleAnnotations()).ifPresent(all -> note(all.annotations()));
        method.findAttribute(Attributes.runtimeInvisibleAnnotations()).ifPresent(all -> note(all.annotations()));
        ByteCode.of(method).forEach(this::note);
    }

    /** Returns a class's own methods by their names and descriptors. */
    public static Map<String, MethodCode> of(Class<?> type) {
        return OF_CLASS.get(type);
    }

    /** Leaves out the lambdas that are passed to {@code withoutEffect}. */
    public List<Member> calls() {
        return calls;
    }

    /** Returns the fields that it reads. */
    public List<Member> fields() {
        return fields;
    }

    public Set<Object> constants() {
        return constants;
    }

    /** Returns their simple names. */
    public Set<String> annotations() {
        return annotations;
    }

    private void note(List<Annotation> declared) {
        declared.forEach(annotation -> annotations.add(annotation.classSymbol().displayName()));
    }

    private void note(CodeElement element) {
        switch (element) {
            case InvokeInstruction call -> {
                if (followsLambda && call.name().equalsString("withoutEffect")) {
                    calls.removeLast();
                }
                followsLambda = false;
                calls.add(new Member(ByteCode.nameOf(call.owner().asSymbol()), call.name().stringValue(),
                        call.type().stringValue(), call.opcode() == Opcode.INVOKESTATIC));
            }
            case InvokeDynamicInstruction lambda -> ByteCode.targetsOf(lambda).forEach(target -> {
                calls.add(new Member(ByteCode.nameOf(target.owner()), target.methodName(), target.lookupDescriptor(),
                        target.refKind() == MethodHandleInfo.REF_invokeStatic));
                followsLambda = true;
            });
            case FieldInstruction field when field.opcode() == Opcode.GETFIELD || field.opcode() == Opcode.GETSTATIC ->
                fields.add(new Member(ByteCode.nameOf(field.owner().asSymbol()), field.name().stringValue(),
                        ByteCode.nameOf(field.typeSymbol()), field.opcode() == Opcode.GETSTATIC));
            case ConstantInstruction constant -> constants.add(constant.constantValue());
            default -> { }
        }
    }
}
