// SPDX-License-Identifier: Apache-2.0
import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.IdempotentStep;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.OutcomeUnknownException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/**
 * An application as it was written for the starter of Nebis 0.6.0, with a transaction below a protected method, an undo
 * step and a held key. Usage: {@code User write|verify [--property=value ...]}
 */
@EnableAutoConfiguration
@Import({User.Ledger.class, User.Shop.class})
public class User {
    private static final List<String> RUNS = new CopyOnWriteArrayList<>();
    private static final Semaphore HANGING = new Semaphore(0);
    private static final int MAX_WAIT_SECONDS = 120;
    private static boolean write;
    private static int checks;
    private static int broken;

    public record Form(String id, long timestamp) {
    }

    public static class Ledger {
        private final JdbcTemplate jdbc;

        public Ledger(JdbcTemplate jdbc) {
            this.jdbc = jdbc;
        }

        @Transactional
        public void insert(String order) {
            jdbc.update("INSERT INTO ledger VALUES (?)", order);
            hangIf(order.equals("uncommitted"));
        }

        @IdempotentStep(value = "charge", effects = "external")
        public void charge(String order) {
            RUNS.add("charge " + order);
        }

        @IdempotentStep(value = "refund", effects = "external", undoes = "charge")
        public void refund(String order) {
            RUNS.add("refund " + order);
            if (write && order.equals("postponed")) {
                throw new NotExecutedException("the bank is closed");
            }
        }
    }

    public static class Shop {
        private final Ledger ledger;

        public Shop(Ledger ledger) {
            this.ledger = ledger;
        }

        @Idempotent(bizType = "book", effects = "database", keyExpression = "#order")
        public String book(String order) {
            RUNS.add("book " + order);
            ledger.insert(order);
            hangIf(order.equals("committed"));
            return "booked";
        }

        @Idempotent(bizType = "submit", effects = "external", keyExpression = "#form")
        public long submit(Form form) {
            return form.timestamp();
        }

        @Transactional
        @Idempotent(bizType = "transfer", effects = "database", keyExpression = "#order")
        public String transfer(String order) {
            RUNS.add("transfer " + order);
            ledger.insert(order);
            throw new OutcomeUnknownException("the bank did not answer");
        }

        @Idempotent(bizType = "checkout", keyExpression = "#order", steps = {"charge", "refund"},
                failureExpression = "#result == 'sold out'")
        public String checkout(String order) {
            ledger.charge(order);
            ledger.refund(order);
            return "sold out";
        }
    }

    public static void main(String[] arguments) throws InterruptedException {
        write = arguments[0].equals("write");
        ApplicationContext context = SpringApplication.run(User.class, arguments);
        JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
        jdbc.execute("CREATE TABLE IF NOT EXISTS ledger (name VARCHAR(20))");
        Shop shop = context.getBean(Shop.class);
        expect("booked", shop.book("finished"));
        expect(1L, shop.submit(new Form("noisy", write ? 1 : 2)));
        expect("sold out", shop.checkout("refunded"));
        if (write) {
            expect("not-executed", outcomeOf(() -> shop.checkout("postponed")));
            expect("handler-failed", outcomeOf(() -> shop.transfer("held")));
            new Thread(() -> shop.book("uncommitted")).start();
            new Thread(() -> shop.book("committed")).start();
            expect(true, HANGING.tryAcquire(2, MAX_WAIT_SECONDS, TimeUnit.SECONDS));
        } else {
            expect("sold out", shop.checkout("postponed"));
            expect("outcome-unknown", outcomeOf(() -> shop.transfer("held")));
            expect("booked", outcomeOf(() -> shop.book("uncommitted")));
            expect("outcome-unknown", outcomeOf(() -> shop.book("committed")));
            expect(List.of("refund postponed", "book uncommitted"), RUNS);
            expect(List.of("committed", "finished", "uncommitted"),
                    jdbc.queryForList("SELECT name FROM ledger ORDER BY name", String.class));
        }
        System.out.println("checks=" + checks + " broken=" + broken);
        // For the hanging requests, this is a crash.
        Runtime.getRuntime().halt(broken == 0 ? 0 : 1);
    }

    private static void hangIf(boolean condition) {
        if (write && condition) {
            HANGING.release();
            new CompletableFuture<Void>().join();
        }
    }

    /** Returns the call's value or problem, once its key is no longer in progress. */
    private static String outcomeOf(Supplier<String> call) throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(MAX_WAIT_SECONDS);
        while (true) {
            try {
                return call.get();
            } catch (IdempotentException refusal) {
                if (!"in-progress".equals(refusal.getProblem()) || System.nanoTime() > deadline) {
                    return refusal.getProblem();
                }
                Thread.sleep(100);
            }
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
