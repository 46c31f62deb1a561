// SPDX-License-Identifier: Apache-2.0
import io.grpc.health.v1.HealthCheckRequest;
import io.nebis.spring.Idempotent;
import io.nebis.spring.Idempotent.Effects;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.IdempotentOperator;
import io.nebis.spring.IdempotentOutcomeResolver.Finding;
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

/**
 * An application as it was written for the starter of Nebis 0.8.0, with a marked effect, a protobuf argument and the
 * operator's bean. Usage: {@code User write|verify [--property=value ...]}
 */
@EnableAutoConfiguration
@Import(User.Shop.class)
public class User {
    private static final List<String> RUNS = new CopyOnWriteArrayList<>();
    private static final Semaphore HANGING = new Semaphore(0);
    private static final int MAX_WAIT_SECONDS = 120;
    private static boolean write;
    private static int checks;
    private static int broken;

    public static class Shop {
        @Idempotent(bizType = "pay", effects = Effects.EXTERNAL, keyExpression = "#order", marksEffectStart = true)
        public String pay(String order) {
            hangIf(order.equals("unmarked"));
            IdempotentContext.current().markEffectStart();
            RUNS.add(order);
            hangIf(order.equals("marked"));
            if (order.equals("settled")) {
                throw new IllegalStateException("the bank did not answer");
            }
            return "paid";
        }

        /** The message's only field is noise. */
        @Idempotent(bizType = "check", effects = Effects.EXTERNAL, keyExpression = "#order")
        public String check(String order, HealthCheckRequest request) {
            RUNS.add(order);
            return IdempotentContext.current().requestId().isEmpty() ? "no id" : request.getService();
        }
    }

    public static void main(String[] arguments) throws Exception {
        write = arguments[0].equals("write");
        ApplicationContext context = SpringApplication.run(User.class, arguments);
        Shop shop = context.getBean(Shop.class);
        IdempotentOperator operator = context.getBean(IdempotentOperator.class);
        expect("write", shop.check("message", HealthCheckRequest.newBuilder().setService(arguments[0]).build()));
        if (write) {
            try {
                shop.pay("settled");
            } catch (IllegalStateException unanswered) {
                expect(IdempotentOperator.Result.DONE, operator.settle(operator.find("pay", "settled").get(0),
                        Finding.happened("on the statement"), "compat", "the bank has confirmed it"));
            }
            for (String order : List.of("unmarked", "marked")) {
                new Thread(() -> shop.pay(order)).start();
                expect(true, HANGING.tryAcquire(MAX_WAIT_SECONDS, TimeUnit.SECONDS));
            }
        } else {
            expect("paid", outcomeOf(() -> shop.pay("unmarked")));
            expect("outcome-unknown", outcomeOf(() -> shop.pay("marked")));
            expect(List.of("marked"), operator.held(null).entries().stream().map(entry -> entry.key()).toList());
        }
        expect("on the statement", shop.pay("settled"));
        expect(write ? List.of("message", "settled", "marked") : List.of("unmarked"), RUNS);
        System.out.println("checks=" + checks + " broken=" + broken);
        // For the hanging requests, this is a crash.
        Runtime.getRuntime().halt(broken == 0 ? 0 : 1);
    }

    private static void hangIf(boolean isCrashPoint) {
        if (write && isCrashPoint) {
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
