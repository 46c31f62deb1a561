// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare;

import io.nebis.engine.NativeOperation;
import io.nebis.engine.Result;
import io.nebis.jni.Certainty;
import io.nebis.spring.IdempotentExceptionClassifier;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.OutcomeUnknownException;
import io.nebis.spring.RejectedException;
import io.nebis.spring.RepeatSubmitException;
import io.nebis.spring.rules.Facts.Declaration;
import io.nebis.spring.support.Causes;
import io.nebis.spring.support.Supertypes;
import io.nebis.spring.watch.sql.SqlErrors;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/**
 * Finds what the application has decided about an exception. The order is: Nebis's own exceptions, the classifier bean,
 * and the operation's lists, which the engine applies.
 */
public final class FailureClassifier {
    private static final Log LOG = LogFactory.getLog(FailureClassifier.class);
    private static final String LIST = "retryable-exceptions";
    private static final String CLASSIFIER = "exception-classifier";
    /** Failures that say nothing about the request, however often they repeat. */
    private static final Set<String> TEMPORARY = Set.of("java.lang.Error", "java.lang.InterruptedException",
            "java.io.IOException", "java.util.concurrent.TimeoutException",
            "java.util.concurrent.RejectedExecutionException", "java.sql.SQLException", "io.r2dbc.spi.R2dbcException",
            "org.springframework.dao.TransientDataAccessException",
            "org.springframework.dao.DataAccessResourceFailureException",
            "org.springframework.transaction.TransactionException",
            "org.springframework.web.client.HttpServerErrorException", "io.nebis.spring.IdempotentException",
            "io.lettuce.core.RedisException", "redis.clients.jedis.exceptions.JedisException",
            "org.redisson.client.RedisException", "org.apache.kafka.common.errors.RetriableException",
            "org.springframework.amqp.AmqpTimeoutException");
    /** Spring's other transient exceptions also stand for Redis and further stores. */
    private static final Set<String> TRANSIENT_IN_DATABASE = Set.of("io.r2dbc.spi.R2dbcTransientException",
            "io.r2dbc.spi.R2dbcNonTransientResourceException", "org.springframework.dao.ConcurrencyFailureException",
            "org.springframework.transaction.CannotCreateTransactionException",
            "org.springframework.transaction.TransactionTimedOutException",
            "org.springframework.jdbc.CannotGetJdbcConnectionException",
            "jakarta.persistence.OptimisticLockException");

    /** {@code isListed} says that the declaration comes from a list. */
    public record Choice(Declaration declaration, boolean isListed) {
        public static final Choice NONE = new Choice(Declaration.NONE, false);
    }

    private final IdempotentExceptionClassifier bean;
    private final Set<String> retryable;
    private final Set<String> refusals;
    private final Set<String> unknown;
    private final String plugin;
    private final Declaration retryByList;
    private final Declaration retryByClassifier;

    FailureClassifier(NativeOperation operation, OperationPolicy policy, IdempotentExceptionClassifier bean) {
        this.bean = bean;
        retryable = names(operation, LIST);
        refusals = names(operation, "final-exceptions");
        unknown = names(operation, "unknown-exceptions");
        plugin = operation.setting(CLASSIFIER);
        boolean acceptsRepeats = "retry".equals(operation.setting("on-unknown"))
                || "article".equalsIgnoreCase(policy.requested("profile"));
        boolean hasNoOwnEffect = !policy.steps().isEmpty() || policy.isLookup();
        boolean mayAlwaysRetry = acceptsRepeats || hasNoOwnEffect;
        retryByList = mayAlwaysRetry || policy.isOwn(LIST) ? Declaration.RETRY : Declaration.GENERAL_RETRY;
        retryByClassifier = mayAlwaysRetry || policy.isOwn(CLASSIFIER) ? Declaration.RETRY : Declaration.GENERAL_RETRY;
    }

    public static boolean isTemporary(Throwable failure) {
        return Causes.of(failure).anyMatch(cause -> Supertypes.include(cause.getClass(), TEMPORARY));
    }

    public static boolean isTransientInDatabase(Throwable failure) {
        return Causes.of(failure).anyMatch(cause -> cause instanceof SQLException error && SqlErrors.isTransient(error)
                || Supertypes.include(cause.getClass(), TRANSIENT_IN_DATABASE));
    }

    /** Returns the names by which the lists may refer to an exception: first its own, then those of its supertypes. */
    public static List<String> typeNames(Throwable failure) {
        List<String> names = new ArrayList<>();
        for (Class<?> type : Supertypes.of(failure.getClass()).values()) {
            names.add(type.getName());
            if (type.isMemberClass() && type.getCanonicalName() != null) {
                names.add(type.getCanonicalName());
            }
        }
        return names;
    }

    /** A nested exception comes from another protected method, and says nothing about this method's own effects. */
    public Choice choose(Throwable failure, boolean nested) {
        Declaration byType = nested ? Declaration.NONE : declarationOf(ofOwnType(failure), Declaration.RETRY);
        Declaration byCode = byType != Declaration.NONE || bean == null ? byType
                : declarationOf(askBean(failure), retryByClassifier);
        if (byCode.decides()) {
            return new Choice(byCode, false);
        }
        Declaration byList = isListed(failure, unknown) ? Declaration.UNKNOWN
                : isListed(failure, refusals) ? Declaration.REFUSAL
                : isListed(failure, retryable) ? retryByList : Declaration.NONE;
        // The engine asks a plug-in first in any case. The rules apply if that has no opinion.
        return new Choice(byList, true);
    }

    public boolean isFinal(Throwable failure) {
        return isListed(failure, refusals);
    }

    /** Returns the flags of a {@link Result} with which the engine ignores what these rules ignore. */
    public int engineFlags() {
        return (retryByList.decides() ? 0 : Result.IGNORE_RETRYABLE_LIST)
                | (retryByClassifier.decides() ? 0 : Result.IGNORE_CLASSIFIER_RETRY);
    }

    /** Returns the general settings that would free a key after an effect, each as an operation would have it. */
    public List<String> generalRetrySettings() {
        List<String> settings = new ArrayList<>();
        if (retryByList == Declaration.GENERAL_RETRY && !retryable.isEmpty()) {
            settings.add(LIST + "=" + String.join(",", new TreeSet<>(retryable)));
        }
        if (retryByClassifier == Declaration.GENERAL_RETRY && (bean != null || !plugin.isEmpty())) {
            settings.add(CLASSIFIER + "=" + (bean == null ? plugin : "<the bean's name>"));
        }
        return settings;
    }

    private static Declaration declarationOf(Certainty certainty, Declaration retry) {
        return switch (certainty) {
            case DONE -> Declaration.DONE;
            case NOT_EXECUTED -> retry;
            case REJECTED -> Declaration.REFUSAL;
            case UNKNOWN -> Declaration.UNKNOWN;
            case UNLISTED -> Declaration.NONE;
        };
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
    private static Set<String> names(NativeOperation operation, String... keys) {
        List<String> names = new ArrayList<>();
        for (String key : keys) {
            for (String name : operation.list(key)) {
                names.add(name.replace("::", "."));
            }
        }
        return Set.copyOf(names);
    }
}
