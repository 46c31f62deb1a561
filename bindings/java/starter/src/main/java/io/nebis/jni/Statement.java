// SPDX-License-Identifier: Apache-2.0
package io.nebis.jni;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * An SQL statement that the application runs for the engine.
 *
 * @param parameters one for each question mark: null, Long, String or byte[]
 * @param timeoutSeconds if not 0, the statement may wait for a lock, and that wait must end after this time
 */
public record Statement(String text, List<Object> parameters, int timeoutSeconds) {
    /** A statement without a timeout. */
    public Statement(String text, List<Object> parameters) {
        this(text, parameters, 0);
    }

    static Statement unpack(byte[] packed) {
        return unpack(new Unpacker(packed));
    }

    static Statement unpack(Unpacker in) {
        String text = in.text();
        List<Object> parameters = new ArrayList<>();
        for (int left = in.integer(); left > 0; left--) {
            parameters.add(switch (in.integer()) {
                case 1 -> in.number();
                case 2 -> in.text();
                case 3 -> in.bytes();
                default -> null;
            });
        }
        return new Statement(text, Collections.unmodifiableList(parameters), in.integer());
    }

    @Override
    public String toString() {
        return text;
    }
}
