// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.sql;

import io.nebis.spring.watch.sql.SqlLexer.Token;
import io.nebis.spring.watch.sql.SqlLexer.Type;
import io.nebis.spring.watch.sql.SqlStatement.Call;
import io.nebis.spring.watch.sql.SqlStatement.Kind;
import io.nebis.spring.watch.sql.SqlStatement.Reach;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Finds the verbs, names and calls of a statement. It knows no grammar, so what it does not recognize may write. */
final class SqlParser {
    private static final Token NONE = new Token(Type.SYMBOL, "");
    private static final Set<String> CHANGES = Set.of("insert", "update", "delete", "merge", "replace");
    private static final Set<String> DEFINITIONS = Set.of("create", "alter", "drop", "truncate", "rename");
    /** The further commands with which the body of a routine can change something. */
    private static final Set<String> COMMANDS = Set.of("grant", "revoke", "copy", "refresh", "commit", "outfile");
    /** MariaDB's SET STATEMENT runs another statement, and the others commit or outlast the session. */
    private static final Set<String> WRITING_SETTINGS =
            Set.of("statement", "autocommit", "global", "persist", "persist_only", "password");
    /** After these, a name with a parenthesis is a table, an alias or a type. */
    private static final Set<String> BEFORE_COLUMN_LIST = Set.of("into", "as", "with", "recursive", "insert", "ignore");

    private final String text;
    private final SqlDialect dialect;
    /** The text is the definition of a routine, a view or a trigger. */
    private final boolean stored;
    private final Set<String> names = new HashSet<>();
    private final Set<Call> calls = new HashSet<>();
    private final Set<String> events = new HashSet<>();
    private List<Token> tokens;
    private Kind kind;
    private Reach reach = Reach.NOTHING;
    private boolean atomic = true;
    private boolean commits;

    private SqlParser(String text, SqlDialect dialect, boolean stored) {
        this.text = text;
        this.dialect = dialect;
        this.stored = stored;
    }

    static SqlStatement statement(String text, SqlDialect dialect) {
        return new SqlParser(text, dialect, false).parse();
    }

    /** Takes what the catalog has for a routine, a view or a trigger. The result's kind means nothing. */
    static SqlStatement definition(String text, SqlDialect dialect) {
        return new SqlParser(text, dialect, true).parse();
    }

    private SqlStatement parse() {
        List<List<Token>> readings = SqlLexer.readings(text, dialect);
        if (readings.isEmpty()) {
            return SqlStatement.unreadable(text, Reach.ANYTHING);
        }
        for (List<Token> reading : readings) {
            int start = 0;
            for (int end = 0; end <= reading.size(); end++) {
                if (end == reading.size() || reading.get(end).is(";")) {
                    tokens = reading.subList(start, end);
                    readPart(start == 0);
                    start = end + 1;
                }
            }
        }
        return new SqlStatement(text, kind == null ? Kind.OTHER : kind, reach, names, calls, events, atomic, commits);
    }

    /** Reads the tokens between two semicolons. Only the first statement's count is seen. */
    private void readPart(boolean first) {
        if (tokens.isEmpty()) {
            return;
        }
        int verb = mainVerb();
        Kind own = stored ? Kind.QUERY : kindOf(verb);
        boolean counted = first && own == Kind.CHANGE;
        if (first && kind == null) {
            kind = own;
        } else if (own != kind && (first || kind == Kind.SESSION)) {
            kind = Kind.OTHER;
        }
        if (own == Kind.OTHER || own == Kind.DEFINITION || own == Kind.CHANGE && !counted) {
            reach = reach.or(own == Kind.CHANGE ? Reach.ROWS : Reach.ANYTHING);
        }
        // A procedure can commit a part of its work.
        atomic &= first && own != Kind.OTHER && own != Kind.DEFINITION && !token(verb).is("call");
        commits |= !stored && commitsTransaction(verb);
        int depth = 0;
        for (int i = 0; i < tokens.size() && own != Kind.SESSION; i++) {
            depth += nesting(i);
            readToken(i, counted && depth == 0);
        }
    }

    /** Returns the index of the first word or, after WITH, of the verb that follows the named queries. */
    private int mainVerb() {
        int first = 0;
        while (token(first).type() == Type.SYMBOL && first < tokens.size()) {
            first++;
        }
        int depth = 0;
        for (int i = first; token(first).is("with") && i < tokens.size(); i++) {
            depth += nesting(i);
            if (depth == 0 && token(i - 1).is(")") && (token(i).is("select") || isChange(i))) {
                return i;
            }
        }
        return first;
    }

    private Kind kindOf(int verb) {
        String word = token(verb).word();
        if (CHANGES.contains(word)) {
            return Kind.CHANGE;
        }
        if (DEFINITIONS.contains(word)) {
            return isTemporary(verb) ? Kind.OTHER : Kind.DEFINITION;
        }
        return switch (word) {
            case "select", "with", "values", "table", "call", "explain", "lock" -> Kind.QUERY;
            case "show", "describe", "desc", "use" -> hasParenthesis() ? Kind.QUERY : Kind.SESSION;
            case "set" -> setsMoreThanSession() ? Kind.OTHER : hasParenthesis() ? Kind.QUERY : Kind.SESSION;
            default -> Kind.OTHER;
        };
    }

    private boolean commitsTransaction(int verb) {
        String word = token(verb).word();
        return "commit".equals(word) || dialect == SqlDialect.MYSQL
                && (DEFINITIONS.contains(word) && !isTemporary(verb) || "lock".equals(word) || "start".equals(word));
    }

    private void readToken(int index, boolean counted) {
        Token token = token(index);
        if (token.is("]") && token(index + 1).is("(")) {
            calls.add(new Call("", token(index - 1).text(), false)); // SQL Server's [name](…)
        }
        if (!token.isName()) {
            return;
        }
        if (isQuoted(index) || !token.text().chars().allMatch(Character::isDigit)) {
            names.add(token.text());
        }
        readCall(index);
        if (isChange(index)) {
            events.addAll(switch (token.text()) {
                case "merge", "replace" -> Set.of("insert", "update", "delete");
                default -> Set.of(token.text());
            });
            reach = counted ? reach : reach.or(Reach.ROWS);
        } else if (!token(index - 1).is(".") && !counted) {
            reach = reach.or(reachOfCommand(index));
        }
    }

    private Reach reachOfCommand(int index) {
        String word = token(index).word();
        if (!stored) {
            // SELECT INTO makes a table or a file. SQL Server needs no semicolon before another statement.
            boolean writes = "into".equals(word) && !token(index + 1).is("@")
                    || dialect == SqlDialect.OTHER && ("exec".equals(word) || "execute".equals(word));
            return writes ? Reach.ANYTHING : Reach.NOTHING;
        }
        if (COMMANDS.contains(word) || DEFINITIONS.contains(word) && !token(index + 1).is("(")) {
            return Reach.ANYTHING;
        }
        boolean runsText = "execute".equals(word) || "do".equals(word) && dialect == SqlDialect.POSTGRES
                || "statement".equals(word) && token(index - 1).is("set");
        return runsText ? Reach.ROWS : Reach.NOTHING;
    }

    /** FOR UPDATE locks rows, and INSERT() and REPLACE() are string functions. */
    private boolean isChange(int index) {
        Token before = token(index - 1);
        if (!CHANGES.contains(token(index).word()) || before.is(".") || before.is("as")) {
            return false;
        }
        return switch (token(index).text()) {
            case "update" -> !before.is("for") && !(before.is("key") && token(index - 2).is("no"));
            case "insert", "replace" -> !token(index + 1).is("(");
            default -> true;
        };
    }

    private void readCall(int index) {
        int start = index;
        while (token(start - 1).is(".") && token(start - 2).isName()) {
            start -= 2;
        }
        Token before = token(start - 1);
        // H2 has CALL NEXT VALUE FOR.
        boolean isProcedure = before.is("call") && !token(index + 1).is(".") && !token(index + 1).is("value");
        if (!isProcedure && (!token(index + 1).is("(") || isColumnList(before, index))) {
            return;
        }
        String schema = start == index ? "" : token(index - 2).text();
        String name = token(index).text();
        boolean isSystemName = schema.isEmpty() ? !isQuoted(index) : "pg_catalog".equals(schema);
        calls.add(new Call(schema, name, isSystemName && !isProcedure && BuiltIns.contains(name)));
    }

    /** Recognizes {@code INTO t (a)}, {@code AS t (a)}, {@code t (a) AS (…)} and {@code (…) t (a)}. */
    private boolean isColumnList(Token before, int index) {
        if (BEFORE_COLUMN_LIST.contains(before.word())) {
            return true;
        }
        int end = index + 2;
        while (token(end).isName() && token(end + 1).is(",")) {
            end += 2;
        }
        if (!token(end).isName() || !token(end + 1).is(")")) {
            return false;
        }
        if (before.is(",")) {
            // On PostgreSQL, a function in FROM can be followed by AS and the types of its columns.
            return token(end + 2).is("as") && token(end + 3).is("(") && dialect != SqlDialect.POSTGRES;
        }
        // A call follows a parenthesis in DISTINCT ON (a) f(b) and TOP (1) f(b). PostgreSQL's catalog knows better.
        return before.is(")") && dialect != SqlDialect.POSTGRES && !names.contains("distinct")
                && !names.contains("top");
    }

    private boolean isTemporary(int verb) {
        return tokens.stream().skip(verb).limit(4).anyMatch(token -> token.is("temporary") || token.is("temp"));
    }

    private boolean setsMoreThanSession() {
        for (int i = 0; i < tokens.size(); i++) {
            boolean isValue = token(i - 1).is("=") || token(i - 1).is("to");
            if (!isValue && WRITING_SETTINGS.contains(token(i).word())) {
                return true;
            }
        }
        return false;
    }

    private boolean hasParenthesis() {
        return tokens.stream().anyMatch(token -> token.is("("));
    }

    private boolean isQuoted(int index) {
        return token(index).type() == Type.QUOTED_NAME;
    }

    private int nesting(int index) {
        return token(index).is("(") ? 1 : token(index).is(")") ? -1 : 0;
    }

    private Token token(int index) {
        return index >= 0 && index < tokens.size() ? tokens.get(index) : NONE;
    }
}
