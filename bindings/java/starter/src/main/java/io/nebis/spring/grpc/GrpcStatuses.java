// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.grpc;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.nebis.engine.NativeRules;
import io.nebis.jni.Header;
import io.nebis.jni.Response;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.RejectedException;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Pattern;

/** Turns refusals into the statuses of the C++ adapter, and stores the application's own statuses. */
public final class GrpcStatuses {
    private static final String CODE = "grpc-status";
    private static final String TRAILER = "trailer-";
    private static final Pattern READABLE_NAME = Pattern.compile("(?!-bin$)[a-z0-9_.-]+");
    private static final int MAX_MESSAGE_LENGTH = 400;
    private static final int MAX_STORED_TRAILER_BYTES = 8192;
    /** The HTTP status of each gRPC code, which the record shows to operators. */
    private static final int[] HTTP_STATUSES =
            {200, 499, 500, 400, 504, 404, 409, 403, 429, 400, 409, 400, 501, 500, 503, 500, 401};

    private GrpcStatuses() { }

    /** Returns the response to store for a status exception. It leaves out trailers that are credentials. */
    public static Response encode(Throwable failure, Header type) {
        Status status = Status.fromThrowable(failure);
        List<Header> headers = new ArrayList<>(List.of(type, new Header(CODE, "" + status.getCode().value())));
        Metadata trailers = Objects.requireNonNullElseGet(Status.trailersFromThrowable(failure), Metadata::new);
        int size = 0;
        for (String name : trailers.keys()) {
            for (String value : NativeRules.mayReplay(name.replaceFirst("-bin$", "")) ? valuesOf(trailers, name)
                    : List.<String>of()) {
                size += name.length() + value.length();
                if (size <= MAX_STORED_TRAILER_BYTES) {
                    headers.add(new Header(TRAILER + name, value));
                }
            }
        }
        return new Response(httpStatusOf(status.isOk() ? Status.UNKNOWN : status), headers,
                Objects.toString(status.getDescription(), "").getBytes(StandardCharsets.UTF_8));
    }

    /** Returns the exception that {@link #encode} has stored. */
    public static Throwable decode(Response stored, Class<?> type) {
        Metadata trailers = new Metadata();
        for (Header header : stored.headers()) {
            String name = header.name().startsWith(TRAILER) ? header.name().substring(TRAILER.length()) : null;
            if (name != null && name.endsWith(Metadata.BINARY_HEADER_SUFFIX)) {
                trailers.put(binaryKey(name), Base64.getUrlDecoder().decode(header.value()));
            } else if (name != null) {
                trailers.put(textKey(name), header.value());
            }
        }
        Status status = Status.fromCodeValue(Integer.parseInt(stored.header(CODE)))
                .withDescription(stored.body().length == 0 ? null : stored.text());
        return type == StatusException.class ? status.asException(trailers) : status.asRuntimeException(trailers);
    }

    static int httpStatusOf(Status status) {
        return HTTP_STATUSES[status.getCode().value()];
    }

    static boolean isStatus(Throwable failure) {
        return failure instanceof StatusRuntimeException || failure instanceof StatusException;
    }

    /** {@code mayHaveRun} says that code of the application has run for this call. */
    static StatusRuntimeException of(IdempotentException refusal, boolean mayHaveRun) {
        int httpStatus = refusal instanceof RejectedException rejected ? rejected.getStatus() : 0;
        int code = NativeRules.grpcCode(refusal.getProblem(), httpStatus, mayHaveRun);
        String text = Objects.toString(refusal.getMessage(), "");
        text = text.substring(0, Math.min(text.length(), MAX_MESSAGE_LENGTH));
        Metadata trailers = new Metadata();
        trailers.put(textKey("idempotency-status"), refusal.getProblem());
        Wire details = new Wire().number(1, code).text(2, text).any("ErrorInfo",
                new Wire().text(1, refusal.getProblem().toUpperCase(Locale.ROOT).replace('-', '_')).text(2, "nebis"));
        Duration delay = Duration.ofMillis(refusal.getRetryAfterMillis());
        if (delay.toMillis() > 0) {
            trailers.put(textKey("grpc-retry-pushback-ms"), Long.toString(delay.toMillis()));
            details.any("RetryInfo",
                    new Wire().message(1, new Wire().number(1, delay.toSeconds()).number(2, delay.toNanosPart())));
        }
        trailers.put(binaryKey("grpc-status-details-bin"), details.toByteArray());
        return Status.fromCodeValue(code).withDescription(text).withCause(refusal).asRuntimeException(trailers);
    }

    /** Returns the values of a name. Binary ones are in base64. gRPC cannot read every name that HTTP allows. */
    static List<String> valuesOf(Metadata metadata, String name) {
        if (!READABLE_NAME.matcher(name).matches()) {
            return List.of();
        }
        List<String> values = new ArrayList<>();
        if (name.endsWith(Metadata.BINARY_HEADER_SUFFIX)) {
            metadata.getAll(binaryKey(name)).forEach(bytes -> values.add(Base64.getUrlEncoder().encodeToString(bytes)));
        } else {
            metadata.getAll(textKey(name)).forEach(values::add);
        }
        return values;
    }

    static Metadata.Key<String> textKey(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }

    private static Metadata.Key<byte[]> binaryKey(String name) {
        return Metadata.Key.of(name, Metadata.BINARY_BYTE_MARSHALLER);
    }

    /** Writes the messages of google.rpc by field number, because an application need not have their classes. */
    private static final class Wire extends ByteArrayOutputStream {
        Wire number(int field, long value) {
            return varint(field << 3).varint(value);
        }

        Wire text(int field, String value) {
            return bytes(field, value.getBytes(StandardCharsets.UTF_8));
        }

        Wire message(int field, Wire value) {
            return bytes(field, value.toByteArray());
        }

        /** Adds one of a Status message's details. */
        Wire any(String type, Wire value) {
            return message(3, new Wire().text(1, "type.googleapis.com/google.rpc." + type).message(2, value));
        }

        private Wire bytes(int field, byte[] value) {
            varint(field << 3 | 2).varint(value.length).writeBytes(value);
            return this;
        }

        private Wire varint(long value) {
            write((int) (value > 0x7f ? value | 0x80 : value));
            return value > 0x7f ? varint(value >>> 7) : this;
        }
    }
}
