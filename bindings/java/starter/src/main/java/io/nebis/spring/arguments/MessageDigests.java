// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.arguments;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.util.TokenBuffer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.lang.ScopedValue.CallableOp;
import java.util.IdentityHashMap;
import java.util.Map;

/**
 * The digests that stand for the protobuf messages among the arguments of one call. While the arguments are written, it
 * notes which noise applies to each message, so that a key from one of them leaves out the same.
 */
public final class MessageDigests {
    /** Jackson passes no attributes to the serializers of a tree. */
    private static final ScopedValue<MessageDigests> CURRENT = ScopedValue.newInstance();

    private final Noise inArguments;
    private final Noise inAnyKey;
    private final Map<Object, Noise> noiseOfMessages = new IdentityHashMap<>();
    private boolean isForKey;
    private String prefix;
    private boolean hasMessage;

    /** {@code inAnyKey} begins at a message that is itself a part of a key. */
    public MessageDigests(Noise inArguments, Noise inAnyKey) {
        this.inArguments = inArguments;
        this.inAnyKey = inAnyKey;
    }

    /** Writes all arguments. Each digest begins with the prefix. */
    public byte[] forArguments(String digestPrefix, CallableOp<byte[], IOException> work) throws IOException {
        return during(false, digestPrefix, work);
    }

    /** Makes a key. Call it after {@link #forArguments}. */
    public String forKey(String digestPrefix, CallableOp<String, IOException> work) throws IOException {
        return during(true, digestPrefix, work);
    }

    /** Returns whether a message has been written. */
    public boolean hasMessage() {
        return hasMessage;
    }

    static JsonSerializer<Object> serializer(boolean isLite) {
        return new JsonSerializer<>() {
            @Override
            public void serialize(Object message, JsonGenerator out, SerializerProvider provider) throws IOException {
                MessageDigests call = CURRENT.get();
                call.hasMessage = true;
                byte[] bytes = isLite ? LiteBytes.of(message) : call.encode(message, out);
                out.writeString(call.prefix + ArgumentSubstitutes.digest(new ByteArrayInputStream(bytes)));
            }
        };
    }

    private <T> T during(boolean forKey, String digestPrefix, CallableOp<T, IOException> work) throws IOException {
        isForKey = forKey;
        prefix = digestPrefix;
        return ScopedValue.where(CURRENT, this).call(work);
    }

    private byte[] encode(Object message, JsonGenerator out) throws IOException {
        JsonStreamContext place = out.getOutputContext();
        if (isForKey) {
            Noise own = noiseOfMessages.getOrDefault(message, Noise.NONE);
            Noise inside = own.coversAll() ? Noise.NONE : own;
            return ProtobufBytes.forKey(message, place.inRoot() ? inside.and(inAnyKey) : inside);
        }
        // The element of a set is written as a tree, and has no path.
        Noise noise = out instanceof TokenBuffer ? Noise.NONE : noiseAt(place, place.getEntryCount());
        return ProtobufBytes.of(message, noise, noiseOfMessages::putIfAbsent);
    }

    /** Takes the index separately, because an array does not count an element until it is written. */
    private Noise noiseAt(JsonStreamContext place, int index) {
        return place.inRoot() ? inArguments : noiseAt(place.getParent(), place.getParent().getCurrentIndex())
                .in(place.inObject() ? place.getCurrentName() : Integer.toString(index));
    }
}
