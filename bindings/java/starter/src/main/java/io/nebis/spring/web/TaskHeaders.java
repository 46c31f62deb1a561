// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.web;

import io.nebis.jni.Header;
import io.nebis.spring.support.Jobs;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;

/** Carries the headers that services name as their key into an executor's tasks, which may outlive the request. */
public final class TaskHeaders {
    private record Carried(List<Header> all, Map<Object, Object> notes) implements InboundRequest {
        @Override
        public void headers(List<String> names, BiConsumer<String, String> visitor) {
            all.stream().filter(header -> names.stream().anyMatch(header.name()::equalsIgnoreCase))
                    .forEach(header -> visitor.accept(header.name(), header.value()));
        }
    }

    private static final ScopedValue<InboundRequest> CURRENT = ScopedValue.newInstance();

    /** By their spelling in lower case. */
    private final Map<String, String> names = new ConcurrentHashMap<>();

    /** Returns those headers and the notes of the request that has submitted this thread's task. */
    public static InboundRequest ofSubmitter() {
        return CURRENT.isBound() && !Jobs.isRunning() ? CURRENT.get() : InboundRequest.NONE;
    }

    public void carry(List<String> added) {
        added.forEach(name -> names.putIfAbsent(name.toLowerCase(Locale.ROOT), name));
    }

    public Runnable decorate(Runnable task) {
        if (names.isEmpty()) {
            return task;
        }
        InboundRequest carried = copyOf(CurrentRequest.get());
        return () -> ScopedValue.where(CURRENT, carried).run(task);
    }

    private InboundRequest copyOf(InboundRequest request) {
        if (request == InboundRequest.NONE) {
            return ofSubmitter();
        }
        List<Header> found = new ArrayList<>();
        try {
            request.headers(List.copyOf(names.values()), (name, value) -> found.add(new Header(name, value)));
            return found.isEmpty() ? InboundRequest.NONE : new Carried(found, request.notes());
        } catch (IllegalStateException hasEnded) {
            return InboundRequest.NONE;
        }
    }
}
