// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/** The values of a test's counters, or their changes. */
record Counts(Map<String, BigDecimal> values) {
    /** Finer differences are the rounding errors of a counter that adds doubles. */
    private static final int MAX_DECIMALS = 8;

    /** Null counts as 0, because SQL's SUM returns it for no rows. */
    static Counts read(Map<String, CrashPlan.Counter> counters) {
        Map<String, BigDecimal> values = new LinkedHashMap<>();
        counters.forEach((name, counter) -> {
            try {
                values.put(name, new BigDecimal(Objects.toString(counter.read().call(), "0"))
                        .setScale(MAX_DECIMALS, RoundingMode.HALF_EVEN));
            } catch (Exception failure) {
                throw new CannotJudge("the counter '" + name + "' threw " + failure, failure);
            }
        });
        return new Counts(values);
    }

    Counts minus(Counts other) {
        Map<String, BigDecimal> changes = new LinkedHashMap<>(values);
        changes.replaceAll((name, value) -> value.subtract(other.values.get(name)));
        return new Counts(changes);
    }

    int sign(String name) {
        return values.get(name).signum();
    }

    List<String> nonZero() {
        return values.keySet().stream().filter(name -> sign(name) != 0).toList();
    }

    @Override
    public String toString() {
        return values.keySet().stream().map(name -> name + "=" + values.get(name).stripTrailingZeros().toPlainString())
                .collect(Collectors.joining(" "));
    }
}
