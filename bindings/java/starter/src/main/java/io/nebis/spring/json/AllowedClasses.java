// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.json;

import io.nebis.spring.support.Supertypes;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/**
 * Decides which objects a record may create. The application's data classes and a few listed ones are allowed
 * anywhere. Another library's class is allowed only where the method's own signature leads to it.
 */
final class AllowedClasses {
    /** Package prefixes that unrelated projects share. */
    private static final Pattern SHARED = Pattern.compile("\\w+\\.(github|gitee|gitlab|sf|sourceforge|com|org|net|edu"
            + "|gov|co|ac|apache|eclipse|springframework|alibaba|google|sun|oracle|ibm|dromara|jboss|codehaus)");
    private static final Set<String> LIBRARY_DATA = Set.of("kotlin.Pair", "kotlin.Triple", "kotlin.Unit",
            "io.nebis.spring.json.StoredPage", "io.nebis.spring.json.StoredPage$Order",
            "org.springframework.data.domain.Sort$Direction", "org.springframework.data.domain.Sort$NullHandling",
            "org.springframework.data.domain.AbstractAggregateRoot",
            "org.springframework.data.jpa.domain.AbstractPersistable", "org.springframework.http.HttpStatus",
            "com.baomidou.mybatisplus.extension.plugins.pagination.Page",
            "com.baomidou.mybatisplus.extension.plugins.pagination.PageDTO",
            "com.baomidou.mybatisplus.extension.activerecord.Model",
            "com.baomidou.mybatisplus.extension.activerecord.AbstractModel",
            "com.baomidou.mybatisplus.core.metadata.OrderItem", "com.github.pagehelper.Page",
            "com.github.pagehelper.PageInfo", "com.github.pagehelper.PageSerializable",
            "com.alibaba.fastjson2.JSONObject", "com.alibaba.fastjson2.JSONArray");
    private static final ClassValue<String> ORGANIZATIONS = new ClassValue<>() {
        @Override
        protected String computeValue(Class<?> type) {
            return organization(type.getPackageName());
        }
    };

    private final Set<String> organizations = ConcurrentHashMap.newKeySet();

    static boolean isLibraryData(Class<?> type) {
        return LIBRARY_DATA.contains(type.getName());
    }

    /** Returns "com.shop" for "com.shop.orders.api". */
    static String organization(String packageName) {
        List<String> parts = List.of(packageName.split("\\."));
        int length = parts.size() > 2 && SHARED.matcher(parts.get(0) + "." + parts.get(1)).matches() ? 3 : 2;
        return String.join(".", parts.subList(0, Math.min(length, parts.size())));
    }

    void addApplicationPackage(String name) {
        organizations.add(organization(name));
    }

    boolean isApplication(Class<?> type) {
        String organization = ORGANIZATIONS.get(type);
        return !Supertypes.isJdk(type) && !type.getName().startsWith("io.nebis.jni.")
                && !type.getName().startsWith("io.nebis.engine.")
                && (organizations.contains(organization) || organizations.contains(organization.split("\\.")[0]));
    }

    /** Throws unless a slot may hold this class. The flag says that the record named a class on the way to the slot. */
    void check(Slot slot, Slot.Binding binding, boolean chosenByRecord) throws UnsupportedValueException {
        if (binding.allowedAnywhere || binding.allowedIfDeclared && !chosenByRecord) {
            return;
        }
        Class<?> type = binding.type;
        List<Class<?>> foreign = new ArrayList<>();
        for (Class<?> base = type; base != null && !Supertypes.isJdk(base); base = base.getSuperclass()) {
            if (!isApplication(base) && !isLibraryData(base)) {
                foreign.add(base);
            }
        }
        if (foreign.isEmpty() && (!Supertypes.isJdk(type) || type.getName().startsWith("java."))) {
            binding.allowedAnywhere = true;
            return;
        }
        boolean declared = type == slot.declared || isApplication(slot.declared) || !Supertypes.isJdk(slot.declared)
                && ORGANIZATIONS.get(type).equals(ORGANIZATIONS.get(slot.declared));
        if (chosenByRecord || !declared) {
            throw new UnsupportedValueException(type, "is neither declared nor a data class of the application");
        }
        if (!type.isEnum() && foreign.stream().anyMatch(AllowedClasses::hasInternalState)) {
            throw new UnsupportedValueException(type, "has a state that only its library can restore");
        }
        binding.allowedIfDeclared = true;
    }

    private static boolean hasInternalState(Class<?> type) {
        return Arrays.stream(type.getDeclaredFields()).anyMatch(field -> Modifier.isTransient(field.getModifiers()))
                || Arrays.stream(type.getDeclaredMethods()).map(Method::getName)
                        .anyMatch(Set.of("readObject", "readResolve", "writeReplace", "readExternal")::contains);
    }
}
