// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.effects;

import java.util.Locale;

/** The values of the setting {@code effects}. */
public enum DeclaredEffects {
    UNDECLARED, DATABASE, EXTERNAL;

    /** Null gives {@link #UNDECLARED}. */
    public static DeclaredEffects parse(String text) {
        try {
            return text == null ? UNDECLARED : valueOf(text.strip().toUpperCase(Locale.ROOT));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("effects is '" + text + "'; write \"database\" or \"external\"");
        }
    }

    /** Returns whether the method's author has said what it changes. */
    public boolean isDeclared() {
        return this != UNDECLARED;
    }
}
