// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.boot;

import io.nebis.jni.NativeException;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Rewrites the engine's start-up errors in terms of Spring's properties and of what a Java user has at hand. */
final class StartupErrors {
    private static final String PREFIX = NebisSettings.PREFIX;
    private static final Pattern PLACE = Pattern.compile("--set ([^\\n]+?)(?:: (?:\\1: )?|(?=\\)?$))", Pattern.MULTILINE);
    private static final Pattern DATA_SOURCE = Pattern.compile("data source '([^']+)'");

    private StartupErrors() { }

    static NebisStartupException explain(NativeException failure, NebisSettings settings) {
        String problem = PLACE.matcher(failure.getMessage()).replaceAll(place -> Matcher.quoteReplacement(
                settings.origin(place.group(1)) + (place.group().endsWith(": ") ? ": " : "")));
        return new NebisStartupException("Nebis cannot start: " + problem, remedy(failure, settings));
    }

    private static String remedy(NativeException failure, NebisSettings settings) {
        String message = failure.getMessage();
        Matcher named = DATA_SOURCE.matcher(message);
        String name = named.find() ? named.group(1) : null;
        String section = "datasources." + Objects.requireNonNullElse(name, "primary");
        if (failure.code().endsWith("-no-table")) {
            String files = "classpath:META-INF/nebis/sql/" + failure.code().replace("-no-table", "");
            return "Set " + PREFIX + section + ".create-schema=true to create the tables at start-up. Or apply " + files
                    + "/schema.sql and " + files + "/admin.sql with your migration tool; both are in the starter's jar.";
        }
        if (message.contains("--set datasources.") && !settings.origin(section + ".url").contains(".idempotent.")
                && message.contains(".url: ")) {
            return "To leave the application's URL as it is, give Nebis its own: set " + PREFIX + section
                    + ".url, with username and password.";
        }
        if (message.contains("--set ")) {
            return "Correct the properties named above.";
        }
        boolean lock = name == null && message.contains("lock service");
        if (lock || name != null) {
            return "Check the server, and the connection in " + connectionOrigin(settings, lock ? "lock" : section) + "."
                    + (lock ? " To run without a lock service, set " + PREFIX + "lock.driver=local." : "");
        }
        return "Check the properties under nebis.idempotent, spring.datasource and spring.data.redis.";
    }

    private static String connectionOrigin(NebisSettings settings, String section) {
        return Stream.of("url", "address", "host", "path").map(key -> section + "." + key)
                .filter(key -> settings.get(key) != null).findFirst().map(settings::origin).orElse(PREFIX + section);
    }
}
