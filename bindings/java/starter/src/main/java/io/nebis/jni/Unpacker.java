// SPDX-License-Identifier: Apache-2.0
package io.nebis.jni;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/** Reads a structure in the format of {@link Packer}. */
final class Unpacker {
    private final ByteBuffer buffer;
    private boolean lossy;

    Unpacker(byte[] packed) {
        buffer = ByteBuffer.wrap(packed).order(ByteOrder.nativeOrder());
    }

    static String text(byte[] utf8) {
        return utf8 == null ? null : new String(utf8, StandardCharsets.UTF_8);
    }

    long number() {
        return buffer.getLong();
    }

    int integer() {
        return Math.toIntExact(number());
    }

    boolean flag() {
        return number() != 0;
    }

    byte[] bytes() {
        byte[] data = new byte[integer()];
        buffer.get(data).get();
        return data;
    }

    String text() {
        int size = integer();
        int start = buffer.position();
        buffer.position(start + size + 1);
        String text = size == 0 ? "" : new String(buffer.array(), start, size, StandardCharsets.UTF_8);
        if (text.indexOf('\uFFFD') >= 0) {
            byte[] encoded = text.getBytes(StandardCharsets.UTF_8);
            lossy |= !Arrays.equals(encoded, 0, encoded.length, buffer.array(), start, start + size);
        }
        return text;
    }

    /** Returns whether a text so far was not UTF-8, so that some of its bytes were replaced. */
    boolean isLossy() {
        return lossy;
    }

    Response response() {
        int status = integer();
        Header[] headers = new Header[integer()];
        for (int i = 0; i < headers.length; i++) {
            headers[i] = new Header(text(), text());
        }
        return new Response(status, List.of(headers), bytes());
    }
}
