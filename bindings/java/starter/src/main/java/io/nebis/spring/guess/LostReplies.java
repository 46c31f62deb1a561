// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.guess;

import io.nebis.spring.OutcomeUnknownException;
import io.nebis.spring.support.Causes;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.sql.SQLException;
import java.util.Objects;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Recognizes time-outs and lost connections by the names and messages of exceptions. */
final class LostReplies {
    private static final Pattern NO_REPLY = Pattern.compile("Timeout|TimedOut|TimeOut|Deadline|BadGateway"
            + "|NoHttpResponse|PrematureClose|ConnectionClosed|ClosedChannel|StreamReset|\\.EOFException"
            + "|\\.SocketException|OutcomeUnknownException");
    /** No request was sent, or only a transaction was cancelled. */
    private static final Pattern NOT_SENT = Pattern.compile(
            "ConnectTimeout|ConnectionRequestTimeout|PoolTimeout|PoolAcquireTimeout|TransactionTimedOut");
    /** Clients that report a lost reply with a general class, such as gRPC and the JDK's. */
    private static final Pattern NO_REPLY_TEXT = Pattern.compile("^DEADLINE_EXCEEDED|^UNAVAILABLE: (io|Network)"
            + "|Connection reset|received no bytes|unexpected end of stream|Read timed out|^timeout$");

    private LostReplies() { }

    /** Returns whether another system may have acted without its reply arriving. Database errors do not count. */
    static boolean caused(Throwable failure) {
        return Causes.of(failure).noneMatch(SQLException.class::isInstance)
                && Causes.of(failure).anyMatch(LostReplies::isLostReply);
    }

    private static boolean isLostReply(Throwable cause) {
        String name = cause.getClass().getName();
        String message = Objects.toString(cause.getMessage(), "");
        if (NOT_SENT.matcher(name).find() || "connect timed out".equalsIgnoreCase(message)) {
            return false;
        }
        return NO_REPLY.matcher(name).find() || NO_REPLY_TEXT.matcher(message).find() || isSocketFailure(cause)
                || cause instanceof TimeoutException || cause instanceof SocketTimeoutException
                || cause instanceof OutcomeUnknownException || cause instanceof InterruptedException;
    }

    /** On Windows, a broken channel throws a plain IOException whose message is in the system's language. */
    private static boolean isSocketFailure(Throwable cause) {
        return cause instanceof IOException && Stream.of(cause.getStackTrace()).limit(1)
                .anyMatch(frame -> frame.getClassName().equals("sun.nio.ch.SocketDispatcher"));
    }
}
