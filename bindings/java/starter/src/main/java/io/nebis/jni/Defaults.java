// SPDX-License-Identifier: Apache-2.0
package io.nebis.jni;

/** The values of the setting {@code defaults}, in the order of nebis.h. Code asks for a {@link Behaviour}. */
public enum Defaults {
    V0_2, V0_3, V0_4, V0_5, V0_6, V0_7;

    /** The number that nebis.h gives the first value. */
    private static final int FIRST = 2;

    /**
     * Lets the engine read a value in any of its spellings. Null gives {@link #V0_2}, and so does an invalid value,
     * which the engine refuses when it gets it as a setting.
     */
    public static Defaults parse(String text) {
        if (text == null) {
            return V0_7;
        }
        NativeLibrary.load();
        return values()[Math.max(0, Native.parseDefaults(new Packer(32).text(text).array()) - FIRST)];
    }

    /** Returns the value as a configuration has it, such as "0.4". */
    String text() {
        return name().substring(1).replace('_', '.');
    }

    /** Returns whether these defaults are that version or a later one. */
    public boolean includes(Defaults version) {
        return compareTo(version) >= 0;
    }
}
