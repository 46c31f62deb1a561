// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.watch.effects;

import java.util.Locale;

/** What a method changes: the values of the setting {@code effects}. */
public enum DeclaredEffects {
    DATABASE, EXTERNAL;

    /** Throws for any other text. */
    public static DeclaredEffects parse(String text) {
        try {
            return valueOf(text.strip().toUpperCase(Locale.ROOT));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("effects is '" + text + "'; write \"database\" if the method changes "
                    + "only rows, and otherwise \"external\"");
        }
    }
}
