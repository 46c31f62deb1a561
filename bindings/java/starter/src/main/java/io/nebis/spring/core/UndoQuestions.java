// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import io.nebis.engine.foreign.NativeException;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.declare.IdempotentMethod;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/** Collects what the engine asks about the undo steps of all requests, so that one refused start shows everything. */
final class UndoQuestions {
    private final List<IdempotentMethod> requests;
    private final SortedSet<String> questions = new TreeSet<>();
    private final Set<String> sharedSteps = new TreeSet<>();

    UndoQuestions(List<IdempotentMethod> requests) {
        this.requests = requests;
    }

    /** The engine asks when it has a request's last step, which need not be the one to edit. */
    void register(StepMethod step, IdempotentMethod request) {
        try {
            step.of(request);
        } catch (IdempotentException refusal) {
            if (!(refusal.getCause() instanceof NativeException cause) || !"undo-undeclared".equals(cause.code())) {
                throw refusal;
            }
            questions.add(cause.getMessage());
            request.steps().stream().filter(name -> cause.getMessage().contains("`stays` on '" + name + "'"))
                    .forEach(this::noteSharing);
        }
    }

    void check() {
        if (!questions.isEmpty()) {
            throw new IdempotentException("misconfigured", "These requests do not say how their steps are undone:\n  "
                    + String.join("\n  ", questions) + String.join("", sharedSteps), 0, null, null);
        }
    }

    private void noteSharing(String step) {
        List<String> users = requests.stream().filter(request -> request.steps().contains(step))
                .map(IdempotentMethod::name).distinct().sorted().toList();
        if (users.size() > 1) {
            sharedSteps.add("\n`stays` on '" + step + "' would apply to all of these requests: "
                    + String.join(", ", users) + ". If one of them must not keep the rows, give it a step of its own.");
        }
    }
}
