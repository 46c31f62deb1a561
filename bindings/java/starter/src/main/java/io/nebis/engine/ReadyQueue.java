// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine;

import io.nebis.engine.foreign.Api;
import io.nebis.engine.foreign.Memory;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** An engine's non-blocking calls. Its one thread ends when the engine and all of these calls are closed. */
final class ReadyQueue {
    private static final int POLL_MILLIS = 200;

    private final long handle = Api.CREATE_QUEUE.check();
    private final AtomicLong ids = new AtomicLong();
    private final Map<Long, AsyncCall> calls = new ConcurrentHashMap<>();
    private volatile boolean closed;

    ReadyQueue() {
        Thread thread = new Thread(null, this::dispatch, "nebis-ready", 0, false);
        thread.setDaemon(true);
        thread.start();
    }

    AsyncCall begin(long operation, Memory.Content request) {
        long id = ids.incrementAndGet();
        AsyncCall call = new AsyncCall(() -> calls.remove(id));
        calls.put(id, call);
        try {
            call.begun(new NativeCall(Api.BEGIN_ASYNC.check(operation, request, handle, id)));
        } catch (RuntimeException | Error e) {
            calls.remove(id);
            throw e;
        }
        return call;
    }

    /** No call may begin after this. */
    void close() {
        closed = true;
    }

    private void dispatch() {
        while (!closed || !calls.isEmpty()) {
            AsyncCall call = calls.get(Api.GET_CONTEXT.call(Api.WAIT_READY.call(handle, POLL_MILLIS)));
            if (call != null) {
                call.ready();
            }
        }
        Api.FREE_QUEUE.call(handle);
    }
}
