// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.compat;

import io.nebis.jni.Behaviour;
import io.nebis.spring.effects.DeclaredEffects;
import java.util.Set;

/** The variants that one method gets. They are chosen once, before its operation is registered. */
public record Compatibility(RequestIdentity identity, WriteWatching writes, Replays replays, SafetyRules rules) {
    private static final int FIRST_SCHEME_OF_0_3 = 4;

    /** {@code hashScheme} is the setting {@code request-hash-scheme}, which the engine has checked, or null. */
    public static Compatibility of(String defaults, DeclaredEffects effects, String hashScheme) {
        Set<Behaviour> behaviours = Behaviour.of(defaults);
        boolean writesOldFormats = hashScheme != null && Integer.parseInt(hashScheme.strip()) < FIRST_SCHEME_OF_0_3;
        return new Compatibility(new RequestIdentity(behaviours, writesOldFormats, hashScheme != null),
                new WriteWatching(behaviours, effects.isDeclared()),
                new Replays(behaviours, effects.isDeclared(), writesOldFormats), new SafetyRules(behaviours));
    }
}
