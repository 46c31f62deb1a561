// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.arguments;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import io.nebis.spring.json.DataClass;
import io.nebis.spring.json.FieldJson;
import io.nebis.spring.support.Wrappers;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.springframework.beans.BeanUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The simple values that a key from the content leaves out, because Jackson ignores their fields. Two calls that differ
 * in them have one key, but are not the same request.
 */
public final class IgnoredFields extends ArgumentWalk {
    /** Enough to tell two requests apart, and too few to confirm a guessed password. */
    private static final int DIGITS = 8;
    private static final String NO_VALUES = "-";

    private final Noise noise;
    private final List<String> values = new ArrayList<>();
    private boolean hasFields;

    /** Reads the arguments that are hashed. Create it before the method runs. */
    public IgnoredFields(String[] names, boolean[] hashed, Object[] arguments, Noise noise, FieldJson json) {
        super(json);
        this.noise = noise;
        for (int i = 0; i < names.length; i++) {
            walk(hashed[i] ? arguments[i] : null, names[i]);
        }
        Collections.sort(values);
    }

    /** Returns a salt and a digest, or null if the arguments have no such field. */
    public String stamp() {
        if (values.isEmpty()) {
            return hasFields ? NO_VALUES : null;
        }
        return stamp(Long.toHexString(ThreadLocalRandom.current().nextLong()));
    }

    /** Returns whether another call's {@link #stamp} is that of the same values. */
    public boolean match(String stored) {
        return values.isEmpty() ? NO_VALUES.equals(stored) : stamp(stored.split(":")[0]).equals(stored);
    }

    @Override
    boolean object(Object object, DataClass data, String path) {
        JsonIgnoreProperties listed = object.getClass().getAnnotation(JsonIgnoreProperties.class);
        for (DataClass.Member member : data.members) {
            Field field = member.field();
            boolean isIgnored = member.hidden() || listed != null && List.of(listed.value()).contains(field.getName());
            if (isIgnored && !Modifier.isTransient(field.getModifiers())) {
                add(path + field.getName(), field, ReflectionUtils.getField(field, object));
            }
        }
        return true;
    }

    @Override
    boolean container(Object container, String path) {
        return !ArgumentSubstitutes.isLeftOut(container.getClass());
    }

    /** An object, such as the parent of an entity, counts by its id. */
    private void add(String path, Field field, Object given) {
        Object id = given == null || BeanUtils.isSimpleValueType(given.getClass()) ? null
                : Wrappers.property(given, "getId");
        Object value = id != null ? id : given;
        Noise inside = noise;
        for (String level : path.split("/")) {
            inside = inside.in(level);
        }
        if (inside.coversAll() || !BeanUtils.isSimpleValueType(value == null ? field.getType() : value.getClass())) {
            return;
        }
        hasFields = true;
        if (!DataClass.isUnset(field, value)) {
            String text = String.valueOf(ArgumentSnapshot.scalarText(value));
            values.add(path + "=" + text.length() + ":" + text);
        }
    }

    private String stamp(String salt) {
        return salt + ":" + ArgumentSnapshot.hash(salt + values).substring(0, DIGITS);
    }
}
