// SPDX-License-Identifier: Apache-2.0
package io.nebis.bench;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;

/** Prints the lines that bench/README.md describes, and saves them for bench/update-figures. */
final class Report {
    /** A contestant's rate divided by that of its baseline in the same round. It may have no bound. */
    private record Ratio(String name, String contestant, String baseline, Double bound, double aim) {
        static Ratio toHand(String contestant, String workload, Double bound, double aim) {
            return new Ratio(contestant + "-to-hand", contestant, workload + "-by-hand", bound, aim);
        }
    }

    private static final List<Ratio> RATIOS = List.of(
            Ratio.toHand("fresh", "fresh", 0.93, 1.7),
            Ratio.toHand("fresh-bridge", "fresh", null, 1),
            new Ratio("fresh-one-commit-to-default", "fresh-one-commit", "fresh", null, 1.1),
            Ratio.toHand("http", "http", null, 1.2),
            Ratio.toHand("http-virtual", "http-virtual", null, 1.2),
            Ratio.toHand("mixed", "mixed", 0.93, 1.7),
            Ratio.toHand("duplicates", "duplicates", 2.5, 6),
            Ratio.toHand("duplicates-uncached", "duplicates", 0.55, 1.5));
    private static final Ratio OF_DATABASES =
            new Ratio("duplicates-mariadb-to-postgres", "duplicates-without-redis", null, null, 0.7);

    private final Map<Database, List<Load.Turn>> withoutRedis = new EnumMap<>(Database.class);
    private final List<Map<String, Object>> bounds = new ArrayList<>();
    private final List<Map<String, Object>> medians = new ArrayList<>();
    private boolean missed;

    void add(Database database, Map<String, List<Load.Turn>> turns) {
        String prefix = "spring-" + database.label() + "-";
        for (Ratio ratio : RATIOS) {
            addRatio(prefix, ratio, turns.get(ratio.contestant()), turns.get(ratio.baseline()));
        }
        withoutRedis.put(database, turns.get(OF_DATABASES.contestant()));
        turns.forEach((name, all) -> {
            addMedian(prefix + name, "/s", all.stream().map(Load.Turn::perSecond).toList());
            printMedian(prefix + name + "-cpu", "µs", all.stream().map(Load.Turn::cpuMicrosPerRequest).toList());
        });
    }

    /** The databases run one after the other, so this ratio varies more than the others. */
    void compareDatabases() {
        addRatio("spring-", OF_DATABASES, withoutRedis.get(Database.MARIADB), withoutRedis.get(Database.POSTGRES));
    }

    boolean missedBound() {
        return missed;
    }

    void save(File file, boolean quick) throws IOException {
        Map<String, Object> machine = Map.of("cores", Runtime.getRuntime().availableProcessors(),
                "java", Runtime.version().toString());
        new ObjectMapper().writerWithDefaultPrettyPrinter().writeValue(file, Map.of("quick", quick, "machine", machine,
                "cases", List.of(Map.of("bounds", bounds, "medians", medians))));
    }

    private void addRatio(String prefix, Ratio ratio, List<Load.Turn> ours, List<Load.Turn> theirs) {
        if (ours == null || theirs == null) {
            return;
        }
        String name = prefix + ratio.name();
        List<Double> rounds = IntStream.range(0, ours.size())
                .mapToObj(round -> ours.get(round).perSecond() / theirs.get(round).perSecond()).toList();
        double value = median(rounds);
        Map<String, Object> saved = new HashMap<>(
                Map.of("name", name, "value", value, "rounds", rounds, "sense", "at least", "aim", ratio.aim()));
        saved.put("limit", ratio.bound());
        bounds.add(saved);
        if (ratio.bound() != null) {
            missed |= value < ratio.bound();
            System.out.printf(Locale.ROOT, "bound %s %.2f %s %s%n", name, value, ratio.bound(),
                    value < ratio.bound() ? "miss" : "ok");
        }
        System.out.printf(Locale.ROOT, "aim %s %.2f %s %s%n", name, value, ratio.aim(),
                value < ratio.aim() ? "open" : "met");
    }

    private void addMedian(String name, String unit, List<Double> rounds) {
        printMedian(name, unit, rounds);
        medians.add(Map.of("name", name, "value", median(rounds), "rounds", rounds, "unit", unit));
    }

    private static void printMedian(String name, String unit, List<Double> rounds) {
        System.out.printf(Locale.ROOT, "median %s %.1f %s%n", name, median(rounds), unit);
    }

    private static double median(List<Double> values) {
        List<Double> sorted = values.stream().sorted().toList();
        return (sorted.get((sorted.size() - 1) / 2) + sorted.get(sorted.size() / 2)) / 2;
    }
}
