// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare;

import io.nebis.spring.support.SuspendFunctions;
import io.nebis.spring.value.ReturnTypes;
import io.nebis.spring.watch.effects.DeclaredEffects;
import io.nebis.spring.watch.effects.DoubtResolver;
import io.nebis.spring.watch.effects.R2dbcWatcher;

/**
 * What is known about one method's effects.
 *
 * @param watchesWrites an attempt's writes are watched, and all of them can be seen
 * @param staticClients must run before the method, so that its calls through static fields are seen
 */
public record EffectsContract(boolean watchesWrites, DoubtResolver resolver, Runnable staticClients) {
    /** Throws if the method promises to change only rows, and those cannot be watched. */
    static void check(DeclaredMethod method, Collaborators shared) {
        String obstacle = method.effects() == DeclaredEffects.DATABASE ? obstacle(method, shared) : null;
        if (obstacle != null) {
            throw new IllegalArgumentException("it has effects = \"database\", but its writes cannot be watched: "
                    + obstacle + ". Change that, or use effects = \"external\"");
        }
        new ReachableCalls(method, shared.beans()).checkClients();
        if (method.annotation().marksEffectStart()) {
            checkMark(method, shared);
        }
        obstacle = method.annotation().commitsIn().isEmpty() ? null : obstacle(method, shared);
        if (obstacle != null) {
            throw new IllegalArgumentException("it has commitsIn, but its commits cannot be watched: " + obstacle
                    + ". Change that, or remove commitsIn");
        }
    }

    /** For an "external" method, the watch shows whether a rollback of the caller's transaction would lose its rows. */
    static EffectsContract of(DeclaredMethod method, Collaborators shared) {
        return new EffectsContract(method.effects() == DeclaredEffects.DATABASE || obstacle(method, shared) == null,
                shared.beans().getBean(DoubtResolver.class),
                new ReachableCalls(method, shared.beans()).watchOfStaticClients());
    }

    private static void checkMark(DeclaredMethod method, Collaborators shared) {
        if (method.effects() != DeclaredEffects.EXTERNAL || method.hasSteps()) {
            throw new IllegalArgumentException("marksEffectStart is only for a method with effects = \"external\"; "
                    + "remove it");
        }
        String obstacle = obstacle(method, shared);
        if (obstacle != null) {
            throw new IllegalArgumentException("it has marksEffectStart, but its writes before the mark cannot be "
                    + "watched: " + obstacle + ". Change that, or remove marksEffectStart");
        }
    }

    private static String obstacle(DeclaredMethod method, Collaborators shared) {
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
