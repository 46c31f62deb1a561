// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.jni.Certainty;
import io.nebis.jni.NativeOperation;
import io.nebis.spring.IdempotentExceptionClassifier;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.OutcomeUnknownException;
import io.nebis.spring.RejectedException;
import io.nebis.spring.RepeatSubmitException;
import io.nebis.spring.json.Supertypes;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/**
 * Finds what the application has decided about an exception. The order is: Nebis's own exceptions, the classifier bean,
 * and the operation's lists, which the engine applies.
 */
final class FailureClassifier {
    private static final Log LOG = LogFactory.getLog(FailureClassifier.class);

    private final IdempotentExceptionClassifier bean;
    private final Set<String> retryable;
    private final Set<String> notRetryable;
    private final boolean declared;
    private final boolean hasPlugin;

    FailureClassifier(NativeOperation operation, boolean declared, IdempotentExceptionClassifier bean) {
        this.declared = declared;
        this.bean = bean;
        retryable = names(operation, "retryable-exceptions");
        notRetryable = names(operation, "final-exceptions", "unknown-exceptions");
        hasPlugin = !operation.setting("exception-classifier").isEmpty();
    }

    /** Returns the names by which the lists may refer to an exception: first its own, then those of its supertypes. */
    static List<String> typeNames(Throwable failure) {
        List<String> names = new ArrayList<>();
        for (Class<?> type : Supertypes.of(failure.getClass()).values()) {
            names.add(type.getName());
            if (type.isMemberClass() && type.getCanonicalName() != null) {
                names.add(type.getCanonicalName());
            }
        }
        return names;
    }

    /**
     * Returns what the application has chosen for an exception: UNLISTED if a list has it, and null if nothing does.
     * A nested exception comes from another protected method, and says nothing about this method's own effects.
     */
    Certainty chosen(Throwable failure, boolean nested) {
        Certainty certainty = nested ? Certainty.UNLISTED : ofOwnType(failure);
        if (certainty == Certainty.UNLISTED && bean != null) {
            certainty = askBean(failure);
        }
        // The engine asks a plug-in first in any case. A declared method's rules apply if that has no opinion.
        return certainty != Certainty.UNLISTED || !declared && (hasPlugin || failure instanceof Error)
                || isListed(failure, retryable) || isListed(failure, notRetryable) ? certainty : null;
    }

    /** Returns whether the key may run again if the method has committed nothing. */
    boolean allowsRelease(Throwable failure, boolean nested) {
        return chosen(failure, nested) == null || isRetryable(failure, nested);
    }

    boolean isRetryable(Throwable failure, boolean nested) {
        Certainty certainty = chosen(failure, nested);
        return certainty == Certainty.NOT_EXECUTED
                || certainty == Certainty.UNLISTED && isListed(failure, retryable) && !isListed(failure, notRetryable);
    }

    private static Certainty ofOwnType(Throwable failure) {
        if (failure instanceof NotExecutedException || failure instanceof RepeatSubmitException) {
            return Certainty.NOT_EXECUTED;
        }
        if (failure instanceof RejectedException) {
            return Certainty.REJECTED;
        }
        return failure instanceof OutcomeUnknownException ? Certainty.UNKNOWN : Certainty.UNLISTED;
    }

    private Certainty askBean(Throwable failure) {
        if (failure instanceof Error) {
            return Certainty.UNLISTED;
        }
        try {
            return Objects.requireNonNullElse(bean.classify(failure), Certainty.UNLISTED);
        } catch (RuntimeException e) {
            LOG.warn("The exception classifier failed, so the exception lists decide", e);
            return Certainty.UNLISTED;
        }
    }

    private static boolean isListed(Throwable failure, Set<String> list) {
        return !list.isEmpty() && !Collections.disjoint(list, typeNames(failure));
    }

    /** The engine spells Java's names with "::". */
    static Set<String> names(NativeOperation operation, String... keys) {
        List<String> names = new ArrayList<>();
        for (String key : keys) {
            for (String name : ProtectedMethod.list(operation, key)) {
                names.add(name.replace("::", "."));
            }
        }
        return Set.copyOf(names);
    }
}
