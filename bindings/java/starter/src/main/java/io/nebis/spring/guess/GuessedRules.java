// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.guess;

import io.nebis.jni.Certainty;
import io.nebis.jni.NativeOperation;
import io.nebis.jni.NativeRules;
import io.nebis.jni.Response;
import io.nebis.spring.json.Supertypes;
import io.nebis.spring.listener.ListenerResults;
import io.nebis.spring.rules.Guesses;
import io.nebis.spring.rules.Verdict;
import io.nebis.spring.web.HttpValues;
import java.util.List;
import java.util.Set;

/** The rules of release 0.3.0 for a method that does not declare its effects. They go by names and statuses. */
public final class GuessedRules implements Guesses {
    private static final Set<String> BUSINESS_FAILURES =
            Set.of("BizException", "BusinessException", "ServiceException", "AccessDeniedException");

    private final boolean watchesEffects;
    private final boolean classifiesByType;

    /** {@code watchesEffects} is false if the method's settings say that it has effects which Nebis cannot see. */
    public GuessedRules(NativeOperation operation, boolean watchesEffects) {
        this.watchesEffects = watchesEffects;
        // Where an unlisted exception releases the key, as after a rollback, a corrected request can use it again.
        classifiesByType = "unknown".equals(operation.setting("unlisted"))
                && !List.of("atomic", "hooked").contains(operation.setting("mode"));
    }

    @Override
    public Verdict ofValue(Object value, Response stored, boolean isFallback) {
        Certainty certainty = stored.status() == 200 ? Certainty.DONE
                : NativeRules.httpCertainty(stored.status(), stored.headers());
        boolean failed = isFallback || stored.status() >= 400 || watchesEffects
                && (Envelopes.isFailure(HttpValues.bodyOf(value)) || ListenerResults.asksForRedelivery(value));
        return failed && certainty != Certainty.UNKNOWN ? Verdict.ifWritten(certainty, Certainty.DONE, Certainty.DONE)
                : Verdict.always(certainty);
    }

    @Override
    public Verdict ofFailure(Throwable failure, boolean nested) {
        Certainty byType = nested || !classifiesByType ? Certainty.UNLISTED : byType(failure);
        if (!watchesEffects) {
            return Verdict.always(byType);
        }
        if (LostReplies.caused(failure)) {
            return Verdict.always(Certainty.UNKNOWN);
        }
        Certainty afterCommit = !nested && isRefusal(failure) ? Certainty.REJECTED : Certainty.UNKNOWN;
        return Verdict.ifWritten(byType, afterCommit, afterCommit);
    }

    @Override
    public Verdict ofCommittedFailure(Throwable failure) {
        return watchesEffects && !LostReplies.caused(failure)
                ? Verdict.ifWritten(Certainty.DONE, Certainty.DONE, Certainty.DONE) : Verdict.always(Certainty.DONE);
    }

    @Override
    public boolean decidesWhenHidden(Throwable failure) {
        return watchesEffects && LostReplies.caused(failure);
    }

    @Override
    public boolean isRefusal(Throwable failure) {
        return failure instanceof IllegalArgumentException || isClientError(HttpValues.statusOf(failure))
                || hasName(failure, BUSINESS_FAILURES);
    }

    private static Certainty byType(Throwable failure) {
        int status = HttpValues.statusOf(failure);
        if (isClientError(status)) {
            return NativeRules.httpCertainty(status, List.of()) == Certainty.DONE ? Certainty.REJECTED
                    : Certainty.NOT_EXECUTED;
        }
        return failure instanceof IllegalArgumentException || hasName(failure, Set.of("BizException"))
                ? Certainty.REJECTED : Certainty.UNLISTED;
    }

    private static boolean isClientError(int status) {
        return status >= 400 && status < 500;
    }

    private static boolean hasName(Throwable failure, Set<String> simpleNames) {
        return Supertypes.of(failure.getClass()).values().stream().map(Class::getSimpleName)
                .anyMatch(simpleNames::contains);
    }
}
