// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.sql;

import io.nebis.spring.watch.sql.SqlLexer.Token;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * Finds out from their words whether a statement and its procedures can end a transaction of MySQL or MariaDB.
 * Functions and triggers cannot. A source that is not readable can.
 */
public final class TransactionControl {
    private static final Set<String> COMMITTING = Set.of("commit", "autocommit", "execute", "create", "alter", "drop",
            "truncate", "rename", "grant", "revoke", "analyze", "optimize", "repair", "flush", "reset", "install",
            "uninstall");
    private static final Set<String> COMMITTING_PAIRS =
            Set.of("start transaction", "set password", "check table", "cache index", "load index");
    private static final int MAX_PROCEDURES = 32;

    private final UnaryOperator<String> sources;
    private final Set<String> procedures = new HashSet<>();
    private boolean mayCommit;
    private boolean mayRollBack;

    /** {@code sources} takes a procedure's quoted name, and returns its CREATE statement or null. */
    public TransactionControl(SqlStatement statement, UnaryOperator<String> sources) {
        this.sources = sources;
        mayCommit = statement.names().equals(Set.of("begin")) || statement.names().equals(Set.of("begin", "work"));
        // The application's own ROLLBACK is no surprise to it.
        if (!statement.text().strip().matches("(?i)rollback[^;]*;?")) {
            read(statement.text(), "");
        }
    }

    public boolean mayCommit() {
        return mayCommit;
    }

    public boolean mayRollBack() {
        return mayRollBack;
    }

    /** {@code schema} is empty, or the prefix for the names of procedures. */
    private void read(String text, String schema) {
        // The server may run the content of such a comment.
        List<List<Token>> readings = SqlLexer.readings(text.replaceAll("/\\*M?!\\d*", " "), SqlDialect.MYSQL);
        mayCommit |= readings.isEmpty();
        for (List<Token> tokens : readings) {
            for (int i = 0; i < tokens.size() && !mayCommit; i++) {
                String word = tokens.get(i).word();
                String next = textAt(tokens, i + 1);
                mayCommit = COMMITTING.contains(word) && !"temporary".equals(next) && !"(".equals(next)
                        || COMMITTING_PAIRS.contains(word + " " + next);
                // A handler can hide a deadlock.
                mayRollBack |= "rollback".equals(word) || "handler".equals(word);
                if ("call".equals(word)) {
                    boolean hasSchema = ".".equals(textAt(tokens, i + 2));
                    follow(hasSchema ? quote(next) + "." : schema, hasSchema ? textAt(tokens, i + 3) : next);
                }
            }
        }
    }

    private void follow(String schema, String name) {
        if (!procedures.add(schema + quote(name))) {
            return;
        }
        String source = procedures.size() > MAX_PROCEDURES ? null : sources.apply(schema + quote(name));
        if (source == null || source.isEmpty()) {
            mayCommit = true;
        } else {
            read(source.replaceFirst("^CREATE ", ""), schema);
        }
    }

    private static String textAt(List<Token> tokens, int index) {
        return index < tokens.size() ? tokens.get(index).text() : "";
    }

    private static String quote(String name) {
        return "`" + name.replace("`", "``") + "`";
    }
}
