// SPDX-License-Identifier: Apache-2.0
package io.nebis.jni;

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
        NativeLibrary.load();
        return Native.hasDriver(new Packer(32).name(name).array());
    }

    /** Returns what an HTTP response says about the effect. */
    public static Certainty httpCertainty(int status, List<Header> headers) {
        NativeLibrary.load();
        return CERTAINTIES[Native.httpCertainty(new Packer(128).number(status).headers(headers).array())];
    }

    /** Returns false for a credential, and for a header that belongs to one connection. */
    public static boolean mayReplay(String headerName) {
        NativeLibrary.load();
        return Native.httpMayReplay(new Packer(64).text(headerName).array());
    }

    /** Returns whether the name of a header suggests an account or a credential. */
    public static boolean namesCaller(String headerName) {
        NativeLibrary.load();
        return Native.namesCaller(new Packer(64).text(headerName).array());
    }

    /** Returns the problem document for a type of docs/reference/problems.md. */
    public static Response problem(String type, String detail, long retryAfterMillis) {
        NativeLibrary.load();
        byte[] packed = new Packer(256).name(type).text(detail).number(retryAfterMillis).array();
        return new Unpacker(Native.httpProblem(packed)).response();
    }

    /** Returns the gRPC status code of a problem type. The HTTP status counts only for "rejected". */
    public static int grpcCode(String problem, int httpStatus, boolean handlerRan) {
        NativeLibrary.load();
        return Native.grpcCode(new Packer(64).text(problem).array(), httpStatus, handlerRan);
    }

    /** Returns what an SQL error says about its statement. The state may be null; other servers have the number 0. */
    public static boolean sqlErrorHas(SqlTrait trait, String state, int mysqlNumber) {
        NativeLibrary.load();
        int traits = Native.sqlErrorTraits(new Packer(16).text(state == null ? "" : state).array(), mysqlNumber);
        return (traits & 1 << trait.ordinal()) != 0;
    }

    /** Returns whether the same content is too late to be a double click. */
    public static boolean isLateRepeat(long millisAfterResponse) {
        NativeLibrary.load();
        return Native.isLateRepeat(millisAfterResponse);
    }

    /** Returns whether a caller may have undone its first request before the repeat. An unknown series is 0. */
    public static boolean mayBeUndone(long firstSeries, long series, long millisAfterResponse) {
        NativeLibrary.load();
        return Native.mayBeUndone(firstSeries, series, millisAfterResponse);
    }

    /** Returns what to do with a message whose answer has this problem type. */
    public static Redelivery redeliveryFor(String problem) {
        NativeLibrary.load();
        return Redelivery.values()[Native.redeliveryFor(new Packer(64).text(problem).array())];
    }

    /**
     * Names the MySQL, MariaDB or PostgreSQL database and the user of a connection, for comparing with
     * {@link NativeEngine#storeLocation}. The database and the user override the URL unless they are null.
     */
    public static String location(String url, String database, String user) {
        NativeLibrary.load();
        return Unpacker.text(Native.urlLocation(new Packer(256).name(url).name(database).name(user).array()));
    }
}
