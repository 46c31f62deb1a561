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
    private static final Duration ROUND_TRIP = Duration.ofMillis(1);
    private static final String WITH_PAYMENTS = "spring.main.sources=" + Payments.class.getName();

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
            measure(options);
            System.exit(0);
        } catch (IOException | InterruptedException | ExecutionException | RuntimeException failure) {
            failure.printStackTrace();
            System.exit(2);
        }
    }

    private static void measure(Options options) throws IOException, InterruptedException, ExecutionException {
        Report report = new Report();
        for (Database database : options.databases()) {
            System.err.println(database.label());
            if (!options.contestants().equals(List.of(LargeInputs.NAME))) {
                measureOrders(database, options, report);
            }
            if (options.includes(LargeInputs.NAME) && database == Database.POSTGRES) {
                measureLargeInputs(database, options, report);
            }
        }
        report.compareDatabases();
        if (options.json() != null) {
            report.save(new File(options.json()), options.quick());
        }
    }

    private static void measureOrders(Database database, Options options, Report report)
            throws IOException, InterruptedException, ExecutionException {
        // The guards also run on the previous release, which refuses a step in a transaction.
        boolean pays = Payments.CONTESTANTS.stream().anyMatch(options::includes);
        try (ConfigurableApplicationContext context = pays
                        ? start(database, options, "nebis.connections=native", WITH_PAYMENTS)
                        : start(database, options, "nebis.connections=native");
                ConfigurableApplicationContext bridged = start(database, options, "nebis.connections=application");
                ConfigurableApplicationContext locked = start(database, options, "nebis.connections=native",
                        "nebis.idempotent.lock.skip-atomic=false");
                ConfigurableApplicationContext virtual = start(database, options, "nebis.connections=native",
                        "spring.threads.virtual.enabled=true")) {
            JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
            database.schema().forEach(jdbc::execute);
            Orders orders = context.getBean(Orders.class);
            Payments payments = pays ? context.getBean(Payments.class) : null;
            Contest contest = new Contest(orders, bridged.getBean(Orders.class), payments, portOf(context),
                    portOf(virtual), portOf(locked), jdbc);
            SingleCaller caller = new SingleCaller(contest, jdbc, options);
            // Bytes are counted first, while the tables have no free space. Times are taken last, on compiled code.
            if (options.includes(SingleCaller.NAME) && database == Database.POSTGRES) {
                SingleCaller.Usage own = caller.usage(orders::unprotected);
                report.addUsage(database, caller.usage(orders::starter).minus(own),
                        caller.usage(orders::byHand).minus(own));
            }
            if (pays && database == Database.POSTGRES) {
                report.addCommits(database, Payments.EXTERNAL, caller.usage(payments::external));
                report.addCommits(database, Payments.STEP, caller.usage(payments::withStep));
            }
            report.add(database, contest.run(options));
            if (options.includes(SingleCaller.NAME)) {
                report.addTimes(database, caller.addedMillis(orders), measureRemote(database, options, caller));
            }
            contest.audit();
        }
    }

    private static void measureLargeInputs(Database database, Options options, Report report)
            throws IOException, InterruptedException, ExecutionException {
        try (ConfigurableApplicationContext context = start(database, options, "nebis.connections=native",
                "spring.main.sources=" + Shipments.class.getName())) {
            LargeInputs.measure(context.getBean(Shipments.class), portOf(context), options).forEach(report::addCost);
        }
    }

    /** Starts the application once more, with a delay on the way to each server. */
    private static SingleCaller.AddedMillis measureRemote(Database database, Options options, SingleCaller caller)
            throws IOException, InterruptedException {
        try (DelayProxy toDatabase = new DelayProxy(Database.address(database.name()), ROUND_TRIP);
                DelayProxy toRedis = new DelayProxy(Database.address("REDIS"), ROUND_TRIP);
                ConfigurableApplicationContext remote = start(database.url(toDatabase.address()), toRedis.address(),
                        options, "nebis.connections=native", "spring.datasource.hikari.minimum-idle=2")) {
            return caller.addedMillis(remote.getBean(Orders.class));
        }
    }

    private static int portOf(ConfigurableApplicationContext context) {
        return context.getEnvironment().getRequiredProperty("local.server.port", Integer.class);
    }

    private static ConfigurableApplicationContext start(Database database, Options options, String... own) {
        return start(database.url(Database.address(database.name())), Database.address("REDIS"), options, own);
    }

    /** The starter finds both servers in Spring's own properties, as in a user's application. */
    private static ConfigurableApplicationContext start(String url, String redis, Options options, String... own) {
        List<String> properties = new ArrayList<>(List.of("--spring.datasource.url=" + url,
                "--spring.data.redis.url=redis://" + redis));
        Stream.concat(Stream.of(own), options.settings().stream()).forEach(setting -> properties.add("--" + setting));
        return SpringApplication.run(Benchmark.class, properties.toArray(String[]::new));
    }
}
