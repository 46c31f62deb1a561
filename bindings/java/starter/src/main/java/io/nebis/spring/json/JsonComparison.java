// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.json;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;

/** Compares JSON documents. */
public final class JsonComparison {
    private JsonComparison() { }

    /** Ignores the order of members and of elements, because a hash table's order may change when it is rebuilt. */
    public static boolean equalInAnyOrder(byte[] first, byte[] second) throws IOException {
        return Arrays.equals(first, second)
                || sorted(FieldJson.JSON.readTree(first)).equals(sorted(FieldJson.JSON.readTree(second)));
    }

    /**
     * Returns the JSON pointer of a member that is missing in a rewritten document, or of a number that has changed; or
     * null. A mapper may leave out empty values, reformat texts and reorder a set, so none of these counts.
     */
    public static String lostPart(byte[] given, byte[] rewritten) throws IOException {
        return lostPart(FieldJson.JSON.readTree(given), FieldJson.JSON.readTree(rewritten), "");
    }

    /** Returns the JSON pointer of the first of these members that only {@code rewritten} has, or null. */
    public static String missingMember(byte[] given, byte[] rewritten, List<String> names) throws IOException {
        JsonNode typed = FieldJson.JSON.readTree(given);
        JsonNode whole = FieldJson.JSON.readTree(rewritten);
        return names.stream().filter(name -> whole.has(name) && !typed.has(name)).findFirst().map("/"::concat)
                .orElse(null);
    }

    private static String lostPart(JsonNode given, JsonNode kept, String pointer) {
        if (kept.isMissingNode() || kept.isNull()) {
            boolean isEmpty =
                    given.isContainerNode() ? given.isEmpty() : given.asText().matches("|null|false|0(\\.0*)?");
            return isEmpty ? null : pointer;
        }
        if (kept.isNumber() && (given.isNull() && pointer.isEmpty()
                || given.isNumber() && Double.compare(given.doubleValue(), kept.doubleValue()) != 0)) {
            return pointer;
        }
        if (given.isArray() && kept.isArray()) {
            for (int i = 0; i < given.size(); i++) {
                String lost = lostPart(given.get(i), kept.path(i), pointer + "/" + i);
                if (lost != null && !isKeptAnywhere(given.get(i), kept)) {
                    return lost;
                }
            }
        }
        return !kept.isObject() ? null : given.properties().stream()
                .map(member -> lostPart(member.getValue(), kept.path(member.getKey()), pointer + "/" + member.getKey()))
                .filter(Objects::nonNull).findFirst().orElse(null);
    }

    private static boolean isKeptAnywhere(JsonNode element, JsonNode array) {
        return IntStream.range(0, array.size()).anyMatch(i -> lostPart(element, array.get(i), "/") == null);
    }

    private static String sorted(JsonNode node) {
        if (!node.isContainerNode()) {
            return node.toString();
        }
        List<String> parts = new ArrayList<>();
        if (node.isArray()) {
            node.forEach(element -> parts.add(sorted(element)));
        } else {
            node.properties().forEach(member -> parts.add(member.getKey() + ":" + sorted(member.getValue())));
        }
        Collections.sort(parts);
        return node.getNodeType() + parts.toString();
    }
}
