// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.jni.Header;
import io.nebis.jni.Response;
import io.nebis.spring.json.Supertypes;
import io.nebis.spring.json.ValueJson;
import io.nebis.spring.web.HttpValues;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Proxy;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.ResolvableType;

/** Stores one method's values, and restores them as its declared type. */
final class ValueCodec {
    /** The class of the value or of the entity's body, if the declared type does not determine it. */
    private static final String CLASS = "Nebis-Class";
    /** Whether the value is a ResponseEntity, if the declared type suggests otherwise. */
    private static final String ENTITY = "Nebis-Entity";
    private static final byte[] EMPTY = {};

    private final Class<?> valueClass;
    private final boolean declaresEntity;
    private final Class<?> bodyClass;
    private final ValueJson.Codec json;
    private final ClassLoader loader;

    ValueCodec(Method method, Class<?> targetClass, ValueJson valueJson) {
        Type value = valueType(method, targetClass);
        valueClass = raw(value);
        declaresEntity = HttpValues.isEntity(valueClass);
        Type body = declaresEntity ? content(value) : value;
        bodyClass = raw(body);
        json = valueJson.codec(isVoid() ? Object.class : body, targetClass);
        loader = targetClass.getClassLoader();
    }

    static boolean returnsFuture(Method method) {
        return method.getReturnType() == CompletableFuture.class || method.getReturnType() == CompletionStage.class;
    }

    /** Returns the class that is stored: the declared one without a future or an entity around it. */
    static Class<?> storedClass(Method method, Class<?> targetClass) {
        Type value = valueType(method, targetClass);
        return raw(HttpValues.isEntity(raw(value)) ? content(value) : value);
    }

    /** Returns the declared class without a future around it. */
    Class<?> valueClass() {
        return valueClass;
    }

    boolean isVoid() {
        return valueClass == void.class || valueClass == Void.class;
    }

    Response encode(Object value) throws IOException {
        HttpValues.Entity entity = HttpValues.split(value);
        Object body = entity == null ? value : entity.body();
        List<Header> headers = entity == null ? new ArrayList<>(0) : entity.headers();
        if (declaresEntity != (entity != null)) {
            headers.add(new Header(ENTITY, Boolean.toString(entity != null)));
        }
        if (body != null && body.getClass() != bodyClass && mayName(body.getClass())) {
            headers.add(new Header(CLASS, body.getClass().getName()));
        }
        if (body != null && bodyClass == Object.class && !StartupChecks.isStorable(body.getClass())) {
            throw new IOException("a " + body.getClass().getName() + " is not data");
        }
        return new Response(entity == null ? 200 : entity.status(), headers, body == null ? EMPTY : json.write(body));
    }

    Object decode(Response stored) throws IOException {
        if (isVoid()) {
            return null;
        }
        String named = stored.header(CLASS);
        Class<?> subtype = named == null ? null : Supertypes.loadSubtype(named, bodyClass, loader);
        Object body = stored.body().length == 0 ? null
                : json.read(stored.body(), subtype != null && mayName(subtype) ? subtype : null);
        if (body == null && valueClass.isPrimitive()) {
            throw new IOException("the record has no value");
        }
        String marker = stored.header(ENTITY);
        if (marker == null ? !declaresEntity : !Boolean.parseBoolean(marker)) {
            return body;
        }
        List<Header> headers = new ArrayList<>(stored.headers());
        headers.removeIf(header -> CLASS.equals(header.name()) || ENTITY.equals(header.name()));
        return HttpValues.join(stored.status() < 100 ? 200 : stored.status(), headers, body);
    }

    /** A record may choose only among the subtypes of an application's own type, never among all classes. */
    private boolean mayName(Class<?> type) {
        if (Supertypes.isJdk(bodyClass)) {
            return type == byte[].class;
        }
        return !type.isAnonymousClass() && !type.isSynthetic() && !type.getName().contains("$$")
                && !Proxy.isProxyClass(type) && !type.getName().contains("$HibernateProxy")
                && !type.getName().startsWith("org.springframework.data.") && !Enum.class.isAssignableFrom(bodyClass);
    }

    private static Type valueType(Method method, Class<?> targetClass) {
        Type declared = GenericTypeResolver.resolveType(method.getGenericReturnType(), targetClass);
        return returnsFuture(method) ? content(declared) : declared;
    }

    private static Type content(Type wrapper) {
        Type content = wrapper instanceof ParameterizedType generic
                ? generic.getActualTypeArguments()[0] : Object.class;
        return content instanceof WildcardType wildcard ? wildcard.getUpperBounds()[0] : content;
    }

    private static Class<?> raw(Type type) {
        return ResolvableType.forType(type).toClass();
    }
}
