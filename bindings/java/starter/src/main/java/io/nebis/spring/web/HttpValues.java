// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.web;

import io.nebis.engine.NativeRules;
import io.nebis.jni.Header;
import io.nebis.jni.Response;
import java.util.ArrayList;
import java.util.List;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.http.HttpEntity;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.util.ClassUtils;
import org.springframework.web.ErrorResponse;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.server.ResponseStatusException;

/** Reads and rebuilds spring-web's entities and exceptions. The library may be absent. */
public final class HttpValues {
    private static final boolean AVAILABLE =
            ClassUtils.isPresent("org.springframework.http.HttpEntity", HttpValues.class.getClassLoader());

    /** The parts of a ResponseEntity. */
    public record Entity(int status, List<Header> headers, Object body) { }

    private HttpValues() { }

    /** Returns whether a type is HttpEntity or ResponseEntity. */
    public static boolean isEntity(Class<?> type) {
        return AVAILABLE && Web.isEntity(type);
    }

    /** Returns the parts to store, or null if the value is not an entity. */
    public static Entity split(Object value) {
        return value != null && isEntity(value.getClass()) ? Web.split(value) : null;
    }

    /** Returns an entity's body, or any other value itself. */
    public static Object bodyOf(Object value) {
        return value != null && isEntity(value.getClass()) ? ((HttpEntity<?>) value).getBody() : value;
    }

    /** Builds a ResponseEntity. */
    public static Object join(int status, List<Header> headers, Object body) {
        return Web.join(status, headers, body);
    }

    /** Returns the status that Spring MVC would send for an exception, or 0. */
    public static int statusOf(Throwable failure) {
        return AVAILABLE ? Web.statusOf(failure) : 0;
    }

    /** Returns the status that a ResponseEntity, a ProblemDetail or an ErrorResponse carries, and otherwise 0. */
    public static int statusOfValue(Object value) {
        return AVAILABLE ? Web.statusOfValue(value) : 0;
    }

    /** Returns whether a class is an ErrorResponse, such as ResponseStatusException. */
    public static boolean isErrorResponse(Class<?> type) {
        return AVAILABLE && Web.isErrorResponse(type);
    }

    /** Returns the text that an ErrorResponse shows to the client, or null. */
    public static String reasonOf(Throwable errorResponse) {
        return Web.reasonOf(errorResponse);
    }

    /** Builds a ResponseStatusException for a stored refusal. */
    public static Throwable errorResponse(Response refusal) {
        return Web.errorResponse(refusal);
    }

    private static final class Web {
        static boolean isEntity(Class<?> type) {
            return HttpEntity.class.isAssignableFrom(type);
        }

        static Entity split(Object value) {
            HttpEntity<?> entity = (HttpEntity<?>) value;
            List<Header> headers = new ArrayList<>();
            entity.getHeaders().forEach((name, values) -> {
                if (NativeRules.mayReplay(name)) {
                    values.forEach(one -> headers.add(new Header(name, one)));
                }
            });
            int status = entity instanceof ResponseEntity<?> response ? response.getStatusCode().value() : 200;
            return new Entity(status, headers, entity.getBody());
        }

        static Object join(int status, List<Header> headers, Object body) {
            ResponseEntity.BodyBuilder builder = ResponseEntity.status(status);
            headers.forEach(header -> builder.header(header.name(), header.value()));
            return builder.body(body);
        }

        static int statusOf(Throwable failure) {
            if (failure instanceof ErrorResponse response) {
                return response.getStatusCode().value();
            }
            ResponseStatus declared =
                    AnnotatedElementUtils.findMergedAnnotation(failure.getClass(), ResponseStatus.class);
            return declared == null ? 0 : declared.code().value();
        }

        static int statusOfValue(Object value) {
            if (value instanceof ResponseEntity<?> entity) {
                return entity.getStatusCode().value();
            }
            if (value instanceof ErrorResponse error) {
                return error.getStatusCode().value();
            }
            return value instanceof ProblemDetail problem ? problem.getStatus() : 0;
        }

        static boolean isErrorResponse(Class<?> type) {
            return ErrorResponse.class.isAssignableFrom(type);
        }

        static String reasonOf(Throwable failure) {
            return failure instanceof ResponseStatusException status ? status.getReason()
                    : ((ErrorResponse) failure).getBody().getDetail();
        }

        static Throwable errorResponse(Response refusal) {
            return new ResponseStatusException(HttpStatusCode.valueOf(refusal.status()),
                    refusal.body().length == 0 ? null : refusal.text());
        }
    }
}
