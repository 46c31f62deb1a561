// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.sql;

import io.nebis.spring.watch.sql.SqlStatement.Call;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/** The functions and procedures that the application declares to write nothing. The names are in lower case. */
public record ReadOnlyFunctions(Set<String> names) {
    public static final String PROPERTY = "nebis.sql.read-only-functions";

    private static final Pattern NAME = Pattern.compile("([\\p{L}\\p{N}_$]+\\.)?[\\p{L}\\p{N}_$]+");

    /** Throws if an entry is not a name. */
    public static ReadOnlyFunctions of(Environment environment) {
        List<String> names = Binder.get(environment).bind(PROPERTY, Bindable.listOf(String.class)).orElse(List.of());
        for (String name : names) {
            if (!NAME.matcher(name).matches()) {
                throw new IllegalArgumentException(PROPERTY + " has the entry '" + name + "'. Write a name such as "
                        + "balance or billing.balance, without quotes, parentheses or wildcards");
            }
        }
        return new ReadOnlyFunctions(names.stream().map(ReadOnlyFunctions::fold).collect(Collectors.toSet()));
    }

    public boolean include(Call call) {
        return names.contains(fold(call.name())) || names.contains(fold(call.schema() + "." + call.name()));
    }

    private static String fold(String name) {
        return name.toLowerCase(Locale.ROOT);
    }
}
