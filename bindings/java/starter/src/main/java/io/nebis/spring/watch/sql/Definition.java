// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.sql;

import io.nebis.spring.watch.sql.SqlStatement.Reach;
import java.util.regex.Pattern;

/**
 * A row of {@link CatalogQueries#definitions}.
 *
 * <p>MySQL lists a routine or a trigger without the escapes in its quotes: {@code 'can''t'} becomes {@code 'can't'},
 * so the statements after it look like text. A listed body with quotes may therefore do anything until its source is
 * read.
 */
final class Definition {
    private static final Pattern QUOTE = Pattern.compile("['\"`]");

    private final String kind;
    private final String listedBody;
    private SqlStatement body;
    private String sourceQuery;

    Definition(String[] row, SqlDialect dialect) {
        kind = row[0];
        listedBody = row[2];
        if (listedBody == null || listedBody.isEmpty()) {
            return;
        }
        String object = dialect == SqlDialect.MYSQL ? row[3] : null;
        if (object != null && QUOTE.matcher(listedBody).find()) {
            sourceQuery = CatalogQueries.source(object);
            body = SqlStatement.unreadable(listedBody, Reach.ANYTHING);
        } else {
            body = SqlParser.definition(listedBody, dialect);
        }
    }

    String kind() {
        return kind;
    }

    /** Returns null if the catalog does not show it. */
    SqlStatement body() {
        return body;
    }

    /** Returns null unless the source has yet to be read. */
    String sourceQuery() {
        return sourceQuery;
    }

    /** Takes the CREATE statement, or null if the user may not read it. */
    void acceptSource(String source) {
        sourceQuery = null;
        if (source == null || source.isEmpty()) {
            return;
        }
        // If the two differ, the start of the body is not known. The header is then read too, which can only add doubt.
        String text = source.endsWith(listedBody) ? listedBody : source.replaceFirst("^CREATE ", "");
        body = SqlParser.definition(text, SqlDialect.MYSQL);
    }
}
