// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare.code;

import io.nebis.spring.support.Supertypes;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeElement;
import java.lang.classfile.Instruction;
import java.lang.classfile.Label;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.classfile.attribute.EnclosingMethodAttribute;
import java.lang.classfile.attribute.InnerClassInfo;
import java.lang.classfile.attribute.InnerClassesAttribute;
import java.lang.classfile.instruction.BranchInstruction;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.ExceptionCatch;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LabelTarget;
import java.lang.classfile.instruction.LoadInstruction;
import java.lang.classfile.instruction.LookupSwitchInstruction;
import java.lang.classfile.instruction.NewMultiArrayInstruction;
import java.lang.classfile.instruction.StoreInstruction;
import java.lang.classfile.instruction.SwitchCase;
import java.lang.classfile.instruction.TableSwitchInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.DirectMethodHandleDesc;
import java.lang.reflect.AccessFlag;
import java.lang.reflect.Method;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.springframework.core.BridgeMethodResolver;
import org.springframework.util.ReflectionUtils;

/** Finds calls such as {@code this.pay()} in a bean's byte code. They bypass the proxy. */
public final class SelfInvocations {
    /** Kotlin fills in default arguments in a static method with this suffix, which takes the object first. */
    private static final String WITH_DEFAULTS = "$default";
    /** For each opcode of the JVM specification: 4 plus the number of slots by which it grows the stack. */
    private static final String GROWTH =
            "4555555556655566555445656544444444444444444444343433333232344444444444444444444101011113255566643232"
            + "3232323232323232444433333332323245453344553434441331133333322222222454333232344444444445444344334433";

    /** {@code from} is null for a constructor, and for an inner class that is not within a method. */
    public record Call(String caller, Method from, Method callee) { }

    private record Stack(int height, BitSet self) { }

    private final Map<String, Method> targets = new HashMap<>();
    private final Set<Call> found = new LinkedHashSet<>();
    /** The calls in methods that a subclass overrides, by signature. They count only if it calls those methods. */
    private final Map<String, Set<Call>> inOverridden = new HashMap<>();
    private final Set<String> calledOnSuper = new HashSet<>();

    private SelfInvocations(Class<?> type) {
        for (Method method : ReflectionUtils.getUniqueDeclaredMethods(type, method -> !method.isBridge())) {
            targets.put(ByteCode.signatureOf(method), method);
        }
        // A generic supertype calls a method by the signature of its bridge.
        ReflectionUtils.doWithMethods(type, bridge -> {
            Method bridged = targets.get(ByteCode.signatureOf(BridgeMethodResolver.findBridgedMethod(bridge)));
            if (bridged != null) {
                targets.put(ByteCode.signatureOf(bridge), bridged);
            }
        }, Method::isBridge);
    }

    public static Set<Call> find(Class<?> type) {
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

    /** In an inner class, the bean is the enclosing instance and not {@code this}. */
    private void read(Class<?> owner, String className, boolean inner) {
        ClassModel model = ByteCode.read(owner, className).orElse(null);
        if (model == null) {
            return;
        }
        for (InnerClassInfo nested : model.findAttribute(Attributes.innerClasses()).filter(_ -> !inner)
                .map(InnerClassesAttribute::classes).orElse(List.of())) {
            String name = ByteCode.nameOf(nested.innerClass().asSymbol());
            if (name.startsWith(className + "$") && !nested.has(AccessFlag.STATIC)) {
                read(owner, name, true);
            }
        }
        Method enclosing = model.findAttribute(Attributes.enclosingMethod())
                .flatMap(EnclosingMethodAttribute::enclosingMethod)
                .map(method -> targets.get(method.name().stringValue() + method.type().stringValue())).orElse(null);
        for (MethodModel method : model.methods()) {
            boolean isSuspendBody = !inner && method.methodName().stringValue().endsWith(ByteCode.SUSPEND_BODY);
            if (!isSuspendBody && (method.flags().has(AccessFlag.STATIC) || method.flags().has(AccessFlag.BRIDGE))) {
                continue;
            }
            String signature = !isSuspendBody ? ByteCode.signatureOf(method)
                    : ByteCode.signatureOf(method).replace(ByteCode.SUSPEND_BODY + "(" + owner.descriptorString(), "(");
            String name = signature.replaceFirst("\\(.*", "").replaceFirst("^lambda\\$(.*)\\$\\d+$", "$1");
            Method from = inner ? enclosing : targets.get(signature);
            boolean isOverridden = !inner && from != null && !method.flags().has(AccessFlag.PRIVATE)
                    && from.getDeclaringClass() != owner && owner.isAssignableFrom(from.getDeclaringClass());
            ByteCode.of(method).forEach(new Tracker(className + "." + name + "()", from, inner ? owner : null,
                    isOverridden ? inOverridden.computeIfAbsent(signature, _ -> new HashSet<>()) : found));
        }
    }

    /** Follows the operand stack to tell {@code this.pay()} from {@code self.pay()}. */
    private final class Tracker implements Consumer<CodeElement> {
        private final String caller;
        private final Method from;
        /** Null unless the code is that of an inner class. */
        private final Class<?> enclosingBean;
        private final Set<Call> calls;
        private final Map<Label, Stack> jumps = new HashMap<>();
        /** The slots of the stack that hold the bean. */
        private BitSet self = new BitSet();
        private int height;

        Tracker(String caller, Method from, Class<?> enclosingBean, Set<Call> calls) {
            this.caller = caller;
            this.from = from;
            this.enclosingBean = enclosingBean;
            this.calls = calls;
        }

        @Override
        public void accept(CodeElement element) {
            switch (element) {
                case LoadInstruction load -> push(load.typeKind().slotSize(),
                        load.typeKind() == TypeKind.REFERENCE && load.slot() == 0 && enclosingBean == null);
                case StoreInstruction store -> change(store.typeKind().slotSize(), 0);
                case ConstantInstruction constant -> change(0, constant.typeKind().slotSize());
                case NewMultiArrayInstruction array -> change(array.dimensions(), 1);
                case FieldInstruction field -> access(field);
                case InvokeInstruction call -> invoke(call);
                case InvokeDynamicInstruction lambda -> {
                    int taken = slotsOf(lambda.typeSymbol().parameterList());
                    for (DirectMethodHandleDesc target : ByteCode.targetsOf(lambda)) {
                        note(target.methodName() + target.lookupDescriptor(), taken);
                    }
                    change(taken, slotsOf(List.of(lambda.typeSymbol().returnType())));
                }
                case BranchInstruction branch -> {
                    grow(branch.opcode());
                    remember(branch.target());
                }
                case TableSwitchInstruction choice -> choose(choice.defaultTarget(), choice.cases());
                case LookupSwitchInstruction choice -> choose(choice.defaultTarget(), choice.cases());
                case Instruction other when other.opcode() == Opcode.DUP -> push(1, height > 0 && self.get(height - 1));
                case Instruction other -> grow(other.opcode());
                case ExceptionCatch handler -> jumps.put(handler.handler(), new Stack(1, new BitSet()));
                case LabelTarget target when jumps.get(target.label()) instanceof Stack(int known, BitSet slots) -> {
                    height = known;
                    self = (BitSet) slots.clone();
                }
                default -> { }
            }
        }

        private void access(FieldInstruction field) {
            int size = slotsOf(List.of(field.typeSymbol()));
            int object = field.opcode() == Opcode.GETFIELD || field.opcode() == Opcode.PUTFIELD ? 1 : 0;
            if (field.opcode() == Opcode.PUTFIELD || field.opcode() == Opcode.PUTSTATIC) {
                change(object + size, 0);
                return;
            }
            change(object, 0);
            push(size, enclosingBean != null && field.name().stringValue().startsWith("this$")
                    && field.type().equalsString(enclosingBean.descriptorString()));
        }

        private void invoke(InvokeInstruction call) {
            String name = call.name().stringValue();
            String type = call.type().stringValue();
            int taken = slotsOf(call.typeSymbol().parameterList()) + (call.opcode() == Opcode.INVOKESTATIC ? 0 : 1);
            if (call.opcode() == Opcode.INVOKESPECIAL) {
                calledOnSuper.add(name + type);
            }
            if (call.opcode() != Opcode.INVOKESTATIC) {
                note(name + type, taken);
            } else if (name.endsWith(WITH_DEFAULTS)) {
                note(name.substring(0, name.length() - WITH_DEFAULTS.length())
                        + type.replaceFirst("^\\(L[^;]*;(.*)ILjava/lang/Object;\\)", "($1)"), taken);
            }
            change(taken, slotsOf(List.of(call.typeSymbol().returnType())));
        }

        private void choose(Label otherwise, List<SwitchCase> cases) {
            change(1, 0);
            remember(otherwise);
            cases.forEach(one -> remember(one.target()));
        }

        /** The wide opcodes that come here leave the stack as it is. */
        private void grow(Opcode opcode) {
            int growth = opcode.bytecode() < GROWTH.length() ? GROWTH.charAt(opcode.bytecode()) - '4' : 0;
            change(Math.max(-growth, 0), Math.max(growth, 0));
        }

        private void push(int slots, boolean isBean) {
            change(0, slots);
            self.set(height - 1, isBean);
        }

        private static int slotsOf(List<ClassDesc> types) {
            return types.stream().mapToInt(type -> TypeKind.from(type).slotSize()).sum();
        }

        private void remember(Label target) {
            jumps.put(target, new Stack(height, (BitSet) self.clone()));
        }

        private void note(String signature, int taken) {
            Method callee = targets.get(signature);
            if (callee != null && !callee.equals(from) && taken > 0 && height >= taken && self.get(height - taken)) {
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
