// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine;

import io.nebis.engine.foreign.Layout;
import io.nebis.engine.foreign.Struct;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Function;

/**
 * An SQL statement that the application runs for the engine.
 *
 * @param parameters one for each question mark: null, Long, String or byte[]
 * @param timeoutSeconds if not 0, the statement may wait for a lock, and that wait must end after this time
 */
public record Statement(String text, List<Object> parameters, int timeoutSeconds) {
    private static final int INTEGER = 1;
    private static final int TEXT = 2;
    private static final int BYTES = 3;

    /** A statement without a timeout. */
    public Statement(String text, List<Object> parameters) {
        this(text, parameters, 0);
    }

    /** Returns null for a null pointer. */
    static Statement at(long address) {
        return address == 0 ? null : at(address, bytes -> new String(bytes, StandardCharsets.UTF_8));
    }

    static Statement at(long address, Function<byte[], String> decoder) {
        Struct statement = Layout.STATEMENT.at(address);
        List<Object> parameters = statement.list("parameters", Layout.PARAMETER,
                parameter -> switch (parameter.integer("type")) {
                    case INTEGER -> parameter.number("integer");
                    case TEXT -> decoder.apply(parameter.bytes("bytes"));
                    case BYTES -> parameter.bytes("bytes");
                    default -> null;
                });
        return new Statement(decoder.apply(statement.bytes("text")), parameters, statement.integer("timeout_seconds"));
    }

    /** Fills a nebis_parameter, which is null until then. */
    static void write(Struct parameter, Object value) {
        if (value instanceof Long) {
            parameter.set("type", INTEGER).set("integer", value);
        } else if (value != null) {
            parameter.set("type", value instanceof String ? TEXT : BYTES).set("bytes", value);
        }
    }

    @Override
    public String toString() {
        return text;
    }
}
