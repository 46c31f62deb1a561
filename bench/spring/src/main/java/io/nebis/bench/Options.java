// SPDX-License-Identifier: Apache-2.0
package io.nebis.bench;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;

/** The command line. {@code json} is null if the results are not saved. No contestants means all. */
record Options(List<Database> databases, int rounds, boolean quick, List<String> settings, String json,
               List<String> contestants) {
    static final String USAGE = "options: [--only mysql,mariadb,postgres] [--contestants NAME,...] [--rounds 1..100] "
            + "[--guarded] [--quick] [--set PROPERTY=VALUE]... [--json FILE]";

    static Options parse(List<String> arguments) {
        List<Database> databases = List.of(Database.values());
        List<String> settings = new ArrayList<>();
        boolean quick = arguments.contains("--quick");
        int rounds = quick ? 1 : 7;
        String json = null;
        List<String> contestants = List.of();
        for (Iterator<String> words = arguments.iterator(); words.hasNext();) {
            String option = words.next();
            switch (option) {
                case "--quick", "--guarded" -> { }
                case "--only" -> databases =
                        Arrays.stream(value(option, words).split(",")).map(Options::database).toList();
                case "--contestants" -> contestants = List.of(value(option, words).split(","));
                case "--rounds" -> rounds = rounds(value(option, words));
                case "--set" -> settings.add(value(option, words));
                case "--json" -> json = value(option, words);
                default -> throw new IllegalArgumentException("unknown option " + option);
            }
        }
        if (arguments.contains("--guarded")) {
            List<String> guarded = Report.guardedContestants();
            contestants = contestants.isEmpty() ? guarded : contestants.stream().filter(guarded::contains).toList();
        }
        return new Options(databases, rounds, quick, settings, json, contestants);
    }

    boolean includes(String contestant) {
        return contestants.isEmpty() || contestants.contains(contestant);
    }

    private static String value(String option, Iterator<String> words) {
        if (!words.hasNext()) {
            throw new IllegalArgumentException(option + " needs a value");
        }
        return words.next();
    }

    private static Database database(String name) {
        return Arrays.stream(Database.values()).filter(database -> database.label().equals(name)).findFirst()
                .orElseThrow(() -> new IllegalArgumentException("no database is named " + name));
    }

    private static int rounds(String text) {
        if (!text.matches("[1-9][0-9]?|100")) {
            throw new IllegalArgumentException("--rounds must be from 1 to 100");
        }
        return Integer.parseInt(text);
    }
}
