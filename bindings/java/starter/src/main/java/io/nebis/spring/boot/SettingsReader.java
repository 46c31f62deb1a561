// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.boot;

import io.nebis.spring.support.NebisStartupException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.boot.origin.Origin;
import org.springframework.boot.origin.OriginProvider;
import org.springframework.boot.origin.PropertySourceOrigin;
import org.springframework.boot.origin.SystemEnvironmentOrigin;
import org.springframework.core.env.Environment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/**
 * Reads the properties under {@code nebis.idempotent} and {@code forgeadmin.idempotent} by Spring's rules: the source
 * with the highest precedence sets a value or a whole list. The engine checks the values and reports unknown keys.
 */
final class SettingsReader {
    /** It is passed on, so that the engine refuses it like any unknown key. */
    private static final ConfigurationPropertyName DEFAULTS = ConfigurationPropertyName.of("nebis.defaults");
    /** In rising precedence. */
    private static final List<ConfigurationPropertyName> ROOTS = List.of(DEFAULTS,
            ConfigurationPropertyName.of("forgeadmin.idempotent"), ConfigurationPropertyName.of("nebis.idempotent"));
    private static final Pattern PLACEHOLDER = Pattern.compile("placeholder (?:reference )?'([\\w.-]+)'");
    private static final SettingsSchema SCHEMA = SettingsSchema.load();

    private final Environment environment;
    private final Supplier<Set<String>> declaredOperations;
    private final Map<String, Written> written = new TreeMap<>();
    /** The names that have been seen below each section, such as {@code datasources.}. */
    private final Map<String, Set<String>> names = new HashMap<>();

    /** A value or the items of a list. {@code schema} is null for an unknown key. */
    private record Written(SortedMap<Integer, Object> items, SettingsSchema schema, String origin) { }

    private SettingsReader(Environment environment, Supplier<Set<String>> declaredOperations) {
        this.environment = environment;
        this.declaredOperations = declaredOperations;
        List<ConfigurationPropertySource> sources = new ArrayList<>();
        ConfigurationPropertySources.get(environment).forEach(source -> sources.add(0, source));
        for (ConfigurationPropertySource source : sources) {
            if (source instanceof IterableConfigurationPropertySource iterable) {
                ROOTS.forEach(root -> readSource(iterable, root));
            }
        }
    }

    /** {@code declaredOperations} supplies the exact spelling of names, which environment variables cannot hold. */
    static NebisSettings read(Environment environment, Supplier<Set<String>> declaredOperations) {
        SettingsReader reader = new SettingsReader(environment, declaredOperations);
        NebisSettings settings = new NebisSettings();
        reader.written.forEach((key, value) -> reader.store(key, value, settings));
        return settings;
    }

    /** False if every operation is disabled. No other value is resolved, so its placeholders may be unset. */
    static boolean isEnabled(Environment environment) {
        SettingsReader reader = new SettingsReader(environment, Set::of);
        Written enabled = reader.written.get("enabled");
        return enabled == null || !reader.isOff(enabled) || reader.written.entrySet().stream().anyMatch(entry ->
                entry.getKey().matches("(operations\\..+\\.)?enforcement|operations\\..+(?<!lock-renew)\\.enabled")
                        && !reader.isOff(entry.getValue()));
    }

    private boolean isOff(Written value) {
        return value.items().values().stream().allMatch(item -> text(item, value).matches("(?i)false|no|off"));
    }

    private void readSource(IterableConfigurationPropertySource source, ConfigurationPropertyName root) {
        Map<String, Written> found = new HashMap<>();
        var belowRoot = source.filter(root.equals(DEFAULTS) ? root::equals : root::isAncestorOf);
        for (ConfigurationPropertyName name : belowRoot) {
            ConfigurationProperty property = source.getConfigurationProperty(name);
            if (property != null) {
                readProperty(property, found);
            }
        }
        written.putAll(found);
    }

    private void readProperty(ConfigurationProperty property, Map<String, Written> found) {
        Origin origin = property.getOrigin();
        // A PropertySourceOrigin need not wrap another origin.
        if (origin instanceof OriginProvider wrapper && wrapper.getOrigin() != null) {
            origin = wrapper.getOrigin();
        } else if (origin instanceof PropertySourceOrigin place
                && place.getPropertySource() instanceof SystemEnvironmentPropertySource) {
            origin = new SystemEnvironmentOrigin(place.getPropertyName());
        }
        List<String> words = words(property.getName(), origin);
        String root = property.getName().getElement(0, Form.UNIFORM) + ".idempotent.";
        int index = 0;
        if (words.size() > 1 && words.get(words.size() - 1).matches("\\d{1,6}")) {
            index = Integer.parseInt(words.remove(words.size() - 1));
        }
        SettingsSchema.Match match = SCHEMA.match(words, false);
        if (match == null && property.getValue().toString().isEmpty() && SCHEMA.match(words, true) != null) {
            return;
        }
        String key = match == null ? String.join(".", words) : key(match, origin instanceof SystemEnvironmentOrigin);
        String place = root + key + (origin == null ? "" : " (" + origin + ")");
        found.computeIfAbsent(key, unused -> new Written(new TreeMap<>(), match == null ? null : match.schema(), place))
                .items().put(index, property.getValue());
    }

    private static List<String> words(ConfigurationPropertyName name, Origin origin) {
        List<String> words = new ArrayList<>();
        if (origin instanceof SystemEnvironmentOrigin variable && variable.getProperty().startsWith("NEBIS__")) {
            // The engine's own form keeps the case of names, so that all instances agree on the id of a key.
            words.addAll(List.of(variable.getProperty().split("__")));
        }
        if (words.size() < 3) {
            words.clear();
            for (int i = 0; i < name.getNumberOfElements(); i++) {
                words.add(name.getElement(i, Form.ORIGINAL));
            }
        }
        return words.subList(name.equals(DEFAULTS) && words.size() == 2 ? 1 : 2, words.size());
    }

    private String key(SettingsSchema.Match match, boolean fromVariable) {
        String key = "";
        for (SettingsSchema.Part part : match.parts()) {
            key += (part.chosen() ? spelling(key, part.text(), fromVariable) : part.text()) + ".";
        }
        return key.substring(0, key.length() - 1);
    }

    private String spelling(String section, String name, boolean fromVariable) {
        boolean operation = section.equals("operations.");
        Set<String> known = names.computeIfAbsent(section, unused -> new TreeSet<>(
                operation ? declaredOperations.get() : section.equals("datasources.") ? Set.of("primary") : Set.of()));
        if (fromVariable && !known.contains(name)) {
            List<String> alike = known.stream()
                    .filter(other -> SettingsSchema.uniform(other).equals(SettingsSchema.uniform(name))).toList();
            if (alike.size() > 1) {
                throw new NebisStartupException("An environment variable for " + NebisSettings.PREFIX + section + name
                        + " matches several names: " + alike + ".", "Set the property in a file or as an argument.");
            }
            if (alike.size() == 1) {
                return alike.get(0);
            }
        }
        String exact = fromVariable && section.equals("messages.overrides.")
                ? name.toLowerCase(Locale.ROOT).replaceAll("[._]", "-") : name;
        known.add(exact);
        return exact;
    }

    private void store(String key, Written value, NebisSettings settings) {
        boolean list = value.schema() != null && value.schema().isList();
        if (value.items().size() > 1 && value.schema() != null && !list) {
            throw new NebisStartupException(value.origin() + " is a list.", "Write one value.");
        }
        List<String> items = value.items().values().stream().map(item -> text(item, value)).toList();
        if (items.size() > 1 && items.stream().anyMatch(item -> item.contains(","))) {
            throw new NebisStartupException(value.origin() + " has an item with a comma.", "Write one value per item.");
        }
        String text = String.join(",", items);
        // As elsewhere in Spring, an empty value selects the default. An empty secret must not turn sealing off.
        if (!text.isEmpty() || list || value.schema() == null || key.matches(".*\\.secret(-file)?")) {
            settings.put(key, text, value.origin());
        }
    }

    private String text(Object item, Written value) {
        if (Boolean.FALSE.equals(item) && value.schema() != null && value.schema().hasChoiceOff()) {
            return "off";
        }
        try {
            return environment.resolveRequiredPlaceholders(item.toString());
        } catch (IllegalArgumentException e) {
            // Spring's message quotes the whole value, which may be a secret.
            Matcher name = PLACEHOLDER.matcher(String.valueOf(e.getMessage()));
            throw new NebisStartupException(value.origin() + " has a placeholder that cannot be resolved"
                    + (name.find() ? ": " + name.group(1) : "") + ".",
                    "Set that property or environment variable, or give a default: ${NAME:default}.");
        }
    }
}
