// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.key;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import io.nebis.spring.IdempotentInvocation;
import io.nebis.spring.json.ArgumentJson;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;

/** The arguments of a method with the fields of their protobuf messages, for the request hash and the key. */
public final class ArgumentForm {
    private final ArgumentJson json;
    private final Parameters parameters;
    /** Noise that the engine does not find, because its pointer does not begin with a parameter. */
    private final List<JsonPointer> noiseInMessage = new ArrayList<>();
    private final KeyParts keyParts;
    private final KeyNoise keyNoise;
    private final UnaryOperator<JsonNode> withoutNoiseNames;

    /**
     * Takes the engine's noise pointers.
     *
     * @param hasOneMessage it is a gRPC method, so a pointer may also begin at its request, as in C++
     */
    public ArgumentForm(ArgumentJson json, Parameters parameters, List<String> noise, boolean hasOneMessage,
                        UnaryOperator<JsonNode> withoutNoiseNames) {
        this.json = json;
        this.parameters = parameters;
        this.withoutNoiseNames = withoutNoiseNames;
        List<String> pointers = new ArrayList<>(noise);
        for (String pointer : hasOneMessage ? noise : List.<String>of()) {
            String root = JsonPointer.compile(pointer).getMatchingProperty();
            if (!"*".equals(root) && !List.of(parameters.names()).contains(root)) {
                pointers.add("/*" + pointer);
                noiseInMessage.add(JsonPointer.compile("/*" + pointer));
            }
        }
        keyParts = new KeyParts(json, withoutNoiseNames);
        keyNoise = new KeyNoise(pointers, false, parameters, json);
    }

    /** Returns the arguments as JSON. */
    public byte[] write(Object[] arguments) throws IOException {
        byte[] all = json.write(parameters.names(), parameters.hashed(), arguments);
        return noiseInMessage.isEmpty() ? all
                : json.rewrite(all, tree -> noiseInMessage.forEach(pointer -> KeyNoise.remove(tree, pointer)));
    }

    /** Returns the key that a source makes of the arguments. */
    public String key(KeySource source, IdempotentInvocation invocation) {
        return source.key(invocation, keyNoise.isEmpty() ? keyParts : new KeyParts(json, object ->
                keyNoise.removeFrom(withoutNoiseNames.apply(object.deepCopy()), object, invocation.arguments())));
    }
}
