// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.json;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonBackReference;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.core.io.SerializedString;
import io.nebis.spring.support.Supertypes;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.stereotype.Component;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/** The stored fields of a class, and the ways to create its objects. Inspecting a class does not initialize it. */
public final class DataClass {
    /** The getter may be null. A hidden member is one that the application's JSON leaves out. */
    public record Member(Field field, SerializedString name, List<String> aliases, Method getter, boolean hidden) { }

    private static final Set<Class<?>> BASES = Set.of(Object.class, Record.class, Number.class, ArrayList.class,
            LinkedList.class, HashSet.class, LinkedHashSet.class, HashMap.class, LinkedHashMap.class);
    private static final Set<String> NOT_DATA = Set.of("java.lang.AutoCloseable", "java.lang.Runnable",
            "java.util.concurrent.Callable", "java.lang.reflect.InvocationHandler", "javax.sql.CommonDataSource",
            "javax.naming.Referenceable", "org.springframework.beans.factory.Aware",
            "org.springframework.beans.factory.FactoryBean", "org.springframework.core.io.InputStreamSource",
            "org.springframework.aop.SpringProxy", "org.hibernate.engine.spi.PersistentAttributeInterceptable");

    public final List<Member> members = new ArrayList<>();
    private final Class<?> type;
    private final List<Field> transients = new ArrayList<>();
    private final Field singleton;
    /** A record's canonical constructor, or the one without parameters, or null. */
    private final Constructor<?> own;
    /** The JDK's put or add, without the class's override. Null unless it is a map or a collection. */
    private final MethodHandle insert;
    private volatile Constructor<?> blank;

    public DataClass(Class<?> type) throws ReflectiveOperationException {
        this.type = type;
        Class<?> top = type;
        Set<String> names = new HashSet<>();
        for (Class<?> owner = type; !Supertypes.isJdk(owner); owner = owner.getSuperclass()) {
            top = owner;
            for (Field field : instanceFields(owner)) {
                add(field, names.add(field.getName()) ? field.getName() : owner.getName() + "." + field.getName());
            }
        }
        Class<?>[] parameters = !type.isRecord() ? new Class<?>[0]
                : members.stream().map(member -> member.field().getType()).toArray(Class<?>[]::new);
        own = Arrays.stream(type.getDeclaredConstructors())
                .filter(one -> Arrays.equals(one.getParameterTypes(), parameters) && one.trySetAccessible())
                .findFirst().orElse(null);
        // A Kotlin object keeps all its state in static fields.
        Field instance = members.isEmpty() ? ReflectionUtils.findField(type, "INSTANCE", type) : null;
        singleton = instance != null && instance.trySetAccessible() ? instance : null;
        insert = findInsert(top);
    }

    public static boolean isData(Class<?> type) {
        if (Supertypes.isJdk(type) || Modifier.isAbstract(type.getModifiers()) || type.isAnonymousClass()
                || type.isSynthetic() || type.getName().contains("$$") || !BASES.contains(jdkBase(type))) {
            return false;
        }
        return AllowedClasses.isLibraryData(type) || !Supertypes.include(type, NOT_DATA)
                && ReflectionUtils.findMethod(type, "finalize").getDeclaringClass() == Object.class
                && !AnnotatedElementUtils.hasAnnotation(type, Component.class);
    }

    /** Returns whether a field that is not stored has a value. */
    public boolean hasTransientValue(Object object) {
        return !transients.isEmpty()
                && transients.stream().anyMatch(field -> !isUnset(field, ReflectionUtils.getField(field, object)));
    }

    /** Returns whether the value is the one that a field has before it is assigned. */
    public static boolean isUnset(Field field, Object value) {
        return value == null || field.getType().isPrimitive() && value.equals(unsetValue(field));
    }

    public static Object unsetValue(Field field) {
        return field.getType().isPrimitive() ? Array.get(Array.newInstance(field.getType(), 1), 0) : null;
    }

    boolean hasElements() {
        return insert != null;
    }

    Object createRecord(Object[] components) throws ReflectiveOperationException {
        return own.newInstance(components);
    }

    /** The class's own constructor gives added and transient fields their initial values. */
    Object create(boolean mayRunConstructor) throws ReflectiveOperationException {
        if (singleton != null) {
            return singleton.get(null);
        }
        if (mayRunConstructor && own != null) {
            return own.newInstance();
        }
        if (blank == null) {
            blank = Instances.constructor(type, jdkBase(type).getConstructor());
        }
        Object object = blank.newInstance();
        for (Field field : transients) {
            Supplier<Object> empty = Containers.factory(Containers.implied(field.getType()));
            if (empty != null && Modifier.isFinal(field.getModifiers())) {
                field.set(object, empty.get());
            }
        }
        return object;
    }

    /** Takes a collection and an element, or a map, a key and a value. */
    void insert(Object... arguments) {
        try {
            insert.invokeWithArguments(arguments);
        } catch (Throwable e) {
            ReflectionUtils.rethrowRuntimeException(e);
        }
    }

    private void add(Field field, String name) {
        field.setAccessible(true);
        Method getter = Stream.of("get", "is")
                .map(verb -> ReflectionUtils.findMethod(type, verb + StringUtils.capitalize(field.getName())))
                .filter(method -> method != null && Modifier.isPublic(method.getModifiers())
                        && method.trySetAccessible()).findFirst().orElse(null);
        boolean hidden = isHidden(field) || getter != null && isHidden(getter);
        // Entities also use "transient" for a property that has no column.
        if (Modifier.isTransient(field.getModifiers()) && (getter == null || hidden)) {
            transients.add(field);
            return;
        }
        JsonAlias alias = field.getAnnotation(JsonAlias.class);
        members.add(new Member(field, new SerializedString(name), alias == null ? List.of() : List.of(alias.value()),
                getter, hidden));
    }

    private static boolean isHidden(AnnotatedElement element) {
        JsonIgnore ignore = element.getAnnotation(JsonIgnore.class);
        return ignore != null && ignore.value() || element.isAnnotationPresent(JsonBackReference.class);
    }

    private static List<Field> instanceFields(Class<?> owner) {
        if (owner.isRecord()) {
            return Arrays.stream(owner.getRecordComponents())
                    .map(component -> ReflectionUtils.findField(owner, component.getName())).toList();
        }
        return Arrays.stream(owner.getDeclaredFields()).filter(field -> !Modifier.isStatic(field.getModifiers()))
                .toList();
    }

    private static MethodHandle findInsert(Class<?> top) throws ReflectiveOperationException {
        Class<?> base = top.getSuperclass();
        boolean map = Map.class.isAssignableFrom(base);
        if (!map && !Collection.class.isAssignableFrom(base)) {
            return null;
        }
        return MethodHandles.privateLookupIn(top, MethodHandles.lookup()).findSpecial(base, map ? "put" : "add",
                map ? MethodType.genericMethodType(2) : MethodType.methodType(boolean.class, Object.class), top);
    }

    private static Class<?> jdkBase(Class<?> type) {
        return Supertypes.isJdk(type) ? type : jdkBase(type.getSuperclass());
    }
}
