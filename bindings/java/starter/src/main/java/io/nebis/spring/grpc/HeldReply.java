// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.grpc;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.nebis.spring.rpc.EntryPoint.ReportedFailure;
import io.nebis.spring.rpc.LateReply;
import io.nebis.spring.support.Transactions;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.springframework.util.Assert;

/** The observer that a protected method gets. It keeps the reply, and passes all else on to the call's own. */
final class HeldReply extends ServerCallStreamObserver<Object> {
    /** The method has ended its call without a message or an error, or has left a cancelled call. */
    static final class NoReply extends StatusRuntimeException {
        private static final long serialVersionUID = 1L;

        NoReply(String description) {
            super(Status.CANCELLED.withDescription(description));
        }
    }

    /** Empty if a test calls the method with a plain observer. */
    private final Optional<ServerCallStreamObserver<?>> call;
    private final Context context = Context.current();
    private volatile CompletableFuture<Object> result = new CompletableFuture<>();
    private volatile Object message;
    private volatile Thread methodThread;
    private volatile Thread replyThread;
    private volatile BooleanSupplier replyIsCommitted = () -> false;
    private volatile boolean isCompleted;
    /** The method has left a cancelled call, and may have passed its work to another thread. */
    private volatile boolean mayStillWork;
    private volatile Throwable failureAfterReply;

    HeldReply(StreamObserver<?> client) {
        call = client instanceof ServerCallStreamObserver<?> own ? Optional.of(own) : Optional.empty();
    }

    /** The method starts. Retry advice may call it more than once. */
    void start() {
        methodThread = Thread.currentThread();
        message = null;
        isCompleted = false;
        mayStillWork = false;
        result = new CompletableFuture<>();
    }

    /**
     * Returns what the method has replied by the time that it returns. Work that it has passed to another thread may
     * still take effect after a cancellation, so only a method that works in a transaction is known to have ended.
     */
    Object returned() {
        if (!result.isDone() && (context.isCancelled() || isCancelled())) {
            mayStillWork = !Transactions.isActive();
            end(new ReportedFailure(new NoReply("the call was cancelled, and the method has not replied")));
        }
        return current();
    }

    Object outcome(Runnable onOtherThread) {
        Object outcome = current();
        if (outcome instanceof LateReply || mayStillWork || hasRun() && replyThread != methodThread) {
            onOtherThread.run();
        }
        return outcome;
    }

    boolean hasRun() {
        return methodThread != null;
    }

    /** Returns whether the method has called {@code onCompleted}. */
    boolean isCompleted() {
        return isCompleted;
    }

    /** Returns null unless the method has ended its call with this error. */
    Throwable reportedFailure() {
        return current() instanceof ReportedFailure reported ? reported.cause() : null;
    }

    /** Returns the message that the method has sent, unless the exception may have undone its work. */
    Object replyDespite(Throwable failure) {
        if (!isCompleted || message == null || !replyIsCommitted.getAsBoolean()) {
            return null;
        }
        failureAfterReply = failure;
        return message;
    }

    /** Returns null unless {@link #replyDespite} has returned a message. */
    Throwable failureAfterReply() {
        return failureAfterReply;
    }

    @Override
    public void onNext(Object value) {
        Assert.state(message == null, "a unary gRPC method must call onNext only once");
        message = value;
    }

    @Override
    public void onError(Throwable failure) {
        end(new ReportedFailure(failure));
    }

    @Override
    public void onCompleted() {
        if (!result.isDone()) {
            replyIsCommitted = Transactions.watchCommit();
            isCompleted = true;
        }
        end(message != null ? message : new ReportedFailure(new NoReply("the method has sent no message")));
    }

    @Override
    public boolean isCancelled() {
        return call.filter(ServerCallStreamObserver::isCancelled).isPresent();
    }

    @Override
    public boolean isReady() {
        return true;
    }

    @Override
    public void setOnCancelHandler(Runnable handler) {
        call.ifPresent(own -> own.setOnCancelHandler(handler));
    }

    @Override
    public void setOnCloseHandler(Runnable handler) {
        call.ifPresent(own -> own.setOnCloseHandler(handler));
    }

    @Override
    public void setOnReadyHandler(Runnable handler) {
        call.ifPresent(own -> own.setOnReadyHandler(handler));
    }

    @Override
    public void setCompression(String name) {
        call.ifPresent(own -> own.setCompression(name));
    }

    @Override
    public void setMessageCompression(boolean enabled) {
        call.ifPresent(own -> own.setMessageCompression(enabled));
    }

    @Override
    public void disableAutoInboundFlowControl() {
        // A unary call has no further messages.
    }

    @Override
    public void disableAutoRequest() {
        // A unary call has no further messages.
    }

    @Override
    public void request(int count) {
        // A unary call has no further messages.
    }

    private Object current() {
        return result.getNow(new LateReply(result));
    }

    private void end(Object outcome) {
        if (!result.isDone()) {
            replyThread = Thread.currentThread();
            result.complete(outcome);
        }
    }
}
