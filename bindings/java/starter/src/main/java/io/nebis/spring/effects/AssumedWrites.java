// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.effects;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The doubtful statements that release 0.4.0 counted as writes. Under its defaults, an exception after one of them
 * stays final, and one after any other is retried. These patterns decide nothing else, and must not change.
 */
final class AssumedWrites {
    private static final int FLAGS = Pattern.CASE_INSENSITIVE | Pattern.DOTALL;
    private static final Pattern VERB = Pattern.compile("(?:[\\s(]++|/\\*.*?\\*/|--[^\\n]*+)*+(\\w+)", FLAGS);
    private static final Pattern SECOND_STATEMENT = Pattern.compile(";\\s*+\\S");
    private static final Pattern WRITING_CLAUSE =
            Pattern.compile("\\b(into|delete|(?<!for\\s|key\\s)update)\\s|\\bfrom\\s++[\\w.]++\\s*+\\(", FLAGS);
    private static final Pattern WRITING_SETTING =
            Pattern.compile("\\b(statement|autocommit|global|persist|password)\\b|\\(", FLAGS);
    private static final Pattern FROM = Pattern.compile("\\bfrom\\b(?!\\s+dual\\b)", FLAGS);
    private static final Pattern OWN_FUNCTION = Pattern.compile(
            "\\b(?!(nextval|currval|last_insert_id|now|uuid|version|get_lock|release_lock|pg_\\w+)\\b)\\w++\\(", FLAGS);

    private AssumedWrites() { }

    /** {@code countedAlone} says that the statement ran outside a batch, and returned the count 0. */
    static boolean include(String sql, boolean countedAlone) {
        Matcher verb = VERB.matcher(sql);
        if (!verb.lookingAt() || SECOND_STATEMENT.matcher(sql).find()) {
            return true;
        }
        return switch (verb.group(1).toLowerCase(Locale.ROOT)) {
            case "insert", "update", "delete", "merge", "replace" -> !countedAlone;
            case "select", "with" ->
                    WRITING_CLAUSE.matcher(sql).find() || !FROM.matcher(sql).find() && OWN_FUNCTION.matcher(sql).find();
            case "show", "describe", "use" -> false;
            case "set" -> WRITING_SETTING.matcher(sql).find();
            default -> true;
        };
    }
}
