// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.key;

import io.nebis.spring.arguments.ArgumentSubstitutes;
import io.nebis.spring.support.Supertypes;
import io.nebis.spring.support.SuspendFunctions;
import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.springframework.core.DefaultParameterNameDiscoverer;
import org.springframework.core.MethodParameter;
import org.springframework.core.annotation.AnnotatedMethod;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;

/** A method's parameters: their names, and which of them belong in the request hash. */
public final class Parameters {
    static final String HTTP_HEADER = "org.springframework.web.bind.annotation.RequestHeader";
    static final String MESSAGE_HEADER = "org.springframework.messaging.handler.annotation.Header";
    static final String MESSAGE_HEADERS = "org.springframework.messaging.handler.annotation.Headers";
    private static final Set<String> NOT_HASHED = Set.of(MESSAGE_HEADERS,
            "org.springframework.security.core.annotation.AuthenticationPrincipal",
            "org.springframework.security.core.annotation.CurrentSecurityContext");
    /** Headers that may differ between two deliveries of one request. */
    private static final Set<String> TRANSPORT_HEADERS = Set.of("x-request-id", "x-correlation-id", "traceparent",
            "tracestate", "user-agent", "date", "x-forwarded-for", "x-real-ip", "timestamp", "x-death",
            "x-delivery-count", "deliveryattempt", "kafka_offset", "kafka_receivedpartitionid", "kafka_receivedtopic",
            "kafka_receivedtimestamp", "kafka_timestamptype", "kafka_deliveryattempt", "amqp_deliverytag",
            "amqp_redelivered", "amqp_consumertag", "amqp_timestamp", "amqp_retrycount");

    private final MethodParameter[] parameters;
    private final String[] names;
    private final boolean[] hashed;
    private final boolean named;

    /** Reads a method's parameters, including the annotations on the methods that it overrides. */
    public Parameters(Method method) {
        parameters = SuspendFunctions.withoutContinuation(method, new AnnotatedMethod(method).getMethodParameters());
        String[] compiled = new DefaultParameterNameDiscoverer().getParameterNames(method);
        named = compiled != null;
        names = new String[parameters.length];
        hashed = new boolean[parameters.length];
        for (int i = 0; i < names.length; i++) {
            names[i] = named ? compiled[i] : "p" + i;
            hashed[i] = isHashed(i);
        }
    }

    /** Returns the names; "p0", "p1" and so on if the class was compiled without -parameters. */
    public String[] names() {
        return names;
    }

    /** Returns for each parameter whether it is hashed. */
    public boolean[] hashed() {
        return hashed;
    }

    /** Returns whether the method can read input that the hash would miss, so that different requests look alike. */
    public boolean hideInput() {
        return has(ArgumentSubstitutes.STREAMS) || has(ArgumentSubstitutes.RAW_REQUESTS) && !anyHashed();
    }

    /** Returns whether the method can read the request itself. */
    public boolean readsRequest() {
        return has(ArgumentSubstitutes.STREAMS) || has(ArgumentSubstitutes.RAW_REQUESTS);
    }

    /** Returns whether at least one parameter is hashed. */
    public boolean anyHashed() {
        return IntStream.range(0, hashed.length).anyMatch(i -> hashed[i]);
    }

    /** Returns whether a parameter has one of these types. */
    public boolean has(Set<String> types) {
        return Arrays.stream(parameters).anyMatch(one -> Supertypes.include(one.getParameterType(), types));
    }

    /** Returns the simple names of a parameter's annotations. */
    List<String> annotationNames(int index) {
        return Arrays.stream(parameters[index].getParameterAnnotations())
                .map(annotation -> annotation.annotationType().getSimpleName()).toList();
    }

    boolean named() {
        return named;
    }

    Class<?> type(int index) {
        return parameters[index].getParameterType();
    }

    MergedAnnotation<Annotation> annotation(int index, String type) {
        return MergedAnnotations.from(parameters[index].getParameterAnnotations()).get(type);
    }

    /** Returns the header that an annotation of this type binds to the parameter, or null. */
    String boundHeader(int index, String type) {
        MergedAnnotation<Annotation> header = annotation(index, type);
        if (!header.isPresent()) {
            return null;
        }
        return header.getString("name").isEmpty() ? names[index] : header.getString("name");
    }

    private boolean isHashed(int index) {
        if (ArgumentSubstitutes.isLeftOut(type(index))
                || NOT_HASHED.stream().anyMatch(type -> annotation(index, type).isPresent())) {
            return false;
        }
        String http = boundHeader(index, HTTP_HEADER);
        if (http != null && Map.class.isAssignableFrom(type(index))) {
            return false;
        }
        String header = http != null ? http : boundHeader(index, MESSAGE_HEADER);
        boolean generatedId = http == null && "id".equals(header);
        return header == null || !generatedId && !TRANSPORT_HEADERS.contains(header.toLowerCase(Locale.ROOT));
    }
}
