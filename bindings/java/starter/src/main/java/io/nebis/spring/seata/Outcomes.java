// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.seata;

import java.sql.SQLException;
import org.apache.seata.core.context.RootContext;
import org.apache.seata.core.exception.TransactionException;
import org.apache.seata.core.model.GlobalStatus;
import org.apache.seata.core.model.TransactionManager;
import org.apache.seata.tm.TransactionManagerHolder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out how an attempt's global transaction ended. Seata forgets a transaction within a second and then reports
 * {@code Finished} for every outcome, so the witness decides in that case.
 */
final class Outcomes {
    private static final Logger LOG = LoggerFactory.getLogger(Outcomes.class);

    /** What is known about an attempt. */
    enum Verdict {
        COMMITTED,
        ROLLED_BACK,
        /** Somebody else's transaction has committed, but the method had not returned. */
        INCOMPLETE,
        /** The transaction has not ended, its rollback has failed, or a server is unavailable. */
        PENDING
    }

    /** What a status says about the outcome. The engine must agree; both are tested against one table. */
    enum Meaning { COMMITTED, ROLLED_BACK, FORGOTTEN, UNDECIDED }

    private final WitnessTables tables;

    Outcomes(WitnessTables tables) {
        this.tables = tables;
    }

    static Meaning meaningOf(GlobalStatus status) {
        return switch (status) {
            case Committing, CommitRetrying, AsyncCommitting, Committed -> Meaning.COMMITTED;
            case Rollbacked, TimeoutRollbacked -> Meaning.ROLLED_BACK;
            case Finished -> Meaning.FORGOTTEN;
            default -> Meaning.UNDECIDED;
        };
    }

    /**
     * Rolls the attempt's own transaction back if it is still open.
     *
     * @param justCommitted Seata's client has just accepted the commit, so a remaining undo log awaits its deletion
     */
    Verdict decide(Witness witness, boolean justCommitted) {
        try {
            TransactionManager seata = TransactionManagerHolder.get();
            GlobalStatus status = seata.getStatus(witness.xid());
            if (status == GlobalStatus.Begin && !witness.isJoined()) {
                status = seata.rollback(witness.xid());
            }
            // Once Seata has forgotten it, nothing in this service shows that another one's branch still stands.
            if (meaningOf(status) != Meaning.ROLLED_BACK && WatchedClient.hasFailedToRollBack(witness.xid())) {
                tables.hold(witness);
                return Verdict.PENDING;
            }
            return switch (meaningOf(status)) {
                case COMMITTED -> witness.isJoined() ? readWitness(witness) : Verdict.COMMITTED;
                case ROLLED_BACK -> Verdict.ROLLED_BACK;
                // A failed rollback leaves its undo log, and may leave the witness.
                case FORGOTTEN ->
                        !justCommitted && tables.hasUndoLog(witness.xid()) ? Verdict.PENDING : readWitness(witness);
                case UNDECIDED -> Verdict.PENDING;
            };
        } catch (TransactionException | SQLException | RuntimeException e) {
            LOG.warn("The outcome of the global transaction {} cannot be determined yet: {}", witness.xid(),
                    e.toString());
            return Verdict.PENDING;
        }
    }

    /** For recovery, which must not free the key of an attempt whose outcome a rollback has left unknown. */
    Verdict recover(Witness witness) {
        Verdict verdict = decide(witness, false);
        try {
            return verdict == Verdict.ROLLED_BACK && tables.contains(witness, witness.holdKey()) ? Verdict.PENDING
                    : verdict;
        } catch (SQLException e) {
            LOG.warn("The witness of the global transaction {} cannot be read: {}", witness.xid(), e.toString());
            return Verdict.PENDING;
        }
    }

    /** True if a record's attempt has returned in this thread's global transaction, and has not been undone. */
    boolean isCompleteInThisTransaction(String stored) {
        Witness witness = Witness.parse(stored);
        try {
            return witness != null && witness.isJoined() && witness.xid().equals(RootContext.getXID())
                    && tables.contains(witness, witness.completionKey());
        } catch (SQLException e) {
            LOG.warn("The witness of the global transaction {} cannot be read: {}", witness.xid(), e.toString());
            return false;
        }
    }

    private Verdict readWitness(Witness witness) throws SQLException {
        if (tables.contains(witness, witness.completionKey())) {
            return Verdict.COMMITTED;
        }
        boolean started = witness.isJoined() && tables.contains(witness, witness.text());
        return started ? Verdict.INCOMPLETE : Verdict.ROLLED_BACK;
    }
}
