// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.jni.Certainty;
import io.nebis.jni.Header;
import io.nebis.jni.NativeResolver;
import io.nebis.jni.Result;
import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentOutcomeResolver;
import io.nebis.spring.IdempotentOutcomeResolver.Finding;
import io.nebis.spring.support.Jobs;
import io.nebis.spring.support.LoggedFailure;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.BeanFactory;

/**
 * Passes the engine's questions to a resolver bean. The bean never runs on a retry's own thread, where a transaction
 * could show it an old snapshot without the effect.
 */
final class BeanResolver extends NativeResolver {
    static final String SETTING = "outcome-resolver";
    /** Marks a stored response for which the first caller's credentials are not known. */
    static final Header RESOLVED = new Header("Nebis-Resolved", "true");

    private static final Log LOG = LogFactory.getLog(BeanResolver.class);
    private static final int MAX_THREADS = 16;
    /** The engine hands a retry's headers back with its question. This one leads to the retry's arguments. */
    private static final String RETRY_HEADER = "Nebis-Retry";
    private static final Map<String, Invocation> CLAIMING = new ConcurrentHashMap<>();

    private final String operation;
    private final String beanName;
    private final IdempotentOutcomeResolver bean;
    private final ThreadPoolExecutor workers;
    /** Null until the method is registered. */
    private volatile ProtectedMethod method;

    BeanResolver(String operation, String beanName, Collaborators shared) {
        this.operation = operation;
        this.beanName = beanName;
        bean = shared.beans().getBean(beanName, IdempotentOutcomeResolver.class);
        workers = Workers.create("nebis-resolver", MAX_THREADS, shared.beans().getBeanClassLoader());
    }

    static boolean isBean(BeanFactory beans, String name) {
        return name != null && beans.containsBean(name) && beans.isTypeMatch(name, IdempotentOutcomeResolver.class);
    }

    /** Returns the name of an operation's resolver bean or plug-in, or null. */
    static String nameOf(Idempotent annotation, OperationPolicy policy, Collaborators shared) {
        boolean hasNoEffect = !policy.steps().isEmpty() || policy.isLookup();
        if (hasNoEffect && annotation.outcomeResolver().isEmpty() && !policy.isOwn(SETTING)) {
            return null; // a general resolver serves the steps that have effects
        }
        if (annotation.outcomeResolver().isEmpty() || policy.inSection(SETTING) != null) {
            return policy.requested(SETTING);
        }
        if (policy.inAnnotation(SETTING) != null) {
            throw new IllegalArgumentException(SETTING + " is set twice; keep one of them");
        }
        return shared.beans().resolveEmbeddedValue(annotation.outcomeResolver());
    }

    /** Lets questions find a call's arguments, until the returned action has run. */
    static Runnable track(Invocation invocation) {
        String id = UUID.randomUUID().toString();
        invocation.built().request().setHeader(RETRY_HEADER, id);
        CLAIMING.put(id, invocation);
        return () -> CLAIMING.remove(id);
    }

    void serve(ProtectedMethod registered) {
        method = registered;
    }

    @Override
    protected Result resolve(Question question) {
        if (method == null) {
            return null;
        }
        Future<Result> result = workers.submit(() -> Jobs.declare(() -> askBean(question)));
        try {
            return result.get(question.timeoutMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            warn("failed", e.getCause());
        } catch (TimeoutException e) {
            warn("did not return within " + question.timeoutMillis() + " ms", null);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        result.cancel(true);
        return null;
    }

    /** Methods that share an operation also share its resolver. */
    @Override
    public boolean equals(Object other) {
        return other instanceof BeanResolver that && operation.equals(that.operation) && beanName.equals(that.beanName);
    }

    @Override
    public int hashCode() {
        return Objects.hash(operation, beanName);
    }

    private Result askBean(Question question) throws Exception {
        Optional<Invocation> retry = question.headers().stream().filter(header -> RETRY_HEADER.equals(header.name()))
                .findFirst().map(header -> CLAIMING.get(header.value()));
        String scope = method.operation().setting("scope");
        Finding finding = bean.resolve(new IdempotentOutcomeResolver.Question(operation, question.key(),
                "caller".equals(scope) && !question.principal().isEmpty() ? question.principal() : null,
                "public".equals(scope) || question.tenant().isEmpty() ? null : question.tenant(),
                retry.map(call -> Arrays.stream(call.arguments()).toList()).orElse(List.of()),
                Duration.ofMillis(question.timeoutMillis()), question.providerKey()));
        Result result = Findings.encode(method, finding);
        boolean hasValue = finding.certainty() == Certainty.DONE && !result.notStored() && !method.values().isVoid();
        return Findings.withRows(finding, hasValue && retry.isPresent()
                ? Result.done(method.replayRules().stamp(result.response(), retry.get())) : result);
    }

    private void warn(String what, Throwable cause) {
        LOG.warn("Operation '" + operation + "': the resolver '" + beanName + "' " + what + ", so the outcome stays "
                + "unknown. A retry or an operator asks it again.",
                method == null ? null : LoggedFailure.of(cause, method.operation()));
    }
}
