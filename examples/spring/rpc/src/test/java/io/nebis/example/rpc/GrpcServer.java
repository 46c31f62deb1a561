// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.rpc;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.nebis.example.rpc.calls.Note;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import net.devh.boot.grpc.server.serverfactory.GrpcServerConfigurer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

/** One gRPC server with eight threads, and a client for it. */
final class GrpcServer implements AutoCloseable {
    final ConfigurableApplicationContext app;
    private final ManagedChannel channel;

    static class Threads {
        @Bean
        ExecutorService serverThreads() {
            return Executors.newFixedThreadPool(8);
        }

        @Bean
        GrpcServerConfigurer ownThreads(ExecutorService serverThreads) {
            return server -> server.executor(serverThreads);
        }
    }

    /** A call that has been sent. */
    record Sent(Future<Note> reply, AtomicReference<Metadata> trailers) {
        /** Returns the reply's text, or the status. */
        String outcome() {
            try {
                return reply.get(Apps.PATIENCE.toSeconds(), TimeUnit.SECONDS).getText();
            } catch (Exception failure) {
                Status status = reply.isCancelled() ? Status.CANCELLED : Status.fromThrowable(failure);
                return status.getCode() + (trailer("idempotency-status") == null ? ""
                        : " " + trailer("idempotency-status"));
            }
        }

        String trailer(String name) {
            return trailers.get() == null ? null : trailers.get().get(GrpcTest.key(name));
        }
    }

    GrpcServer(List<String> frameworks, List<Class<?>> beans, String... settings) {
        int port = Apps.freePort();
        app = Apps.start(Stream.concat(Stream.of(Apps.GRPC_SPRING), frameworks.stream()).toList(),
                Stream.concat(Stream.of(Threads.class), beans.stream()).toList(),
                Stream.concat(Stream.of("grpc.server.port=" + port), Stream.of(settings)).toArray(String[]::new));
        channel = Grpc.newChannelBuilder("127.0.0.1:" + port, InsecureChannelCredentials.create()).build();
    }

    Sent send(MethodDescriptor<Note, Note> method, Note request) {
        return send(method, request, CallOptions.DEFAULT, Map.of());
    }

    Sent send(MethodDescriptor<Note, Note> method, Note request, CallOptions options, Map<String, String> headers) {
        Metadata metadata = new Metadata();
        headers.forEach((name, value) -> metadata.put(GrpcTest.key(name), value));
        AtomicReference<Metadata> trailers = new AtomicReference<>();
        Channel intercepted = ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(metadata),
                MetadataUtils.newCaptureMetadataInterceptor(new AtomicReference<>(), trailers));
        return new Sent(ClientCalls.futureUnaryCall(intercepted.newCall(method, options), request), trailers);
    }

    @Override
    public void close() {
        channel.shutdownNow();
        app.close();
    }
}
