// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.recovery;

import io.nebis.engine.NativeResolver;
import io.nebis.engine.Result;
import io.nebis.jni.Certainty;
import io.nebis.spring.IdempotentOutcomeResolver;
import io.nebis.spring.IdempotentOutcomeResolver.Finding;
import io.nebis.spring.declare.Collaborators;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.replay.ReplayRules;
import io.nebis.spring.request.ClaimingCalls;
import io.nebis.spring.request.Invocation;
import io.nebis.spring.support.Jobs;
import io.nebis.spring.support.LoggedFailure;
import io.nebis.spring.support.Workers;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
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
public final class BeanResolver extends NativeResolver {

    private static final Log LOG = LogFactory.getLog(BeanResolver.class);
    private static final int MAX_THREADS = 16;

    private final String operation;
    private final String beanName;
    private final IdempotentOutcomeResolver bean;
    private final ThreadPoolExecutor workers;
    /** Null until the method is registered. */
    private volatile IdempotentMethod method;
    private volatile ReplayRules replayRules;

    public BeanResolver(String operation, String beanName, Collaborators shared) {
        this.operation = operation;
        this.beanName = beanName;
        bean = shared.beans().getBean(beanName, IdempotentOutcomeResolver.class);
        workers = Workers.create("nebis-resolver", MAX_THREADS, shared.beans().getBeanClassLoader());
    }

    public static boolean isBean(BeanFactory beans, String name) {
        return name != null && beans.containsBean(name) && beans.isTypeMatch(name, IdempotentOutcomeResolver.class);
    }

    public void serve(IdempotentMethod registered, ReplayRules rules) {
        replayRules = rules;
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
        Optional<Invocation> retry = ClaimingCalls.find(question.headers());
        String scope = method.operation().setting("scope");
        Finding finding = bean.resolve(new IdempotentOutcomeResolver.Question(operation, question.key(),
                "caller".equals(scope) && !question.principal().isEmpty() ? question.principal() : null,
                "public".equals(scope) || question.tenant().isEmpty() ? null : question.tenant(),
                retry.map(call -> Arrays.stream(call.arguments()).toList()).orElse(List.of()),
                Duration.ofMillis(question.timeoutMillis()), question.providerKey()));
        Result result = Findings.encode(method, finding);
        boolean hasValue = finding.certainty() == Certainty.DONE && !result.notStored() && !method.values().isVoid();
        return Findings.withRows(finding, hasValue && retry.isPresent()
                ? Result.done(replayRules.stamp(result.response(), retry.get())) : result);
    }

    private void warn(String what, Throwable cause) {
        LOG.warn("Operation '" + operation + "': the resolver '" + beanName + "' " + what + ", so the outcome stays "
                + "unknown. A retry or an operator asks it again.",
                method == null ? null : LoggedFailure.of(cause, method.operation()));
    }
}
