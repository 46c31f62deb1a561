// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.checks;

import io.nebis.spring.json.Supertypes;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.commons.logging.LogFactory;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.Handle;
import org.springframework.asm.Label;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;
import org.springframework.core.BridgeMethodResolver;
import org.springframework.util.ReflectionUtils;

/** Finds calls such as {@code this.pay()} in a bean's byte code. They bypass the proxy. */
final class SelfInvocations {
    /** Kotlin moves the body of an open suspend function to a static method, whose name has this suffix. */
    static final String SUSPEND_BODY = "$suspendImpl";
    /** Kotlin fills in default arguments in a static method with this suffix, which takes the object first. */
    private static final String WITH_DEFAULTS = "$default";
    /** For each opcode of the JVM specification: 4 plus the number of slots by which it grows the stack. */
    private static final String GROWTH =
            "4555555556655566555445656544444444444444444444343433333232344444444444444444444101011113255566643232"
            + "3232323232323232444433333332323245453344553434441331133333322222222454333232344444444445444344334433";

    /** {@code from} is null for a constructor, and for an inner class that is not within a method. */
    record Call(String caller, Method from, Method callee) { }

    private record Stack(int height, BitSet self) { }

    private final Map<String, Method> targets = new HashMap<>();
    private final Set<Call> found = new LinkedHashSet<>();
    /** The calls in methods that a subclass overrides, by signature. They count only if it calls those methods. */
    private final Map<String, Set<Call>> inOverridden = new HashMap<>();
    private final Set<String> calledOnSuper = new HashSet<>();

    private SelfInvocations(Class<?> type) {
        for (Method method : ReflectionUtils.getUniqueDeclaredMethods(type, method -> !method.isBridge())) {
            targets.put(signatureOf(method), method);
        }
        // A generic supertype calls a method by the signature of its bridge.
        ReflectionUtils.doWithMethods(type, bridge -> {
            Method bridged = targets.get(signatureOf(BridgeMethodResolver.findBridgedMethod(bridge)));
            if (bridged != null) {
                targets.put(signatureOf(bridge), bridged);
            }
        }, Method::isBridge);
    }

    static Set<Call> find(Class<?> type) {
        SelfInvocations search = new SelfInvocations(type);
        for (Class<?> owner : Supertypes.of(type).values()) {
            if (!Supertypes.isJdk(owner)) {
                search.read(owner, owner.getName(), false);
            }
        }
        search.inOverridden.forEach((signature, calls) ->
                search.found.addAll(search.calledOnSuper.contains(signature) ? calls : Set.of()));
        return search.found;
    }

    private static String signatureOf(Method method) {
        return method.getName() + Type.getMethodDescriptor(method);
    }

    /** In an inner class, the bean is the enclosing instance and not {@code this}. */
    private void read(Class<?> owner, String className, boolean inner) {
        String file = className.replace('.', '/');
        try (InputStream code = owner.getResourceAsStream("/" + file + ".class")) {
            if (code == null) {
                return;
            }
            new ClassReader(code).accept(new ClassVisitor(SpringAsmInfo.ASM_VERSION) {
                private Method enclosing;

                @Override
                public void visitOuterClass(String outerName, String method, String type) {
                    enclosing = targets.get(method + type);
                }

                @Override
                public void visitInnerClass(String name, String outerName, String innerName, int access) {
                    if (!inner && name.startsWith(file + "$") && (access & Opcodes.ACC_STATIC) == 0) {
                        read(owner, name.replace('/', '.'), true);
                    }
                }

                @Override
                public MethodVisitor visitMethod(int access, String name, String type, String generic,
                                                 String[] thrown) {
                    if (!inner && name.endsWith(SUSPEND_BODY)) {
                        return visitMethod(0, name.substring(0, name.length() - SUSPEND_BODY.length()),
                                "(" + type.substring(type.indexOf(';') + 1), generic, thrown);
                    }
                    String caller = className + "." + name.replaceFirst("^lambda\\$(.*)\\$\\d+$", "$1") + "()";
                    if ((access & (Opcodes.ACC_STATIC | Opcodes.ACC_BRIDGE)) != 0) {
                        return null;
                    }
                    Method from = inner ? enclosing : targets.get(name + type);
                    boolean isOverridden = !inner && from != null && (access & Opcodes.ACC_PRIVATE) == 0
                            && from.getDeclaringClass() != owner && owner.isAssignableFrom(from.getDeclaringClass());
                    return new Tracker(caller, from, inner, Type.getDescriptor(owner), !isOverridden ? found
                            : inOverridden.computeIfAbsent(name + type, unused -> new HashSet<>()));
                }
            }, ClassReader.SKIP_DEBUG | ClassReader.SKIP_FRAMES);
        } catch (IOException | IllegalArgumentException e) {
            LogFactory.getLog(SelfInvocations.class).warn("Cannot check " + className + " for calls on 'this'", e);
        }
    }

    /** Follows the operand stack to tell {@code this.pay()} from {@code self.pay()}. */
    private final class Tracker extends MethodVisitor {
        private final String caller;
        private final Method from;
        private final boolean inner;
        private final String beanType;
        private final Set<Call> calls;
        private final Map<Label, Stack> jumps = new HashMap<>();
        /** The slots of the stack that hold the bean. */
        private BitSet self = new BitSet();
        private int height;

        Tracker(String caller, Method from, boolean inner, String beanType, Set<Call> calls) {
            super(SpringAsmInfo.ASM_VERSION);
            this.caller = caller;
            this.from = from;
            this.inner = inner;
            this.beanType = beanType;
            this.calls = calls;
        }

        @Override
        public void visitVarInsn(int opcode, int variable) {
            visitInsn(opcode);
            if (opcode == Opcodes.ALOAD && variable == 0 && !inner) {
                self.set(height - 1);
            }
        }

        @Override
        public void visitInsn(int opcode) {
            boolean copiesSelf = opcode == Opcodes.DUP && height > 0 && self.get(height - 1);
            int growth = GROWTH.charAt(opcode) - '4';
            change(Math.max(-growth, 0), Math.max(growth, 0));
            if (copiesSelf) {
                self.set(height - 1);
            }
        }

        @Override
        public void visitIntInsn(int opcode, int operand) {
            visitInsn(opcode);
        }

        @Override
        public void visitTypeInsn(int opcode, String type) {
            visitInsn(opcode);
        }

        @Override
        public void visitLdcInsn(Object value) {
            change(0, value instanceof Long || value instanceof Double ? 2 : 1);
        }

        @Override
        public void visitMultiANewArrayInsn(String type, int dimensions) {
            change(dimensions, 1);
        }

        @Override
        public void visitFieldInsn(int opcode, String owner, String name, String type) {
            int size = Type.getType(type).getSize();
            int object = opcode == Opcodes.GETFIELD || opcode == Opcodes.PUTFIELD ? 1 : 0;
            boolean reads = opcode == Opcodes.GETFIELD || opcode == Opcodes.GETSTATIC;
            change(object + (reads ? 0 : size), reads ? size : 0);
            if (reads && inner && name.startsWith("this$") && type.equals(beanType)) {
                self.set(height - 1);
            }
        }

        @Override
        public void visitMethodInsn(int opcode, String owner, String name, String type, boolean isInterface) {
            int sizes = Type.getArgumentsAndReturnSizes(type);
            int taken = (sizes >> 2) - (opcode == Opcodes.INVOKESTATIC ? 1 : 0);
            if (opcode == Opcodes.INVOKESPECIAL) {
                calledOnSuper.add(name + type);
            }
            if (opcode != Opcodes.INVOKESTATIC) {
                note(name + type, taken);
            } else if (name.endsWith(WITH_DEFAULTS)) {
                note(name.substring(0, name.length() - WITH_DEFAULTS.length())
                        + type.replaceFirst("^\\(L[^;]*;(.*)ILjava/lang/Object;\\)", "($1)"), taken);
            }
            change(taken, sizes & 3);
        }

        @Override
        public void visitInvokeDynamicInsn(String name, String type, Handle bootstrap, Object... arguments) {
            int sizes = Type.getArgumentsAndReturnSizes(type);
            int taken = (sizes >> 2) - 1;
            for (Object argument : arguments) {
                if (argument instanceof Handle reference && taken > 0) {
                    note(reference.getName() + reference.getDesc(), taken);
                }
            }
            change(taken, sizes & 3);
        }

        @Override
        public void visitJumpInsn(int opcode, Label target) {
            visitInsn(opcode);
            remember(target);
        }

        @Override
        public void visitTableSwitchInsn(int lowest, int highest, Label otherwise, Label... cases) {
            visitLookupSwitchInsn(otherwise, null, cases);
        }

        @Override
        public void visitLookupSwitchInsn(Label otherwise, int[] keys, Label[] cases) {
            change(1, 0);
            remember(otherwise);
            List.of(cases).forEach(this::remember);
        }

        @Override
        public void visitTryCatchBlock(Label start, Label end, Label handler, String type) {
            jumps.put(handler, new Stack(1, new BitSet()));
        }

        @Override
        public void visitLabel(Label label) {
            Stack stack = jumps.get(label);
            if (stack != null) {
                height = stack.height();
                self = (BitSet) stack.self().clone();
            }
        }

        private void remember(Label target) {
            jumps.put(target, new Stack(height, (BitSet) self.clone()));
        }

        private void note(String signature, int taken) {
            Method callee = targets.get(signature);
            if (callee != null && !callee.equals(from) && height >= taken && self.get(height - taken)) {
                calls.add(new Call(caller, from, callee));
            }
        }

        private void change(int taken, int added) {
            int base = Math.max(height - taken, 0);
            height = base + added;
            self.clear(base, Math.max(self.length(), base));
        }
    }
}
