// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.sql;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Splits SQL into words, quoted names, strings and symbols. It drops comments. */
final class SqlLexer {
    enum Type { WORD, QUOTED_NAME, STRING, SYMBOL }

    /** A word is in lower case, and a string has no text. */
    record Token(Type type, String text) {
        /** Returns whether this is the given keyword or symbol. */
        boolean is(String keyword) {
            return type != Type.QUOTED_NAME && text.equals(keyword);
        }

        boolean isName() {
            return type == Type.WORD || type == Type.QUOTED_NAME;
        }

        /** Returns an empty text unless this is a word. */
        String word() {
            return type == Type.WORD ? text : "";
        }
    }

    private static final Token STRING = new Token(Type.STRING, "");

    private final String sql;
    private final SqlDialect dialect;
    private final boolean backslashEscapes;
    private final boolean nestedComments;
    private final List<Token> tokens = new ArrayList<>();
    private int at;
    private boolean unreadable;

    private SqlLexer(String sql, SqlDialect dialect, boolean variant) {
        this.sql = sql;
        this.dialect = dialect;
        backslashEscapes = variant && dialect != SqlDialect.OTHER;
        nestedComments = dialect == SqlDialect.POSTGRES || variant && dialect == SqlDialect.OTHER;
    }

    /**
     * Returns each way in which the server may read the text, or none if that is not known. A session's settings decide
     * whether a backslash escapes a quote, and only some of the other servers nest comments.
     */
    static List<List<Token>> readings(String sql, SqlDialect dialect) {
        boolean ambiguous = sql.contains(dialect == SqlDialect.OTHER ? "/*" : "\\");
        return (ambiguous ? Stream.of(false, true) : Stream.of(false))
                .map(variant -> new SqlLexer(sql, dialect, variant)).filter(SqlLexer::read)
                .map(lexer -> lexer.tokens).toList();
    }

    private boolean read() {
        while (at < sql.length() && !unreadable) {
            char next = sql.charAt(at);
            if (next <= ' ') {
                at++;
            } else if (startsLineComment()) {
                skipLine();
            } else if (sql.startsWith("/*", at)) {
                skipComment();
            } else if (next == '\'') {
                quoted(backslashEscapes);
                tokens.add(STRING);
            } else if (next == '"' || next == '`' && dialect != SqlDialect.POSTGRES) {
                boolean mayBeString = next == '"' && dialect == SqlDialect.MYSQL;
                tokens.add(new Token(Type.QUOTED_NAME, quoted(mayBeString && backslashEscapes)));
            } else if (next == '$' && dialect != SqlDialect.MYSQL) {
                dollarQuoted();
            } else if (isWordPart(next)) {
                word();
            } else {
                symbol();
            }
        }
        return !unreadable;
    }

    private boolean startsLineComment() {
        if (dialect == SqlDialect.MYSQL) {
            return sql.charAt(at) == '#' || sql.startsWith("--", at) && peek(2) <= ' ';
        }
        return sql.startsWith("--", at) || dialect == SqlDialect.OTHER && sql.startsWith("//", at);
    }

    private void skipLine() {
        while (at < sql.length() && peek(0) != '\n' && (peek(0) != '\r' || dialect == SqlDialect.MYSQL)) {
            at++;
        }
    }

    private void skipComment() {
        // Whether MySQL runs the content of such a comment depends on its version.
        unreadable = dialect == SqlDialect.MYSQL && (sql.startsWith("/*!", at) || sql.startsWith("/*M!", at));
        at += 2;
        int depth = 1;
        while (depth > 0 && at < sql.length()) {
            int change = sql.startsWith("*/", at) ? -1 : nestedComments && sql.startsWith("/*", at) ? 1 : 0;
            depth += change;
            at += change == 0 ? 1 : 2;
        }
        unreadable |= depth > 0;
    }

    /** Returns the text between the quotes. */
    private String quoted(boolean escapes) {
        char quote = sql.charAt(at);
        int start = ++at;
        while (at < sql.length()) {
            if (peek(0) == quote && peek(1) != quote) {
                return sql.substring(start, at++).replace("" + quote + quote, "" + quote);
            }
            at += peek(0) == quote || escapes && peek(0) == '\\' ? 2 : 1;
        }
        unreadable = true;
        return "";
    }

    private void dollarQuoted() {
        int length = 1;
        while (peek(length) != '$' && isWordPart(peek(length))) {
            length++;
        }
        if (peek(length) != '$' || Character.isDigit(peek(1))) {
            symbol(); // a parameter, such as $1
            return;
        }
        String tag = sql.substring(at, at + length + 1);
        int end = sql.indexOf(tag, at + tag.length());
        unreadable = end < 0;
        at = end + tag.length();
        tokens.add(STRING);
    }

    private void word() {
        StringBuilder text = new StringBuilder();
        for (; isWordPart(peek(0)); at++) {
            // PostgreSQL folds only ASCII letters.
            text.append(peek(0) < 128 ? Character.toLowerCase(peek(0)) : peek(0));
        }
        Token word = new Token(Type.WORD, text.toString());
        // The escapes of U&"…" can spell any name.
        unreadable = word.is("u") && sql.startsWith("&\"", at);
        if (word.is("e") && peek(0) == '\'' && dialect == SqlDialect.POSTGRES) {
            quoted(true);
            tokens.add(STRING);
        } else {
            tokens.add(word);
        }
    }

    private void symbol() {
        tokens.add(new Token(Type.SYMBOL, String.valueOf(sql.charAt(at++))));
    }

    private char peek(int offset) {
        return at + offset < sql.length() ? sql.charAt(at + offset) : 0;
    }

    private static boolean isWordPart(char character) {
        return character >= 128 || character == '_' || character == '$' || Character.isLetterOrDigit(character);
    }
}
