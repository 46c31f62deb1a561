// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import io.nebis.spring.IdempotentException;
import io.nebis.spring.declare.IdempotentMethod;
import io.nebis.spring.declare.MethodKind;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** What an attempt got. It is seen on the server's side, so the test may use any client. */
record Reply(List<ProtectedCall> calls, Response response, Throwable clientFailure) {
    static Reply of(Attempt attempt) {
        return new Reply(List.copyOf(attempt.calls), attempt.response, attempt.clientFailure);
    }

    /** Returns 0 without an HTTP response. */
    int status() {
        return response.status();
    }

    Stream<ProtectedCall> outermost() {
        return calls.stream().filter(call -> call.isOutermost);
    }

    boolean ran() {
        return outermost().anyMatch(call -> call.ran);
    }

    boolean isReplay() {
        return !calls.isEmpty() && outermost().allMatch(ProtectedCall::wasAnsweredByRecord);
    }

    boolean needsOperator() {
        return hasProblem("outcome-unknown");
    }

    boolean isFinal() {
        return isReplay() || needsOperator();
    }

    boolean hasProblem(String problem) {
        return calls.stream().anyMatch(call -> problem.equals(call.problem())
                && !Methods.isStepOfKind(call.method, "optional"));
    }

    /** Returns the step that the attempt has called with other arguments than an earlier one, if that stopped it. */
    Optional<IdempotentMethod> stepWithOtherArguments() {
        return stoppedStep("with other arguments");
    }

    private Optional<IdempotentMethod> stoppedStep(String reason) {
        return calls.stream().filter(call -> call.method != null && call.method.isStep()
                && call.failure instanceof IdempotentException refusal && "stopped".equals(refusal.getProblem())
                && refusal.getMessage().contains(reason)).map(call -> call.method).findFirst();
    }

    /** Returns the exception that left a protected method, or null. */
    Throwable failure() {
        return outermost().map(call -> call.failure).filter(Objects::nonNull).findFirst().orElse(null);
    }

    boolean isFailure() {
        return status() >= 400 || clientFailure != null || failure() != null
                || outermost().anyMatch(call -> call.returnedFailure);
    }

    /** Returns whether a client gives its key up after this answer. */
    boolean isRefusal() {
        return status() / 100 == 4 && !List.of(401, 408, 409, 429).contains(status());
    }

    /** Returns the step whose replay would have lacked its rows, if that stopped the attempt. */
    Optional<IdempotentMethod> stepWithLostRows() {
        return stoppedStep("were rolled back");
    }

    /** Returns whether a protected controller or listener has itself returned a failure, which its sender gets. */
    boolean isFailureOfEntryPoint() {
        return outermost().anyMatch(call -> call.returnedFailure && call.method.kind() != MethodKind.SERVICE);
    }

    /** Returns whether a stored failure of the application is replayed, and not one of Nebis's problems. */
    boolean replaysOwnFailure() {
        return isReplay() && isFailure() && !hasProblem("done-not-stored") && !hasProblem("duplicate");
    }

    List<String> traceIds() {
        return outermost().map(call -> call.traceId).filter(Objects::nonNull).toList();
    }

    @Override
    public String toString() {
        String problem = needsOperator() ? "outcome-unknown"
                : outermost().map(ProtectedCall::problem).filter(one -> !one.isEmpty()).findFirst().orElse("");
        Throwable thrown = failure() != null || status() != 0 ? failure() : clientFailure;
        String what = isReplay() ? "replayed" : !problem.isEmpty() ? problem : ran() ? "ran" : "no protected call";
        boolean namesException = thrown != null && (isReplay() || !(thrown instanceof IdempotentException));
        return (status() == 0 ? "" : status() + " ") + what
                + (namesException ? ", " + thrown.getClass().getSimpleName() : "");
    }
}
