// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection.redis;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.protocol.AsyncCommand;
import io.lettuce.core.protocol.Command;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.CommandType;
import io.lettuce.core.pubsub.RedisPubSubAdapter;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Hands each batch to Lettuce as one pipeline. */
final class LettuceStream extends RedisStream {
    private final RedisClient client;
    private final RedisURI uri;
    private final Consumer<CompletableFuture<Void>> onClosing;
    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    private volatile StatefulRedisConnection<byte[], byte[]> connection;

    LettuceStream(RedisClient client, RedisURI uri, Consumer<CompletableFuture<Void>> onClosing) {
        this.client = client;
        this.uri = uri;
        this.onClosing = onClosing;
        use(client.connect(ByteArrayCodec.INSTANCE, uri));
    }

    private void use(StatefulRedisConnection<byte[], byte[]> opened) {
        connection = opened;
        closed.thenRun(() -> onClosing.accept(opened.closeAsync()));
    }

    @Override
    void send(byte[] commands, long timeoutMillis) {
        List<AsyncCommand<byte[], byte[], byte[]>> batch = new ArrayList<>();
        for (ByteBuffer in = ByteBuffer.wrap(commands); in.hasRemaining();) {
            int words = readLength(in);
            CommandType type = CommandType.valueOf(new String(readWord(in), StandardCharsets.US_ASCII));
            if (type == CommandType.SUBSCRIBE) {
                subscribe(readWord(in));
                return;
            }
            CommandArgs<byte[], byte[]> arguments = new CommandArgs<>(ByteArrayCodec.INSTANCE);
            for (int i = 1; i < words; i++) {
                arguments.add(readWord(in));
            }
            var command = new AsyncCommand<>(new Command<>(type, new RespOutput(), arguments));
            command.whenComplete(this::complete);
            batch.add(command);
        }
        connection.dispatch(batch);
    }

    private void complete(byte[] reply, Throwable failure) {
        if (failure == null) {
            deliver(reply);
        } else {
            close();
        }
    }

    /** Lettuce passes messages only to another kind of connection. The engine sends nothing after SUBSCRIBE. */
    private void subscribe(byte[] channel) {
        client.connectPubSubAsync(ByteArrayCodec.INSTANCE, uri).toCompletableFuture().thenCompose(subscriber -> {
            use(subscriber);
            forwardMessages(subscriber);
            return subscriber.async().subscribe(channel);
        }).whenComplete((nothing, failure) -> complete(RespOutput.event("subscribe", channel), failure));
    }

    private void forwardMessages(StatefulRedisPubSubConnection<byte[], byte[]> subscriber) {
        subscriber.addListener(new RedisPubSubAdapter<>() {
            @Override
            public void message(byte[] channel, byte[] message) {
                deliver(RespOutput.event("message", channel, message));
            }
        });
    }

    /** Reads a line such as {@code *3} or {@code $7}. */
    private static int readLength(ByteBuffer in) {
        in.get();
        int length = 0;
        for (byte digit = in.get(); digit != '\r'; digit = in.get()) {
            length = length * 10 + digit - '0';
        }
        in.get();
        return length;
    }

    private static byte[] readWord(ByteBuffer in) {
        byte[] word = new byte[readLength(in)];
        in.get(word).position(in.position() + 2);
        return word;
    }

    @Override
    boolean isOpen() {
        return connection.isOpen();
    }

    @Override
    void disconnect() {
        closed.complete(null);
    }
}
