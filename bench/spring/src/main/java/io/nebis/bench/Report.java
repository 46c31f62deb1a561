// SPDX-License-Identifier: Apache-2.0
package io.nebis.bench;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;

/** Prints the lines that bench/README.md describes, and saves them for bench/update-figures. */
final class Report {
    /** A contestant's rate divided by that of its baseline in the same round. It may have no bound. */
    private record Ratio(String contestant, String baseline, Double bound, double aim) {
    }

    private static final List<Ratio> RATIOS = List.of(
            new Ratio("fresh", "fresh-by-hand", 0.93, 1.5),
            new Ratio("fresh-bridge", "fresh-by-hand", null, 1),
            new Ratio("fresh-one-commit", "fresh-by-hand", null, 2),
            new Ratio("fresh-one-commit-bridge", "fresh-by-hand", null, 2),
            new Ratio("duplicates", "duplicates-by-hand", 4.7, 6),
            new Ratio("duplicates-uncached", "duplicates-by-hand", 0.72, 3));

    private final List<Map<String, Object>> bounds = new ArrayList<>();
    private final List<Map<String, Object>> medians = new ArrayList<>();
    private boolean missed;

    void add(Database database, Map<String, List<Load.Turn>> turns) {
        String prefix = "spring-" + database.label() + "-";
        for (Ratio ratio : RATIOS) {
            List<Load.Turn> ours = turns.get(ratio.contestant());
            List<Load.Turn> theirs = turns.get(ratio.baseline());
            addRatio(prefix + ratio.contestant() + "-to-hand", ratio, IntStream.range(0, ours.size())
                    .mapToObj(round -> ours.get(round).perSecond() / theirs.get(round).perSecond()).toList());
        }
        turns.forEach((name, all) -> {
            addMedian(prefix + name, "/s", all.stream().map(Load.Turn::perSecond).toList());
            printMedian(prefix + name + "-cpu", "µs", all.stream().map(Load.Turn::cpuMicrosPerRequest).toList());
        });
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

    private void addRatio(String name, Ratio ratio, List<Double> rounds) {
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
