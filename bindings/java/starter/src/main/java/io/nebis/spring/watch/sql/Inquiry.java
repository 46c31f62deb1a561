// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.sql;

import io.nebis.spring.watch.sql.SqlStatement.Call;
import io.nebis.spring.watch.sql.SqlStatement.Reach;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/**
 * Asks one server whether some statements can have written. It follows their names through the catalog, and then asks
 * about the open transaction. It does no I/O: the caller runs each query, and then calls {@link #conclude}.
 */
public final class Inquiry {
    public static final int TIMEOUT_SECONDS = 5;
    public static final int MAX_COLUMNS = 4;

    private static final Log LOG = LogFactory.getLog(Inquiry.class);
    private static final AtomicLong NEXT_WARNING = new AtomicLong(System.nanoTime());
    /** PostgreSQL answers nothing in a transaction in which a statement has failed. */
    private static final String TRANSACTION_ABORTED = "25P02";
    private static final int MAX_QUERIES = 12;
    private static final int MAX_NAMES = 5000;
    private static final int MAX_SOURCES = 100;

    private final List<Doubt> doubts;
    private final SqlDialect dialect;
    private final ReadOnlyFunctions readOnly;
    /** Has each name that was looked up. */
    private final Map<String, List<Definition>> catalog = new HashMap<>();
    private final Set<String> missing = new HashSet<>();
    /** A definition that the statements run and whose source has yet to be read, or null. */
    private Definition missingSource;
    private boolean askingSource;
    private int sources;
    private boolean canAskTransaction;
    private boolean askingTransaction;
    private boolean transactionWroteNothing;
    private int queries;

    /** With {@code inTransaction}, the queries run in the open transaction that ran the statements. */
    public Inquiry(List<Doubt> doubts, ReadOnlyFunctions readOnly, boolean inTransaction) {
        this.doubts = doubts;
        this.readOnly = readOnly;
        dialect = doubts.get(0).session().dialect();
        canAskTransaction = inTransaction && dialect == SqlDialect.POSTGRES;
    }

    /** Logs at most once a minute. {@code state} is the SQLSTATE, or null. */
    public static void logFailure(Throwable failure, String state) {
        long now = System.nanoTime();
        long next = NEXT_WARNING.get();
        if (!TRANSACTION_ABORTED.equals(state) && now - next >= 0
                && NEXT_WARNING.compareAndSet(next, now + TimeUnit.MINUTES.toNanos(1))) {
            LOG.warn("Nebis could not ask the database whether some statements have written, so their text decides "
                    + "(see docs/spring/details.md): " + failure);
        }
    }

    public boolean needsSavepoint() {
        return dialect == SqlDialect.POSTGRES;
    }

    /**
     * PostgreSQL's cancel request has the session's secret, so it reaches no other. MySQL's drivers would send KILL
     * QUERY with only a number, which after a failover is another client's.
     */
    public boolean canBeCancelled() {
        return dialect == SqlDialect.POSTGRES;
    }

    /** Returns null if the server has nothing more to tell. */
    public String nextQuery() {
        missing.clear();
        missingSource = null;
        List<Reach> reaches = doubts.stream().map(doubt -> reachOf(doubt.statement())).toList();
        // Names come first: if a query fails, a view that was not looked up counts as harmless.
        askingSource = missing.isEmpty() && missingSource != null;
        if (askingSource) {
            return ++sources > MAX_SOURCES ? null : missingSource.sourceQuery();
        }
        if (dialect == SqlDialect.OTHER || ++queries > MAX_QUERIES || catalog.size() + missing.size() > MAX_NAMES) {
            return null;
        }
        if (!missing.isEmpty()) {
            return CatalogQueries.definitions(dialect, missing);
        }
        askingTransaction = canAskTransaction && reaches.contains(Reach.ROWS);
        canAskTransaction = false;
        return askingTransaction ? CatalogQueries.TRANSACTION_WROTE : null;
    }

    /** Takes the result of the last query. Each row has the texts of up to {@link #MAX_COLUMNS} columns. */
    public void accept(List<String[]> rows) {
        if (askingTransaction) {
            transactionWroteNothing = !"true".equals(rows.get(0)[0]);
            return;
        }
        if (askingSource) {
            missingSource.acceptSource(rows.isEmpty() ? null : rows.get(0)[2]);
            return;
        }
        missing.forEach(name -> catalog.put(name, new ArrayList<>(0)));
        for (String[] row : rows) {
            catalog.computeIfAbsent(key(row[1]), name -> new ArrayList<>()).add(new Definition(row, dialect));
        }
    }

    /** Settles each doubt by what is known. Call it also if a query has failed. */
    public void conclude() {
        for (Doubt doubt : doubts) {
            Reach reach = reachOf(doubt.statement());
            doubt.settle(reach == Reach.ANYTHING || reach == Reach.ROWS && !transactionWroteNothing);
        }
    }

    /**
     * A function or a trigger must be shown to be harmless. Any other name is harmless unless the catalog shows
     * otherwise, or every query would be doubtful where the catalog or a view cannot be read.
     */
    private Reach reachOf(SqlStatement statement) {
        Reach reach = Reach.NOTHING;
        Set<SqlStatement> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        Deque<SqlStatement> pending = new ArrayDeque<>(List.of(statement));
        while (!pending.isEmpty()) {
            SqlStatement next = pending.pop();
            reach = reach.or(next.reach());
            List<Definition> run = new ArrayList<>();
            for (Call call : next.calls()) {
                reach = readOnly.include(call) ? reach : reach.or(addRoutines(call, run));
            }
            for (String name : next == statement ? withImplicitName(next.names()) : next.names()) {
                for (Definition found : lookUp(name)) {
                    boolean fires = statement.events().contains(found.kind()) || next.events().contains(found.kind());
                    fires |= "hidden".equals(found.kind()) && maySkipInsertedRows(statement);
                    if (fires || "use".equals(found.kind())) {
                        run.add(found);
                    }
                    reach = fires && found.body() == null ? Reach.ANYTHING : reach;
                }
            }
            missingSource = run.stream().filter(one -> one.sourceQuery() != null).findFirst().orElse(missingSource);
            run.stream().map(Definition::body).filter(body -> body != null && seen.add(body)).forEach(pending::add);
        }
        return reach;
    }

    /** On PostgreSQL, the empty name has the functions behind operators and casts. */
    private Set<String> withImplicitName(Set<String> names) {
        Set<String> all = new HashSet<>(names);
        if (dialect == SqlDialect.POSTGRES) {
            all.add("");
        }
        return all;
    }

    /** With IGNORE or ON DUPLICATE KEY, a row can fire a trigger and yet not be counted. */
    private static boolean maySkipInsertedRows(SqlStatement statement) {
        return statement.events().contains("insert")
                && (statement.names().contains("ignore") || statement.names().contains("duplicate"));
    }

    /** Adds the routines that a call may mean, and returns the reach of those that have no readable body. */
    private Reach addRoutines(Call call, List<Definition> run) {
        List<Definition> routines = lookUp(call.name()).stream().filter(one -> "call".equals(one.kind())).toList();
        run.addAll(routines);
        if (routines.isEmpty()) {
            // PostgreSQL lists every function for every user, so the name is syntax or a built-in that cannot write.
            // MySQL hides the routines that the user may not call, and those of plug-ins.
            boolean ruledOut = catalog.containsKey(key(call.name()))
                    && (dialect == SqlDialect.POSTGRES || BuiltIns.isOfMysql(call));
            return call.builtIn() || ruledOut ? Reach.NOTHING : Reach.ANYTHING;
        }
        boolean isReadable = routines.stream().allMatch(one -> one.body() != null);
        // The catalog also has the server's own functions, and those of extensions, under their listed names.
        boolean isListed = dialect == SqlDialect.POSTGRES ? BuiltIns.contains(call.name()) : call.builtIn();
        return isReadable || isListed ? Reach.NOTHING : Reach.ANYTHING;
    }

    private List<Definition> lookUp(String name) {
        List<Definition> found = catalog.get(key(name));
        if (found == null) {
            missing.add(key(name));
        }
        return found == null ? List.of() : found;
    }

    /** PostgreSQL cuts a name at 63 bytes. */
    private String key(String name) {
        if (dialect != SqlDialect.POSTGRES) {
            return name.toLowerCase(Locale.ROOT);
        }
        CharBuffer kept = CharBuffer.wrap(name);
        StandardCharsets.UTF_8.newEncoder().encode(kept, ByteBuffer.allocate(63), true);
        return name.substring(0, kept.position());
    }
}
