// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare.application;

import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.declare.StartupChecks;
import io.nebis.spring.support.NebisStartupException;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/** Asks for what only a method's author knows, in one message for all the methods that lack it. */
public final class Declarations {
    private static final Log LOG = LogFactory.getLog(Declarations.class);

    private Declarations() { }

    /** Throws for a missing declaration, and warns of a doubtful one. */
    public static void check(List<IdempotentMethod> methods) {
        checkStepEnvelopes(methods.stream().filter(step -> step.successRule().envelopeExpression() != null).toList());
        warnOfEnvelopes(methods.stream().filter(method -> method.successRule().looksLikeEnvelope()).toList());
        warnOfGlobalFailures(methods.stream()
                .filter(method -> "hooked".equals(method.mode()) && method.successRule().hasExpression()).toList());
        warnOfGeneralRetries(
                methods.stream().filter(method -> !method.classifier().generalRetrySettings().isEmpty()).toList());
    }

    private static void warnOfEnvelopes(List<IdempotentMethod> methods) {
        if (!methods.isEmpty()) {
            LOG.warn("nebis.idempotent.failure-expression=none replays every value as a success, but these methods "
                    + "seem to return failures too. Give that property a condition, or set " + methods.stream()
                    .map(method -> method.successRule().advice() + " on " + StartupChecks.describe(method.method()))
                    .distinct().sorted().collect(Collectors.joining("; "))
                    + ". If a method never returns a failure, give it failureExpression = \"none\".");
        }
    }

    private static void warnOfGlobalFailures(List<IdempotentMethod> methods) {
        if (!methods.isEmpty()) {
            LOG.warn("A failure that one of these methods returns is replayed, because its global transaction commits: "
                    + methods.stream().map(method -> StartupChecks.describe(method.method())).distinct().sorted()
                    .collect(Collectors.joining(", ")) + ". Throw an exception instead, which rolls back and frees the "
                    + "key. If a method never returns a failure, give it failureExpression = \"none\".");
        }
    }

    private static void warnOfGeneralRetries(List<IdempotentMethod> methods) {
        if (methods.isEmpty()) {
            return;
        }
        String names = methods.stream().map(method -> StartupChecks.describe(method.method())).distinct().sorted()
                .collect(Collectors.joining(", "));
        IdempotentMethod first = Collections.min(methods, Comparator.comparing(IdempotentMethod::name));
        String lines = first.classifier().generalRetrySettings().stream()
                .map(setting -> "nebis.idempotent.operations." + first.name() + "." + setting)
                .collect(Collectors.joining(" and "));
        LOG.warn("The general retryable-exceptions or exception classifier frees no key of these methods once an "
                + "effect may have happened: " + names + ". If it does prove that a method had no effect, give it to "
                + "that operation, as in " + lines);
    }

    private static void checkStepEnvelopes(List<IdempotentMethod> undeclared) {
        if (undeclared.isEmpty()) {
            return;
        }
        String problem = "These steps return an envelope or a flag, and do not say which values are failures: "
                + undeclared.stream().map(step -> StartupChecks.describe(step.method())).distinct().sorted()
                .collect(Collectors.joining(", ")) + ".";
        String remedy = "Say which values mean that the step had no effect. Likely expressions: " + undeclared.stream()
                .map(step -> "failureExpression = \"" + step.successRule().envelopeExpression() + "\" on "
                        + StartupChecks.describe(step.method())).distinct().sorted().collect(Collectors.joining("; "))
                + ". Leave out a code that can follow the effect, such as that of a timeout. If a step never returns a "
                + "failure, give it failureExpression = \"none\".";
        throw new NebisStartupException(problem, remedy);
    }
}
