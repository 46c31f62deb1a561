// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.arguments;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Scope;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.stereotype.Component;
import org.springframework.util.ReflectionUtils;

/** Tells whether an event's source is its payload, or only the bean that published it. In doubt it is the payload. */
final class EventSources {
    private static final ClassValue<Boolean> IS_PUBLISHER = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
            Scope scope = AnnotatedElementUtils.findMergedAnnotation(type, Scope.class);
            if (scope != null && "prototype".equals(scope.value())) {
                return false;
            }
            List<Field> publishers = new ArrayList<>();
            ReflectionUtils.doWithFields(type, publishers::add, EventSources::holdsPublisher);
            return !publishers.isEmpty() || ApplicationEventPublisher.class.isAssignableFrom(type)
                    || AnnotatedElementUtils.hasAnnotation(type, Component.class);
        }
    };

    private EventSources() { }

    /** Returns the source, or null if it is the publisher. */
    static Object payloadOf(Object source) {
        return source == null || IS_PUBLISHER.get(source.getClass()) ? null : source;
    }

    /** An entity that publishes its own events marks this field as not being data. */
    private static boolean holdsPublisher(Field field) {
        return ApplicationEventPublisher.class.isAssignableFrom(field.getType())
                && (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0
                && Arrays.stream(field.getAnnotations()).map(annotation -> annotation.annotationType().getSimpleName())
                        .noneMatch(Set.of("Transient", "JsonIgnore", "TableField")::contains);
    }
}
