// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection;

import io.nebis.engine.foreign.NativeException;
import io.nebis.spring.support.NebisStartupException;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.springframework.core.SpringProperties;

/** Rewrites the engine's start-up errors in terms of Spring's properties and of what a Java user has at hand. */
public final class StartupErrors {
    private static final String PREFIX = EngineSettings.PREFIX;
    /** The engine names the place of a setting as "--set KEY", and often repeats the key after it. */
    private static final Pattern PLACE =
            Pattern.compile("--set ([^\\n]+?)(?:: (?:\\1: )?|(?=\\)?$))", Pattern.MULTILINE);
    private static final Pattern URL_KEY = Pattern.compile("--set (datasources\\.\\S+)\\.url: ");
    private static final Pattern DATA_SOURCE = Pattern.compile("(datasources\\..+)\\.[^.]+");

    private StartupErrors() { }

    public static NebisStartupException explain(NativeException failure, EngineSettings settings) {
        return new NebisStartupException("Nebis cannot start: " + problem(failure, settings),
                remedy(failure, settings) + remedyForTrainingRun());
    }

    /** Such a run only records which classes load, and usually has no servers. */
    private static String remedyForTrainingRun() {
        return !"onRefresh".equalsIgnoreCase(SpringProperties.getProperty("spring.context.exit")) ? ""
                : " For a CDS or AOT training run, add -D" + PREFIX + "enabled=false to that run's command.";
    }

    /** True if a native SQL driver cannot use a URL, a login or a certificate. An outage is not such a failure. */
    static boolean concernsNativeConnection(NativeException failure) {
        return failure.code().matches("store-url|(mysql|postgres)-(login|tls|address)");
    }

    public static String problem(NativeException failure, EngineSettings settings) {
        String problem = PLACE.matcher(failure.getMessage()).replaceAll(place -> Matcher.quoteReplacement(
                settings.origin(place.group(1)) + (place.group().endsWith(": ") ? ": " : "")));
        if (failure.code().endsWith("-no-table")) {
            problem = problem.replaceFirst(" \\(run `nebis migrate up`.*\\)$", "");
        }
        return problem;
    }

    /** Names properties in a warning about the configuration. */
    public static String withPropertyNames(String warning) {
        return warning.replace("--set ", PREFIX);
    }

    private static String remedy(NativeException failure, EngineSettings settings) {
        Matcher url = URL_KEY.matcher(failure.getMessage());
        if (url.find() && !settings.origin(url.group(1) + ".url").contains(".idempotent.")) {
            return "To leave the application's URL as it is, give Nebis its own: set " + PREFIX + url.group(1)
                    + ".url, with username and password.";
        }
        if (failure.getMessage().contains("--set ") || failure.code().isEmpty()) {
            return "Correct the properties under nebis.idempotent or forgeadmin.idempotent.";
        }
        List<String> sections = settings.keys().stream().map(DATA_SOURCE::matcher).filter(Matcher::matches)
                .map(key -> key.group(1)).distinct().toList();
        if (failure.code().endsWith("-no-table")) {
            String files = "classpath:META-INF/nebis/sql/" + failure.code().replace("-no-table", "");
            return "Set " + PREFIX + (sections.size() == 1 ? sections.get(0) : "datasources.<name>")
                    + ".create-schema=true to create the tables at start-up. Or apply " + files + "/schema.sql and "
                    + files + "/admin.sql from the starter's jar with your migration tool, or run `nebis migrate up`.";
        }
        return "Check the server and the connection: "
                + sections.stream().map(settings::connectionOrigin).collect(Collectors.joining("; "))
                + ". The keys of a connection go under " + PREFIX + "datasources.<name>.";
    }
}
