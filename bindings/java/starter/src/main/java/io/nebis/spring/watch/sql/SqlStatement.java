// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.sql;

import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.springframework.util.ConcurrentLruCache;

/**
 * What the text of a statement shows. {@link SqlParser} makes it.
 *
 * @param reach what it may change that its count of rows does not show, apart from what its names hide
 * @param names every name in it, because any of them may be a view or a table with triggers
 * @param events the kinds of triggers that it can fire: "insert", "update" and "delete"
 * @param atomic an error of the server undoes all of it
 * @param commits the server commits the open transaction when it runs
 */
public record SqlStatement(String text, Kind kind, Reach reach, Set<String> names, Set<Call> calls,
        Set<String> events, boolean atomic, boolean commits) {
    /** Stands for work that has no text, such as that through an unwrapped connection. */
    public static final SqlStatement UNSEEN = unreadable("", Reach.ROWS);

    private static final Set<String> VERBS = Set.of("insert", "update", "delete", "replace");
    private static final Set<String> AFTER_TARGETS = Set.of("set", "values", "value", "select", "where", "(");
    private static final int MAX_CACHED = 1024;
    private static final int MAX_CACHED_LENGTH = 4096;
    private static final ConcurrentLruCache<Source, SqlStatement> CACHE =
            new ConcurrentLruCache<>(MAX_CACHED, source -> SqlParser.statement(source.text(), source.dialect()));

    public enum Kind {
        /** It reads or sets only the state of the session. */
        SESSION,
        QUERY,
        /** INSERT, UPDATE, DELETE, MERGE or REPLACE. */
        CHANGE,
        /** DDL. */
        DEFINITION,
        OTHER
    }

    /** What a statement may change, in rising order. */
    public enum Reach {
        NOTHING,
        /** Rows, within its transaction. */
        ROWS,
        ANYTHING;

        Reach or(Reach other) {
            return compareTo(other) >= 0 ? this : other;
        }
    }

    /** {@code schema} is empty if the call names none. {@code builtIn} also covers keywords before a parenthesis. */
    public record Call(String schema, String name, boolean builtIn) { }

    private record Source(String text, SqlDialect dialect) { }

    public static SqlStatement of(String text, SqlDialect dialect) {
        if (text == null) {
            return UNSEEN;
        }
        return text.length() > MAX_CACHED_LENGTH ? SqlParser.statement(text, dialect)
                : CACHE.get(new Source(text, dialect));
    }

    static SqlStatement unreadable(String text, Reach reach) {
        return new SqlStatement(text, Kind.OTHER, reach, Set.of(), Set.of(), Set.of(), false, false);
    }

    /** Returns whether its text leaves room for a write that no count of rows shows. */
    public boolean mayWriteUncounted(ReadOnlyFunctions readOnly) {
        return reach != Reach.NOTHING || calls.stream().anyMatch(call -> !call.builtIn() && !readOnly.include(call));
    }

    /**
     * Returns whether a rollback of the open transaction undoes all that it writes. No function of these servers can
     * commit its caller's transaction, and in PostgreSQL no procedure either.
     */
    public boolean staysInTransaction(SqlDialect dialect) {
        boolean isPlain = (kind == Kind.QUERY || kind == Kind.CHANGE) && reach != Reach.ANYTHING && !commits;
        return isPlain && calls.stream().noneMatch(call -> call.name().matches("dblink.*|pg_background.*"))
                && (dialect == SqlDialect.POSTGRES || dialect == SqlDialect.MYSQL && atomic);
    }

    /** Returns the names among which are the tables that it changes, without those that a subquery reads. */
    public Set<String> targets(SqlDialect dialect) {
        return kind != Kind.CHANGE ? Set.of() : SqlLexer.readings(text, dialect).stream().flatMap(List::stream)
                .dropWhile(token -> !VERBS.contains(token.word()))
                .takeWhile(token -> AFTER_TARGETS.stream().noneMatch(token::is))
                .filter(SqlLexer.Token::isName).map(SqlLexer.Token::text).collect(Collectors.toSet());
    }

    /** Returns whether its result has a row for each row that it changes. */
    public boolean returnsChangedRows() {
        return kind == Kind.CHANGE && names.contains("returning");
    }

    /** Returns whether it is an INSERT of given values, which either adds them or fails. */
    boolean alwaysChangesRows() {
        return events.equals(Set.of("insert")) && Collections.disjoint(names, Set.of("select", "ignore", "conflict"));
    }

    /** Returns this statement for a run whose count of rows is not known. */
    SqlStatement uncounted() {
        return new SqlStatement(text, kind, reach.or(Reach.ROWS), names, calls, events, atomic, commits);
    }
}
