// SPDX-License-Identifier: Apache-2.0
package io.nebis.bench;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Prints the lines that bench/README.md describes, and saves them for bench/update-figures. */
final class Report {
    private enum Sense { AT_LEAST, AT_MOST }

    /** A contestant's rate divided by that of its baseline in the same round. See bench/run for guards. */
    private record Ratio(String name, String contestant, String baseline, boolean guarded, double aim) {
        static Ratio toHand(String contestant, String workload, boolean guarded, double aim) {
            return new Ratio(contestant + "-to-hand", contestant, workload + "-by-hand", guarded, aim);
        }
    }

    private static final Ratio OF_DATABASES =
            new Ratio("duplicates-mariadb-to-postgres", "duplicates-without-redis", null, false, 0.7);

    private final Map<Database, List<Load.Turn>> withoutRedis = new EnumMap<>(Database.class);
    private final List<Map<String, Object>> bounds = new ArrayList<>();
    private final List<Map<String, Object>> medians = new ArrayList<>();

    private static List<Ratio> ratios(Database database) {
        double freshAim = database == Database.POSTGRES ? 1.5 : 1.7;
        return List.of(
                Ratio.toHand("fresh", "fresh", true, freshAim),
                Ratio.toHand("fresh-bridge", "fresh", false, 1),
                new Ratio("fresh-one-commit-to-default", "fresh-one-commit", "fresh", false, 1.1),
                Ratio.toHand("http", "http", false, 1.2),
                Ratio.toHand("http-layered", "http", false, 1.15),
                new Ratio("http-layered-to-locked", "http-layered", "http-layered-locked", false, 1.05),
                Ratio.toHand("http-virtual", "http-virtual", false, 1.1),
                Ratio.toHand("mixed", "mixed", true, freshAim),
                Ratio.toHand("duplicates", "duplicates", true, 6),
                Ratio.toHand("duplicates-uncached", "duplicates", true, 1.2),
                Ratio.toHand("duplicates-without-redis", "duplicates", false, 0.5));
    }

    static List<String> guardedContestants() {
        return Stream.of(Database.values()).flatMap(database -> ratios(database).stream()).filter(Ratio::guarded)
                .flatMap(ratio -> Stream.of(ratio.baseline(), ratio.contestant())).distinct().toList();
    }

    void add(Database database, Map<String, List<Load.Turn>> turns) {
        String prefix = prefix(database);
        for (Ratio ratio : ratios(database)) {
            addRatio(prefix, ratio, turns.get(ratio.contestant()), turns.get(ratio.baseline()));
        }
        withoutRedis.put(database, turns.get(OF_DATABASES.contestant()));
        turns.forEach((name, all) -> {
            addMedian(prefix + name + "-rate", "/s", rates(all));
            printMedian(prefix + name + "-cpu", "µs", all.stream().map(Load.Turn::cpuMicrosPerRequest).toList());
        });
    }

    /** The databases run one after the other, so this ratio varies more than the others. */
    void compareDatabases() {
        addRatio("spring-", OF_DATABASES, withoutRedis.get(Database.MARIADB), withoutRedis.get(Database.POSTGRES));
    }

    void addUsage(Database database, SingleCaller.Usage starter, SingleCaller.Usage byHand) {
        addMedian(prefix(database) + "commits", "commits", List.of(starter.commits()));
        addMedian(prefix(database) + "bytes", "bytes", List.of(starter.bytes()));
        addMedian(prefix(database) + "by-hand-commits", "commits", List.of(byHand.commits()));
        addMedian(prefix(database) + "by-hand-bytes", "bytes", List.of(byHand.bytes()));
    }

    /** These include the commit of the application's transaction. */
    void addCommits(Database database, String contestant, SingleCaller.Usage usage) {
        addMedian(prefix(database) + contestant + "-commits", "commits", List.of(usage.commits()));
    }

    void addTimes(Database database, SingleCaller.AddedMillis local, SingleCaller.AddedMillis remote) {
        String prefix = prefix(database);
        addMedian(prefix + "added", "ms", local.starter());
        addMedian(prefix + "by-hand-added", "ms", local.byHand());
        addMedian(prefix + "remote-added", "ms", remote.starter());
        addMedian(prefix + "by-hand-remote-added", "ms", remote.byHand());
        addAim(prefix + "remote-added-to-hand", divide(remote.starter(), remote.byHand()), Sense.AT_MOST,
                database == Database.POSTGRES ? 0.4 : 0.5, false);
    }

    void addCost(LargeInputs.Cost cost) {
        String name = "spring-" + cost.name();
        addMedian(name + "-added", "ms", cost.addedMillis());
        addMedian(name + "-floor", "ms", cost.floorMillis());
        addAim(name + "-to-floor", divide(cost.addedMillis(), cost.floorMillis()), Sense.AT_MOST, cost.aim(), false);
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
        addAim(prefix + ratio.name(), divide(rates(ours), rates(theirs)), Sense.AT_LEAST, ratio.aim(), ratio.guarded());
    }

    private void addAim(String name, List<Double> rounds, Sense sense, double aim, boolean guarded) {
        double value = median(rounds);
        bounds.add(Map.of("name", name, "value", value, "rounds", rounds, "aim", aim, "guarded", guarded,
                "sense", sense == Sense.AT_LEAST ? "at least" : "at most"));
        boolean met = sense == Sense.AT_LEAST ? value >= aim : value <= aim;
        System.out.printf(Locale.ROOT, "aim %s %.2f %s %s%n", name, value, aim, met ? "met" : "open");
    }

    private static String prefix(Database database) {
        return "spring-" + database.label() + "-";
    }

    private static List<Double> rates(List<Load.Turn> turns) {
        return turns.stream().map(Load.Turn::perSecond).toList();
    }

    private static List<Double> divide(List<Double> ours, List<Double> theirs) {
        return IntStream.range(0, ours.size()).mapToObj(round -> ours.get(round) / theirs.get(round)).toList();
    }

    private void addMedian(String name, String unit, List<Double> rounds) {
        printMedian(name, unit, rounds);
        medians.add(Map.of("name", name, "value", median(rounds), "rounds", rounds, "unit", unit));
    }

    private static void printMedian(String name, String unit, List<Double> rounds) {
        System.out.printf(Locale.ROOT, "median %s %.2f %s%n", name, median(rounds), unit);
    }

    static double median(List<Double> values) {
        List<Double> sorted = values.stream().sorted().toList();
        return (sorted.get((sorted.size() - 1) / 2) + sorted.get(sorted.size() / 2)) / 2;
    }
}
