// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.rpc.ErrorInfo;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.InternalMetadata;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.nebis.example.rpc.wallet.DebitReply;
import io.nebis.example.rpc.wallet.DebitRequest;
import io.nebis.example.rpc.wallet.WalletGrpc;
import io.nebis.example.rpc.wallet.WalletService;
import io.nebis.spring.Idempotent;
import io.nebis.spring.test.AutoConfigureCrashTest;
import io.nebis.spring.test.CrashReport;
import io.nebis.spring.test.CrashTest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import net.devh.boot.grpc.server.service.GrpcService;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Unary methods behind the real servers of both Spring integrations. */
@Tag("rpc")
class GrpcTest {
    private static volatile BiConsumer<DebitRequest, StreamObserver<DebitReply>> body;

    @GrpcService
    static class Atomic extends WalletGrpc.WalletImplBase {
        @Override
        @Transactional
        @Idempotent(bizType = "grpcAtomic", effects = "database")
        public void debit(DebitRequest request, StreamObserver<DebitReply> reply) {
            body.accept(request, reply);
        }
    }

    @GrpcService
    static class External extends WalletGrpc.WalletImplBase {
        @Override
        @Idempotent(bizType = "grpcExternal", effects = "external", keyFromHeader = "Idempotency-Key")
        public void debit(DebitRequest request, StreamObserver<DebitReply> reply) {
            body.accept(request, reply);
        }
    }

    static class Debits {
        @Autowired Ledger ledger;

        @Transactional
        @Idempotent(bizType = "grpcBelow", effects = "database", keyFromHeader = "Idempotency-Key")
        public List<DebitReply> debit(DebitRequest request) {
            return List.of(DebitReply.newBuilder().setEntryId(ledger.add("wallet", request.getOrderId())).build());
        }
    }

    @GrpcService
    static class Plain extends WalletGrpc.WalletImplBase {
        @Autowired Debits debits;

        @Override
        public void debit(DebitRequest request, StreamObserver<DebitReply> reply) {
            reply.onNext(debits.debit(request).get(0));
            reply.onCompleted();
        }
    }

    static class Streaming extends WalletGrpc.WalletImplBase {
        @Override
        @Idempotent(bizType = "grpcStream", effects = "database")
        public void statement(DebitRequest request, StreamObserver<DebitReply> reply) { }
    }

    @AutoConfigureCrashTest
    static class WithCrashTest { }

    /** One server, and a client for it. */
    static final class Server implements AutoCloseable {
        final ConfigurableApplicationContext app;
        final ManagedChannel channel;
        final AtomicReference<Metadata> trailers = new AtomicReference<>();

        Server(String framework, Class<?>... beans) {
            int port = Apps.freePort();
            app = Apps.start(List.of(framework), List.of(beans), "grpc.server.port=" + port,
                    "spring.grpc.server.address=127.0.0.1", "spring.grpc.server.port=" + port);
            channel = Grpc.newChannelBuilder("127.0.0.1:" + port, InsecureChannelCredentials.create()).build();
        }

        String debit(String order, long cents, String... metadata) {
            Metadata sent = new Metadata();
            sent.put(key("idempotency-key"), order);
            for (int i = 0; i < metadata.length; i += 2) {
                sent.put(key(metadata[i]), metadata[i + 1]);
            }
            return WalletGrpc.newBlockingStub(channel).withInterceptors(MetadataUtils.newAttachHeadersInterceptor(sent),
                            MetadataUtils.newCaptureMetadataInterceptor(new AtomicReference<>(), trailers))
                    .debit(DebitRequest.newBuilder().setOrderId(order).setAccount(1).setCents(cents).build())
                    .getEntryId();
        }

        /** Returns the status of a call that fails, and Nebis's problem type or "null". */
        String failure(String order, long cents, String... metadata) {
            Throwable failure = catchThrowable(() -> debit(order, cents, metadata));
            return Status.fromThrowable(failure).getCode() + " " + trailers.get().get(key("idempotency-status"));
        }

        void write(DebitRequest request, StreamObserver<DebitReply> reply) {
            String id = app.getBean(Ledger.class).add("wallet", request.getOrderId());
            reply.onNext(DebitReply.newBuilder().setEntryId(id).build());
            reply.onCompleted();
        }

        @Override
        public void close() {
            channel.shutdownNow();
            app.close();
        }
    }

    private static Server server;
    private final String order = UUID.randomUUID().toString();

    static Metadata.Key<String> key(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }

    @BeforeAll
    static void start() {
        server = new Server(Apps.GRPC_SPRING, Atomic.class);
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @BeforeEach
    void writeByDefault() {
        body = server::write;
    }

    @ParameterizedTest
    @ValueSource(strings = {Apps.GRPC_SPRING, Apps.SPRING_GRPC})
    void aRepeatGetsTheFirstReplyAndEachTenantItsOwn(String framework) {
        try (Server own = new Server(framework, Atomic.class)) {
            body = own::write;
            String first = own.debit(order, 5, "tenant-id", "a");
            assertThat(own.trailers.get().get(key("idempotency-replayed"))).isNull();
            assertThat(own.debit(order, 5, "tenant-id", "a")).isEqualTo(first);
            assertThat(own.trailers.get().get(key("idempotency-replayed"))).isEqualTo("true");
            assertThat(own.failure(order, 6, "tenant-id", "a")).isEqualTo("INVALID_ARGUMENT mismatch");
            assertThat(own.debit(order, 5, "tenant-id", "b")).isNotEqualTo(first);
            assertThat(Apps.effects(own.app, order)).isEqualTo(2);
        }
    }

    @Test
    void aRefusalHasTheDetailsOfTheCppAdapter() throws IOException {
        server.debit(order, 5, "authorization", "Bearer ann");
        Throwable refusal = catchThrowable(() -> server.debit(order, 5, "authorization", "Bearer bob"));
        assertThat(StatusProto.fromThrowable(refusal).getDetails(0).unpack(ErrorInfo.class))
                .isEqualTo(ErrorInfo.newBuilder().setReason("OTHER_CREDENTIAL").setDomain("nebis").build());
    }

    @Test
    void aHeaderThatGrpcCannotReadIsIgnored() {
        Metadata odd = InternalMetadata.newMetadata("x-price$".getBytes(StandardCharsets.US_ASCII), new byte[] {'1'});
        DebitReply reply = WalletGrpc.newBlockingStub(server.channel)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(odd))
                .debit(DebitRequest.newBuilder().setOrderId(order).build());
        assertThat(reply.getEntryId()).isNotEmpty();
    }

    @Test
    void concurrentCopiesWaitForTheFirstReply() {
        List<CompletableFuture<String>> calls = Stream.generate(() -> CompletableFuture.supplyAsync(
                () -> server.debit(order, 5), task -> new Thread(task).start())).limit(8).toList();
        assertThat(calls.stream().map(CompletableFuture::join).distinct()).hasSize(1);
        assertThat(Apps.effects(server.app, order)).isOne();
    }

    @Test
    void theClientGetsNoReplyOfATransactionThatFails() {
        body = (request, reply) -> {
            server.write(request, reply);
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void beforeCommit(boolean readOnly) {
                    throw new IllegalStateException("conflict");
                }
            });
        };
        assertThatThrownBy(() -> server.debit(order, 5)).isInstanceOf(StatusRuntimeException.class);
        body = server::write;
        server.debit(order, 5);
        assertThat(Apps.effects(server.app, order)).isOne();
    }

    @Test
    void anErrorWithoutAWriteFreesTheKey() {
        body = (request, reply) -> reply.onError(Status.NOT_FOUND.asRuntimeException());
        assertThat(server.failure(order, 5)).isEqualTo("NOT_FOUND null");
        body = server::write;
        assertThat(server.debit(order, 5)).isNotEmpty();
    }

    @Test
    void anErrorAfterAWriteStillCommitsAndIsReplayed() {
        Metadata trailers = new Metadata();
        trailers.put(key("reason"), "frozen");
        body = (request, reply) -> {
            assertThat(((ServerCallStreamObserver<DebitReply>) reply).isCancelled()).isFalse();
            server.app.getBean(Ledger.class).add("declined", order);
            reply.onError(Status.PERMISSION_DENIED.withDescription("declined").asException(trailers));
        };
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> server.debit(order, 5)).hasMessage("PERMISSION_DENIED: declined");
            assertThat(server.trailers.get().get(key("reason"))).isEqualTo("frozen");
        }
        assertThat(Apps.effects(server.app, order)).isOne();
    }

    @Test
    void aReplyAfterTheCommitReachesTheFirstCallerAndRunsOnce() {
        body = (request, reply) -> TransactionSynchronizationManager.registerSynchronization(
                new TransactionSynchronization() {
                    @Override
                    public void afterCommit() {
                        new Thread(() -> server.write(request, reply)).start();
                    }
                });
        assertThat(server.debit(order, 5)).isNotEmpty().isEqualTo(server.debit(order, 5));
        assertThat(Apps.effects(server.app, order)).isOne();
    }

    @Test
    void anExternalMethodMayReplyFromAnotherThreadAndItsErrorHoldsTheKey() {
        try (Server own = new Server(Apps.GRPC_SPRING, External.class)) {
            body = (request, reply) -> new Thread(() -> own.write(request, reply)).start();
            assertThat(own.debit(order, 5)).isEqualTo(own.debit(order, 5));
            body = (request, reply) -> reply.onError(Status.UNAVAILABLE.asRuntimeException());
            assertThat(own.failure(order + "-2", 5)).isEqualTo("UNAVAILABLE null");
            assertThat(own.failure(order + "-2", 5)).isEqualTo("FAILED_PRECONDITION outcome-unknown");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {Apps.GRPC_SPRING, Apps.SPRING_GRPC})
    void aBeanBelowTheServiceSeesTheMetadataAndReplaysMessages(String framework) {
        try (Server own = new Server(framework, Plain.class, Debits.class)) {
            assertThat(own.debit(order, 5)).isEqualTo(own.debit(order, 5));
            assertThat(own.failure(order, 6)).isEqualTo("INVALID_ARGUMENT mismatch");
        }
    }

    @Test
    void aStreamingMethodStopsTheStart() {
        assertThatThrownBy(() -> Apps.start(List.of(), List.of(Streaming.class)))
                .hasStackTraceContaining("a stream has no single reply");
    }

    @Test
    void theRecipePassesTheCrashTest() {
        try (Server own = new Server(Apps.GRPC_SPRING, WalletService.class, WithCrashTest.class)) {
            JdbcTemplate jdbc = own.app.getBean(JdbcTemplate.class);
            CrashReport report = own.app.getBean(CrashTest.class).of(key -> own.debit(key, 5))
                    .refusal(key -> jdbc.update("UPDATE rpc_accounts SET cents = 0 WHERE id = 1"),
                            key -> jdbc.update("UPDATE rpc_accounts SET cents = 1000000 WHERE id = 1"))
                    .effect("balance", () -> Apps.number(own.app, "SELECT cents FROM rpc_accounts WHERE id = 1"))
                    .timeout(Apps.PATIENCE).forbidOperator().verify();
            assertThat(report.rows()).anyMatch(row -> row.scenario().startsWith("die"));
        }
    }
}
