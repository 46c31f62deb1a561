// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.value;

import io.nebis.jni.Header;
import io.nebis.jni.Response;
import java.lang.reflect.Constructor;
import java.util.ArrayList;
import java.util.List;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.util.ClassUtils;

/**
 * Stores a failed {@code kotlin.Result} by its exception. On the JVM, a Result is its value or a Failure. It has a box
 * around that only where it is a type argument. This class does not need Kotlin.
 */
public final class KotlinResults {
    private static final String BOX = "kotlin.Result";
    private static final String FAILURE = "kotlin.Result$Failure";
    /** Stands before the exception's headers, so that a replay does not throw it. */
    private static final String PREFIX = "Nebis-Failure-";
    private static final String STATUS = "Nebis-Status";

    private KotlinResults() { }

    /** Returns null unless the value is a failed Result. */
    public static Throwable failureOf(Object value) {
        Object content = is(value, BOX) ? new DirectFieldAccessor(value).getPropertyValue("value") : value;
        return is(content, FAILURE) ? (Throwable) new DirectFieldAccessor(content).getPropertyValue("exception") : null;
    }

    static boolean isStoredFailure(Response stored) {
        return stored.header(STATUS) != null;
    }

    /** Earlier releases refuse the format, and so cannot take it for a success. */
    static Response encode(Object failed, ExceptionCodec exceptions) {
        Response exception = exceptions.encode(failureOf(failed));
        List<Header> headers = new ArrayList<>(List.of(new Header(STATUS, Integer.toString(exception.status())),
                new Header(ValueCodec.BY_FIELDS.name(), failed.getClass().getName())));
        exception.headers().forEach(header -> headers.add(new Header(PREFIX + header.name(), header.value())));
        return new Response(200, headers, exception.body());
    }

    static Object decode(Response stored, ExceptionCodec exceptions, ClassLoader loader) {
        List<Header> headers = stored.headers().stream().filter(header -> header.name().startsWith(PREFIX))
                .map(header -> new Header(header.name().substring(PREFIX.length()), header.value())).toList();
        Response exception = new Response(Integer.parseInt(stored.header(STATUS)), headers, stored.body());
        Object failure = create(FAILURE, exceptions.decode(exception), loader);
        return BOX.equals(stored.header(ValueCodec.BY_FIELDS.name())) ? create(BOX, failure, loader) : failure;
    }

    private static Object create(String type, Object content, ClassLoader loader) {
        Constructor<?> constructor = ClassUtils.resolveClassName(type, loader).getDeclaredConstructors()[0];
        try {
            constructor.setAccessible(true);
            return constructor.newInstance(content);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot create a " + type, e);
        }
    }

    private static boolean is(Object value, String type) {
        return value != null && type.equals(value.getClass().getName());
    }
}
