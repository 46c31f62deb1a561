// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.boot;

import io.nebis.spring.Idempotent;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.util.ClassUtils;

/** Finds the operation names in the beans' annotations, without creating a bean. */
public final class DeclaredOperations {
    private DeclaredOperations() { }

    static Set<String> names(ConfigurableListableBeanFactory beans) {
        Set<String> names = new TreeSet<>();
        for (Idempotent annotation : annotations(beans)) {
            if (!annotation.bizType().isEmpty()) {
                names.add(beans.resolveEmbeddedValue(annotation.bizType()));
                for (String step : annotation.steps()) {
                    names.add(beans.resolveEmbeddedValue(annotation.bizType() + "." + step));
                }
            }
        }
        return names;
    }

    /** Returns the annotation of each protected method. */
    public static List<Idempotent> annotations(ConfigurableListableBeanFactory beans) {
        List<Idempotent> all = new ArrayList<>();
        for (String bean : beans.getBeanDefinitionNames()) {
            Class<?> found = beans.getBeanDefinition(bean).isAbstract() ? null : beans.getType(bean, false);
            if (found == null || !AnnotationUtils.isCandidateClass(found, Idempotent.class)) {
                continue;
            }
            MethodIntrospector.MetadataLookup<Idempotent> lookup =
                    method -> AnnotatedElementUtils.findMergedAnnotation(method, Idempotent.class);
            try {
                all.addAll(MethodIntrospector.selectMethods(ClassUtils.getUserClass(found), lookup).values());
            } catch (IllegalStateException | LinkageError e) {
                LogFactory.getLog(DeclaredOperations.class).debug("Cannot read the methods of " + found.getName(), e);
            }
        }
        return all;
    }
}
