// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.rules;

import static org.assertj.core.api.Assertions.assertThat;

import io.nebis.jni.Certainty;
import io.nebis.spring.rules.Facts.Circumstance;
import io.nebis.spring.rules.Facts.Contract;
import io.nebis.spring.rules.Facts.Declaration;
import io.nebis.spring.rules.Facts.Exit;
import io.nebis.spring.rules.Facts.TransactionEnd;
import io.nebis.spring.watch.effects.Progress;
import io.nebis.spring.watch.effects.Writes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Generates the table of decisions. Each row starts as one case that no earlier row covers, and takes in further values
 * of each fact for as long as all its cases end alike.
 */
class DecisionTableTest {
    private static final Path TABLE = Path.of("src/test/java/io/nebis/spring/rules/decisions.md");
    private static final List<List<Object>> FACTS = List.of(
            List.of((Object[]) Contract.values()), List.of((Object[]) Exit.values()),
            List.of((Object[]) TransactionEnd.values()), List.of((Object[]) Writes.values()));
    /** Rows name this pair in place of the other two ends. */
    private static final List<Object> KEEPING_VALUE = List.of(TransactionEnd.COMMITTED, TransactionEnd.OWN_ROLLBACK);
    private static final String INTRODUCTION = """
            # How an attempt ends

            `DecisionTableTest` generates this file from `AttemptRules`; run it with `-Dnebis.update=true`.
            It is for `on-unknown: hold`. `Facts` and `Decision` in
            [the rules' package](../../../../../../main/java/io/nebis/spring/rules) explain the names.

            Every row is true by itself, so a case may match several. The first table is for an attempt without
            further facts. Each later one has the rows that its fact changes.
            """;

    @Test
    void theTableIsCurrent() throws IOException {
        Function<List<Object>, String> plain = one -> outcome(one, UnaryOperator.identity());
        StringBuilder text = new StringBuilder(INTRODUCTION).append(section("No further fact", plain, one -> ""));
        furtherFacts().forEach((title, change) -> text.append(section(title, one -> outcome(one, change), plain)));
        if (Boolean.getBoolean("nebis.update")) {
            Files.writeString(TABLE, text);
        }
        assertThat(Files.readString(TABLE)).as("run this test with -Dnebis.update=true").isEqualTo(text.toString());
    }

    private static Map<String, UnaryOperator<Facts>> furtherFacts() {
        Map<String, UnaryOperator<Facts>> all = new LinkedHashMap<>();
        all.put("An earlier effect", Facts::afterEffect);
        for (Declaration declaration : Declaration.values()) {
            all.put("The declaration " + declaration, facts -> new Facts(facts.contract(), facts.exit(), declaration,
                    facts.transaction(), false, facts.circumstances(), facts.progress()));
        }
        for (Progress progress : Progress.values()) {
            all.put("The progress " + progress, facts -> facts.with(progress));
        }
        for (Circumstance circumstance : Circumstance.values()) {
            all.put("The circumstance " + circumstance, facts -> facts.with(circumstance, true));
        }
        all.put("The circumstance BUG with the progress COMPLETE",
                facts -> facts.with(Circumstance.BUG, true).with(Progress.COMPLETE));
        return all;
    }

    private static String outcome(List<Object> one, UnaryOperator<Facts> change) {
        Facts facts = new Facts((Contract) one.get(0), (Exit) one.get(1), Declaration.NONE, (TransactionEnd) one.get(2),
                false).with(Circumstance.MAY_HOLD, true);
        Decision decision = AttemptRules.decide(change.apply(facts), (Writes) one.get(3));
        return decision.action() + (decision.certainty() == Certainty.REJECTED ? " as a refusal" : "");
    }

    private static String section(String title, Function<List<Object>, String> outcome,
            Function<List<Object>, String> known) {
        Map<List<Object>, String> outcomes = new LinkedHashMap<>();
        cases(FACTS).forEach(one -> outcomes.put(one, outcome.apply(one)));
        Set<List<Object>> covered = new HashSet<>();
        Map<String, StringBuilder> byAction = new TreeMap<>();
        outcomes.forEach((seed, result) -> {
            if (!covered.contains(seed) && !result.equals(known.apply(seed))) {
                List<List<Object>> row = widest(seed, outcomes);
                covered.addAll(cases(row));
                StringBuilder rows = byAction.computeIfAbsent(result, unused -> new StringBuilder());
                rows.append("| **").append(result).append("** |");
                for (int fact = 0; fact < FACTS.size(); fact++) {
                    rows.append(' ').append(describe(row.get(fact), FACTS.get(fact))).append(" |");
                }
                rows.append('\n');
            }
        });
        return byAction.isEmpty() ? "" : "\n## " + title + "\n\n| action | contract | exit | transaction | writes |\n"
                + "| --- | --- | --- | --- | --- |\n" + String.join("", byAction.values());
    }

    private static List<List<Object>> widest(List<Object> seed, Map<List<Object>, String> outcomes) {
        List<List<Object>> row = new ArrayList<>(seed.stream().map(List::of).toList());
        for (int fact : List.of(3, 1, 2, 0)) {
            row.set(fact, FACTS.get(fact).stream().filter(value -> {
                List<List<Object>> slice = new ArrayList<>(row);
                slice.set(fact, List.of(value));
                return cases(slice).stream().allMatch(one -> outcomes.get(one).equals(outcomes.get(seed)));
            }).toList());
        }
        return row;
    }

    private static List<List<Object>> cases(List<List<Object>> row) {
        List<List<Object>> all = List.of(List.of());
        for (List<Object> values : row) {
            all = all.stream().flatMap(start -> values.stream()
                    .map(value -> Stream.concat(start.stream(), Stream.of(value)).toList())).toList();
        }
        return all;
    }

    private static String describe(List<Object> chosen, List<Object> all) {
        List<Object> others = all.stream().filter(value -> !chosen.contains(value)).toList();
        if (others.isEmpty()) {
            return "any";
        }
        boolean namesOthers = others.size() < chosen.size() || others.equals(KEEPING_VALUE);
        return (namesOthers ? others : chosen).stream().map(Object::toString)
                .collect(Collectors.joining(", ", namesOthers ? "all but " : "", ""));
    }
}
