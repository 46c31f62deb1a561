// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.json;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.springframework.web.client.RestTemplate;

class ArgumentSnapshotTest {
    private final FieldJson json = new FieldJson();

    record Line(String sku, BigDecimal price) { }

    static class Basket {
        Basket self = this;
        Line first = new Line("tea", BigDecimal.ONE);
        Set<Line> lines = Set.of(first, new Line("cake", BigDecimal.TEN));
        Map<String, Object> notes = Map.of("a", 1L, "b", List.of(Instant.EPOCH));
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
