// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.key;

import com.fasterxml.jackson.databind.JsonNode;
import io.nebis.spring.arguments.ArgumentJson;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.util.Date;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.springframework.beans.BeanUtils;

/** Turns values into parts of a key that are the same in every JVM. */
public final class KeyParts {
    private final ArgumentJson json;
    private final UnaryOperator<JsonNode> withoutNoise;

    /** The function prepares an object for its hash, and may change its argument. */
    public KeyParts(ArgumentJson json, UnaryOperator<JsonNode> withoutNoise) {
        this.json = json;
        this.withoutNoise = withoutNoise;
    }

    /** Returns a simple value as text and an object as its hash, or null if the value is absent or blank. */
    String text(Object value) {
        if (value == null) {
            return null;
        }
        if (value instanceof Optional<?> optional) {
            return text(optional.orElse(null));
        }
        if (value instanceof BigDecimal decimal) {
            BigDecimal shortest = decimal.stripTrailingZeros();
            return Math.abs((long) shortest.scale()) > 100 ? shortest.toString() : shortest.toPlainString();
        }
        if (value instanceof Enum<?> constant) {
            return constant.name();
        }
        if (value instanceof Date date) {
            return Long.toString(date.getTime());
        }
        if (value instanceof CharSequence || BeanUtils.isSimpleValueType(value.getClass())) {
            String text = value.toString();
            return text.isBlank() ? null : text;
        }
        if (value instanceof JsonNode node && !node.isContainerNode()) {
            return node.isNull() ? null : text(node.asText());
        }
        try {
            return json.digest(withoutNoise.apply(json.tree(value)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
