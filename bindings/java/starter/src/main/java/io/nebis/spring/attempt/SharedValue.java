// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.attempt;

import io.nebis.engine.Result;
import io.nebis.jni.Response;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.json.FieldJson;
import io.nebis.spring.replay.AdviceChain;
import io.nebis.spring.request.Invocation;
import io.nebis.spring.rpc.EntryPoint.ReportedFailure;
import io.nebis.spring.rpc.LateReply;
import io.nebis.spring.value.ValueCodec;
import io.nebis.spring.web.ControllerExchange;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * One attempt's value before the application's advice has seen it. That is what a record must have if several callers
 * share it, because the advice may show each of them something else.
 */
final class SharedValue {
    private static final int FIRST_NON_SUCCESS = 300;

    private final IdempotentMethod method;
    private final Invocation invocation;
    private final AdviceChain advice;
    /** Null unless it takes the place of what the advice returns. */
    private volatile Result own;
    private volatile boolean isChanged;

    SharedValue(Invocation invocation, AdviceChain advice) {
        this.invocation = invocation;
        this.advice = advice;
        method = invocation.owner();
    }

    /** Takes what the method has returned, and returns what its advice gets. */
    Object follow(Object returned) {
        if (!method.returnsFuture() || !(returned instanceof CompletionStage<?> work) || !isNeeded()) {
            keep(returned);
            return returned;
        }
        CompletableFuture<Object> kept = new CompletableFuture<>();
        work.whenComplete((value, failure) -> {
            if (failure == null) {
                keep(value);
                kept.complete(value);
            } else {
                kept.completeExceptionally(failure);
            }
        });
        return kept;
    }

    /** Encodes the value at once, because advice may mask it in place. */
    private void keep(Object value) {
        if (isNeeded() && !(value instanceof LateReply) && !(value instanceof ReportedFailure)) {
            own = method.stored().success(value);
        }
    }

    /** The method starts again. */
    void forget() {
        own = null;
    }

    /** Returns what to store in place of the advice's value, or null. */
    Result inPlaceOf(Result advised) {
        Result kept = own;
        if (kept == null || invocation.awaitsAdvice() || kept.notStored() && advised.notStored()) {
            return null;
        }
        boolean areStored = !kept.notStored() && !advised.notStored();
        if (areStored && kept.response().status() != advised.response().status()) {
            return null; // the advice has answered in place of the method
        }
        isChanged = !areStored || !areEqual(kept.response(), advised.response());
        if (!isChanged) {
            return kept;
        }
        // The advice that a replay skips may be the one that masks.
        return !areStored || advice.skipsReader() ? Result.doneNotStored()
                : Result.done(ValueCodec.asUnadvised(kept.response()));
    }

    /** Returns whether a controller's response may be the first caller's view of its value. */
    boolean mayBeTailored(ControllerExchange exchange) {
        return method.stored().isShared() && method.stored().rendersValue()
                && (own != null || exchange.hasResponseAdvice());
    }

    /** Returns whether to store such a controller's encoded value in place of the response that it has sent. */
    boolean replaces(Response sent, Result encoded) {
        return sent.status() < FIRST_NON_SUCCESS
                && (isChanged || !encoded.notStored() && FieldJson.wrote(encoded.response().body()));
    }

    private boolean isNeeded() {
        return method.stored().isShared() && !"atomic".equals(method.mode()) && advice.seesResult();
    }

    private static boolean areEqual(Response one, Response other) {
        return Arrays.equals(one.body(), other.body()) && one.headers().equals(other.headers());
    }
}
