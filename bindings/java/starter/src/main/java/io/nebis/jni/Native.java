// SPDX-License-Identifier: Apache-2.0
package io.nebis.jni;

/**
 * The functions of bindings/java/jni. Text is UTF-8, and structures are packed by {@link Packer}. A function that
 * fails throws {@link NativeException}, and one that times out returns null.
 */
final class Native {
    /** The version of this interface; the library must report the same. */
    static final int VERSION = 10;

    private Native() { }

    static native int interfaceVersion();

    static native int apiVersion();

    static native byte[] version();

    static native long open(byte[] options, Host[] hosts);

    static native boolean hasDriver(byte[] name);

    static native boolean drain(long engine, long timeoutMillis);

    static native void close(long engine);

    static native byte[] metrics(long engine);

    static native byte[] health(long engine);

    static native void checkLock(long engine);

    static native byte[] openDashboard(long engine, boolean onLoopback);
    static native byte[] dashboardLink(long engine, byte[] url);

    static native byte[] serveDashboard(long engine, byte[] request);

    static native byte[] callAdminApi(long engine, byte[] call, byte[] result);

    static native long declareValues(long operation, boolean hasValue, NativeValueCheck check);

    static native void describeValues(long operation, byte[] packed, boolean hasStatus);

    static native void declareTraits(long operation, int traits);

    static native byte[] storeLocation(long engine, byte[] dataSource);

    static native byte[] urlLocation(byte[] arguments);

    static native int httpCertainty(byte[] statusAndHeaders);

    static native boolean httpMayReplay(byte[] headerName);

    static native byte[] httpProblem(byte[] typeDetailAndDelay);

    static native boolean namesCaller(byte[] headerName);

    static native int grpcCode(byte[] problem, int httpStatus, boolean handlerRan);

    static native int sqlErrorTraits(byte[] state, int mysqlNumber);

    static native boolean isLateRepeat(long millisAfterResponse);

    static native boolean mayBeUndone(long firstSeries, long series, long millisAfterResponse);

    static native int redeliveryFor(byte[] problem);

    static native byte[] nextLog(long engine, long timeoutMillis);

    static native byte[] createToken(long engine, byte[] arguments);

    static native byte[] verifyToken(long engine, byte[] arguments);

    static native byte[] nextQuestion(long engine, long timeoutMillis);

    static native byte[] nextRecorded(long engine);

    static native void reply(long engine, byte[] transactionId, int ending);

    static native long register(long engine, byte[] nameAndSettings);

    static native byte[] setting(long operation, byte[] key);

    static native byte[] argumentNoise(long operation);

    static native long begin(long operation, byte[] request);

    static native byte[] replayPrepared(long operation, byte[] request);

    static native boolean isRepeat(long operation, byte[] request);

    static native boolean isHeld(long operation, byte[] request);

    static native byte[] listSources(long engine);

    static native void noteSources(long engine, byte[] lines);

    static native void checkRenamed(long operation, byte[] names);

    static native long noteRequest(long operation, byte[] request);

    static native void clearRecords(long operation);

    static native void setLogin(long engine, byte[] arguments);

    static native void registerOrigin(long operation, byte[] name);

    static native void leaveTransaction(long call);

    static native void repeatTransaction(long call);

    static native byte[] answer(long call);

    static native byte[] attempt(long call);

    static native byte[] requestId(long call);

    static native byte[] providerKey(long call);

    static native boolean holdsLease(long call);

    static native void finish(long call, byte[] result);

    static native byte[] httpResponse(long call);

    static native void freeCall(long call);

    static native void joinTransaction(long call, byte[] transactionId);

    static native byte[] claim(long call, byte[] result);

    static native byte[] releaseClaim(long call);

    static native byte[] prepare(long call, byte[] result);

    static native void endTransaction(long call, int ending, byte[] failure);

    static native long createResolver(NativeResolver resolver);

    static native void freeResolver(long resolver);

    static native long registerWithResolver(long engine, byte[] nameAndSettings, long resolver);

    static native long registerConsumer(long operation, byte[] arguments);

    /** Returns a handle for {@link #stopConsumer}. */
    static native long startConsumer(long consumer, NativeConsumer callbacks);

    static native void stopConsumer(long consumer, long started);

    static native boolean reviewCopy(long review, byte[] headers);

    static native long admit(long consumer, byte[] request);

    static native void report(long delivery, byte[] arguments);

    static native byte[] decision(long delivery);

    static native void confirmParked(long delivery);

    static native void freeDelivery(long delivery);

    static native long createQueue();

    static native void freeQueue(long queue);

    /** Returns the id of a call that is ready, or 0. */
    static native long nextReady(long queue, int timeoutMillis);

    static native long beginAsync(long operation, byte[] request, long queue, long id);

    static native void finishAsync(long call, byte[] result);

    static native void cancel(long call);

    static native void reportStep(long call, int stepId, int report);

    static native boolean hasStepEffects(long call);

    static native void beginUndo(long call);

    static native void markWrite(long call);

    static native byte[] markStatement(long call, byte[] dialect, boolean completes);

    static native int readMark(long call);

    static native void simulateCrash(long call);

    /** Returns a handle for {@link #freeCallback}. */
    static native long onAbandoned(long operation, NativeAbandonedCallback callback);

    static native void pauseAbandoned(long operation, boolean paused);

    static native void freeCallback(long callback);
}
