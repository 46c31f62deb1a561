// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.value;

import io.nebis.jni.Header;
import io.nebis.jni.Response;
import io.nebis.spring.json.FieldJson;
import io.nebis.spring.json.JsonComparison;
import io.nebis.spring.json.ValueJson;
import io.nebis.spring.support.Supertypes;
import io.nebis.spring.support.SuspendFunctions;
import io.nebis.spring.web.HttpValues;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Proxy;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.ResolvableType;
import org.springframework.util.StringUtils;

/** Stores one method's values by their fields or, failing that, as the application's JSON, and restores them. */
public final class ValueCodec {
    /** The class of the value or of the entity's body, if the declared type does not determine it. */
    private static final String CLASS = "Nebis-Class";
    /** Whether the value is a ResponseEntity, if the declared type suggests otherwise. */
    private static final String ENTITY = "Nebis-Entity";
    /** Absent if the body is the application's JSON. */
    public static final Header BY_FIELDS = new Header("Nebis-Format", "fields");
    /** For a value in either form that the first caller got masked. Release 0.8.0 would not mask it, and refuses it. */
    private static final Header UNADVISED = new Header(BY_FIELDS.name(), "unadvised");
    private static final String OWN_HEADERS = "Nebis-";
    private static final long DEFAULT_MAX_RESPONSE_BYTES = 256 * 1024;
    /** The part of max-response-bytes that is left for the status and the headers. */
    private static final long HEADER_BYTES = 1024;
    private static final byte[] EMPTY = {};

    private final Class<?> valueClass;
    private final boolean declaresEntity;
    private final Class<?> bodyClass;
    private final Type bodyType;
    private final ValueJson.Codec json;
    private final ClassLoader loader;
    private final FieldJson.Codec fields;
    private final ExceptionCodec exceptions;
    private final long maxFieldBytes;

    public ValueCodec(Method method, Class<?> targetClass, ValueJson valueJson) {
        this(method, targetClass, valueJson, DEFAULT_MAX_RESPONSE_BYTES);
    }

    public ValueCodec(Method method, Class<?> targetClass, ValueJson valueJson, long maxResponseBytes) {
        maxFieldBytes = Math.max(maxResponseBytes / 2, maxResponseBytes - HEADER_BYTES);
        Type value = valueType(method, targetClass);
        valueClass = raw(value);
        declaresEntity = HttpValues.isEntity(valueClass);
        Type body = declaresEntity ? content(value) : value;
        bodyClass = raw(body);
        bodyType = body;
        json = valueJson.codec(isVoid() ? Object.class : body, targetClass);
        loader = targetClass.getClassLoader();
        exceptions = new ExceptionCodec(valueJson, loader);
        valueJson.fields().addApplicationPackage(targetClass.getPackageName());
        fields = valueJson.fields().codec(isVoid() ? Object.class : body, targetClass, loader);
    }

    public static boolean returnsFuture(Method method) {
        return method.getReturnType() == CompletableFuture.class || method.getReturnType() == CompletionStage.class;
    }

    /** Returns the class that is stored: the declared one without a future or an entity around it. */
    public static Class<?> storedClass(Method method, Class<?> targetClass) {
        Type value = valueType(method, targetClass);
        return raw(HttpValues.isEntity(raw(value)) ? content(value) : value);
    }

    /** Returns the declared class without a future around it. */
    public Class<?> valueClass() {
        return valueClass;
    }

    public boolean isVoid() {
        return valueClass == void.class || valueClass == Void.class;
    }

    public Response encode(Object value) throws IOException {
        if (KotlinResults.failureOf(value) != null) {
            return KotlinResults.encode(value, exceptions);
        }
        HttpValues.Entity entity = HttpValues.split(value);
        Object body = entity == null ? value : entity.body();
        List<Header> headers = entity == null ? new ArrayList<>(0) : entity.headers();
        headers.removeIf(ValueCodec::isOwn);
        if (declaresEntity != (entity != null)) {
            headers.add(new Header(ENTITY, Boolean.toString(entity != null)));
        }
        if (body != null && bodyClass == Object.class && !ReturnTypes.isStorable(body.getClass())) {
            throw new IOException("a " + body.getClass().getName() + " is not data");
        }
        return new Response(entity == null ? 200 : entity.status(), headers,
                body == null ? EMPTY : encodeBody(body, headers));
    }

    /** Marks an encoded value that no caller may get before the application's advice has seen it. */
    public static Response asUnadvised(Response encoded) {
        List<Header> headers = new ArrayList<>(encoded.headers());
        headers.remove(BY_FIELDS);
        headers.add(UNADVISED);
        return new Response(encoded.status(), headers, encoded.body());
    }

    /** Returns whether a duplicate would get the same data. Throws if it could not read the stored value at all. */
    public boolean replaysEqually(Object value, Response stored) throws IOException {
        if (KotlinResults.isStoredFailure(stored)) {
            return true;
        }
        HttpValues.Entity entity = HttpValues.split(value);
        Object body = entity == null ? value : entity.body();
        Object replayed = decodeBody(stored);
        if (body == null || replayed == null) {
            return body == replayed;
        }
        byte[] expected = fields.describe(body, maxFieldBytes);
        byte[] actual = fields.describe(replayed, maxFieldBytes);
        if (expected == null || actual == null) {
            expected = stored.body();
            if (FieldJson.wrote(expected)) {
                return Arrays.equals(expected, fields.write(replayed, maxFieldBytes));
            }
            actual = json.write(replayed);
        }
        return JsonComparison.equalInAnyOrder(expected, actual);
    }

    /** Returns whether a replay would have a sorted map or set without its comparator. */
    public boolean losesComparator(Object value, Response stored) {
        Object body = HttpValues.bodyOf(value);
        return body != null && !FieldJson.wrote(stored.body()) && fields.hasComparator(body, maxFieldBytes);
    }

    public Object decode(Response stored) throws IOException {
        if (isVoid()) {
            return null;
        }
        if (KotlinResults.isStoredFailure(stored)) {
            return KotlinResults.decode(stored, exceptions, loader);
        }
        Object body = decodeBody(stored);
        if (body == null && valueClass.isPrimitive()) {
            throw new IOException("the record has no value");
        }
        String marker = stored.header(ENTITY);
        if (marker == null ? !declaresEntity : !Boolean.parseBoolean(marker)) {
            return body;
        }
        List<Header> headers = new ArrayList<>(stored.headers());
        headers.removeIf(ValueCodec::isOwn);
        return HttpValues.join(stored.status() < 100 ? 200 : stored.status(), headers, body);
    }

    /** Reads a controller's rendered response as the method's value. Advice may have made that impossible. */
    public Object decodeRendered(Response sent) throws IOException {
        if (isVoid()) {
            return null;
        }
        Object body = bodyClass == String.class ? sent.text()
                : sent.body().length == 0 ? null : json.read(sent.body(), null);
        return declaresEntity ? HttpValues.join(sent.status(), List.of(), body)
                : body == null ? ReturnTypes.empty(valueClass) : body;
    }

    Type bodyType() {
        return bodyType;
    }

    /** Returns the JSON pointer of a part that reading this JSON as the method's value loses or changes, or null. */
    String lostPart(byte[] given) throws IOException {
        if (given.length == 0 || FieldJson.wrote(given)) {
            return null;
        }
        return JsonComparison.lostPart(given, json.write(json.read(given, null)));
    }

    /** Returns the JSON pointer of one of these fields that the value's JSON has and the given one lacks, or null. */
    String missingField(byte[] given, List<String> names) throws IOException {
        return FieldJson.wrote(given) ? null
                : JsonComparison.missingMember(given, json.write(json.read(given, null)), names);
    }

    private byte[] encodeBody(Object body, List<Header> headers) throws IOException {
        byte[] byFields = fields.write(body, maxFieldBytes);
        byte[] asJson = byFields == null ? json.write(body) : null;
        if (byFields == null) {
            byFields = fields.write(body, maxFieldBytes); // the mapper may have loaded an entity's lazy associations
        }
        if (byFields != null) {
            headers.add(BY_FIELDS);
            return byFields;
        }
        if (body.getClass() != bodyClass && mayName(body.getClass())) {
            headers.add(new Header(CLASS, body.getClass().getName()));
        }
        return asJson;
    }

    private Object decodeBody(Response stored) throws IOException {
        String format = stored.header(BY_FIELDS.name());
        if (format != null && !format.equals(BY_FIELDS.value()) && !format.equals(UNADVISED.value())) {
            throw new IOException("the value has a format that this release does not know; upgrade this instance");
        }
        if (FieldJson.wrote(stored.body())) {
            return fields.read(stored.body());
        }
        String named = stored.header(CLASS);
        Class<?> subtype = named == null ? null : Supertypes.loadSubtype(named, bodyClass, loader);
        return stored.body().length == 0 ? null
                : json.read(stored.body(), subtype != null && mayName(subtype) ? subtype : null);
    }

    private static boolean isOwn(Header header) {
        return StringUtils.startsWithIgnoreCase(header.name(), OWN_HEADERS);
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

    /** Returns the declared type without a future around it, or that of a gRPC method's reply. */
    public static Type valueType(Method method, Class<?> targetClass) {
        if (SuspendFunctions.isSuspend(method)) {
            return GenericTypeResolver.resolveType(SuspendFunctions.resultType(method), targetClass);
        }
        Type declared = Objects.requireNonNullElseGet(ReturnTypes.grpcReply(method),
                () -> GenericTypeResolver.resolveType(method.getGenericReturnType(), targetClass));
        boolean mono = "reactor.core.publisher.Mono".equals(method.getReturnType().getName());
        return mono || returnsFuture(method) ? content(declared) : declared;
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
