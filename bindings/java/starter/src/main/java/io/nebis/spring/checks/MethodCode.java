// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.checks;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.commons.logging.LogFactory;
import org.springframework.asm.AnnotationVisitor;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.Handle;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;

/** What the byte code of one method refers to. A lambda counts as a call. */
final class MethodCode extends MethodVisitor {
    private static final ClassValue<Map<String, MethodCode>> OF_CLASS = new ClassValue<>() {
        @Override
        protected Map<String, MethodCode> computeValue(Class<?> type) {
            return read(type);
        }
    };

    /** A method or a field. {@code owner} is a class's name, and {@code type} a descriptor. */
    record Member(String owner, String name, String type, boolean isStatic) { }

    private final List<Member> calls = new ArrayList<>();
    private final List<Member> fields = new ArrayList<>(0);
    private final Set<Object> constants = new HashSet<>(0);
    private final Set<String> annotations = new HashSet<>(0);
    private boolean followsLambda;

    private MethodCode() {
        super(SpringAsmInfo.ASM_VERSION);
    }

    /** Returns a class's own methods by their names and descriptors. */
    static Map<String, MethodCode> of(Class<?> type) {
        return OF_CLASS.get(type);
    }

    /** Leaves out the lambdas that are passed to {@code withoutEffect}. */
    List<Member> calls() {
        return calls;
    }

    /** Returns the fields that it reads. */
    List<Member> fields() {
        return fields;
    }

    Set<Object> constants() {
        return constants;
    }

    /** Returns their simple names. */
    Set<String> annotations() {
        return annotations;
    }

    @Override
    public AnnotationVisitor visitAnnotation(String type, boolean isVisible) {
        annotations.add(type.substring(type.lastIndexOf('/') + 1, type.length() - 1));
        return null;
    }

    @Override
    public void visitMethodInsn(int opcode, String owner, String name, String type, boolean isInterface) {
        if (followsLambda && "withoutEffect".equals(name)) {
            calls.remove(calls.size() - 1);
        }
        followsLambda = false;
        calls.add(member(owner, name, type, opcode == Opcodes.INVOKESTATIC));
    }

    @Override
    public void visitInvokeDynamicInsn(String name, String type, Handle bootstrap, Object... arguments) {
        for (Object argument : arguments) {
            if (argument instanceof Handle target && target.getTag() >= Opcodes.H_INVOKEVIRTUAL) {
                calls.add(member(target.getOwner(), target.getName(), target.getDesc(),
                        target.getTag() == Opcodes.H_INVOKESTATIC));
                followsLambda = true;
            }
        }
    }

    @Override
    public void visitFieldInsn(int opcode, String owner, String name, String type) {
        if (opcode == Opcodes.GETFIELD || opcode == Opcodes.GETSTATIC) {
            fields.add(member(owner, name, type, opcode == Opcodes.GETSTATIC));
        }
    }

    @Override
    public void visitLdcInsn(Object value) {
        constants.add(value);
    }

    private static Member member(String owner, String name, String type, boolean isStatic) {
        return new Member(Type.getObjectType(owner).getClassName(), name, type, isStatic);
    }

    private static Map<String, MethodCode> read(Class<?> type) {
        Map<String, MethodCode> methods = new HashMap<>();
        try (InputStream code = type.getResourceAsStream("/" + Type.getInternalName(type) + ".class")) {
            if (code != null) {
                new ClassReader(code).accept(new ClassVisitor(SpringAsmInfo.ASM_VERSION) {
                    @Override
                    public MethodVisitor visitMethod(int access, String name, String descriptor, String generic,
                                                     String[] thrown) {
                        return methods.computeIfAbsent(name + descriptor, unused -> new MethodCode());
                    }
                }, ClassReader.SKIP_DEBUG | ClassReader.SKIP_FRAMES);
            }
        } catch (IOException | IllegalArgumentException e) {
            LogFactory.getLog(MethodCode.class).warn("Cannot check " + type.getName() + " for HTTP calls", e);
        }
        return methods;
    }
}
