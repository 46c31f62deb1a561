// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import io.nebis.engine.NativeAdmin;
import io.nebis.engine.NativeEngine;
import io.nebis.spring.IdempotentOperator;
import io.nebis.spring.boot.EngineJson;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.springframework.beans.factory.BeanFactory;

/** Removes the records that a test has left open. They would alert an operator, and refuse a change of effects. */
final class OpenRecords {
    private static final int ID_BYTES = 8;
    private static final String PURGE = """
            {"version": %s, "status": "unknown", "reason": "made by a crash test"}""";
    private static final String ACKNOWLEDGE = """
            {"version": %s, "reason": "made by a crash test"}""";

    private final Set<String> ids = new HashSet<>();

    void note(Attempt attempt) {
        attempt.calls.stream().map(call -> call.traceId).filter(Objects::nonNull).map(OpenRecords::idOf)
                .forEach(ids::add);
    }

    /** An open request keeps its steps, so it comes first. */
    void remove(BeanFactory beans) {
        IdempotentOperator operator = beans.getBean(IdempotentOperator.class);
        NativeAdmin admin = new NativeAdmin(beans.getBean(NativeEngine.class));
        Stream.<Function<String, IdempotentOperator.Page>>of(operator::unfinished, operator::held)
                .forEach(list -> own(list).forEach(entry -> admin.call("records/" + entry.id() + "/purge",
                        PURGE.formatted(entry.version()), "crash test", null)));
        acknowledgeEffects(admin);
    }

    /** The effects of a failed or purged request stay listed. */
    private void acknowledgeEffects(NativeAdmin admin) {
        Map<String, Object> query = new HashMap<>(Map.of("standing", true));
        do {
            Map<String, Object> page =
                    EngineJson.parseMap(admin.call("records/list", EngineJson.write(query), "crash test", null));
            for (Object item : (List<?>) page.get("records")) {
                if (item instanceof Map<?, ?> entry
                        && ids.contains(((Map<?, ?>) entry.get("standing")).get("request"))) {
                    admin.call("records/" + entry.get("id") + "/acknowledge",
                            ACKNOWLEDGE.formatted(entry.get("version")), "crash test", null);
                }
            }
            query.put("cursor", page.get("next"));
        } while (query.get("cursor") != null);
    }

    private List<IdempotentOperator.Entry> own(Function<String, IdempotentOperator.Page> list) {
        List<IdempotentOperator.Entry> found = new ArrayList<>();
        String cursor = null;
        do {
            IdempotentOperator.Page page = list.apply(cursor);
            page.entries().stream().filter(entry -> ids.contains(entry.id())).forEach(found::add);
            cursor = page.next();
        } while (cursor != null);
        return found;
    }

    private static String idOf(String traceId) {
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(traceId.getBytes(StandardCharsets.UTF_8));
            return HexFormat.of().formatHex(digest, 0, ID_BYTES);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }
}
