// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.arguments;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.ser.PropertyWriter;
import com.fasterxml.jackson.databind.ser.impl.SimpleBeanPropertyFilter;
import io.nebis.spring.json.LazyValues;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.springframework.util.ReflectionUtils;

/**
 * Ends a cycle in the arguments, such as a line that refers to its order. Each field of an object that is already being
 * written has that object's depth as its value. Arguments without a cycle are written as they are.
 */
final class BackReferences extends SimpleBeanPropertyFilter {
    static final String ID = "back-references";

    /** Objects that all refer to each other have a vast number of paths. */
    private static final int MAX_FIELDS = 1_000_000;
    /** A set's elements are written by another serializer, so the thread keeps the state. */
    private static final ScopedValue<Walk> WALK = ScopedValue.newInstance();

    private record Walk(List<Object> ancestors, AtomicInteger written) { }

    @Override
    public void serializeAsField(Object owner, JsonGenerator out, SerializerProvider provider, PropertyWriter field)
            throws Exception {
        if (!WALK.isBound()) {
            ScopedValue.where(WALK, new Walk(new ArrayList<>(), new AtomicInteger())).call(() -> {
                serializeAsField(owner, out, provider, field);
                return null;
            });
            return;
        }
        List<Object> ancestors = WALK.get().ancestors();
        for (int depth = 0; depth < ancestors.size(); depth++) {
            if (ancestors.get(depth) == owner) {
                check(ancestors.subList(depth, ancestors.size()));
                out.writeNumberField(field.getName(), depth);
                return;
            }
        }
        ancestors.add(owner);
        try {
            field.serializeAsField(owner, out, provider);
        } finally {
            ancestors.removeLast();
        }
    }

    /** What a retry loads from the database may include the first call's rows, and so would have another hash. */
    private static void check(List<Object> cycle) throws IOException {
        boolean isLoaded = cycle.stream().anyMatch(object -> ArgumentSnapshot.membersOf(object.getClass()).stream()
                .filter(member -> !member.hidden()).map(member -> ReflectionUtils.getField(member.field(), object))
                .filter(Objects::nonNull).anyMatch(value -> LazyValues.of(value.getClass()) != LazyValues.NONE));
        if (isLoaded || WALK.get().written().incrementAndGet() > MAX_FIELDS) {
            throw new IOException("the objects that refer to each other are managed entities, or too many");
        }
    }
}
