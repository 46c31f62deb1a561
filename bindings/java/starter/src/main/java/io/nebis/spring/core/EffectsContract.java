// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.jni.Behaviour;
import io.nebis.spring.RejectedException;
import io.nebis.spring.effects.DeclaredEffects;
import io.nebis.spring.effects.DoubtResolver;
import io.nebis.spring.effects.R2dbcWatcher;
import io.nebis.spring.guess.GuessedRules;
import io.nebis.spring.method.IdempotentMethod;
import io.nebis.spring.method.ReturnTypes;
import io.nebis.spring.rules.AttemptRules;
import io.nebis.spring.rules.Guesses;
import io.nebis.spring.support.SuspendFunctions;
import java.util.List;

/**
 * What is known about one method's effects.
 *
 * @param guesses null if the method declares its effects
 * @param watchesWrites an attempt's writes are watched, and all of them can be seen
 */
record EffectsContract(AttemptRules rules, Guesses guesses, boolean watchesWrites, DoubtResolver resolver) {
    /** Throws if the method promises to change only rows, and those cannot be watched. */
    static void check(IdempotentMethod method, Collaborators shared) {
        String obstacle = method.effects() == DeclaredEffects.DATABASE ? obstacle(method, shared) : null;
        if (obstacle != null) {
            throw new IllegalArgumentException("it has effects = \"database\", but its writes cannot be watched: "
                    + obstacle + ". Change that, or use effects = \"external\"");
        }
        if (method.annotation().marksEffectStart()) {
            checkMark(method, shared);
        }
    }

    static EffectsContract of(IdempotentMethod method, OperationPolicy policy, Collaborators shared) {
        DoubtResolver resolver = shared.beans().getBean(DoubtResolver.class);
        return switch (policy.effects()) {
            case DATABASE -> new EffectsContract(rulesOf(policy), null, true, resolver);
            // The watch shows whether a rollback of the caller's transaction would lose rows of this method.
            case EXTERNAL -> new EffectsContract(rulesOf(policy), null, obstacle(method, shared) == null, resolver);
            case UNDECLARED -> guessed(method, policy, shared, resolver);
        };
    }

    /** Returns whether a listener's exception is about its message, and so is no sign of an outage. */
    boolean isRefusal(Throwable failure) {
        return guesses == null ? failure instanceof RejectedException : guesses.isRefusal(failure);
    }

    private static AttemptRules rulesOf(OperationPolicy policy) {
        return new AttemptRules(policy.has(Behaviour.ENFORCES_STEP_RULES),
                policy.has(Behaviour.FREES_FAILURES_WITHOUT_EFFECT),
                policy.has(Behaviour.LIMITS_GENERAL_EXCEPTION_RULES));
    }

    private static void checkMark(IdempotentMethod method, Collaborators shared) {
        if (method.effects() != DeclaredEffects.EXTERNAL || method.annotation().steps().length > 0) {
            throw new IllegalArgumentException("marksEffectStart is only for a method with effects = \"external\"; "
                    + "remove it");
        }
        String obstacle = obstacle(method, shared);
        if (obstacle != null) {
            throw new IllegalArgumentException("it has marksEffectStart, but its writes before the mark cannot be "
                    + "watched: " + obstacle + ". Change that, or remove marksEffectStart");
        }
    }

    private static EffectsContract guessed(IdempotentMethod method, OperationPolicy policy, Collaborators shared,
            DoubtResolver resolver) {
        // Nobody has said that its effects are rows, so a failure without a write proves nothing.
        boolean needsDeclaration = policy.has(Behaviour.HOLDS_EFFECTS_OUTSIDE_TRANSACTION)
                && "execute".equals(method.mode());
        // These settings say that the method has effects which Nebis cannot see.
        boolean onlyRows = policy.has(Behaviour.RETRIES_UNCOMMITTED_FAILURES) && !needsDeclaration
                && !"execute".equalsIgnoreCase(policy.requested("mode")) && policy.requested("unlisted") == null
                && !"ask".equals(method.operation().setting("on-unknown"));
        return new EffectsContract(rulesOf(policy), new GuessedRules(method.operation(), onlyRows),
                onlyRows && List.of("execute", "atomic").contains(method.mode()) && seesAllWrites(method, shared),
                resolver);
    }

    private static boolean seesAllWrites(IdempotentMethod method, Collaborators shared) {
        R2dbcWatcher r2dbc = shared.beans().getBean(R2dbcWatcher.class);
        return ReturnTypes.returnsMono(method.method()) ? r2dbc.isComplete()
                : !method.returnsFuture() && !r2dbc.hasFactories() && shared.dataSources().isComplete();
    }

    private static String obstacle(IdempotentMethod method, Collaborators shared) {
        R2dbcWatcher r2dbc = shared.beans().getBean(R2dbcWatcher.class);
        if (ReturnTypes.returnsMono(method.method())) {
            String obstacle = r2dbc.obstacle();
            return obstacle == null || !SuspendFunctions.isSuspend(method.method()) ? obstacle
                    : "a suspend function runs as a Mono, and " + obstacle + " (for JDBC or JPA, move @Idempotent to "
                            + "a function without suspend)";
        }
        if (method.returnsFuture()) {
            return "its future may be completed by another thread";
        }
        return r2dbc.hasFactories() ? "the application has R2DBC, which is watched only through a Mono"
                : shared.dataSources().obstacle();
    }
}
