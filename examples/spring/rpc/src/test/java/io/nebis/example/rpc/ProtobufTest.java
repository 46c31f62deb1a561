// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Any;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.nebis.example.rpc.calls.KeysGrpc;
import io.nebis.example.rpc.calls.Note;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Equal messages are the same request, also for records that have the hash of their bytes. */
@Tag("rpc")
class ProtobufTest {
    private static GrpcServer server;
    /** Hashes as release 0.7.0 does. */
    private static GrpcServer pinned;

    private final String order = UUID.randomUUID().toString();

    @BeforeAll
    static void start() {
        pinned = new GrpcServer(List.of(), List.of(KeyServices.OverGrpc.class),
                "nebis.idempotent.request-hash-scheme=4");
        server = new GrpcServer(List.of(), List.of(KeyServices.OverGrpc.class));
    }

    @AfterAll
    static void stop() {
        server.close();
        pinned.close();
    }

    static Stream<MethodDescriptor<Note, Note>> methods() {
        return Stream.of(KeysGrpc.getContentMethod(), KeysGrpc.getOrderMethod(), KeysGrpc.getWholeMethod());
    }

    private Note note(String nonce, long amount, String... names) {
        Note.Builder amounts = Note.newBuilder();
        Stream.of(names).forEach(name -> amounts.putAmounts(name, amount));
        return amounts.clone().setOrder(order).setInner(amounts.clone().setNonce(nonce))
                .setPacked(Any.pack(amounts.build())).build();
    }

    private static String send(GrpcServer to, MethodDescriptor<Note, Note> method, Note note) {
        return to.send(method, note, CallOptions.DEFAULT, Map.of("tenant-id", "a")).outcome();
    }

    @ParameterizedTest
    @MethodSource("methods")
    void theOrderOfAMapAndNoiseDoNotCountButAValueDoes(MethodDescriptor<Note, Note> method) {
        String first = send(server, method, note("1", Long.MAX_VALUE, "a", "b"));
        assertThat(first).hasSize(36);
        assertThat(send(server, method, note("1", Long.MAX_VALUE, "b", "a"))).isEqualTo(first);
        assertThat(send(server, method, note("2", Long.MAX_VALUE, "a", "b"))).isEqualTo(first);
        assertThat(send(server, method, note("1", Long.MAX_VALUE - 1, "a", "b"))).isNotEqualTo(first);
    }

    @ParameterizedTest
    @MethodSource("methods")
    void aRetryThatCrossesTheUpgradeIsReplayed(MethodDescriptor<Note, Note> method) {
        String first = send(pinned, method, note("1", 5, "a", "b"));
        assertThat(first).hasSize(36);
        assertThat(send(server, method, note("1", 5, "a", "b"))).isEqualTo(first);
        assertThat(send(pinned, method, note("1", 5, "b", "a"))).as("the earlier rule").isNotEqualTo(first);
    }

    @ParameterizedTest
    @MethodSource("methods")
    void anInstanceWithTheEarlierHashDoesNotRunANewRecordAgain(MethodDescriptor<Note, Note> method) {
        String first = send(server, method, note("1", 5, "a"));
        assertThat(send(pinned, method, note("1", 5, "a"))).isIn(first, "UNAVAILABLE unavailable");
    }
}
