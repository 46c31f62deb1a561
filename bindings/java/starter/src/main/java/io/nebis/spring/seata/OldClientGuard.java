// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.seata;

import io.nebis.spring.attempt.TransactionPlan;
import io.nebis.spring.attempt.TransactionStrategy;
import io.nebis.spring.declare.DeclaredMethod;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.watch.effects.GlobalWrites;
import java.lang.reflect.Method;
import java.util.List;
import org.springframework.context.ApplicationContext;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Nebis cannot follow the transactions of Seata's clients up to 2.0, so it refuses to run inside them. */
final class OldClientGuard implements TransactionStrategy {
    static final String ROOT_CONTEXT = "io.seata.core.context.RootContext";
    private static final String REMEDY = "Use Seata's client from the group org.apache.seata instead of io.seata.";

    private final Method currentXid;

    OldClientGuard(ApplicationContext context) {
        this.currentXid = ClassUtils.getMethod(ClassUtils.resolveClassName(ROOT_CONTEXT, context.getClassLoader()),
                "getXID");
        GlobalWrites.cannotBeSeen();
    }

    @Override
    public TransactionPlan plan(DeclaredMethod method) {
        String mode = GlobalTransactions.chosenMode(method);
        if (GlobalTransactions.isGlobal(method) && !List.of("execute", "mark").contains(mode)) {
            throw new IllegalStateException("this client of Seata is too old for @Idempotent. " + REMEDY);
        }
        return null;
    }

    @Override
    public void beforeCall(IdempotentMethod method) {
        if (ReflectionUtils.invokeMethod(currentXid, null) != null) {
            GlobalTransactions.refuseEarlyRecord(method, REMEDY);
        }
    }
}
