// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.seata;

import io.nebis.spring.watch.effects.GlobalWrites;
import io.nebis.spring.watch.effects.Writes;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Set;
import org.apache.seata.core.context.RootContext;
import org.apache.seata.core.exception.TransactionException;
import org.apache.seata.core.model.BranchType;
import org.apache.seata.core.model.GlobalStatus;
import org.apache.seata.core.model.TransactionManager;
import org.apache.seata.rm.datasource.ConnectionProxy;
import org.apache.seata.tm.TransactionManagerHolder;
import org.springframework.jdbc.datasource.DataSourceUtils;

/**
 * Reports the global transactions that begin below a protected method. Seata's hooks would not do: they cannot stop a
 * begin, do not get the outcome, and miss the transactions that have no annotation.
 */
record WatchedClient(TransactionManager seata) implements TransactionManager, GlobalWrites.Client {
    private static final String PROXIES = ConnectionProxy.class.getPackageName() + ".";
    private static final int MAX_FAILED_ROLLBACKS = 1024;
    /** Seata may report such a failure only once, to the first caller. */
    private static final Set<String> FAILED_ROLLBACKS = Collections.synchronizedSet(new LinkedHashSet<>());

    static synchronized void install() {
        if (!(TransactionManagerHolder.get() instanceof WatchedClient)) {
            WatchedClient client = new WatchedClient(TransactionManagerHolder.get());
            TransactionManagerHolder.set(client);
            GlobalWrites.use(client);
        }
    }

    /** Returns whether Seata has told this process that it could not undo a branch of the transaction. */
    static boolean hasFailedToRollBack(String xid) {
        return FAILED_ROLLBACKS.contains(xid);
    }

    @Override
    public String begin(String application, String group, String name, int timeout) throws TransactionException {
        GlobalWrites.beforeBegin();
        String xid = seata.begin(application, group, name, timeout);
        GlobalWrites.began(xid);
        return xid;
    }

    @Override
    public GlobalStatus commit(String xid) throws TransactionException {
        GlobalWrites.beforeCommit(xid);
        return report(xid, seata.commit(xid));
    }

    @Override
    public GlobalStatus rollback(String xid) throws TransactionException {
        return report(xid, seata.rollback(xid));
    }

    @Override
    public GlobalStatus getStatus(String xid) throws TransactionException {
        return report(xid, seata.getStatus(xid));
    }

    @Override
    public GlobalStatus globalReport(String xid, GlobalStatus status) throws TransactionException {
        return seata.globalReport(xid, status);
    }

    /** Under {@code @GlobalLock} there is no XID, but Seata would parse a mark's statement and check its row. */
    @Override
    public String transaction() {
        return RootContext.getXID() == null && RootContext.requireGlobalLock() ? "" : RootContext.getXID();
    }

    /** Seata's proxy may be inside the watched connection, or be its caller. A TCC action undoes its own writes. */
    @Override
    public boolean undoes(Connection connection) {
        return RootContext.getBranchType() == BranchType.TCC || wrapsProxy(connection) || StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(frame -> frame.getClassName().startsWith(PROXIES)));
    }

    private static boolean wrapsProxy(Connection connection) {
        Connection target = GlobalWrites.unwatched(DataSourceUtils.getTargetConnection(connection));
        try {
            return target.getClass().getName().startsWith(PROXIES) || target.isWrapperFor(ConnectionProxy.class);
        } catch (SQLException closed) {
            return false;
        }
    }

    /** Any other status, including {@code Finished}, does not say what became of the branches. */
    private static GlobalStatus report(String xid, GlobalStatus status) {
        switch (status) {
            case Committing, CommitRetrying, AsyncCommitting, Committed -> GlobalWrites.ended(xid, Writes.COMMITTED);
            case Rollbacked, TimeoutRollbacked -> GlobalWrites.ended(xid, Writes.NONE);
            case RollbackFailed, TimeoutRollbackFailed, RollbackRetryTimeout -> noteFailedRollback(xid);
            default -> { }
        }
        return status;
    }

    private static void noteFailedRollback(String xid) {
        synchronized (FAILED_ROLLBACKS) {
            if (FAILED_ROLLBACKS.add(xid) && FAILED_ROLLBACKS.size() > MAX_FAILED_ROLLBACKS) {
                FAILED_ROLLBACKS.remove(FAILED_ROLLBACKS.iterator().next());
            }
        }
    }
}
