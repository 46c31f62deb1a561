// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.key;

import com.fasterxml.jackson.core.JsonPointer;
import io.nebis.engine.Request;
import io.nebis.spring.IdempotentInvocation;
import io.nebis.spring.arguments.ArgumentJson;
import io.nebis.spring.arguments.MessageDigests;
import io.nebis.spring.arguments.Noise;
import java.io.IOException;
import java.lang.ScopedValue.CallableOp;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/**
 * Makes the request hash and the key of a method with protobuf messages among its arguments.
 *
 * <p>A message stands for the digest of its canonical bytes. Those are usually the bytes that it has anyway, which
 * release 0.7.0 hashed and release 0.8.0 can compare. The request also carries the forms of both releases, so that
 * their records answer, and their keys are reserved.
 */
public final class ArgumentForm {
    /** Release 0.8.0 reserves the key of a message's bytes, so a key that it makes from the fields cannot be that. */
    private static final String KEY_PREFIX = "message:";

    private final ArgumentJson json;
    private final Parameters parameters;
    private final NoiseNames noiseNames;
    private final boolean isListener;
    private final List<String> pointers;
    /** Noise that the engine does not find, because its pointer does not begin with a parameter. */
    private final List<JsonPointer> noiseInMessage = new ArrayList<>();
    private final Noise inArguments;
    private final Noise inAnyKey;

    /**
     * Takes the engine's noise pointers.
     *
     * @param hasOneMessage it is a gRPC method, so a pointer may also begin at its request, as in C++
     * @param isListener release 0.8.0 took the bytes of its messages
     */
    public ArgumentForm(ArgumentJson json, Parameters parameters, List<String> noise, NoiseNames noiseNames,
                        boolean hasOneMessage, boolean isListener) {
        this.json = json;
        this.parameters = parameters;
        this.noiseNames = noiseNames;
        this.isListener = isListener;
        pointers = new ArrayList<>(noise);
        for (String pointer : hasOneMessage ? noise : List.<String>of()) {
            String root = JsonPointer.compile(pointer).getMatchingProperty();
            if (!"*".equals(root) && !List.of(parameters.names()).contains(root)) {
                pointers.add("/*" + pointer);
                noiseInMessage.add(JsonPointer.compile("/*" + pointer));
            }
        }
        inArguments = Noise.of(pointers);
        inAnyKey = Noise.of(noiseNames.pointers());
    }

    /**
     * Changes a request that has the arguments and the key with the bytes of the messages.
     *
     * @param businessKey null unless the application makes the key from the arguments
     */
    public void apply(Request request, IdempotentInvocation invocation, KeySource businessKey, boolean keyIsContent)
            throws IOException {
        Object[] arguments = invocation.arguments();
        MessageDigests digests = new MessageDigests(inArguments, inAnyKey);
        CallableOp<byte[], IOException> byDigests = () -> write(json.byMessageDigests(), arguments);
        byte[] content = digests.forArguments("", byDigests);
        if (!digests.hasMessage()) {
            return;
        }
        byte[] byBytes = request.body();
        byte[] byFields = isListener ? byBytes : writeFields(arguments);
        boolean hadFields = !Arrays.equals(byFields, byBytes);
        String prefix = hadFields ? KEY_PREFIX : "";
        if (hadFields && keyIsContent) {
            content = digests.forArguments(prefix, byDigests);
        }
        String key = businessKey == null ? request.key()
                : digests.forKey(prefix, () -> key(businessKey, json.byMessageDigests(), invocation));
        boolean keyHasChanged = key != null && !key.equals(request.key());
        if (!hadFields && !keyHasChanged && Arrays.equals(content, byBytes)) {
            return;
        }

        Request earlier = new Request().arguments(byBytes);
        if (hadFields) {
            earlier.received(new Request().arguments(byFields), false);
        }
        if (keyHasChanged) {
            String keyOfFields = hadFields ? key(businessKey, json.byMessageFields(), invocation) : null;
            boolean differs = keyOfFields != null && !keyOfFields.equals(request.key());
            earlier.previousKey(differs ? request.key() : request.previousKey());
            request.previousKey(Objects.requireNonNullElse(keyOfFields, request.key())).key(key);
        }
        request.arguments(content).earlier(earlier);
    }

    private byte[] write(ArgumentJson writer, Object[] arguments) throws IOException {
        return writer.write(parameters.names(), parameters.hashed(), arguments);
    }

    private byte[] writeFields(Object[] arguments) throws IOException {
        byte[] all = write(json.byMessageFields(), arguments);
        return noiseInMessage.isEmpty() ? all
                : json.rewrite(all, tree -> noiseInMessage.forEach(pointer -> KeyNoise.remove(tree, pointer)));
    }

    private String key(KeySource source, ArgumentJson writer, IdempotentInvocation invocation) {
        KeyNoise noise = new KeyNoise(pointers, false, parameters, writer);
        return source.key(invocation, new KeyParts(writer, noise.isEmpty() ? noiseNames::removeFrom : object ->
                noise.removeFrom(noiseNames.removeFrom(object.deepCopy()), object, invocation.arguments())));
    }
}
