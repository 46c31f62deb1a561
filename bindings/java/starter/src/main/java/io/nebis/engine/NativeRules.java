// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine;

import io.nebis.engine.foreign.Api;
import io.nebis.engine.foreign.Layout;
import io.nebis.engine.foreign.Memory;
import io.nebis.jni.Certainty;
import io.nebis.jni.Header;
import io.nebis.jni.Response;
import java.util.List;

/** The rules of the C API that need no engine. */
public final class NativeRules {
    private static final Certainty[] CERTAINTIES = Certainty.values();

    /** What a consumer does with a message that has no result. The order is that of nebis.h. */
    public enum Redelivery {
        /** Nebis cannot answer yet. Deliver the message again, and count no attempt. */
        WAIT,
        /** Keep the message until an operator has settled its record or removed the fault. */
        HOLD,
        /** Waiting does not help. */
        FAIL
    }

    private NativeRules() { }

    /** Returns whether the loaded library has its own store or lock driver of this name, such as "postgres". */
    public static boolean hasDriver(String name) {
        return Api.HAS_DRIVER.test(name);
    }

    /** Returns what an HTTP response says about the effect. */
    public static Certainty httpCertainty(int status, List<Header> headers) {
        Memory.Content response = memory ->
                memory.struct(Layout.RESPONSE).set("status", status).setHeaders("headers", headers);
        return CERTAINTIES[(int) Api.HTTP_CERTAINTY.call(response)];
    }

    /** Returns false for a credential, and for a header that belongs to one connection. */
    public static boolean mayReplay(String headerName) {
        return Api.HTTP_MAY_REPLAY.test(headerName);
    }

    /** Returns whether the name of a header suggests an account or a credential. */
    public static boolean namesCaller(String headerName) {
        return Api.NAMES_CALLER.test(headerName);
    }

    /** Returns the problem document for a type of docs/reference/problems.md. */
    public static Response problem(String type, String detail, long retryAfterMillis) {
        long response = Api.HTTP_PROBLEM.check(type, detail, retryAfterMillis);
        try {
            return Layout.RESPONSE.at(response).toResponse();
        } finally {
            Api.FREE_PROBLEM.call(response);
        }
    }

    /** Returns the gRPC status code of a problem type. The HTTP status counts only for "rejected". */
    public static int grpcCode(String problem, int httpStatus, boolean handlerRan) {
        return (int) Api.GRPC_CODE.call(problem, httpStatus, handlerRan);
    }

    /** Returns what an SQL error says about its statement. The state may be null; other servers have the number 0. */
    public static boolean sqlErrorHas(SqlTrait trait, String state, int mysqlNumber) {
        return (Api.SQL_ERROR_TRAITS.call(state, mysqlNumber) & 1 << trait.ordinal()) != 0;
    }

    /** Returns whether the same content is too late to be a double click. */
    public static boolean isLateRepeat(long millisAfterResponse) {
        return Api.IS_LATE_REPEAT.test(millisAfterResponse);
    }

    /** Returns whether a caller may have undone its first request before the repeat. An unknown series is 0. */
    public static boolean mayBeUndone(long firstSeries, long series, long millisAfterResponse) {
        return Api.MAY_BE_UNDONE.test(firstSeries, series, millisAfterResponse);
    }

    /** Returns what to do with a message whose answer has this problem type. */
    public static Redelivery redeliveryFor(String problem) {
        return Redelivery.values()[(int) Api.REDELIVERY_FOR.call(problem)];
    }

    /**
     * Names the MySQL, MariaDB or PostgreSQL database and the user of a connection, for comparing with
     * {@link NativeEngine#storeLocation}. The database and the user override the URL unless they are null.
     */
    public static String location(String url, String database, String user) {
        return Api.URL_LOCATION.text(url, database, user);
    }
}
