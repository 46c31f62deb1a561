// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.steps;

import io.nebis.spring.arguments.ArgumentChanges;
import io.nebis.spring.arguments.ArgumentChanges.ChangedField;
import io.nebis.spring.support.Wrappers;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Finds changes that JPA will not write, because a replay has put a copy in the place of a managed entity. */
final class DetachedEntities {
    private static final boolean AVAILABLE = ClassUtils.isPresent("org.springframework.orm.jpa.EntityManagerHolder",
            DetachedEntities.class.getClassLoader());

    private DetachedEntities() { }

    /** Returns a field that the step has set in a detached entity, and whose row still has the old value. */
    static Optional<Field> findUnsavedChange(ArgumentChanges changes) {
        if (!AVAILABLE || !TransactionSynchronizationManager.isActualTransactionActive()) {
            return Optional.empty();
        }
        List<Object> managers = TransactionSynchronizationManager.getResourceMap().values().stream()
                .map(holder -> Wrappers.property(holder, "getEntityManager")).filter(Objects::nonNull).toList();
        return changes.changedFields().stream().filter(DetachedEntities::isColumn)
                .filter(change -> managers.stream().anyMatch(manager -> isUnsaved(change, manager)))
                .map(ChangedField::field).findFirst();
    }

    private static boolean isColumn(ChangedField change) {
        return MergedAnnotations.from(change.owner().getClass()).isPresent("jakarta.persistence.Entity")
                && !MergedAnnotations.from(change.field()).isPresent("jakarta.persistence.Transient")
                && !Modifier.isTransient(change.field().getModifiers());
    }

    private static boolean isUnsaved(ChangedField change, Object manager) {
        Object entity = change.owner();
        Object factory = Wrappers.property(manager, "getEntityManagerFactory");
        Object row;
        try {
            Object id = call(Wrappers.property(factory, "getPersistenceUnitUtil"), "getIdentifier", entity);
            row = id == null ? null : call(manager, "find", entity.getClass(), id);
        } catch (IllegalArgumentException ofAnotherPersistenceUnit) {
            return false;
        }
        // A proxy's own fields say nothing about its row.
        if (row == null || row == entity || row.getClass() != entity.getClass()) {
            return false;
        }
        Object saved = ReflectionUtils.getField(change.field(), row);
        return Objects.deepEquals(saved, change.oldValue())
                && !Objects.deepEquals(saved, ReflectionUtils.getField(change.field(), entity));
    }

    private static Object call(Object target, String name, Object... arguments) {
        Method method = ReflectionUtils.findMethod(target.getClass(), name, Arrays.stream(arguments)
                .map(argument -> argument instanceof Class ? Class.class : Object.class).toArray(Class<?>[]::new));
        ReflectionUtils.makeAccessible(method);
        return ReflectionUtils.invokeMethod(method, target, arguments);
    }
}
