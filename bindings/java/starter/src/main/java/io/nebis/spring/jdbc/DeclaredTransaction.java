// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.jdbc;

import io.nebis.spring.connection.Pools;
import io.nebis.spring.declare.DeclaredMethod;
import io.nebis.spring.support.Wrappers;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.interceptor.NoRollbackRuleAttribute;
import org.springframework.transaction.interceptor.RollbackRuleAttribute;
import org.springframework.transaction.interceptor.RuleBasedTransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.util.StringUtils;

/**
 * A method's {@code @Transactional}.
 *
 * @param dataSource that of its transaction manager, or null if that has none
 */
record DeclaredTransaction(TransactionAttribute attribute, DataSource dataSource) {
    /** The bean that {@code @EnableTransactionManagement} declares. */
    private static final String INTERCEPTOR = "transactionInterceptor";

    /** Returns null if the method is not transactional. */
    static DeclaredTransaction of(DeclaredMethod method, BeanFactory beans) {
        return of(method.method(), method.targetClass(), beans);
    }

    /** The same for any method of a bean's class. */
    static DeclaredTransaction of(Method method, Class<?> targetClass, BeanFactory beans) {
        if (!beans.containsBean(INTERCEPTOR)
                || !(beans.getBean(INTERCEPTOR) instanceof TransactionInterceptor advice)) {
            return null;
        }
        TransactionAttributeSource source = advice.getTransactionAttributeSource();
        TransactionAttribute attribute = source == null ? null : source.getTransactionAttribute(method, targetClass);
        if (attribute == null) {
            return null;
        }
        TransactionManager manager = manager(attribute, targetClass, advice, beans);
        Object dataSource = manager == null ? null : Wrappers.property(manager, "getDataSource");
        return new DeclaredTransaction(attribute, dataSource instanceof DataSource found ? found : null);
    }

    /** Follows the rules of Spring's interceptor, whose own lookup is not public. */
    private static TransactionManager manager(TransactionAttribute attribute, Class<?> type,
                                              TransactionInterceptor advice, BeanFactory beans) {
        if (StringUtils.hasText(attribute.getQualifier())) {
            return qualified(beans, attribute.getQualifier());
        }
        String typeQualifier = BeanFactoryAnnotationUtils.getQualifierValue(type);
        TransactionManager manager = StringUtils.hasText(typeQualifier) ? qualified(beans, typeQualifier) : null;
        if (manager == null) {
            manager = advice.getTransactionManager();
        }
        return manager != null ? manager : beans.getBeanProvider(TransactionManager.class).getIfUnique();
    }

    private static TransactionManager qualified(BeanFactory beans, String qualifier) {
        try {
            return BeanFactoryAnnotationUtils.qualifiedBeanOfType(beans, TransactionManager.class, qualifier);
        } catch (NoSuchBeanDefinitionException missing) {
            return null;
        }
    }

    /** Returns whether a retryable exception may roll this transaction back, which Spring would commit. */
    boolean mayRollBack(TransactionStatus status, Throwable failure) {
        boolean isOwn = status.isNewTransaction() || status.hasSavepoint();
        return isOwn && rules().stream().noneMatch(rule -> rule instanceof NoRollbackRuleAttribute
                && rule.getDepth(failure) >= 0);
    }

    /** Returns whether the nearest rollback rule for this exception class is one of {@code noRollbackFor}. */
    boolean insistsOnCommit(Class<?> exception) {
        return Stream.<Class<?>>iterate(exception, Objects::nonNull, Class::getSuperclass)
                .flatMap(type -> rules().stream().filter(rule -> rule.getExceptionName().equals(type.getName())
                        || rule.getExceptionName().equals(type.getSimpleName())))
                .findFirst().filter(NoRollbackRuleAttribute.class::isInstance).isPresent();
    }

    private List<RollbackRuleAttribute> rules() {
        return attribute instanceof RuleBasedTransactionAttribute declared ? declared.getRollbackRules() : List.of();
    }

    /** A routing data source chooses its database for each transaction. Several libraries have their own kind. */
    boolean routes() {
        return Pools.layers(dataSource).anyMatch(Pools::choosesTarget);
    }

    boolean connectsLazily() {
        return Pools.layers(dataSource).anyMatch(LazyConnectionDataSourceProxy.class::isInstance);
    }

    /** Returns whether the method always runs in a transaction, and may write in it. */
    boolean writes() {
        return !attribute.isReadOnly() && switch (attribute.getPropagationBehavior()) {
            case TransactionDefinition.PROPAGATION_SUPPORTS, TransactionDefinition.PROPAGATION_NOT_SUPPORTED,
                    TransactionDefinition.PROPAGATION_NEVER -> false;
            default -> true;
        };
    }
}
