// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.arguments;

import io.nebis.spring.json.DataClass;
import io.nebis.spring.json.FieldJson;
import io.nebis.spring.json.LazyValues;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.springframework.beans.BeanUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Visits each data object and container in a call's arguments once, with a path such as "order/lines/2/". It calls no
 * getter of the application, loads nothing, and follows only those JPA associations that lead to children.
 */
abstract class ArgumentWalk {
    /** The level of an element that has no stable place, as in a set. */
    static final String ANYWHERE = "*";
    private static final int MAX_OBJECTS = 500_000;

    private final FieldJson json;
    private final Set<Object> visited = Collections.newSetFromMap(new IdentityHashMap<>());
    private final Map<Class<?>, Optional<DataClass>> classes = new HashMap<>();
    private boolean isComplete = true;

    ArgumentWalk(FieldJson json) {
        this.json = json;
    }

    /** Returns whether to visit the object's fields. */
    abstract boolean object(Object object, DataClass data, String path);

    /** Takes a collection or a map. Returns whether to visit its elements. */
    abstract boolean container(Object container, String path);

    final boolean hasVisited(Object object) {
        return visited.contains(object);
    }

    /** Returns false if the arguments had too many objects. */
    final boolean isComplete() {
        return isComplete;
    }

    static String level(String name) {
        return URLEncoder.encode(name, StandardCharsets.UTF_8) + "/";
    }

    final void walk(Object argument, String name) {
        try {
            visit(argument, "", name, 0);
        } catch (RuntimeException | LinkageError notData) {
            // An argument that cannot be read, such as one that another thread changes, is no request's data.
        }
    }

    private void visit(Object given, String parent, String name, int depth) {
        Object value = given == null || BeanUtils.isSimpleValueType(given.getClass()) ? null : LazyValues.loaded(given);
        isComplete &= visited.size() < MAX_OBJECTS;
        if (value == null || depth > FieldJson.MAX_DEPTH || !isComplete || !visited.add(value)) {
            return;
        }
        String path = parent + level(name);
        if (value instanceof Optional<?> optional) {
            visit(optional.orElse(null), parent, name, depth + 1);
        } else if (value instanceof Map<?, ?> map) {
            if (container(map, path)) {
                map.forEach((key, element) -> visit(element, path, key != null
                        && BeanUtils.isSimpleValueType(key.getClass()) ? key.toString() : ANYWHERE, depth + 1));
            }
        } else if (value instanceof Collection<?> elements) {
            if (container(elements, path)) {
                visitElements(elements, path, depth);
            }
        } else if (value instanceof Object[] elements) {
            visitElements(Arrays.asList(elements), path, depth);
        } else {
            visitFields(value, path, depth);
        }
    }

    private void visitElements(Collection<?> elements, String path, int depth) {
        int index = 0;
        for (Object element : elements) {
            visit(element, path, elements instanceof Set ? ANYWHERE : Integer.toString(index++), depth + 1);
        }
    }

    private void visitFields(Object value, String path, int depth) {
        DataClass data = classes.computeIfAbsent(value.getClass(),
                type -> Optional.ofNullable(ArgumentSnapshot.dataClassOf(value, json))).orElse(null);
        if (data == null || !object(value, data, path)) {
            return;
        }
        for (DataClass.Member member : data.members) {
            Object inner = ReflectionUtils.getField(member.field(), value);
            if (inner != null && ArgumentSnapshot.leadsToOwnData(member.field())) {
                visit(inner, path, member.name().getValue(), depth + 1);
            }
        }
    }
}
