// SPDX-License-Identifier: Apache-2.0
package io.nebis.bench;

import java.io.File;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;

/** The starter beside a hand-written aspect, in one JVM and on the same servers. `make bench-spring` runs it. */
@SpringBootConfiguration(proxyBeanMethods = false)
@EnableAutoConfiguration
@Import({Orders.class, OrderController.class, HandWrittenAspect.class})
public class Benchmark {
    public static void main(String[] arguments) {
        Options options;
        try {
            options = Options.parse(List.of(arguments));
        } catch (IllegalArgumentException wrong) {
            System.err.println(wrong.getMessage() + "\n" + Options.USAGE);
            System.exit(2);
            return;
        }
        try {
            System.exit(measure(options).missedBound() ? 1 : 0);
        } catch (IOException | InterruptedException | ExecutionException | RuntimeException failure) {
            failure.printStackTrace();
            System.exit(2);
        }
    }

    private static Report measure(Options options) throws IOException, InterruptedException, ExecutionException {
        Report report = new Report();
        for (Database database : options.databases()) {
            System.err.println(database.label());
            try (ConfigurableApplicationContext context = start(database, options, "nebis.connections=native");
                    ConfigurableApplicationContext bridged = start(database, options, "nebis.connections=application");
                    ConfigurableApplicationContext virtual = start(database, options, "nebis.connections=native",
                            "spring.threads.virtual.enabled=true")) {
                JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
                database.schema().forEach(jdbc::execute);
                Contest contest = new Contest(context.getBean(Orders.class), bridged.getBean(Orders.class),
                        portOf(context), portOf(virtual), jdbc);
                Duration turn = Duration.ofMillis(options.quick() ? 200 : 800);
                // The second database finds most of the code compiled.
                int warmUps = database == options.databases().get(0) ? 9 : 2;
                report.add(database,
                        contest.run(options.contestants(), options.quick() ? 1 : warmUps, options.rounds(), turn));
            }
        }
        report.compareDatabases();
        if (options.json() != null) {
            report.save(new File(options.json()), options.quick());
        }
        return report;
    }

    private static int portOf(ConfigurableApplicationContext context) {
        return context.getEnvironment().getRequiredProperty("local.server.port", Integer.class);
    }

    private static ConfigurableApplicationContext start(Database database, Options options, String... own) {
        List<String> properties = new ArrayList<>(List.of("--spring.datasource.url=" + database.url(),
                "--spring.data.redis.url=redis://" + Database.address("REDIS")));
        Stream.concat(Stream.of(own), options.settings().stream()).forEach(setting -> properties.add("--" + setting));
        return SpringApplication.run(Benchmark.class, properties.toArray(String[]::new));
    }
}
