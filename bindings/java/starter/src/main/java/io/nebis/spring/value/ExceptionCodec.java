// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.value;

import io.nebis.jni.Header;
import io.nebis.jni.Response;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.RejectedException;
import io.nebis.spring.grpc.GrpcStatuses;
import io.nebis.spring.json.FieldJson;
import io.nebis.spring.json.Instances;
import io.nebis.spring.json.ValueJson;
import io.nebis.spring.support.Supertypes;
import io.nebis.spring.web.HttpValues;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.util.ClassUtils;

/**
 * Stores a final exception with its message and its own fields, such as an error code, and builds it again. The
 * application's exception handlers then give a duplicate the same answer as the first request.
 */
public final class ExceptionCodec {
    private static final Log LOG = LogFactory.getLog(ExceptionCodec.class);
    private static final String CLASS = "Nebis-Exception";
    /** Followed by a field's name. The value is its stored form in base64, or "class#NAME" for an enum constant. */
    private static final String FIELD = "Nebis-Field-";
    private static final Set<String> GRPC_STATUSES =
            Set.of("io.grpc.StatusRuntimeException", "io.grpc.StatusException");
    private static final int MOST_FIELD_BYTES = 4096;
    private static final int LONGEST_MESSAGE = 4096;

    private final ValueJson json;
    private final ClassLoader loader;
    private final boolean keepsType;

    public ExceptionCodec(ValueJson json, ClassLoader loader) {
        this(json, loader, false);
    }

    /** With {@code keepsType}, a field that cannot be stored is left out, so that the same catch block runs. */
    public ExceptionCodec(ValueJson json, ClassLoader loader, boolean keepsType) {
        this.keepsType = keepsType;
        this.json = json;
        this.loader = loader;
    }

    public static boolean isException(Response stored) {
        return stored.header(CLASS) != null;
    }

    /** Returns whether {@link #decode} has returned a RejectedException in place of the stored class. */
    public static boolean isStandIn(Throwable decoded, Response stored) {
        return decoded.getClass() == RejectedException.class
                && !List.of("", RejectedException.class.getName()).contains(stored.header(CLASS));
    }

    public Response encode(Throwable failure) {
        if (GRPC_STATUSES.contains(failure.getClass().getName())) {
            return GrpcStatuses.encode(failure, new Header(CLASS, failure.getClass().getName()));
        }
        boolean errorResponse = HttpValues.isErrorResponse(failure.getClass());
        List<Header> headers = new ArrayList<>(List.of(new Header(CLASS, failure.getClass().getName())));
        try {
            headers.addAll(keepsType ? encodeReadableFields(failure)
                    : errorResponse ? List.of() : encodeFields(failure, true));
        } catch (IOException | ReflectiveOperationException | RuntimeException e) {
            LOG.debug("A replay of " + failure.getClass().getName() + " will be a RejectedException", e);
            headers.set(0, new Header(CLASS, ""));
        }
        int status = failure instanceof RejectedException rejected
                ? rejected.getStatus() : HttpValues.statusOf(failure);
        String message = errorResponse ? HttpValues.reasonOf(failure) : failure.getMessage();
        message = message == null ? "" : message.substring(0, Math.min(message.length(), LONGEST_MESSAGE));
        return new Response(isError(status) ? status : 422, headers, message.getBytes(StandardCharsets.UTF_8));
    }

    /** Returns the stored exception, or a RejectedException if its class is missing or cannot be built. */
    public Throwable decode(Response stored) {
        String name = stored.header(CLASS);
        Class<?> type = name == null ? null : Supertypes.loadSubtype(name, Throwable.class, loader);
        if (type != null) {
            try {
                if (GRPC_STATUSES.contains(name) && stored.header("grpc-status") != null) {
                    return GrpcStatuses.decode(stored, type);
                }
                boolean hasFields = stored.header(FIELD + "status") != null && stored.header(FIELD + "body") != null;
                return HttpValues.isErrorResponse(type) && !hasFields ? HttpValues.errorResponse(stored)
                        : rebuild(type, stored);
            } catch (IOException | ReflectiveOperationException | RuntimeException e) {
                LOG.warn("Cannot rebuild " + name + " for a duplicate, which gets a RejectedException instead", e);
            }
        }
        return new RejectedException(isError(stored.status()) ? stored.status() : 422, stored.text());
    }

    /** Creates an exception for a refusal that an operator has settled. It has the message, but no fields. */
    public Throwable create(Class<?> type, Response settled) {
        if (type == NotExecutedException.class) {
            return new NotExecutedException(settled.text());
        }
        if (type == RejectedException.class || Modifier.isAbstract(type.getModifiers())) {
            return decode(settled);
        }
        Response refusal = encode(decode(settled));
        List<Header> headers = new ArrayList<>(List.of(new Header(CLASS, type.getName())));
        if (IdempotentException.class.isAssignableFrom(type)) {
            headers.addAll(refusal.headers()); // the problem type and the status
        }
        return decode(new Response(refusal.status(), headers, refusal.body()));
    }

    private static boolean isError(int status) {
        return status >= 400 && status <= 599;
    }

    private List<Header> encodeFields(Throwable failure, boolean byFields) throws IOException, IllegalAccessException {
        List<Header> headers = new ArrayList<>(byFields ? List.of(ValueCodec.BY_FIELDS) : List.of());
        int size = 0;
        for (Field field : fields(failure.getClass())) {
            Object value = field.get(failure);
            if (value == null) {
                continue;
            }
            String text = encodeField(value, field, failure.getClass(), byFields);
            size += text.length();
            if (size > MOST_FIELD_BYTES) {
                if (byFields) {
                    return encodeFields(failure, false); // the application's JSON may be shorter
                }
                throw new IOException("the fields have more than " + MOST_FIELD_BYTES + " bytes");
            }
            headers.add(new Header(FIELD + field.getName(), text));
        }
        return headers;
    }

    private List<Header> encodeReadableFields(Throwable failure) {
        Class<?> type = failure.getClass();
        List<Header> headers = new ArrayList<>(List.of(ValueCodec.BY_FIELDS));
        for (Field field : fields(type)) {
            try {
                Object value = field.get(failure);
                String text = value == null ? null : encodeField(value, field, type, true);
                if (text != null && text.length() <= MOST_FIELD_BYTES
                        && ClassUtils.isAssignableValue(field.getType(), decodeField(text, field, type))) {
                    headers.add(new Header(FIELD + field.getName(), text));
                }
            } catch (IOException | ReflectiveOperationException | RuntimeException e) {
                LOG.debug("A replay of " + type.getName() + " will not have its field " + field.getName(), e);
            }
        }
        return headers;
    }

    private String encodeField(Object value, Field field, Class<?> owner, boolean byFields) throws IOException {
        return value instanceof Enum<?> constant ? constant.getDeclaringClass().getName() + "#" + constant.name()
                : Base64.getEncoder().encodeToString(write(value, field, owner, byFields));
    }

    private Object decodeField(String text, Field field, Class<?> owner)
            throws IOException, ReflectiveOperationException {
        return text.contains("#") ? constant(text) : read(Base64.getDecoder().decode(text), field, owner);
    }

    private Throwable rebuild(Class<?> type, Response stored) throws IOException, ReflectiveOperationException {
        Throwable failure = instantiate(type, stored.body().length == 0 ? null : stored.text());
        for (Field field : fields(type)) {
            String text = stored.header(FIELD + field.getName());
            if (text != null) {
                field.set(failure, decodeField(text, field, type));
            }
        }
        return failure;
    }

    private byte[] write(Object value, Field field, Class<?> owner, boolean byFields) throws IOException {
        Type type = field.getGenericType();
        byte[] stored = byFields ? json.fields().codec(type, owner, loader).write(value, MOST_FIELD_BYTES) : null;
        return stored != null ? stored : json.codec(type, owner).write(value);
    }

    private Object read(byte[] stored, Field field, Class<?> owner) throws IOException {
        Type type = field.getGenericType();
        return FieldJson.wrote(stored) ? json.fields().codec(type, owner, loader).read(stored)
                : json.codec(type, owner).read(stored, null);
    }

    private Object constant(String text) throws ReflectiveOperationException {
        String[] parts = text.split("#", 2);
        Class<?> type = Supertypes.loadSubtype(parts[0], Enum.class, loader);
        for (Object constant : type == null ? new Object[0] : type.getEnumConstants()) {
            if (((Enum<?>) constant).name().equals(parts[1])) {
                return constant;
            }
        }
        throw new NoSuchFieldException(text);
    }

    /** Runs only Throwable's constructor, since the arguments of the class's own are unknown. */
    private static Throwable instantiate(Class<?> type, String message) throws ReflectiveOperationException {
        return (Throwable) Instances.constructor(type, Throwable.class.getConstructor(String.class))
                .newInstance(message);
    }

    private static List<Field> fields(Class<?> type) {
        List<Field> fields = new ArrayList<>();
        for (Class<?> owner = type; !Supertypes.isJdk(owner); owner = owner.getSuperclass()) {
            for (Field field : owner.getDeclaredFields()) {
                if ((field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0 && !field.isSynthetic()) {
                    field.setAccessible(true);
                    fields.add(field);
                }
            }
        }
        return fields;
    }
}
