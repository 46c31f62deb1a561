// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare;

import io.nebis.spring.web.HttpValues;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.core.ResolvableType;
import org.springframework.expression.EvaluationContext;
import org.springframework.expression.EvaluationException;
import org.springframework.expression.ParseException;
import org.springframework.expression.spel.ExpressionState;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.OperatorInstanceof;
import org.springframework.expression.spel.ast.TypeReference;
import org.springframework.expression.spel.standard.SpelExpression;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.expression.spel.support.StandardEvaluationContext;

/** The setting {@code failure-expression}, as it applies to one method's return type. */
public final class FailureExpression {
    static final String SETTING = "failure-expression";
    static final String NONE = "none";

    private static final Log LOG = LogFactory.getLog(FailureExpression.class);
    private static final SpelExpressionParser PARSER = new SpelExpressionParser();

    private final String operation;
    private final SpelExpression expression;
    private final EvaluationContext shared;
    /** {@code #result} is an entity's body, unless the expression reads the entity itself. */
    private final boolean readsBody;
    private final ExpressionFit fit;
    private final AtomicBoolean warned = new AtomicBoolean();

    /** Throws if the text is not SpEL. {@code type} is the declared type without a future around it. */
    public FailureExpression(String text, ResolvableType type, String operation, EvaluationContext shared) {
        this.operation = operation;
        this.shared = shared;
        expression = parse(text);
        ExpressionFit onBody = new ExpressionFit(expression.getAST(), bodyOf(type));
        ExpressionFit onValue = new ExpressionFit(expression.getAST(), type);
        readsBody = onBody.isCertain() || !onValue.isCertain();
        fit = readsBody ? onBody : onValue;
    }

    static ResolvableType bodyOf(ResolvableType type) {
        return HttpValues.isEntity(type.toClass()) ? type.getGeneric() : type;
    }

    /** Returns a likely expression for a type, for a message. */
    public static String example(ResolvableType type) {
        return Stream.of("!#result", "!#result.success", "#result.code != 200", "#result.code != '200'")
                .filter(text -> !text.contains("success") || !Map.class.isAssignableFrom(bodyOf(type).toClass()))
                .filter(text -> new ExpressionFit(parse(text).getAST(), bodyOf(type)).isCertain())
                .findFirst().orElse(NONE);
    }

    /** Returns whether it is a flag, or has a flag or a code. Many plain objects have a code that is a text. */
    static boolean isEnvelope(ResolvableType type) {
        String example = example(type);
        return example.contains("'") ? Stream.of("msg", "message", "data").anyMatch(member ->
                new ExpressionFit(parse("#result." + member + " != null").getAST(), bodyOf(type)).isCertain())
                : !NONE.equals(example);
    }

    public ExpressionFit fit() {
        return fit;
    }

    /** Returns whether it judges the values of this type. With {@code instanceof}, it fits every other type too. */
    boolean isWrittenFor(ResolvableType type) {
        List<SpelNode> named = nodesIn(expression.getAST()).filter(OperatorInstanceof.class::isInstance)
                .map(test -> test.getChild(1)).toList();
        return fit.isCertain() && (named.isEmpty() || named.stream().anyMatch(one -> includes(one, bodyOf(type))));
    }

    private boolean includes(SpelNode named, ResolvableType type) {
        try {
            return named.getValue(new ExpressionState(shared)) instanceof Class<?> known
                    && known.isAssignableFrom(type.toClass());
        } catch (EvaluationException e) {
            return false; // requireKnownTypes reports it
        }
    }

    private static Stream<SpelNode> nodesIn(SpelNode node) {
        return Stream.concat(Stream.of(node),
                IntStream.range(0, node.getChildCount()).mapToObj(node::getChild).flatMap(FailureExpression::nodesIn));
    }

    /** Throws if the expression names a class that does not exist. It could then recognize no failure. */
    public void requireKnownTypes() {
        for (SpelNode node : nodesIn(expression.getAST()).filter(TypeReference.class::isInstance).toList()) {
            try {
                node.getValue(new ExpressionState(shared));
            } catch (EvaluationException e) {
                throw new IllegalArgumentException("the failure expression names " + node.toStringAST()
                        + ", but there is no such class; write the full name of your own class", e);
            }
        }
    }

    /** {@code inDoubt} is the answer for a value that the expression cannot judge. A missing value is no failure. */
    public boolean isFailure(Object value, boolean inDoubt) {
        Object result = readsBody ? HttpValues.bodyOf(value) : value;
        try {
            return evaluate(result);
        } catch (RuntimeException e) {
            // The exception's message may quote the value.
            if (result != null && !warned.getAndSet(true)) {
                LOG.warn("Operation '" + operation + "': the failure expression " + expression.getExpressionString()
                        + " cannot be evaluated on a " + result.getClass().getName() + " ("
                        + e.getClass().getSimpleName() + "), so such a value counts as a "
                        + (inDoubt ? "failure." : "success."));
            }
            return inDoubt && HttpValues.bodyOf(value) != null;
        }
    }

    /** Returns whether the value is missing, or the expression can be evaluated on it. */
    boolean canJudge(Object value) {
        try {
            evaluate(readsBody ? HttpValues.bodyOf(value) : value);
            return true;
        } catch (RuntimeException e) {
            return HttpValues.bodyOf(value) == null;
        }
    }

    private boolean evaluate(Object result) {
        StandardEvaluationContext context = new StandardEvaluationContext();
        context.setPropertyAccessors(shared.getPropertyAccessors());
        context.setMethodResolvers(shared.getMethodResolvers());
        context.setTypeLocator(shared.getTypeLocator());
        context.setBeanResolver(shared.getBeanResolver());
        context.setVariable("result", result);
        return Boolean.TRUE.equals(expression.getValue(context, Boolean.class));
    }

    private static SpelExpression parse(String text) {
        try {
            return PARSER.parseRaw(text);
        } catch (ParseException e) {
            throw new IllegalArgumentException("the failure expression " + text + " is not valid SpEL ("
                    + e.getSimpleMessage() + "); write a condition such as #result.code != 200, or none", e);
        }
    }
}
