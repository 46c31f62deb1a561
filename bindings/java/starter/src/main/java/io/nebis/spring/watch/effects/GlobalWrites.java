// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.effects;

import io.nebis.spring.watch.sql.SqlStatement;
import java.sql.Connection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The global transactions of one attempt. Each that begins below the method counts as a single write, because its
 * branches in other services cannot be seen. The statements of its local branches then do not count by themselves.
 */
public final class GlobalWrites {
    /** The client of global transactions. Like Seata's own, there is one for the whole JVM. */
    public interface Client {
        /** Returns the id of this thread's global transaction, or null. */
        String transaction();

        /** Returns whether the rollback of that transaction would undo a change that this connection sends now. */
        boolean undoes(Connection connection);
    }

    private static volatile Client client;
    private static volatile boolean hasUnseenTransactions;
    /** The transactions that advice has begun around a running method. They end when no attempt is watched. */
    private static final Map<String, GlobalWrites> ADOPTED = new ConcurrentHashMap<>();

    private final Effects effects;
    private final Map<String, Begun> begun = new ConcurrentHashMap<>(0);
    /** The transaction in which the method itself runs, or null. Its end decides about the record directly. */
    private volatile String surrounding;

    private final class Begun {
        /** Null while the transaction does not count. */
        private volatile Effects.Write write;

        synchronized void count() {
            write = write != null ? write : effects.wrote(true);
        }
    }

    GlobalWrites(Effects effects) {
        this.effects = effects;
    }

    /** The client must report the begin and the end of each transaction. */
    public static void use(Client reporting) {
        client = reporting;
    }

    /** Notes that the application has a client which reports nothing. */
    public static void cannotBeSeen() {
        hasUnseenTransactions = true;
    }

    /** Returns false if a global rollback could undo a mark of this thread, or a branch could commit without one. */
    public static boolean allowMarks() {
        return !hasUnseenTransactions && transaction() == null;
    }

    /** Commits the marks of this thread's attempts. If it throws, no transaction must begin. */
    public static void beforeBegin() {
        if (Effects.current() != null) {
            Effects.current().beforeUnseenWrite();
        }
    }

    /** This thread has begun a transaction. */
    public static void began(String id) {
        if (Effects.current() != null) {
            GlobalWrites own = Effects.current().global();
            Begun one = own.new Begun();
            own.begun.put(id, one);
            one.count();
        }
    }

    /** If it throws, the transaction must not commit. */
    public static void beforeCommit(String id) {
        Begun one = Effects.current() == null ? null : Effects.current().global().begun.get(id);
        if (one != null && one.write != null) {
            one.write.announceCommit();
        }
    }

    /** {@link Writes#NONE} stands for a confirmed rollback. A transaction without a reported end stays in doubt. */
    public static void ended(String id, Writes how) {
        Optional.ofNullable(ADOPTED.remove(id)).ifPresent(own -> own.end(id, how));
        Optional.ofNullable(Effects.current()).ifPresent(effects -> effects.global().end(id, how));
    }

    /** Returns the id of this thread's global transaction, or null. */
    public static String transaction() {
        return client == null ? null : client.transaction();
    }

    /**
     * Follows a transaction that advice has begun between the claim and the method. It counts as a write once a local
     * branch has committed, and no longer after its rollback. Call {@link #release} when that advice has ended.
     */
    public void adopt(String id) {
        begun.put(id, new Begun());
        ADOPTED.put(id, this);
    }

    /** An adopted transaction without a reported end stays in doubt. */
    public void release() {
        begun.keySet().forEach(id -> ADOPTED.remove(id, this));
    }

    void branchCommitted(String id) {
        Optional.ofNullable(id).map(begun::get).ifPresent(Begun::count);
    }

    private void end(String id, Writes how) {
        Begun one = begun.remove(id);
        if (one != null && one.write != null) {
            one.write.end(how);
        }
    }

    /** Names the transaction in which the method itself runs. */
    public void runsIn(String id) {
        surrounding = id;
    }

    /** Adds a call of another service to this thread's transaction. Returns false unless the attempt has begun that. */
    public boolean addCall() {
        String id = transaction();
        Begun one = id == null ? null : begun.get(id);
        if (one != null) {
            one.count();
        }
        return one != null;
    }

    /** Returns the global transaction whose rollback would undo a statement that is about to run, or null. */
    static String undoing(SqlStatement sql, Connection connection) {
        String id = sql.kind() == SqlStatement.Kind.CHANGE && !sql.commits() ? transaction() : null;
        return id != null && client.undoes(connection) ? id : null;
    }

    /** Returns whether the end of this transaction speaks for the statements of its branches. */
    boolean covers(String id) {
        return id != null && (id.equals(surrounding) || begun.containsKey(id));
    }

    /** Returns the connection that a watched one wraps, and any other as it is. */
    public static Connection unwatched(Connection connection) {
        return WatchedConnection.targetOf(connection);
    }
}
