// SPDX-License-Identifier: Apache-2.0
import io.grpc.Channel;
import io.grpc.Metadata;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.nebis.spring.Idempotent;
import io.nebis.spring.Idempotent.Effects;
import io.nebis.spring.IdempotentException;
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
import org.springframework.dao.QueryTimeoutException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/**
 * An application as it was written for the starter of Nebis 0.7.0, with a transaction that completes its request, a
 * window and a gRPC method. Usage: {@code User write|verify [--property=value ...]}
 */
@EnableAutoConfiguration
@Import({User.Ledger.class, User.Shop.class})
public class User {
    private static final List<String> RUNS = new CopyOnWriteArrayList<>();
    private static final Semaphore HANGING = new Semaphore(0);
    private static final int MAX_WAIT_SECONDS = 120;
    private static JdbcTemplate jdbc;
    private static boolean write;
    private static int checks;
    private static int broken;

    public static class Ledger {
        @Transactional
        public void insert(String order) {
            RUNS.add(order);
            jdbc.update("INSERT INTO ledger VALUES (?)", order);
        }
    }

    /** It implements gRPC's own health service, so that this program needs no generated code. */
    public static class Shop extends HealthGrpc.HealthImplBase {
        private final Ledger ledger;

        public Shop(Ledger ledger) {
            this.ledger = ledger;
        }

        @Idempotent(bizType = "book", effects = Effects.DATABASE, keyExpression = "#order", commitsIn = "Ledger.insert")
        public String book(String order) {
            ledger.insert(order);
            if (order.equals("timed-out")) {
                throw new QueryTimeoutException("the cache did not answer");
            }
            if (write && order.equals("crashed")) {
                HANGING.release();
                new CompletableFuture<Void>().join();
            }
            return "booked";
        }

        @Idempotent(bizType = "save", effects = Effects.DATABASE, keyExpression = "#address", window = "1h")
        public String save(String address) {
            ledger.insert(address);
            return "saved";
        }

        @Override
        @Idempotent(bizType = "check", effects = Effects.DATABASE)
        public void check(HealthCheckRequest request, StreamObserver<HealthCheckResponse> reply) {
            ledger.insert(request.getService());
            if (request.getService().equals("south")) {
                Metadata trailers = metadata("reason", "snow");
                reply.onError(Status.NOT_FOUND.withDescription("closed").asRuntimeException(trailers));
                return;
            }
            reply.onNext(HealthCheckResponse.newBuilder().setStatus(HealthCheckResponse.ServingStatus.SERVING).build());
            reply.onCompleted();
        }
    }

    public static void main(String[] arguments) throws Exception {
        write = arguments[0].equals("write");
        ApplicationContext context = SpringApplication.run(User.class, arguments);
        jdbc = context.getBean(JdbcTemplate.class);
        jdbc.execute("CREATE TABLE IF NOT EXISTS ledger (name VARCHAR(20))");
        Shop shop = context.getBean(Shop.class);
        InProcessServerBuilder.forName("shop").addService(shop)
                .intercept(context.getBean("nebisGrpcInterceptor", ServerInterceptor.class)).build().start();
        Channel channel = InProcessChannelBuilder.forName("shop").build();
        expect("SERVING", call(channel, "north", "Bearer one"));
        expect("NOT_FOUND closed snow", call(channel, "south", "Bearer one"));
        expect("other-credential", call(channel, "north", "Bearer two"));
        expect("booked", shop.book("finished"));
        expect("done-not-stored", outcomeOf(() -> shop.book("timed-out")));
        if (write) {
            expect("saved", shop.save("home"));
            new Thread(() -> shop.book("crashed")).start();
            expect(true, HANGING.tryAcquire(MAX_WAIT_SECONDS, TimeUnit.SECONDS));
        } else {
            // On a machine whose date is before the recording, the repeat counts as a double click.
            long recorded = jdbc.queryForObject("SELECT min(create_time) FROM idempotent_record", Long.class);
            expect(System.currentTimeMillis() < recorded ? "saved" : "duplicate", outcomeOf(() -> shop.save("home")));
            expect("done-not-stored", outcomeOf(() -> shop.book("crashed")));
        }
        expect(write ? List.of("north", "south", "finished", "timed-out", "home", "crashed") : List.of(), RUNS);
        System.out.println("checks=" + checks + " broken=" + broken);
        // For the hanging request, this is a crash.
        Runtime.getRuntime().halt(broken == 0 ? 0 : 1);
    }

    private static Metadata.Key<String> key(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }

    private static Metadata metadata(String... namesAndValues) {
        Metadata metadata = new Metadata();
        for (int i = 0; i < namesAndValues.length; i += 2) {
            metadata.put(key(namesAndValues[i]), namesAndValues[i + 1]);
        }
        return metadata;
    }

    /** Returns the reply, Nebis's problem or the service's status. All tenants send the same key. */
    private static String call(Channel channel, String tenant, String credential) {
        Metadata headers = metadata("idempotency-key", "check-1", "tenant-id", tenant, "authorization", credential);
        try {
            return HealthGrpc.newBlockingStub(channel)
                    .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                    .check(HealthCheckRequest.newBuilder().setService(tenant).build()).getStatus().name();
        } catch (StatusRuntimeException error) {
            String problem = error.getTrailers().get(key("idempotency-status"));
            return problem != null ? problem : error.getStatus().getCode() + " " + error.getStatus().getDescription()
                    + " " + error.getTrailers().get(key("reason"));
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
