// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.arguments;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.nebis.spring.json.FieldJson;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Date;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.springframework.http.HttpEntity;
import org.springframework.web.client.RestTemplate;

@SuppressWarnings("removal") // RestTemplate, which applications still use
class ArgumentSnapshotTest {
    private final FieldJson json = new FieldJson();

    record Line(String sku, BigDecimal price) { }

    static class Basket {
        Basket self = this;
        Line first = new Line("tea", BigDecimal.ONE);
        Set<Line> lines = Set.of(first, new Line("cake", BigDecimal.TEN));
        Map<String, Object> notes = Map.of("a", 1L, "b", List.of(Instant.EPOCH));
    }

    static class Entry {
        Object id;
        int count;
    }

    static class Item extends Entry {
        Object id;
        Object id2;
        @JsonIgnore
        Object secret = "s";

        Item(Object id, Object id2) {
            this.id = id;
            this.id2 = id2;
        }
    }

    ArgumentSnapshotTest() {
        json.addApplicationPackage("io.nebis");
    }

    private String digest(Object... arguments) {
        return new ArgumentSnapshot(arguments, json).digest();
    }

    private ArgumentChanges watch(Object argument) throws NoSuchMethodException {
        return new ArgumentChanges(Consumer.class.getMethod("accept", Object.class), getClass(),
                new Object[] {argument}, json);
    }

    @Test
    void aReplayedValueHasTheSameDigest() throws IOException {
        FieldJson.Codec codec = json.codec(Basket.class, getClass(), getClass().getClassLoader());
        assertThat(digest(codec.read(codec.write(new Basket(), 4096)))).isEqualTo(digest(new Basket()));
        assertThat(digest(new LinkedHashSet<>(List.of(2, 1)), new BigDecimal("9.90")))
                .isEqualTo(digest(new TreeSet<>(List.of(1L, 2L)), new BigDecimal("9.9")));
    }

    /** Open requests have these digests in their journals. */
    @Test
    void digestsAreThoseOfEarlierReleases() throws IOException {
        Map<Object, Object> equalKeys = new LinkedHashMap<>();
        equalKeys.put(1, new Item("first", "only here"));
        equalKeys.put(1L, new Line("tea", null));
        equalKeys.put("1", new Item("last", null));
        List<Object> cycle = new ArrayList<>();
        cycle.add(new Item(cycle, Optional.of(cycle)));
        List<String> digests = List.of(
                digest(),
                digest("gr\u00f6\u00dfe \u6f22 \ud83d\ude00", "\ud83d", "\ude00x", "", null, '\u00e9'),
                digest(1, 2L, -0.0, new BigDecimal("1E+3"), new BigDecimal("9.90"), true, Thread.State.NEW,
                        Instant.EPOCH, new Date(5), new byte[] {1, 2}, new int[] {3, 4}, new StringBuilder("x")),
                digest(new Basket(), cycle),
                digest(items(1200)),
                digest(List.of(Arrays.asList(null, new Item(List.of(), Map.of())), List.of(List.of("a", "a")))),
                digest(equalKeys, Map.of(new Line("key", BigDecimal.ONE), Set.of(items(2), "b"))),
                digest(FieldJson.JSON.readTree("{\"b\":[1.5,{\"c\":null}],\"a\":\"x\"}"),
                        new HttpEntity<>(new Item(1, 2)), new Object()));
        assertThat(digests).map(digest -> digest.substring(0, 16)).containsExactly(
                "e3b0c44298fc1c14", "f7fbda6af906911a", "e8b2f222e227e670", "42d72ba4e63955b5",
                "0592e2829d75aac3", "98e5be0a3dc73137", "c12fc802980aef0d", "281217e40bfb70ce");
    }

    @Test
    void changesAreStoredAsInEarlierReleases() throws Exception {
        List<Item> items = items(12);
        ArgumentChanges changes = watch(new Item(items, null));
        items.get(2).id2 = "two";
        items.get(3).id = 3L;
        items.get(10).count = 1;
        ((Date) items.get(11).secret).setTime(7);
        byte[] written = changes.write(4096);
        assertThat(new String(written, StandardCharsets.UTF_8).lines()).containsExactly(
                "0/id/10/count/ a6685f3b62d57bfc fields:1",
                "0/id/11/secret/ ec3f0f1e9f8bfd06 fields:{\"@class\":\"java.util.Date\","
                        + "\"@value\":\"1970-01-01T00:00:00.007Z\"}",
                "0/id/2/id2/ 74234e98afe7498f fields:\"two\"");
        List<Item> retry = items(12);
        watch(new Item(retry, null)).restore(written);
        assertThat(retry).usingRecursiveComparison().ignoringFields("id").isEqualTo(items);
    }

    private static List<Item> items(int count) {
        List<Item> items = IntStream.range(0, count).mapToObj(index -> new Item(index, null)).toList();
        items.forEach(item -> item.secret = new Date(0));
        return items;
    }

    @Test
    void otherDataHasAnotherDigest() {
        assertThat(List.of(digest("a", "b"), digest("b", "a"), digest("ab"), digest(List.of("a", "b")),
                digest(List.of("b", "a")), digest(Map.of("a", "b")), digest("null"), digest((Object) null),
                digest(Set.of(new Line("a", null))), digest(Set.of(new Line("b", null))))).doesNotHaveDuplicates();
    }

    @Test
    void whatIsNotDataIsLeftOutAndNotRead() {
        ByteArrayInputStream stream = new ByteArrayInputStream(new byte[3]);
        Object[] arguments = {stream, new RestTemplate(), (Runnable) () -> { }};
        assertThat(new ArgumentSnapshot(arguments, json).skippedTypes()).hasSize(3);
        assertThat(stream.available()).isEqualTo(3);
    }

    @Test
    void aReplacedObjectIsRestoredUnlessItHasChangedSince() throws Exception {
        Basket original = new Basket();
        ArgumentChanges changes = watch(original);
        original.first = new Line("tea", BigDecimal.TEN);
        original.notes = Map.of("state", "paid");
        Basket retry = new Basket();
        retry.notes = Map.of("state", "cancelled");
        watch(retry).restore(changes.write(4096));
        assertThat(retry.first).isEqualTo(original.first);
        assertThat(retry.notes).containsEntry("state", "cancelled");
    }
}
