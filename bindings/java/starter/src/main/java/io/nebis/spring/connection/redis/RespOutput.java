// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection.redis;

import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.output.CommandOutput;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Writes a reply that Lettuce has parsed as RESP2 again. An error stays a value, because it may concern one row. */
final class RespOutput extends CommandOutput<byte[], byte[], byte[]> {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();

    RespOutput() {
        super(ByteArrayCodec.INSTANCE, null);
    }

    /** Encodes what a subscriber receives. */
    static byte[] event(String kind, byte[]... values) {
        RespOutput event = new RespOutput();
        event.multi(1 + values.length);
        event.set(StandardCharsets.US_ASCII.encode(kind));
        for (byte[] value : values) {
            event.set(ByteBuffer.wrap(value));
        }
        return event.get();
    }

    @Override
    public byte[] get() {
        return out.toByteArray();
    }

    @Override
    public void set(ByteBuffer bytes) {
        number('$', bytes == null ? -1 : bytes.remaining());
        if (bytes != null) {
            line(codec.decodeValue(bytes));
        }
    }

    @Override
    public void set(long integer) {
        number(':', integer);
    }

    @Override
    public void setSingle(ByteBuffer status) {
        out.write('+');
        line(codec.decodeValue(status));
    }

    @Override
    public void setError(ByteBuffer message) {
        out.write('-');
        line(codec.decodeValue(message));
    }

    @Override
    public void multi(int count) {
        number('*', count);
    }

    private void number(char type, long value) {
        out.write(type);
        line(Long.toString(value).getBytes(StandardCharsets.US_ASCII));
    }

    private void line(byte[] bytes) {
        out.writeBytes(bytes);
        out.write('\r');
        out.write('\n');
    }
}
