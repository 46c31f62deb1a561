// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.jdbc;

import io.nebis.spring.declare.DeclaredMethod;
import io.nebis.spring.watch.effects.Completion;
import java.util.concurrent.atomic.AtomicBoolean;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.support.NameMatchMethodPointcutAdvisor;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.core.Ordered;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The {@code @Transactional} method that one protected method's {@code commitsIn} names, and the advice on it. */
final class CompletingMethod implements Completion.Declaration, MethodInterceptor {
    private static final Logger LOG = LoggerFactory.getLogger(CompletingMethod.class);

    private final String operation;
    private final String name;
    private final AtomicBoolean warned = new AtomicBoolean();

    private CompletingMethod(String operation, String name) {
        this.operation = operation;
        this.name = name;
    }

    /** Finds the named method, and advises its beans. Throws an IllegalArgumentException if that cannot be done. */
    static CompletingMethod install(DeclaredMethod method, ListableBeanFactory beans) {
        String name = method.annotation().commitsIn();
        CompletingMethod advice = new CompletingMethod(method.name(),
                (beans instanceof ConfigurableBeanFactory factory ? factory.resolveEmbeddedValue(name) : name).strip());
        NamedMethod target = NamedMethod.parse(advice.name);
        NameMatchMethodPointcutAdvisor advisor = new NameMatchMethodPointcutAdvisor(advice);
        advisor.setMappedName(target.method());
        target.transactionalProxies(beans).forEach(proxy -> proxy.addAdvisor(advisor));
        return advice;
    }

    /** It is the innermost advice, so it runs inside the transaction. */
    @Override
    public Object invoke(MethodInvocation call) throws Throwable {
        Completion completion = Completion.enter(this);
        Object value = call.proceed();
        if (completion == null) {
            return value;
        }
        TransactionStatus status = DeferredWrites.currentStatus();
        if (status != null && status.isNewTransaction() && DynamicTransactions.current() == null) {
            TransactionSynchronizationManager.registerSynchronization(new Announcement(completion));
        } else {
            warnOnce("it has not begun a transaction of its own. Name the method that begins the transaction");
        }
        return value;
    }

    @Override
    public void overrun() {
        LOG.error("Operation '{}' writes after the commit of {}, which its commitsIn names as the last. A crash before "
                + "that write would lose it. Move it into that transaction, or wrap it in withoutEffect() if it may be "
                + "lost. List a function that only reads in nebis.sql.read-only-functions.", operation, name);
    }

    @Override
    public void unmarked() {
        warnOnce("its transaction cannot mark the record. That needs the records in the same database, no global "
                + "transaction and, except on MySQL, the isolation level READ COMMITTED");
    }

    private void warnOnce(String reason) {
        if (!warned.getAndSet(true)) {
            LOG.warn("Operation '{}' needs an operator after a crash that follows the commit of {}, because {} "
                    + "(see docs/spring/details.md).", operation, name, reason);
        }
    }

    /** Tells the attempt when Spring commits the transaction. Other transactions may commit just before and after. */
    private static final class Announcement implements TransactionSynchronization {
        private final Completion completion;
        private boolean commits;
        private boolean isCompleting;

        Announcement(Completion completion) {
            this.completion = completion;
        }

        @Override
        public int getOrder() {
            return Ordered.HIGHEST_PRECEDENCE;
        }

        @Override
        public void beforeCommit(boolean readOnly) {
            commits = true;
        }

        @Override
        public void beforeCompletion() {
            isCompleting = commits;
            resume();
        }

        /** JPA flushes during the commit, and an entity's listener may then run a transaction of its own. */
        @Override
        public void suspend() {
            completion.expectCommit(false);
        }

        @Override
        public void resume() {
            completion.expectCommit(isCompleting);
        }

        @Override
        public void afterCommit() {
            isCompleting = false;
            resume();
        }

        @Override
        public void afterCompletion(int status) {
            afterCommit();
        }
    }
}
