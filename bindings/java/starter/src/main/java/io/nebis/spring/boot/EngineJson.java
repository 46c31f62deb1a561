// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.boot;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.Map;

/** Reads and writes the engine's JSON. Without Jackson 3, Spring Boot 4's own parser cannot do that. */
public final class EngineJson {
    private static final ObjectMapper MAPPER = new ObjectMapper();

    private EngineJson() { }

    /** Writes a map of strings, numbers and booleans. */
    public static String write(Map<String, Object> members) {
        return MAPPER.valueToTree(members).toString();
    }

    /** Throws IllegalArgumentException if the text is not a JSON object. */
    public static Map<String, Object> parseMap(String text) {
        try {
            return MAPPER.readValue(text, new TypeReference<>() { });
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException("the text is not a JSON object", e);
        }
    }
}
