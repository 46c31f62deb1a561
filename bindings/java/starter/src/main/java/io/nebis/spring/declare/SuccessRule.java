// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare;

import io.nebis.jni.Response;
import io.nebis.spring.OutcomeUnknownException;
import io.nebis.spring.declare.MissingDeclarations.Missing;
import io.nebis.spring.key.ExpressionContext;
import io.nebis.spring.listener.delivery.ListenerResults;
import io.nebis.spring.rules.Facts.Exit;
import io.nebis.spring.value.KotlinResults;
import io.nebis.spring.value.ValueCodec;
import io.nebis.spring.watch.effects.DeclaredEffects;
import io.nebis.spring.web.ControllerExchange;
import io.nebis.spring.web.HttpValues;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.core.ResolvableType;
import org.springframework.validation.Errors;

/** Says which values of a {@code "database"} method are successes. A success is final, with or without a write. */
public final class SuccessRule {
    private static final Set<String> NO_VALUE = Set.of("void", "java.lang.Void", "kotlin.Unit");
    private static final Pattern READS_MEMBER = Pattern.compile("#result\\s*(\\??\\.|\\[)");

    private final DeclaredMethod method;
    private final ResolvableType type;
    /** The method has effects = "database" and is no step. The rules of other methods do not ask for successes. */
    private final boolean applies;
    private final boolean needsExpression;
    /** Null unless it fits the method's type. */
    private final FailureExpression expression;
    /** Why the general expression does not apply, or null. */
    private final String misfit;
    /** The method's and the general expression, for values of any type. */
    private final List<FailureExpression> ofCallers;
    private final boolean looksLikeEnvelope;
    /** For a step without its own expression: a likely one, if its values can report a failure. */
    private final String envelopeExpression;

    SuccessRule(DeclaredMethod method, ConfigurableBeanFactory beans) {
        this.method = method;
        OperationPolicy policy = method.policy();
        type = ResolvableType.forType(ValueCodec.valueType(method.method(), method.targetClass()));
        applies = policy.effects() == DeclaredEffects.DATABASE && !method.isStep();
        boolean isOwn = policy.isOwn(FailureExpression.SETTING);
        boolean canFailWithoutEffect = !policy.steps().isEmpty() || method.annotation().marksEffectStart()
                || method.isStep() && isOwn || policy.inAnnotation("undoes") != null;
        if (isOwn && !applies && !canFailWithoutEffect) {
            throw new IllegalArgumentException("failureExpression is only for a step, or a method with effects = "
                    + "\"database\", steps or marksEffectStart; remove it, and call markNotExecuted() before you "
                    + "return a failure");
        }
        String text = applies || canFailWithoutEffect ? policy.requested(FailureExpression.SETTING) : null;
        FailureExpression parsed = text == null || FailureExpression.NONE.equalsIgnoreCase(text.strip()) ? null
                : new FailureExpression(text, type, policy.name(), ExpressionContext.of(beans));
        if (parsed != null) {
            parsed.requireKnownTypes();
        }
        misfit = parsed == null ? null : misfit(parsed.fit(), isOwn);
        if (isOwn && misfit != null) {
            throw new IllegalArgumentException("its failureExpression " + text + " does not fit its return type: "
                    + misfit + ". Correct it, or write \"none\" if the method never returns a failure");
        }
        expression = misfit == null ? parsed : null;
        ofCallers = Stream.of(policy.requested(FailureExpression.SETTING), policy.inGeneral(FailureExpression.SETTING))
                .filter(one -> one != null && READS_MEMBER.matcher(one).find() && !method.isStep()).distinct()
                .map(one -> new FailureExpression(one, one.equals(text) ? type : ResolvableType.forClass(Object.class),
                        policy.name(), ExpressionContext.of(beans))).toList();
        String example = text != null && parsed == null && !isOwn ? FailureExpression.example(type) : "";
        looksLikeEnvelope = example.contains("#result.");
        envelopeExpression = policy.isStepWithEffect() && !isOwn ? envelopeExpression(policy, beans) : null;
        boolean hasSetting = text != null && misfit == null;
        boolean isAcknowledgment = ListenerResults.acknowledgment(type.toClass()) != null;
        // A provider that calls a webhook takes a text such as "fail" for the request to send it again.
        boolean mayAnswerWebhook = method.kind() == MethodKind.CONTROLLER
                && FailureExpression.bodyOf(type).toClass() == String.class
                && method.key().ruleOnArguments().isPresent();
        boolean mayHideEnvelope = misfit != null && parsed.fit().problem() == null;
        needsExpression = applies && !hasSetting && !returnsNothing() && !isAcknowledgment
                && (FailureExpression.isEnvelope(type) || mayHideEnvelope || mayAnswerWebhook);
    }

    /** Is present if the application must still say which values are failures. */
    Optional<Missing> missing() {
        return !needsExpression ? Optional.empty() : Optional.of(new Missing("it does not say which of its results are "
                + "failures" + (misfit == null ? "" : " (the general expression does not fit: " + misfit + ")"),
                "failureExpression", FailureExpression.example(type),
                "Make failureExpression true for the values that report a failure, as in #result.code != 200, or "
                + "\"none\" if there are none. nebis.idempotent.failure-expression sets it for all methods."));
    }

    /** Returns whether only the general "none" makes a success of a value with a code or a success flag. */
    public boolean looksLikeEnvelope() {
        return looksLikeEnvelope;
    }

    /** Returns the expression that a step should get, because it returns an envelope or a flag; or null. */
    public String envelopeExpression() {
        return envelopeExpression;
    }

    public boolean hasExpression() {
        return expression != null;
    }

    /** Returns the attribute that the method should get. */
    public String advice() {
        return "failureExpression = \"" + FailureExpression.example(type) + "\"";
    }

    /** Judges a value before it is rendered. Only its response can still make it a failure. */
    public boolean maySucceed(Object value, MethodInvocation call, ControllerExchange exchange) {
        return applies && !isFailure(value, call, exchange);
    }

    /** Judges what a caller of the method answers its client. A value that no expression can read is no failure. */
    public boolean isFailureOfCaller(Object value) {
        return ofCallers.stream().anyMatch(one -> one.canJudge(value) && one.isFailure(value, false));
    }

    /** Throws for a step's value that may be a success or a failure, so that its effect may or may not stand. */
    public void checkValueOfStep(Object value) {
        if (expression != null && !(value instanceof CompletionStage) && !expression.canJudge(value)) {
            throw new OutcomeUnknownException("the step's failureExpression cannot be evaluated on the "
                    + value.getClass().getName() + " that it has returned; correct the expression");
        }
    }

    /** {@code stored} is the rendered response or the encoded value. */
    public Exit exitOf(Object value, Response stored, MethodInvocation call, ControllerExchange exchange) {
        if (stored.status() >= 400) {
            return stored.status() == 429 || stored.status() == 503 ? Exit.RETRY_STATUS : Exit.ERROR_STATUS;
        }
        return isFailure(value, call, exchange) ? Exit.FAILURE_VALUE : applies ? Exit.SUCCESS : Exit.OTHER_VALUE;
    }

    private boolean isFailure(Object value, MethodInvocation call, ControllerExchange exchange) {
        // A failure is repeated only if it had no effect, but a step's failure says that its effect does not stand.
        return expression != null && expression.isFailure(value, !method.isStep())
                || isFailureForEveryone(value, call, exchange)
                || applies && method.entryPoint().isUnanswered(call) && !method.hasSteps();
    }

    /** An expression that reads no member, such as {@code #result == null}, fits every type and shows no envelope. */
    private String envelopeExpression(OperationPolicy policy, ConfigurableBeanFactory beans) {
        String example = FailureExpression.example(type);
        // Many plain objects have a code that is a text.
        boolean isEnvelope = example.contains("#result") && !example.contains("'") && !returnsNothing();
        return Stream.of(policy.ofRequest(FailureExpression.SETTING), policy.inGeneral(FailureExpression.SETTING))
                .filter(text -> text != null && READS_MEMBER.matcher(text).find() && !returnsNothing())
                .filter(text -> new FailureExpression(text, type, policy.name(), ExpressionContext.of(beans))
                        .isWrittenFor(type))
                .findFirst().orElse(isEnvelope ? example : null);
    }

    private String misfit(ExpressionFit fit, boolean isOwn) {
        if (returnsNothing()) {
            return "it returns no value";
        }
        return fit.problem() != null || isOwn || fit.isCertain() ? fit.problem()
                : "the declared type does not show what a value contains";
    }

    private boolean returnsNothing() {
        return NO_VALUE.contains(FailureExpression.bodyOf(type).toClass().getName());
    }

    private static boolean isFailureForEveryone(Object value, MethodInvocation call, ControllerExchange exchange) {
        return statusBeforeRendering(value, exchange) >= 400 || ListenerResults.asksForRedelivery(value)
                || KotlinResults.failureOf(value) != null
                || Arrays.stream(call.getArguments()).anyMatch(one -> one instanceof Errors form && form.hasErrors());
    }

    private static int statusBeforeRendering(Object value, ControllerExchange exchange) {
        int own = HttpValues.statusOfValue(value);
        return own != 0 || exchange == null ? own : exchange.status();
    }
}
