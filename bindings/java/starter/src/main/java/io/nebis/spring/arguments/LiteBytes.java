// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.arguments;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import java.io.IOException;

/** Encodes a lite protobuf message with its maps in order. It has no names, so its noise cannot be found. */
final class LiteBytes {
    private LiteBytes() { }

    static byte[] of(Object value) throws IOException {
        MessageLite message = (MessageLite) value;
        byte[] bytes = new byte[message.getSerializedSize()];
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        out.useDeterministicSerialization();
        message.writeTo(out);
        return bytes;
    }
}
