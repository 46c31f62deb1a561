// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.recovery;

import io.nebis.engine.NativeAdmin;
import io.nebis.engine.NativeEngine;
import io.nebis.engine.foreign.NativeException;
import io.nebis.engine.foreign.Status;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.IdempotentOperator;
import io.nebis.spring.IdempotentOutcomeResolver.Finding;
import io.nebis.spring.boot.EngineJson;
import io.nebis.spring.declare.DeclaredMethod;
import io.nebis.spring.declare.IdempotentMethod;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.springframework.beans.factory.BeanFactory;

/** The {@link IdempotentOperator} of an application. It translates calls of the admin API, which has all the rules. */
public record OperatorBean(RegisteredMethods methods, BeanFactory beans) implements IdempotentOperator {
    private static final int PAGE_SIZE = 100;
    /** Reading is not audited. */
    private static final String READER = "application";

    @Override
    public Page held(String cursor) {
        return list("unsettled", cursor);
    }

    @Override
    public Page unfinished(String cursor) {
        return list("unfinished", cursor);
    }

    @Override
    public List<Entry> find(String bizType, String key) {
        if (!methods.isEnabled()) {
            return List.of();
        }
        String operation = methodOf(bizType).storedName();
        List<Entry> found = matches(read("records/search", Map.of("text", key)), bizType, key);
        // The search index may lack the record, so only the operation's whole list shows that there is none.
        Map<String, Object> query = new HashMap<>(Map.of("operation", operation, "contains", key));
        while (found.isEmpty()) {
            Page page = read("records/list", query);
            found = matches(page, bizType, key);
            if (page.next() == null) {
                break;
            }
            query.put("cursor", page.next());
        }
        return found;
    }

    @Override
    public Result settle(Entry entry, Finding finding, String actor, String reason) {
        io.nebis.engine.Result outcome = Findings.forOperator(methodOf(entry.bizType()), finding);
        return act(entry, "settle", Findings.withRows(finding, outcome), actor, reason);
    }

    @Override
    public Result ask(Entry entry, String actor, String reason) {
        return act(entry, "ask", null, actor, reason);
    }

    private Page list(String filter, String cursor) {
        if (!methods.isEnabled()) {
            return new Page(List.of(), null);
        }
        Map<String, Object> query = new HashMap<>(Map.of(filter, true, "order", "oldest", "limit", PAGE_SIZE));
        query.put("cursor", cursor);
        return read("records/list", query);
    }

    private static List<Entry> matches(Page page, String bizType, String key) {
        return page.entries().stream().filter(entry -> entry.bizType().equals(bizType))
                .filter(entry -> key.equals(entry.key()) || key.equals(entry.requestKey())).toList();
    }

    /** Leaves out the records of other services that share the store, about which this application knows nothing. */
    private Page read(String path, Map<String, Object> query) {
        Map<String, Object> page;
        try {
            page = call(path, query, READER, null);
        } catch (NativeException e) {
            throw translated(e);
        }
        Map<String, String> own = methods.all().stream()
                .collect(Collectors.toMap(IdempotentMethod::storedName, DeclaredMethod::name, (first, same) -> first));
        List<Entry> entries = new ArrayList<>();
        for (Object item : (List<?>) page.get("records")) {
            if (item instanceof Map<?, ?> record && own.containsKey(record.get("operation"))) {
                entries.add(entryOf(record, own.get(record.get("operation"))));
            }
        }
        return new Page(List.copyOf(entries), (String) page.get("next"));
    }

    private Result act(Entry entry, String action, io.nebis.engine.Result outcome, String actor, String reason) {
        if (!entry.id().matches("\\p{XDigit}{16}")) {
            throw new IllegalArgumentException("the entry's id must have 16 hexadecimal digits");
        }
        try {
            Map<String, Object> answer = call("records/" + entry.id() + "/" + action,
                    Map.of("version", entry.version(), "reason", Objects.toString(reason, "")), actor, outcome);
            return Result.valueOf(answer.get("result").toString().toUpperCase(Locale.ROOT));
        } catch (NativeException e) {
            if (e.code().equals("stale") || e.code().equals("record-not-found")) {
                return Result.STALE;
            }
            throw translated(e);
        }
    }

    private Map<String, Object> call(String path, Map<String, Object> input, String actor,
                                     io.nebis.engine.Result outcome) {
        NativeAdmin admin = new NativeAdmin(beans.getBean(NativeEngine.class));
        return EngineJson.parseMap(admin.call(path, EngineJson.write(input), actor, outcome));
    }

    private static RuntimeException translated(NativeException failure) {
        return failure.status() == Status.INVALID ? new IllegalArgumentException(failure.getMessage(), failure)
                : new IdempotentException("unavailable", failure.getMessage(), 0, null, failure);
    }

    private IdempotentMethod methodOf(String bizType) {
        IdempotentMethod method = methods.named(bizType);
        if (method == null) {
            throw new IllegalArgumentException("no @Idempotent method of this application has the bizType '" + bizType
                    + "'; for a step, write <bizType>.<step>");
        }
        return method;
    }

    private static Entry entryOf(Map<?, ?> record, String bizType) {
        Map<String, String> fields = new HashMap<>();
        ((Map<?, ?>) record.get("fields")).forEach((name, value) -> fields.put(name.toString(), value.toString()));
        return new Entry(text(record, "id"), ((Number) record.get("version")).longValue(), bizType, stateOf(record),
                text(record, "key"), text(record, "caller"), text(record, "tenant"), Map.copyOf(fields),
                Instant.parse(text(record, "created")),
                record.get("cause") instanceof Map<?, ?> cause ? text(cause, "summary") : null,
                text(record, "provider_key"), Boolean.TRUE.equals(record.get("rows_missing")),
                record.get("parent") instanceof Map<?, ?> parent ? text(parent, "key") : null);
    }

    private static State stateOf(Map<?, ?> record) {
        if (record.get("progress") instanceof Map<?, ?> progress && Boolean.TRUE.equals(progress.get("unfinished"))) {
            return State.UNFINISHED;
        }
        return Boolean.TRUE.equals(record.get("awaits_outcome")) ? State.HELD : switch (text(record, "status")) {
            case "success", "marked" -> State.DONE;
            case "rejected" -> State.REFUSED;
            case "fail" -> State.FREE;
            default -> State.RUNNING;
        };
    }

    /** Returns null for an empty text too. */
    private static String text(Map<?, ?> object, String name) {
        return object.get(name) instanceof String text && !text.isEmpty() ? text : null;
    }
}
