// SPDX-License-Identifier: Apache-2.0
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.NestedExceptionUtils;

/**
 * Upgrades services that ran {@link Shop} on release 0.8.0 with lower {@code defaults}. Each starts with its old
 * settings, changes only what an error advises, and then gets a retry of each request.
 * Usage: {@code Upgrades write|verify}, where {@code write} needs release 0.8.0.
 */
public final class Upgrades {
    /** {@code triedLatest}: its operations were first registered under "0.7", so their key rules end in "/4". */
    private record Service(String name, boolean triedLatest, List<String> settings) { }

    private static final String SCOPE = "operations.pay.scope=caller";
    private static final String EFFECTS = "effects=external";
    private static final String NO_PREVIOUS_KEYS = "check-previous-keys=false";
    private static final String SCHEME_3 = "request-hash-scheme=3";
    private static final List<Service> SERVICES = List.of(
            new Service("0.2", false, List.of("defaults=0.2")),
            new Service("0.2-no-previous-keys", false, List.of("defaults=0.2", NO_PREVIOUS_KEYS)),
            new Service("0.2-after-0.7", true, List.of("defaults=0.2")),
            new Service("0.3-no-previous-keys", false, List.of("defaults=0.3", SCOPE, NO_PREVIOUS_KEYS)),
            new Service("0.3-after-0.7", true, List.of("defaults=0.3", SCOPE)),
            new Service("0.6-no-previous-keys", false, List.of("defaults=0.6", SCOPE, EFFECTS, NO_PREVIOUS_KEYS)),
            new Service("0.6-after-0.7", true, List.of("defaults=0.6", SCOPE, EFFECTS)),
            new Service("0.7-scheme-3", false, List.of("defaults=0.7", SCOPE, EFFECTS, SCHEME_3)));

    private static final Pattern REFUSED_SETTING =
            Pattern.compile("idempotent\\.(request-hash-scheme|defaults) .*no setting has this name");
    private static final Pattern FIRST_SCOPE = Pattern.compile("(?i)scope(?: = \"|: |\\.)(caller|tenant|public)");
    private static final Pattern ACCEPTANCE = Pattern.compile("(operations\\.\\w+\\.accept-key-rule): (\\w+)");

    private static int checks;
    private static int broken;

    private Upgrades() { }

    public static void main(String[] arguments) throws Exception {
        for (Service service : SERVICES) {
            if (arguments[0].equals("write")) {
                write(service);
            } else {
                verify(service);
            }
        }
        System.out.println("checks=" + checks + " broken=" + broken);
        System.exit(broken == 0 ? 0 : 1);
    }

    private static void write(Service service) throws Exception {
        if (service.triedLatest()) {
            start(service, parse(List.of("defaults=0.7", SCOPE, EFFECTS))).close();
        }
        try (var shop = start(service, parse(service.settings())); Clients clients = new Clients(shop)) {
            for (Clients.Kind kind : clients.kinds()) {
                expectRun(service, kind, "old");
            }
        }
    }

    private static void verify(Service service) throws Exception {
        try (var shop = startByAdvice(service); Clients clients = new Clients(shop)) {
            for (Clients.Kind kind : clients.kinds()) {
                Shop.RUNS.clear();
                String answer = kind.send("old");
                expect(Shop.RUNS.isEmpty(), service, "the retry of the " + kind.name() + " ran again");
                // With that setting, release 0.8.0 stored no protobuf reply.
                boolean hasNoReply = service.settings().contains(SCHEME_3) && kind.name().startsWith("remote call");
                expect(hasNoReply ? answer.equals("done-not-stored") : kind.retryAnswers().contains(answer), service,
                        "the retry of the " + kind.name() + " got " + answer);
                expectRun(service, kind, "new");
            }
        }
    }

    private static void expectRun(Service service, Clients.Kind kind, String prefix) throws Exception {
        Shop.RUNS.clear();
        String answer = kind.send(prefix);
        expect(answer.equals("done") && Shop.RUNS.equals(List.of(kind.content(prefix))), service,
                "the " + kind.content(prefix) + " got " + answer + ", and ran " + Shop.RUNS.size() + " times");
    }

    private static ConfigurableApplicationContext startByAdvice(Service service) {
        Map<String, String> settings = parse(service.settings());
        while (true) {
            try {
                return start(service, settings);
            } catch (RuntimeException refusal) {
                String error = NestedExceptionUtils.getMostSpecificCause(refusal).getMessage();
                System.out.println(service.name() + " is refused: " + error);
                if (!follow(error, settings)) {
                    throw new IllegalStateException("the error advises nothing new for " + settings, refusal);
                }
            }
        }
    }

    /** Does the first thing that the error advises, and returns whether that has changed the settings. */
    private static boolean follow(String error, Map<String, String> settings) {
        Matcher refused = REFUSED_SETTING.matcher(error);
        if (refused.find() && settings.remove(refused.group(1)) != null) {
            return true;
        }
        Matcher scope = FIRST_SCOPE.matcher(error);
        if (scope.find()) {
            return settings.putIfAbsent("operations.pay.scope", scope.group(1).toLowerCase()) == null;
        }
        Matcher acceptance = ACCEPTANCE.matcher(error);
        if (acceptance.find()) {
            return settings.putIfAbsent(acceptance.group(1), acceptance.group(2)) == null;
        }
        return error.contains("effects") && settings.putIfAbsent("effects", "external") == null;
    }

    private static ConfigurableApplicationContext start(Service service, Map<String, String> settings) {
        SpringApplicationBuilder shop = new SpringApplicationBuilder(Shop.class);
        settings.forEach((key, value) -> shop.properties("nebis.idempotent." + key + "=" + value));
        return shop.properties("shop.name=" + service.name()).run();
    }

    private static Map<String, String> parse(List<String> settings) {
        Map<String, String> parsed = new TreeMap<>();
        settings.stream().map(setting -> setting.split("=")).forEach(parts -> parsed.put(parts[0], parts[1]));
        return parsed;
    }

    private static void expect(boolean holds, Service service, String otherwise) {
        checks++;
        if (!holds) {
            broken++;
            System.out.println("broken: " + service.name() + ": " + otherwise);
        }
    }
}
