// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.cloud;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.springframework.http.HttpHeaders;

/** A copy of a request's headers without those for Nebis. It uses only methods that both Spring 6 and 7 have. */
final class SentHeaders {
    private final Map<String, List<String>> values = new LinkedHashMap<>();

    SentHeaders(HttpHeaders headers) {
        headers.forEach((name, list) -> values.put(name, new ArrayList<>(list)));
        values.keySet().removeIf(OutgoingCalls.NAME::equalsIgnoreCase);
        values.keySet().removeIf(OutgoingCalls.READ::equalsIgnoreCase);
    }

    Stream<String> valuesOf(String name) {
        return values.keySet().stream().filter(name::equalsIgnoreCase).flatMap(found -> values.get(found).stream());
    }

    /** Replaces all headers. */
    void writeTo(HttpHeaders headers) {
        headers.clear();
        values.forEach((name, list) -> list.forEach(value -> headers.add(name, value)));
    }
}
