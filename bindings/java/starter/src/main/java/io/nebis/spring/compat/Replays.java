// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.compat;

import io.nebis.jni.Behaviour;
import io.nebis.spring.RepeatSubmitException;
import io.nebis.spring.guess.AdviceNames;
import java.util.Set;
import org.springframework.aop.Advisor;
import org.springframework.aop.aspectj.AbstractAspectJAdvice;
import org.springframework.core.Ordered;

/**
 * How a method's results are stored, and how its repeats are answered.
 *
 * @param isDeclared the method declares its effects
 * @param storesOldFormat instances of release 0.2.0 must be able to read the results
 */
public record Replays(Set<Behaviour> behaviours, boolean isDeclared, boolean storesOldFormat) {
    /** A method that declares its effects has these rules for repeats and refusals with any defaults. */
    public boolean usesDeclaredRepeatRules() {
        return isDeclared || behaviours.contains(Behaviour.USES_DECLARED_REPEAT_RULES);
    }

    public boolean refusesLateRepeats() {
        return behaviours.contains(Behaviour.REFUSES_LATE_REPEATS) || usesDeclaredRepeatRules();
    }

    public boolean reportsUnfinishedWork() {
        return behaviours.contains(Behaviour.REPORTS_UNFINISHED_WORK);
    }

    public boolean handlesListenerFailures() {
        return behaviours.contains(Behaviour.HANDLES_LISTENER_FAILURES);
    }

    /** Under earlier defaults, a step whose resolver does not know yet keeps its own 409, which has Retry-After. */
    public boolean keepsAnswerOfStep(Throwable failure) {
        return !behaviours.contains(Behaviour.ENFORCES_STEP_RULES)
                && failure instanceof RepeatSubmitException ofStep && "outcome-unknown".equals(ofStep.getProblem());
    }

    /** Returns whether any refusal of Nebis that leaves the method counts as that of a nested call. */
    public boolean recognizesNestedRefusals(boolean returnsMono) {
        return isDeclared || returnsMono;
    }

    /** Returns whether advice in the application's jar is its own, whatever its package. */
    public boolean recognizesAdviceByJar() {
        return isDeclared;
    }

    /** Nothing says whether advice without an order is meant to run before or after Nebis, so it may be a check. */
    public boolean mayAuthorize(Advisor advisor, Class<?> owner, boolean own) {
        boolean unordered = !(advisor instanceof Ordered ordered) || ordered.getOrder() == Ordered.LOWEST_PRECEDENCE;
        if (isDeclared) {
            return own && unordered || owner.getName().startsWith("org.springframework.security.");
        }
        boolean unorderedAspect = own && unordered && advisor.getAdvice() instanceof AbstractAspectJAdvice;
        return AdviceNames.suggestAuthorization(owner)
                || unorderedAspect && behaviours.contains(Behaviour.RUNS_ASPECTS_BEFORE_REPLAY);
    }
}
