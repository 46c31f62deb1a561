// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentStep;
import io.nebis.spring.watch.effects.DeclaredEffects;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.util.DigestUtils;

/** An annotation's settings, and how they combine with the application's. */
public final class OperationPolicy {
    static final List<String> KEY_SOURCES =
            List.of("key-expression", "key-from-header", "key-from-token", "key-fields", "key-generator", "key-rule");

    public static final String RESOLVER = "outcome-resolver";
    private static final String EFFECTS = "effects";
    /** The engine gives a step these settings of its request. */
    private static final List<String> INHERITED = List.of("datasource-name", "table-name", "shards");
    private static final int LONGEST_NAME = 64;
    /** It follows the retention. The engine accepts no less. */
    private static final int MIN_UNKNOWN_RETENTION_MILLIS = 20;

    private final String name;
    private final ApplicationSettings application;
    private final UnaryOperator<String> placeholders;
    private final OperationPolicy parent;
    private final List<String> steps;
    private final boolean hasWindow;
    private final DeclaredEffects effects;
    private final String resolver;
    private final Map<String, String> annotated = new LinkedHashMap<>();

    /** {@code parent} is null unless the method is a step. */
    public OperationPolicy(Idempotent annotation, Method method, Class<?> targetClass, ApplicationSettings application,
                           UnaryOperator<String> placeholders, OperationPolicy parent) {
        this.parent = parent;
        this.application = application;
        this.placeholders = placeholders;
        name = annotation.bizType().isEmpty() ? defaultName(method, targetClass)
                : (parent == null ? "" : parent.name + ".") + placeholders.apply(annotation.bizType());
        steps = Arrays.stream(annotation.steps()).map(placeholders).toList();
        put("steps", String.join(",", steps));
        put("step-of", parent == null ? "" : parent.name);
        put("step-kind", parent == null ? "" : DeclaredMethod.stepOf(method).kind());
        put("key-from-header", annotation.keyFromHeader());
        put("key-from-token", annotation.keyFromToken());
        if (!EntryPointChecks.ROCKETMQ_KEYS.equals(annotation.keyGenerator())) { // that names the default key
            put("key-generator", annotation.keyGenerator());
        }
        put("lock-expire-millis", annotation.lockExpireMillis());
        put("record-expire-hours", annotation.recordExpireHours());
        put(EFFECTS, annotation.effects());
        put(FailureExpression.SETTING, annotation.failureExpression());
        put("scope", annotation.scope());
        put("mode", annotation.mode());
        put("duplicate-handler", annotation.duplicateHandler());
        put("response-producer", annotation.responseProducer());
        put("exception-classifier", annotation.exceptionClassifier());
        put("retryable-exceptions", annotation.retryableExceptions());
        put("final-exceptions", annotation.finalExceptions());
        put("unknown-exceptions", annotation.unknownExceptions());
        for (String setting : annotation.settings()) {
            String[] parts = setting.split("=", 2);
            if (parts.length < 2 || parts[1].isBlank()) {
                throw new IllegalArgumentException("the setting '" + setting + "' has no value; write key=value");
            }
            put(parts[0].strip(), parts[1].strip());
        }
        for (String field : annotation.businessFields()) {
            String[] parts = field.split("=", 2);
            if (parts.length < 2 || parts[1].isBlank()) {
                throw new IllegalArgumentException("the business field '" + field + "' needs a name and an expression; "
                        + "write order=#request.orderId");
            }
            put(BusinessFields.PREFIX + parts[0].strip(), parts[1].strip());
        }
        hasWindow = !annotation.window().isEmpty();
        effects = steps.isEmpty() ? chooseEffects() : effectsOfSteps();
        if (!steps.isEmpty()) {
            allowCorrectedRequests();
        }
        if (parent != null) {
            putUndo(DeclaredMethod.stepOf(method));
        }
        if (hasWindow) {
            putWindow(placeholders.apply(annotation.window()).strip());
        }
        resolver = chooseResolver(annotation.outcomeResolver());
    }

    /** Returns the class and method name. One that is too long or has other characters ends with a hash of it. */
    public static String defaultName(Method method, Class<?> targetClass) {
        String full = targetClass.getName().replace('$', '.') + "." + method.getName();
        String plain = full.replaceAll("[^A-Za-z0-9._]", "_");
        if (plain.equals(full) && full.length() <= LONGEST_NAME) {
            return full;
        }
        String hash = "-" + DigestUtils.md5DigestAsHex(full.getBytes(StandardCharsets.UTF_8)).substring(0, 8);
        String tail = plain.substring(targetClass.getPackageName().length()).replaceFirst("^\\.", "");
        return tail.substring(Math.max(0, tail.length() + hash.length() - LONGEST_NAME)) + hash;
    }

    String name() {
        return name;
    }

    String inAnnotation(String key) {
        return annotated.get(key);
    }

    String inSection(String key) {
        return application.get(name, key);
    }

    public String inGeneral(String key) {
        return application.get(null, key);
    }

    public String requested(String key) {
        String section = inSection(key);
        return section != null ? section : annotated.getOrDefault(key,
                parent != null && INHERITED.contains(key) ? parent.requested(key) : inGeneral(key));
    }

    /** Returns one of {@link #KEY_SOURCES}. A more specific source of any kind replaces it. */
    String keySource(String key) {
        return Stream.<UnaryOperator<String>>of(this::inSection, this::inAnnotation, this::inGeneral)
                .filter(layer -> KEY_SOURCES.stream().map(layer).anyMatch(Objects::nonNull)).findFirst()
                .map(layer -> layer.apply(key)).orElse(null);
    }

    /** Returns the text for a problem that arises in Java, unless {@code messages.overrides} has one. */
    public String message(String problem, String english, String chinese) {
        return Objects.requireNonNullElse(inGeneral("messages.overrides." + problem),
                "zh".equals(inGeneral("messages.language")) ? chinese : english);
    }

    List<String> steps() {
        return steps;
    }

    /** Returns the name of the resolver's bean or plug-in, or null. */
    public String resolver() {
        return resolver;
    }

    boolean isStep() {
        return parent != null;
    }

    boolean isLookup() {
        return "lookup".equals(annotated.get("step-kind"));
    }

    /** Returns whether it is a step whose value decides if an effect of the request stands. */
    boolean isStepWithEffect() {
        return parent != null && !isLookup() && !"optional".equals(annotated.get("step-kind"));
    }

    boolean isStepInTransaction() {
        return parent != null && parent.effects == DeclaredEffects.DATABASE;
    }

    /** Returns a setting of a step's request. */
    String ofRequest(String key) {
        return parent.requested(key);
    }

    public boolean isOwn(String key) {
        return inSection(key) != null || annotated.containsKey(key);
    }

    /** Returns the business fields of the annotation and of the operation's section. */
    Map<String, String> ownFields() {
        Map<String, String> fields = BusinessFields.in(annotated, "");
        fields.putAll(application.fields(name));
        return fields;
    }

    Map<String, String> generalFields() {
        return application.fields(null);
    }

    public boolean hasWindow() {
        return hasWindow;
    }

    /** Returns null if the method does not say, and then cannot be protected. */
    public DeclaredEffects effects() {
        return effects;
    }

    boolean namesBean(String key, String value) {
        return application.namesBean(key, value);
    }

    /** Returns the settings that follow from the resolver, if it is to be asked, and from the profile. */
    public List<String> impliedSettings(boolean asksResolver) {
        List<String> settings = new ArrayList<>();
        if (asksResolver) {
            settings.addAll(List.of("on-unknown=ask", RESOLVER + "=" + resolver));
        } else if (effects == DeclaredEffects.EXTERNAL && requested("profile") != null
                && requested("on-unknown") == null && !isLookup()) {
            settings.add("on-unknown=hold"); // the profile "article" would run the method again
        }
        if ("article".equalsIgnoreCase(requested("profile")) && requested("final-exceptions") == null) {
            settings.add("final-exceptions=java.lang.IllegalArgumentException"); // the profile names C++ types
        }
        return settings;
    }

    /** Returns the settings to register: the given ones, overridden by those of the annotation that name no bean. */
    public List<String> forEngine(List<String> given, boolean hasBusinessKey) {
        Map<String, String> all = new LinkedHashMap<>();
        given.forEach(setting -> all.put(setting.split("=", 2)[0], setting));
        annotated.forEach((key, value) -> {
            boolean replacedByBean = namesBean(key, requested(key))
                    || KEY_SOURCES.contains(key) && all.containsKey("own-key");
            if (!replacedByBean && !namesBean(key, value) && !key.startsWith(BusinessFields.PREFIX)
                    && !key.equals(EFFECTS) && !key.equals(FailureExpression.SETTING)) {
                all.put(key, key + "=" + value);
            }
        });
        if (hasBusinessKey && choosesCorrections()) { // the client has no other key for a corrected request
            all.put("corrected-requests", "corrected-requests=allow");
        }
        return List.copyOf(all.values());
    }

    private String chooseResolver(String declared) {
        boolean hasNoEffect = !steps.isEmpty() || isLookup();
        if (hasNoEffect && declared.isEmpty() && !isOwn(RESOLVER)) {
            return null; // a general resolver serves the steps that have effects
        }
        if (declared.isEmpty() || inSection(RESOLVER) != null) {
            return requested(RESOLVER);
        }
        if (inAnnotation(RESOLVER) != null) {
            throw new IllegalArgumentException(RESOLVER + " is set twice; keep one of them");
        }
        return placeholders.apply(declared);
    }

    /** Also sets what follows from the effects. */
    private DeclaredEffects chooseEffects() {
        if (isLookup()) {
            annotated.putIfAbsent("mode", "execute");
            return DeclaredEffects.EXTERNAL; // every value is stored, and the engine decides about failures
        }
        if (isOwn("unlisted")) {
            throw new IllegalArgumentException("it sets unlisted, but its effects decide what an unlisted exception "
                    + "means; remove unlisted, set effects = \"database\" or \"external\", and list the exceptions "
                    + "that differ in retryableExceptions or finalExceptions");
        }
        DeclaredEffects chosen = requested(EFFECTS) == null ? impliedEffects() : requestedEffects();
        if (chosen == DeclaredEffects.EXTERNAL && !isOwn("mode") && !mode().equals("mark")) {
            annotated.put("mode", "execute");
        }
        // The failed repeat of an unknown attempt does not show that the first one had no effect.
        if (chosen == DeclaredEffects.DATABASE
                || parent == null && !"retry".equalsIgnoreCase(requested("on-unknown"))) {
            allowCorrectedRequests();
        }
        return chosen;
    }

    /** For a method without {@code effects}, whose own mode, claim or window may say as much; or null. */
    private DeclaredEffects impliedEffects() {
        if (isOwn("mode")) {
            return commitsWithRows() ? DeclaredEffects.DATABASE : DeclaredEffects.EXTERNAL;
        }
        if (claimsInside()) {
            return DeclaredEffects.DATABASE;
        }
        if (hasWindow) {
            return DeclaredEffects.EXTERNAL;
        }
        if (parent != null) {
            throw new IllegalArgumentException("a step says what it changes; set effects = \"database\" if that is "
                    + "only rows, and otherwise effects = \"external\"");
        }
        return null;
    }

    /** The general {@code effects} yields to a mode or claim that contradicts it. */
    private DeclaredEffects requestedEffects() {
        if (DeclaredEffects.parse(requested(EFFECTS)) == DeclaredEffects.DATABASE) {
            boolean executes = isOwn("mode") && mode().equals("execute") && !isOwn(EFFECTS);
            return executes || mode().equals("mark") ? yieldTo("the mode " + mode(), DeclaredEffects.EXTERNAL)
                    : DeclaredEffects.DATABASE;
        }
        if (isOwn("mode") && commitsWithRows()) {
            return yieldTo("the mode " + mode(), DeclaredEffects.DATABASE);
        }
        return claimsInside() ? yieldTo("claim: inside", DeclaredEffects.DATABASE) : DeclaredEffects.EXTERNAL;
    }

    private DeclaredEffects yieldTo(String setting, DeclaredEffects implied) {
        if (isOwn(EFFECTS)) {
            throw new IllegalArgumentException("effects = \"" + requested(EFFECTS) + "\" contradicts " + setting
                    + "; remove the latter");
        }
        return implied;
    }

    /** Returns the requested mode, or an empty text. */
    private String mode() {
        return Objects.toString(requested("mode"), "").strip().toLowerCase(Locale.ROOT);
    }

    private boolean commitsWithRows() {
        return mode().equals("atomic") || mode().equals("hooked");
    }

    private boolean claimsInside() {
        return isOwn("claim") && "inside".equalsIgnoreCase(requested("claim"));
    }

    /** A request that had no effect leaves its key free for a corrected one. */
    private void allowCorrectedRequests() {
        if (choosesCorrections()) {
            annotated.put("corrected-requests", "allow");
        }
    }

    private boolean choosesCorrections() {
        return "automatic".equals(Objects.toString(requested("corrected-requests"), "automatic"));
    }

    /** The engine decides what a failure means, by what the steps have done. The method itself may have only rows. */
    private DeclaredEffects effectsOfSteps() {
        boolean hasRows = isOwn(EFFECTS) && DeclaredEffects.parse(requested(EFFECTS)) == DeclaredEffects.DATABASE;
        if (hasWindow || isOwn(EFFECTS) && !hasRows) {
            throw new IllegalArgumentException("it has steps, and so cannot have " + (hasWindow
                    ? "a window; give it a key" : "external effects; set them on each step"));
        }
        annotated.putIfAbsent("mode", "execute");
        return hasRows ? DeclaredEffects.DATABASE : DeclaredEffects.EXTERNAL;
    }

    /** Several requests may share a step, and each may list only some of the steps that it undoes. */
    private void putUndo(IdempotentStep step) {
        put("undoes", Arrays.stream(step.undoes()).map(placeholders).filter(parent.steps::contains)
                .collect(Collectors.joining(",")));
        put("extent", annotated.containsKey("undoes") || step.undoes().length == 0 ? step.extent() : "");
        boolean returnsFailures = isOwn(FailureExpression.SETTING)
                && !FailureExpression.NONE.equalsIgnoreCase(requested(FailureExpression.SETTING).strip());
        put("refusable", returnsFailures || isOwn("exception-classifier") ? "true" : "");
        put("stays", step.stays() ? "true" : "");
        put("local", effects == DeclaredEffects.DATABASE ? "true" : "");
    }

    private void putWindow(String window) {
        if (annotated.containsKey("record-expire-hours") || annotated.containsKey("record-expire-millis")) {
            throw new IllegalArgumentException("window and a retention are both set; keep one of them");
        }
        if (!window.matches("(?i)(\\d|P).*[a-z]")) {
            throw new IllegalArgumentException("window is '" + window + "'; write a time with its unit, such as 5s");
        }
        put("record-expire-millis", window);
        // A browser shows the response to the second click.
        if (requested("duplicate-handler") == null && !"mark".equalsIgnoreCase(requested("mode"))) {
            put("duplicate-handler", "wait");
        }
        // After the window, the same content is a new request, whatever became of the first.
        if (requested("unknown-retention-hours") == null && requested("unknown-retention-millis") == null) {
            put("unknown-retention-millis", MIN_UNKNOWN_RETENTION_MILLIS);
        }
    }

    private void put(String key, String value) {
        if (!value.isEmpty() && annotated.put(key, placeholders.apply(value)) != null) {
            throw new IllegalArgumentException(key + " is set twice; keep one of them");
        }
    }

    private void put(String key, long value) {
        put(key, value == -1 ? "" : Long.toString(value));
    }

    private void put(String key, Class<?>[] types) {
        put(key, Arrays.stream(types).map(Class::getName).collect(Collectors.joining(",")));
    }
}
