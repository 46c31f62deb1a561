// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.compat;

import io.nebis.jni.Behaviour;
import io.nebis.jni.NativeOperation;
import io.nebis.spring.effects.DoubtResolver;
import io.nebis.spring.effects.Effects;
import io.nebis.spring.rules.AttemptRules;
import java.util.Set;
import java.util.function.UnaryOperator;

/** How a method's writes are watched, and what follows from them. */
public record WriteWatching(Set<Behaviour> behaviours, boolean isDeclared) {
    public AttemptRules attemptRules() {
        return new AttemptRules(behaviours.contains(Behaviour.ENFORCES_STEP_RULES), freesFailuresWithoutEffect(),
                behaviours.contains(Behaviour.LIMITS_GENERAL_EXCEPTION_RULES));
    }

    /** Returns the watch for one blocking attempt. */
    public Effects newWatch(DoubtResolver resolver) {
        Effects effects = new Effects(isDeclared, resolver);
        if (holdsEffectsOutsideTransaction()) {
            effects.guardWrites();
        }
        if (freesFailuresWithoutEffect()) {
            effects.global().followOutcomes();
        }
        return effects;
    }

    /** An undeclared method is watched with its aspects, and a declared one only in the inner advice. */
    public boolean includesAspects() {
        return !isDeclared;
    }

    /** Returns whether an undeclared method is taken to change only rows, so that a failure without a write is free. */
    public boolean assumesOnlyRows(NativeOperation operation, UnaryOperator<String> requestedSetting) {
        boolean needsDeclaration = holdsEffectsOutsideTransaction() && "execute".equals(operation.setting("mode"));
        boolean hasUnseenEffects = "execute".equalsIgnoreCase(requestedSetting.apply("mode"))
                || requestedSetting.apply("unlisted") != null || "ask".equals(operation.setting("on-unknown"));
        return behaviours.contains(Behaviour.RETRIES_UNCOMMITTED_FAILURES) && !needsDeclaration && !hasUnseenEffects;
    }

    public boolean holdsEffectsOutsideTransaction() {
        return behaviours.contains(Behaviour.HOLDS_EFFECTS_OUTSIDE_TRANSACTION);
    }

    public boolean freesFailuresWithoutEffect() {
        return behaviours.contains(Behaviour.FREES_FAILURES_WITHOUT_EFFECT);
    }

    public boolean checksEffectsAfterGlobalRollback() {
        return isDeclared && freesFailuresWithoutEffect();
    }

    public boolean marksWrites() {
        return behaviours.contains(Behaviour.MARKS_WRITES);
    }
}
