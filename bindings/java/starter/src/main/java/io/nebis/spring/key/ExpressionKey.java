// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.key;

import io.nebis.spring.IdempotentCallerResolver;
import io.nebis.spring.IdempotentInvocation;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.springframework.expression.BeanResolver;
import org.springframework.expression.ConstructorResolver;
import org.springframework.expression.EvaluationContext;
import org.springframework.expression.Expression;
import org.springframework.expression.MethodResolver;
import org.springframework.expression.OperatorOverloader;
import org.springframework.expression.ParseException;
import org.springframework.expression.ParserContext;
import org.springframework.expression.PropertyAccessor;
import org.springframework.expression.TypeComparator;
import org.springframework.expression.TypeConverter;
import org.springframework.expression.TypeLocator;
import org.springframework.expression.TypedValue;
import org.springframework.expression.common.CompositeStringExpression;
import org.springframework.expression.common.LiteralExpression;
import org.springframework.expression.spel.SpelEvaluationException;
import org.springframework.expression.spel.SpelMessage;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.SpelParserConfiguration;
import org.springframework.expression.spel.ast.BeanReference;
import org.springframework.expression.spel.ast.OpPlus;
import org.springframework.expression.spel.ast.PropertyOrFieldReference;
import org.springframework.expression.spel.ast.SpelNodeImpl;
import org.springframework.expression.spel.ast.StringLiteral;
import org.springframework.expression.spel.ast.TypeReference;
import org.springframework.expression.spel.ast.VariableReference;
import org.springframework.expression.spel.standard.SpelExpression;
import org.springframework.expression.spel.standard.SpelExpressionParser;

/**
 * A key from a SpEL expression or template. The operands of its outer {@code +} are evaluated one by one, because SpEL
 * would join a missing order id as "null", which gives all such requests one key.
 */
public final class ExpressionKey implements KeySource {
    /** The errors that mean that the request lacks a value, and not that the expression is wrong. */
    private static final Set<SpelMessage> MISSING_VALUE = Set.of(SpelMessage.PROPERTY_OR_FIELD_NOT_READABLE_ON_NULL,
            SpelMessage.METHOD_CALL_ON_NULL_OBJECT_NOT_ALLOWED, SpelMessage.CANNOT_INDEX_INTO_NULL_VALUE,
            SpelMessage.COLLECTION_INDEX_OUT_OF_BOUNDS, SpelMessage.ARRAY_INDEX_OUT_OF_BOUNDS);

    /** The expression's {@code #root}. */
    public record Root(Object[] args, Method method, String methodName) { }

    private final String source;
    private final EvaluationContext shared;
    private final Map<String, Function<Object[], Object>> variables = new HashMap<>();
    private final List<Expression> operands = new ArrayList<>();
    /** The variables that come from the headers or the login. */
    private final Set<String> besideArguments = new HashSet<>(Set.of("headers", "principal", "tenant"));
    private final Expression whole;
    private boolean readsArguments;

    /** Parses and checks an expression. Throws IllegalArgumentException if it can never give a useful key. */
    public ExpressionKey(String source, Parameters parameters, HeaderReader headers, IdempotentCallerResolver caller,
                         EvaluationContext shared) {
        this.source = source;
        this.shared = shared;
        variables.put("headers", headers::all);
        variables.put("principal", arguments -> caller.principal());
        variables.put("tenant", arguments -> caller.tenant());
        for (int i = 0; i < parameters.names().length; i++) {
            int index = i;
            variables.putIfAbsent("p" + i, arguments -> arguments[index]);
            variables.putIfAbsent("a" + i, arguments -> arguments[index]);
            variables.put(parameters.names()[i], arguments -> arguments[index]);
            besideArguments.remove(parameters.names()[i]);
            if (parameters.annotationNames(i).stream().anyMatch(Set.of("RequestHeader", "Header")::contains)) {
                besideArguments.addAll(List.of("p" + i, "a" + i, parameters.names()[i]));
            }
        }
        try {
            whole = new SpelExpressionParser().parseExpression(source,
                    source.contains("#{") ? ParserContext.TEMPLATE_EXPRESSION : null);
        } catch (ParseException e) {
            throw new IllegalArgumentException("keyExpression is not valid SpEL: " + e.getMessage(), e);
        }
        if (whole instanceof CompositeStringExpression template) {
            operands.addAll(List.of(template.getExpressions()));
        } else {
            split(((SpelExpression) whole).getAST());
        }
        boolean varies = false;
        for (Expression operand : operands) {
            varies |= operand instanceof SpelExpression parsed && check(parsed.getAST(), true, parameters);
        }
        if (!varies) {
            throw new IllegalArgumentException("keyExpression \"" + source + "\" is the same for all requests; use a "
                    + "parameter, such as #p0");
        }
    }

    @Override
    public String description() {
        return "spel " + source;
    }

    @Override
    public boolean readsArguments() {
        return readsArguments;
    }

    @Override
    public String key(IdempotentInvocation invocation, KeyParts parts) {
        EvaluationContext context = new CallContext(invocation);
        StringBuilder key = new StringBuilder(64);
        boolean joinsText = operands.size() == 1 || whole instanceof CompositeStringExpression;
        try {
            for (int i = 0; i < operands.size(); i++) {
                Expression operand = operands.get(i);
                Object value = operand.getValue(context);
                String text = operand instanceof LiteralExpression ? (String) value : parts.text(value);
                if (text == null) {
                    return null;
                }
                joinsText |= i < 2 && !(value instanceof Number);
                key.append(text);
            }
            return joinsText ? key.toString() : parts.text(whole.getValue(context));
        } catch (SpelEvaluationException e) {
            if (MISSING_VALUE.contains(e.getMessageCode())) {
                return null;
            }
            throw e;
        }
    }

    /** Returns the expression's value, or null if a part of it is missing. */
    public Object value(IdempotentInvocation invocation) {
        try {
            return whole.getValue(new CallContext(invocation));
        } catch (SpelEvaluationException e) {
            if (MISSING_VALUE.contains(e.getMessageCode())) {
                return null;
            }
            throw e;
        }
    }

    private void split(SpelNode node) {
        if (node instanceof OpPlus && node.getChildCount() == 2) {
            split(node.getChild(0));
            addOperand(node.getChild(1));
        } else {
            addOperand(node);
        }
    }

    @SuppressWarnings("deprecation") // Spring 6 lacks the successor of this constructor
    private void addOperand(SpelNode node) {
        operands.add(node instanceof StringLiteral literal
                ? new LiteralExpression((String) literal.getLiteralValue().getValue())
                : new SpelExpression(source, (SpelNodeImpl) node, new SpelParserConfiguration()));
    }

    /** Refuses unknown names, and returns whether the node can depend on the request. */
    private boolean check(SpelNode node, boolean onRoot, Parameters parameters) {
        boolean varies = node instanceof BeanReference || node instanceof TypeReference;
        if (node instanceof VariableReference) {
            String name = node.toStringAST().substring(1);
            if (!variables.containsKey(name) && !"root".equals(name) && !"this".equals(name)) {
                throw new IllegalArgumentException("keyExpression uses #" + name + (parameters.named()
                        ? ", but the parameters are " + List.of(parameters.names())
                        : ", but the class has no parameter names; compile with -parameters, or write #p0"));
            }
            varies = true;
            readsArguments |= !besideArguments.contains(name);
        } else if (onRoot && node instanceof PropertyOrFieldReference property) {
            if (!Set.of("args", "method", "methodName").contains(property.getName())) {
                throw new IllegalArgumentException("keyExpression uses '" + property.getName() + "' without '#'; write "
                        + "#name for a parameter, and put text in single quotes");
            }
            varies = "args".equals(property.getName());
            readsArguments |= varies;
        }
        for (int i = 0; i < node.getChildCount(); i++) {
            varies |= check(node.getChild(i), onRoot && i == 0, parameters);
        }
        return varies;
    }

    /** One call's variables over the shared context, whose reflection caches are costly to build. */
    private final class CallContext implements EvaluationContext {
        private final Object[] arguments;
        private final TypedValue root;

        CallContext(IdempotentInvocation invocation) {
            arguments = invocation.arguments();
            root = new TypedValue(new Root(arguments, invocation.method(), invocation.method().getName()));
        }

        @Override
        public TypedValue getRootObject() {
            return root;
        }

        @Override
        public Object lookupVariable(String name) {
            Function<Object[], Object> variable = variables.get(name);
            return variable == null ? null : variable.apply(arguments);
        }

        @Override
        public void setVariable(String name, Object value) {
            throw new UnsupportedOperationException("a key expression cannot assign #" + name);
        }

        @Override
        public List<PropertyAccessor> getPropertyAccessors() {
            return shared.getPropertyAccessors();
        }

        @Override
        public List<ConstructorResolver> getConstructorResolvers() {
            return shared.getConstructorResolvers();
        }

        @Override
        public List<MethodResolver> getMethodResolvers() {
            return shared.getMethodResolvers();
        }

        @Override
        public BeanResolver getBeanResolver() {
            return shared.getBeanResolver();
        }

        @Override
        public TypeLocator getTypeLocator() {
            return shared.getTypeLocator();
        }

        @Override
        public TypeConverter getTypeConverter() {
            return shared.getTypeConverter();
        }

        @Override
        public TypeComparator getTypeComparator() {
            return shared.getTypeComparator();
        }

        @Override
        public OperatorOverloader getOperatorOverloader() {
            return shared.getOperatorOverloader();
        }
    }
}
