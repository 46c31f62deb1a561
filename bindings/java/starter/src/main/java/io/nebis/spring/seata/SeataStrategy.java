// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.seata;

import io.nebis.engine.NativeCall;
import io.nebis.engine.NativeEngine;
import io.nebis.engine.NativeOperation;
import io.nebis.engine.Outcome;
import io.nebis.engine.Request;
import io.nebis.engine.foreign.NativeException;
import io.nebis.spring.attempt.Execution;
import io.nebis.spring.attempt.TransactionPlan;
import io.nebis.spring.attempt.TransactionStrategy;
import io.nebis.spring.declare.DeclaredMethod;
import io.nebis.spring.declare.IdempotentMethod;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.aopalliance.intercept.MethodInvocation;
import org.apache.seata.core.context.RootContext;
import org.apache.seata.spring.annotation.GlobalTransactionScanner;
import org.apache.seata.tm.api.transaction.NoRollbackRule;
import org.apache.seata.tm.api.transaction.RollbackRule;
import org.apache.seata.tm.api.transaction.TransactionInfo;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.core.annotation.MergedAnnotation;

/** Makes the record of a {@code @GlobalTransactional} method follow the outcome of its global transaction. */
final class SeataStrategy implements TransactionStrategy, SmartLifecycle, ApplicationListener<ContextClosedEvent> {
    private static final Logger LOG = LoggerFactory.getLogger(SeataStrategy.class);
    /** Stops after the engine's drain, and before the data sources are closed. */
    private static final int PHASE = 512;

    private final ApplicationContext context;
    private final WitnessTables tables = new WitnessTables();
    private final Outcomes outcomes = new Outcomes(tables);
    private final SeataRecovery recovery;
    private volatile boolean needed;
    private volatile boolean running;
    private volatile boolean closing;

    SeataStrategy(ApplicationContext context, Duration witnessDelay) {
        this.context = context;
        this.recovery = new SeataRecovery(outcomes, new WitnessCleaner(tables, witnessDelay));
        WatchedClient.install();
    }

    @Override
    public TransactionPlan plan(DeclaredMethod method) {
        if (!GlobalTransactions.isGlobal(method)
                || context.getBeanNamesForType(GlobalTransactionScanner.class, true, false).length == 0) {
            return null;
        }
        String mode = GlobalTransactions.chosenMode(method);
        if (mode.equals("execute") || mode.equals("mark")) {
            return null;
        }
        if (mode.equals("atomic")) {
            throw new IllegalStateException("mode atomic cannot be used with @GlobalTransactional, because its record "
                    + "would be replayed before the global decision; remove the mode");
        }
        if (method.returnsFuture()) {
            throw new IllegalStateException("@GlobalTransactional commits when the method returns, which is before its "
                    + "future completes; return the value itself");
        }
        needed = true;
        return new Plan(GlobalTransactions.propagation(method).equals("REQUIRES_NEW"),
                rollbackRules(GlobalTransactions.annotation(method)));
    }

    @Override
    public void beforeCall(IdempotentMethod method) {
        if (RootContext.inGlobalTransaction()) {
            GlobalTransactions.refuseEarlyRecord(method,
                    "Add @GlobalTransactional to the method; it joins the caller's transaction.");
        }
    }

    @Override
    public void start() {
        running = true;
        if (needed) {
            tables.choose(); // a missing table stops the start
            recovery.start(context.getBean(NativeEngine.class));
        }
    }

    @Override
    public void onApplicationEvent(ContextClosedEvent event) {
        closing |= event.getApplicationContext() == context;
    }

    @Override
    public void stop() {
        running = false;
        try {
            if (closing) {
                recovery.stop();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public boolean isRunning() {
        return running;
    }

    @Override
    public int getPhase() {
        return PHASE;
    }

    /** Seata commits after an exception that matches none of the rules, if there are any. */
    private static TransactionInfo rollbackRules(MergedAnnotation<?> annotation) {
        Set<RollbackRule> rules = new LinkedHashSet<>();
        List.of(annotation.getClassArray("rollbackFor")).forEach(type -> rules.add(new RollbackRule(type)));
        List.of(annotation.getStringArray("rollbackForClassName")).forEach(name -> rules.add(new RollbackRule(name)));
        List.of(annotation.getClassArray("noRollbackFor")).forEach(type -> rules.add(new NoRollbackRule(type)));
        List.of(annotation.getStringArray("noRollbackForClassName"))
                .forEach(name -> rules.add(new NoRollbackRule(name)));
        TransactionInfo info = new TransactionInfo();
        info.setRollbackRules(rules);
        return info;
    }

    private final class Plan implements TransactionPlan {
        private final boolean alwaysNew;
        private final TransactionInfo rules;

        Plan(boolean alwaysNew, TransactionInfo rules) {
            this.alwaysNew = alwaysNew;
            this.rules = rules;
        }

        @Override
        public List<String> settings() {
            return List.of("own-transaction=true");
        }

        @Override
        public void registered(NativeOperation operation) {
            if (running) { // a lazy bean
                recovery.start(context.getBean(NativeEngine.class));
            }
        }

        /** A repeat in the first attempt's own transaction cannot wait for the decision, which waits for it. */
        @Override
        public NativeCall begin(NativeOperation operation, Request request) {
            NativeCall call = operation.begin(request);
            Outcome outcome = call.answer() == null ? null : call.answer().outcome();
            boolean isOpen = outcome == Outcome.IN_PROGRESS || outcome == Outcome.UNKNOWN;
            if (!isOpen || alwaysNew || !RootContext.inGlobalTransaction() || call.answer().stepId() != 0) {
                return call;
            }
            try {
                NativeCall replay = operation.replayPrepared(request, outcomes::isCompleteInThisTransaction);
                if (replay != null) {
                    call.close();
                    return replay;
                }
            } catch (NativeException e) {
                LOG.warn("A repeat in the global transaction {} cannot read its record.", RootContext.getXID(), e);
            }
            return call;
        }

        @Override
        public Object run(Execution execution) throws Throwable {
            GlobalAttempt attempt = new GlobalAttempt(execution, tables, context);
            if (RootContext.inGlobalTransaction() && !alwaysNew) {
                JoinedTransaction joined = new JoinedTransaction(attempt);
                execution.attach(joined);
                return joined.run(tables, recovery);
            }
            OwnTransaction own = new OwnTransaction(attempt, tables, outcomes, rules::rollbackOn);
            execution.attach(own);
            return own.run();
        }

        @Override
        public Object runInside(Execution execution, MethodInvocation invocation) throws Throwable {
            return execution.attachment() instanceof OwnTransaction own ? own.runInside(invocation)
                    : ((JoinedTransaction) execution.attachment()).runInside(invocation);
        }
    }
}
