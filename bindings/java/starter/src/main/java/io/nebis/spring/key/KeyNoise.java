// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.key;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.nebis.spring.arguments.ArgumentJson;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.StreamSupport;

/** Leaves the engine's noise out of an object in a key. The object is an argument, or a part of one. */
public final class KeyNoise {
    private final List<JsonPointer> pointers;
    private final Parameters parameters;
    private final ArgumentJson json;

    /** The pointers start with a parameter. For a controller, one with a single level names a field of the body. */
    public KeyNoise(List<String> noise, boolean isController, Parameters parameters, ArgumentJson json) {
        pointers = noise.stream().map(text -> isController && text.lastIndexOf('/') == 0 ? "/*" + text : text)
                .map(JsonPointer::compile).toList();
        this.parameters = parameters;
        this.json = json;
    }

    public boolean isEmpty() {
        return pointers.isEmpty();
    }

    /**
     * Returns the fields without noise. If they are all noise they stay, or all requests would share a key.
     *
     * @param fields those of {@code object} that the key would otherwise cover
     */
    public JsonNode removeFrom(JsonNode fields, JsonNode object, Object[] arguments) {
        JsonNode copy = fields.deepCopy();
        for (int i = 0; i < arguments.length; i++) {
            JsonNode argument = parameters.hashed()[i] ? treeOrNull(arguments[i]) : null;
            for (JsonPointer pointer : pointers) {
                if (argument != null && selects(pointer, parameters.names()[i])) {
                    follow(argument, pointer.tail(), object, copy);
                }
            }
        }
        return hasValue(copy) ? copy : fields;
    }

    private JsonNode treeOrNull(Object argument) {
        try {
            return json.tree(argument);
        } catch (IllegalArgumentException notData) {
            return null; // a controller may have such an argument, because it is hashed by what the client sent
        }
    }

    /** Follows a pointer through an argument. Where it meets the object, the rest of it is removed from the copy. */
    private static void follow(JsonNode node, JsonPointer pointer, JsonNode object, JsonNode copy) {
        if (pointer.matches()) {
            return;
        }
        if (node.equals(object)) {
            remove(copy, pointer);
        } else {
            selected(node, pointer).forEach(name -> follow(child(node, name), pointer.tail(), object, copy));
        }
    }

    static void remove(JsonNode node, JsonPointer pointer) {
        for (String name : selected(node, pointer)) {
            if (!pointer.tail().matches()) {
                remove(child(node, name), pointer.tail());
            } else if (node instanceof ArrayNode array) {
                array.setNull(Integer.parseInt(name));
            } else {
                ((ObjectNode) node).remove(name);
            }
        }
    }

    /** Returns the names or indexes of the children that the pointer's first level selects. */
    private static List<String> selected(JsonNode node, JsonPointer pointer) {
        return (node.isArray() ? IntStream.range(0, node.size()).mapToObj(Integer::toString)
                : node.properties().stream().map(Map.Entry::getKey)).filter(name -> selects(pointer, name)).toList();
    }

    private static boolean selects(JsonPointer pointer, String name) {
        return pointer.matchesProperty("*") || pointer.matchesProperty(name);
    }

    private static JsonNode child(JsonNode node, String name) {
        return node.isArray() ? node.get(Integer.parseInt(name)) : node.get(name);
    }

    private static boolean hasValue(JsonNode node) {
        return node.isContainerNode() ? StreamSupport.stream(node.spliterator(), false).anyMatch(KeyNoise::hasValue)
                : !node.isNull();
    }
}
