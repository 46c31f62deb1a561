// SPDX-License-Identifier: Apache-2.0
import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.IdempotentStep;
import io.nebis.spring.NotExecutedException;
import java.util.ArrayList;
import java.util.List;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/**
 * An application as it was written for the starter of Nebis 0.5.0, with a failure expression and a fallback.
 * Usage: {@code User write|verify [--property=value ...]}
 */
@EnableAutoConfiguration
@Import({User.Ledger.class, User.Shop.class})
public class User {
    private static final List<String> RUNS = new ArrayList<>();
    private static boolean stopsBeforeCharge;
    private static int checks;
    private static int broken;

    public record Receipt(String order, long cents) {
    }

    public static class Ledger {
        private final JdbcTemplate jdbc;

        public Ledger(JdbcTemplate jdbc) {
            this.jdbc = jdbc;
        }

        @Transactional
        @Idempotent(bizType = "book", effects = "database", keyExpression = "#order",
                failureExpression = "#result.cents() < 0")
        public Receipt book(String order, long cents) {
            RUNS.add("book " + order);
            if (cents > 0) {
                jdbc.update("INSERT INTO ledger VALUES (?)", order);
            }
            return new Receipt(order, cents);
        }

        @Idempotent(bizType = "pay", effects = "external", keyExpression = "#order")
        public Receipt pay(String order) {
            RUNS.add("pay " + order);
            if (order.equals("lost")) {
                throw new IllegalStateException("the bank did not answer");
            }
            if (order.equals("declined")) {
                IdempotentContext.current().markNotExecuted();
            }
            return new Receipt(order, 5);
        }

        @Transactional
        @IdempotentStep(value = "reserve", effects = "database", item = "#order")
        public void reserve(String order) {
            RUNS.add("reserve " + order);
            jdbc.update("INSERT INTO ledger VALUES (?)", order);
        }

        @IdempotentStep(value = "voucher", effects = "external", arguments = "#order")
        public void redeem(String order) {
            RUNS.add("redeem " + order);
            throw new NotExecutedException("no voucher");
        }

        @IdempotentStep(value = "charge", effects = "external")
        public Receipt charge(String order) {
            RUNS.add("charge " + order);
            return new Receipt(order, 7);
        }
    }

    public static class Shop {
        private final Ledger ledger;

        public Shop(Ledger ledger) {
            this.ledger = ledger;
        }

        @Idempotent(bizType = "checkout", keyExpression = "#order", steps = {"voucher", "reserve", "charge"})
        public Receipt checkout(String order) {
            try {
                ledger.redeem(order);
            } catch (NotExecutedException none) {
                ledger.reserve(order);
            }
            if (stopsBeforeCharge) {
                throw new IllegalStateException("the request stops between its steps");
            }
            return ledger.charge(order);
        }
    }

    public static void main(String[] arguments) {
        boolean write = arguments[0].equals("write");
        try (ConfigurableApplicationContext context = SpringApplication.run(User.class, arguments)) {
            context.getBean(JdbcTemplate.class)
                    .execute("CREATE TABLE IF NOT EXISTS ledger (name VARCHAR(20) PRIMARY KEY)");
            Ledger ledger = context.getBean(Ledger.class);
            Shop shop = context.getBean(Shop.class);
            expect(new Receipt("written", 3), ledger.book("written", 3));
            expect(new Receipt("empty", 0), ledger.book("empty", 0));
            expect(new Receipt("failed", -1), ledger.book("failed", -1));
            expect(new Receipt("paid", 5), ledger.pay("paid"));
            expect(new Receipt("declined", 5), ledger.pay("declined"));
            expect(new Receipt("finished", 7), shop.checkout("finished"));
            if (write) {
                expect("failed", failureOf(() -> ledger.pay("lost")));
                stopsBeforeCharge = true;
                expect("failed", failureOf(() -> shop.checkout("open")));
            } else {
                expect("outcome-unknown", failureOf(() -> ledger.pay("lost")));
                expect(new Receipt("open", 7), shop.checkout("open"));
                expect(List.of("book failed", "pay declined", "charge open"), RUNS);
            }
        }
        System.out.println("checks=" + checks + " broken=" + broken);
        System.exit(broken == 0 ? 0 : 1);
    }

    private static String failureOf(Runnable call) {
        try {
            call.run();
            return null;
        } catch (IdempotentException refusal) {
            return refusal.getProblem();
        } catch (RuntimeException failure) {
            return "failed";
        }
    }

    private static void expect(Object expected, Object found) {
        checks++;
        if (!expected.equals(found)) {
            broken++;
            System.out.println("broken: expected " + expected + ", but found " + found);
        }
    }
}
