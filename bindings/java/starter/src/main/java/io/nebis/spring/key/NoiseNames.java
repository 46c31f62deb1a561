// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.key;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;

/**
 * The top-level fields that releases up to 0.5.0 left out of any object in a key. They stay out, so that two requests
 * that had one key never get two. This list must not change.
 */
public final class NoiseNames {
    private final List<String> names = new ArrayList<>(List.of("clientRequestTime"));

    /** Takes the setting {@code noise}. */
    public NoiseNames(List<String> pointers) {
        pointers.stream().map(pointer -> pointer.split("/")).filter(levels -> levels.length == 3)
                .forEach(levels -> names.add(levels[2]));
    }

    /** Returns whether these names already leave out all that the pointer selects. */
    public boolean cover(String pointer) {
        String[] levels = pointer.split("/");
        return levels.length == 3 && names.contains(levels[2]) && !levels[2].contains("~");
    }

    /** Returns the names as pointers into an object. */
    List<String> pointers() {
        return names.stream().filter(name -> !"*".equals(name)).map(name -> "/" + name).toList();
    }

    /** Changes the value, and returns it. */
    public JsonNode removeFrom(JsonNode value) {
        return value instanceof ObjectNode object ? object.remove(names) : value;
    }
}
