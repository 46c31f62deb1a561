// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare;

import io.nebis.spring.support.Supertypes;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.springframework.core.ResolvableType;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.CompoundExpression;
import org.springframework.expression.spel.ast.Indexer;
import org.springframework.expression.spel.ast.Literal;
import org.springframework.expression.spel.ast.MethodReference;
import org.springframework.expression.spel.ast.Operator;
import org.springframework.expression.spel.ast.OperatorInstanceof;
import org.springframework.expression.spel.ast.OperatorNot;
import org.springframework.expression.spel.ast.PropertyOrFieldReference;
import org.springframework.expression.spel.ast.VariableReference;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/** Checks a condition against the declared type of {@code #result}, which SpEL itself does only with a value. */
public final class ExpressionFit {
    private static final ResolvableType UNKNOWN = ResolvableType.NONE;
    private static final ResolvableType BOOLEAN = ResolvableType.forClass(Boolean.class);
    private static final List<String> COMPARISONS = List.of("==", "!=", "<", "<=", ">", ">=");

    private final ResolvableType result;
    private String problem;
    private boolean dependsOnValue;

    public ExpressionFit(SpelNode condition, ResolvableType result) {
        this.result = result;
        if (!testsType(condition)) {
            requireBoolean(condition);
        }
    }

    /** Returns why the condition cannot work on this type, or null. */
    public String problem() {
        return problem;
    }

    /** Returns whether the declared type has everything that the condition reads. {@code Object} has nothing. */
    public boolean isCertain() {
        return problem == null && !dependsOnValue;
    }

    /** Returns the type of what SpEL reads as {@code owner.name}. */
    static Optional<ResolvableType> property(ResolvableType owner, String name) {
        String suffix = StringUtils.capitalize(name);
        return Stream.of("get" + suffix, "is" + suffix, name).flatMap(getter -> method(owner, getter, 0).stream())
                .findFirst().or(() -> Arrays.stream(owner.toClass().getFields())
                        .filter(field -> field.getName().equals(name)).findFirst()
                        .map(field -> ResolvableType.forField(field, owner)));
    }

    private static Optional<ResolvableType> method(ResolvableType owner, String name, int arguments) {
        Class<?> type = ClassUtils.resolvePrimitiveIfNecessary(owner.toClass());
        return Stream.of(type, Object.class).map(Class::getMethods).flatMap(Arrays::stream)
                .filter(one -> one.getName().equals(name) && (one.getParameterCount() == arguments || one.isVarArgs()))
                .min((left, right) -> Boolean.compare(left.isBridge(), right.isBridge()))
                .map(found -> returnType(found, owner));
    }

    private static ResolvableType returnType(Method method, ResolvableType owner) {
        return ResolvableType.forType(method.getGenericReturnType(), owner.as(method.getDeclaringClass()));
    }

    /** A condition with {@code instanceof} chooses the types that it applies to. */
    private static boolean testsType(SpelNode node) {
        return node instanceof OperatorInstanceof || children(node).stream().anyMatch(ExpressionFit::testsType);
    }

    private static List<SpelNode> children(SpelNode node) {
        return IntStream.range(0, node.getChildCount()).mapToObj(node::getChild).toList();
    }

    private ResolvableType typeOf(SpelNode node) {
        List<SpelNode> parts = children(node);
        if (node instanceof Literal literal) {
            Object value = literal.getLiteralValue().getValue();
            return value == null ? UNKNOWN : ResolvableType.forClass(value.getClass());
        }
        if (node instanceof VariableReference || node instanceof PropertyOrFieldReference) {
            return "#result".equals(node.toStringAST()) ? result
                    : refuse("'" + node.toStringAST() + "' is not known, because the value is named #result");
        }
        if (node instanceof CompoundExpression) {
            ResolvableType type = typeOf(parts.get(0));
            for (SpelNode member : parts.subList(1, parts.size())) {
                type = type == UNKNOWN ? UNKNOWN : typeOfMember(type, member);
            }
            return type;
        }
        String operator = node instanceof Operator known ? known.getOperatorName() : "";
        if (node instanceof OperatorNot || operator.equals("and") || operator.equals("or")) {
            parts.forEach(this::requireBoolean);
            return BOOLEAN;
        }
        if (COMPARISONS.contains(operator)) {
            checkComparison(parts.get(0), parts.get(1));
            return BOOLEAN;
        }
        parts.forEach(this::typeOf);
        return UNKNOWN;
    }

    private ResolvableType typeOfMember(ResolvableType owner, SpelNode member) {
        Class<?> type = owner.toClass();
        boolean isMap = Map.class.isAssignableFrom(type);
        Optional<ResolvableType> found;
        if (member instanceof MethodReference call) {
            found = method(owner, call.getName(), call.getChildCount());
        } else if (member instanceof PropertyOrFieldReference read) {
            found = isMap ? Optional.empty() : property(owner, read.getName());
        } else {
            boolean hasItems = type.isArray() || Iterable.class.isAssignableFrom(type);
            found = hasItems || isMap && !(member instanceof Indexer) ? Optional.of(UNKNOWN) : Optional.empty();
        }
        if (found.isPresent()) {
            return found.get();
        }
        if (isMap && !(member instanceof MethodReference)) {
            // An application's own map class is its envelope. A plain map may hold anything.
            dependsOnValue |= owner == result && Supertypes.isJdk(type);
            return UNKNOWN;
        }
        if (type == Object.class || Modifier.isAbstract(type.getModifiers()) && !Supertypes.isJdk(type)) {
            dependsOnValue |= owner == result;
            return UNKNOWN;
        }
        return refuse(type.getSimpleName() + " has no public '" + member.toStringAST() + "'");
    }

    private void requireBoolean(SpelNode node) {
        ResolvableType type = typeOf(node);
        if (type.toClass() == Object.class) {
            dependsOnValue |= type == result;
        } else if (ClassUtils.resolvePrimitiveIfNecessary(type.toClass()) != Boolean.class) {
            refuse(node.toStringAST() + " is " + type.toClass().getSimpleName() + ", and not true or false");
        }
    }

    /** SpEL finds the text '200' unequal to the number 200, which would make every success a failure. */
    private void checkComparison(SpelNode leftNode, SpelNode rightNode) {
        ResolvableType leftType = typeOf(leftNode);
        ResolvableType rightType = typeOf(rightNode);
        Class<?> left = comparedAs(leftType);
        Class<?> right = comparedAs(rightType);
        if (left == Object.class || right == Object.class) {
            dependsOnValue |= leftType == result && right != Object.class
                    || rightType == result && left != Object.class;
        } else if (!left.isAssignableFrom(right) && !right.isAssignableFrom(left)) {
            refuse(leftNode.toStringAST() + " is " + leftType.toClass().getSimpleName() + ", but "
                    + rightNode.toStringAST() + " is " + rightType.toClass().getSimpleName()
                    + (left.isEnum() || right.isEnum() ? "; compare an enum's name()" : ""));
        }
    }

    private static Class<?> comparedAs(ResolvableType declared) {
        Class<?> type = ClassUtils.resolvePrimitiveIfNecessary(declared.toClass());
        return Stream.<Class<?>>of(Number.class, CharSequence.class).filter(kind -> kind.isAssignableFrom(type))
                .findFirst().orElse(type);
    }

    private ResolvableType refuse(String why) {
        if (problem == null) {
            problem = why;
        }
        return UNKNOWN;
    }
}
