// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alibaba.fastjson2.JSON;
import com.alibaba.fastjson2.JSONObject;
import com.alibaba.fastjson2.annotation.JSONField;
import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.zaxxer.hikari.HikariConfig;
import io.nebis.jni.Header;
import io.nebis.jni.Response;
import io.nebis.spring.json.ValueJson;
import io.nebis.spring.value.ExceptionCodec;
import io.nebis.spring.value.ValueCodec;
import java.io.IOException;
import java.lang.reflect.Method;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.sql.Timestamp;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.Year;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Date;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import kotlin.Pair;
import kotlin.Unit;
import kotlin.collections.CollectionsKt;
import org.apache.ibatis.executor.loader.ResultLoaderMap;
import org.apache.ibatis.session.Configuration;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.data.domain.PageImpl;
import org.springframework.data.domain.PageRequest;
import org.springframework.data.domain.Sort;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.stereotype.Component;
import org.springframework.util.LinkedMultiValueMap;
import org.springframework.util.ReflectionUtils;

/** Values and exceptions are stored by their fields, and the records of release 0.2.0 stay readable. */
@SuppressWarnings("serial")
class ValueCodecTest {
    static final Price PRICE = new Price(990L, "4111111111112222", "hidden");
    private static final AtomicInteger CALLS = new AtomicInteger();

    private final ValueJson json = ValueJson.of(new DefaultListableBeanFactory());

    static class Presentation extends JsonSerializer<Object> {
        @Override
        public void serialize(Object value, JsonGenerator out, SerializerProvider provider) throws IOException {
            out.writeObject(value instanceof Long cents ? BigDecimal.valueOf(cents, 2) : "************2222");
        }
    }

    interface Item { }

    record Price(@JsonSerialize(using = Presentation.class) Long cents,
                 @JsonSerialize(using = Presentation.class) String card, @JsonIgnore String note) implements Item { }

    record Book(@JsonProperty("book_id") long id, LocalDate day) implements Item { }

    record Doubling(int number) {
        Doubling {
            number *= 2;
        }
    }

    enum Special implements Item { GIFT { } }

    public static class User {
        public Long id = 7L;
        @JSONField(serialize = false)
        public String passwordHash = "secret";
        transient String token;
        transient String label;

        public User() {
            CALLS.incrementAndGet();
        }

        public void setId(Long id) {
            CALLS.incrementAndGet();
        }

        public String getLabel() {
            return label;
        }
    }

    static class AjaxResult extends HashMap<String, Object> {
        @Override
        public AjaxResult put(String key, Object value) {
            CALLS.incrementAndGet();
            super.put(key, value);
            return this;
        }
    }

    static class Tree<T extends Tree<T>> {
        T parent;
        String name = "shadowed";
    }

    static class Node extends Tree<Node> {
        final Set<Node> neighbours = new HashSet<>();
        final String name;

        Node(String name) {
            this.name = name;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Node node && name.equals(node.name);
        }

        @Override
        public int hashCode() {
            return name.hashCode();
        }
    }

    record Before(Item removed, Item kept, int widened, String oldName) { }

    static class After {
        Item kept;
        long widened;
        @JsonAlias("oldName")
        String newName;
        String added = "initial";
    }

    @Component
    static class Service { }

    static class Settings {
        HikariConfig pool;
    }

    static class Declined extends RuntimeException {
        final int code;
        final Object detail;

        Declined(int code, Object detail) {
            super("declined");
            this.code = code;
            this.detail = detail;
        }
    }

    interface Methods {
        Object any();

        String text();

        Price price();

        Item item();

        R<List<Item>> items();

        AjaxResult ajax();

        Before before();

        After after();

        ResponseEntity<Item> entity();
    }

    @Test
    void serializersDoNotChangeAValue() throws IOException {
        assertThat(replay("price", PRICE)).isEqualTo(PRICE);
        List<Item> items = List.of(PRICE, new Book(1, null), Special.GIFT, PRICE, new Book(2, null));
        assertThat(replay("items", R.ok(items)).getData()).isEqualTo(items);
    }

    @Test
    void untypedSlotsKeepTheirClasses() throws IOException {
        for (Object value : List.of(1, 1L, (short) 1, (byte) 1, 'c', 0.1f, -0.0, Double.NaN, true, "订单\ud83d",
                new BigDecimal("9.90"), new BigDecimal("1E+3"), BigInteger.TEN.pow(40), UUID.randomUUID(), new Date(5),
                new java.sql.Date(5), Timestamp.from(Instant.ofEpochSecond(1, 1)), LocalDateTime.MAX, Year.of(5),
                ZonedDateTime.parse("2026-10-25T02:30+01:00[Europe/Paris]"), ZoneId.of("Asia/Shanghai"), ZoneOffset.UTC,
                Duration.ofNanos(1), DayOfWeek.MONDAY, HttpStatus.OK, Locale.CHINA, Optional.of(1L), Optional.empty(),
                OptionalLong.of(1), new long[][] {{1}, {}}, new Item[] {PRICE, null}, new byte[] {-1}, Set.of(1L, 1),
                Arrays.asList(null, 1L), Map.of(PRICE, 1L, "@class", List.of()), new TreeMap<>(Map.of(1L, 2)),
                new LinkedMultiValueMap<>(Map.of("a", List.of(1L))), JSONObject.of("id", 1L),
                new PageImpl<>(List.of(PRICE), PageRequest.of(1, 1, Sort.by("id")), 5),
                new Pair<>(1L, CollectionsKt.emptyList()), Unit.INSTANCE)) {
            assertThat(replay("any", value)).isEqualTo(value);
        }
    }

    @Test
    void aMapEnvelopeGetsItsObjectsBackWithoutRunningTheirCode() throws IOException {
        AjaxResult result = new AjaxResult().put("data", new User());
        int calls = CALLS.get();
        AjaxResult replayed = replay("ajax", result);
        assertThat(CALLS).hasValue(calls);
        assertThat(((User) replayed.get("data")).passwordHash).isEqualTo("secret");
        assertThat(JSON.toJSONString(replayed)).isEqualTo("{\"data\":{\"id\":7}}");
    }

    @Test
    void aTransientFieldIsStoredOnlyIfItIsAProperty() throws IOException {
        User user = new User();
        user.token = "token";
        user.label = "label";
        assertThat(replay("any", user)).extracting("token", "label").containsExactly(null, "label");
    }

    @Test
    void cyclesThroughSetsAreRestored() throws IOException {
        Node first = new Node("first");
        first.parent = new Node("second");
        first.neighbours.add(first.parent);
        first.parent.neighbours.add(first);
        Node replayed = replay("any", first);
        assertThat(replayed.parent.neighbours.contains(first)).isTrue();
        assertThat(replayed.parent.neighbours).singleElement().isSameAs(replayed);
        assertThat(((Tree<?>) replayed).name).isEqualTo("shadowed");
    }

    @Test
    void aMyBatisProxyIsStoredAsItsEntity() throws IOException {
        Configuration myBatis = new Configuration();
        User user = new User();
        user.id = 8L;
        Object proxy = myBatis.getProxyFactory().createProxy(user, new ResultLoaderMap(), myBatis,
                myBatis.getObjectFactory(), List.of(), List.of());
        assertThat(replay("any", proxy)).isExactlyInstanceOf(User.class).extracting("id").isEqualTo(8L);
    }

    @Test
    void fieldsMayBeAddedRemovedAndRenamed() throws IOException {
        Object after = codec("after").decode(codec("before").encode(new Before(PRICE, PRICE, 3, "name")));
        assertThat(after).extracting("kept", "widened", "newName", "added")
                .containsExactly(PRICE, 3L, "name", "initial");
        assertThat(codec("before").decode(stored("fields:{}"))).isEqualTo(new Before(null, null, 0, null));
    }

    @Test
    void otherValuesAreStoredAsTheApplicationsJson() throws IOException {
        Object deep = 1;
        for (int i = 0; i < 300; i++) {
            deep = List.of(deep);
        }
        for (Object value : List.of(deep, new TreeSet<String>(Comparator.reverseOrder()),
                new ObjectMapper().readTree("{\"a\":1}"), new Price(1L, "", "x".repeat(300_000)))) {
            Response stored = codec("any").encode(value);
            assertThat(stored.headers()).isEmpty();
            assertThat(stored.text()).isEqualTo(new ObjectMapper().writeValueAsString(value));
        }
    }

    @Test
    void aRecordMayNameOnlyDataClasses() {
        for (String name : List.of("java.lang.Thread", "java.io.File", "java.lang.Class", "no.such.Type",
                "org.springframework.util.StopWatch", HikariConfig.class.getName(), Service.class.getName())) {
            assertUnreadable("any", "{\"@class\":\"" + name + "\"}");
            assertUnreadable("any", "{\"@class\":\"[L" + name + ";\",\"@value\":[{}]}");
        }
        assertUnreadable("any", "{\"@class\":\"" + Settings.class.getName() + "\",\"pool\":{}}");
        assertUnreadable("item", "{\"@class\":\"" + User.class.getName() + "\"}");
    }

    @Test
    void damagedRecordsAreNotRead() {
        for (String text : List.of("", "{", "[]", "7", "{\"@ref\":9}", "{\"@class\":9}", "{\"cents\":\"x\"}")) {
            assertUnreadable("price", text);
        }
        assertUnreadable("any", "[".repeat(500) + "]".repeat(500));
    }

    @Test
    void aChangedReplayIsNoticed() throws IOException {
        byte[] asJson = json.codec(Price.class, Methods.class).write(PRICE);
        assertThat(codec("price").replaysEqually(PRICE, new Response(200, List.of(), asJson))).isFalse();
        assertThat(codec("any").replaysEqually(new Doubling(1), codec("any").encode(new Doubling(1)))).isFalse();
    }

    @Test
    void anEntityLosesOnlyTheHeadersOfNebis() throws IOException {
        Response stored = stored("", new Header("nebis-other", "1"), ValueCodec.BY_FIELDS, new Header("X-A", "1"));
        assertThat(codec("entity").decode(stored)).isEqualTo(ResponseEntity.ok().header("X-A", "1").build());
    }

    @Test
    void valuesOfRelease020AreRead() throws IOException {
        Book book = new Book(5, LocalDate.of(2026, 1, 2));
        Response old = stored("{\"book_id\":5,\"day\":\"2026-01-02\"}",
                new Header("Nebis-Class", "io.nebis.spring.core.ValueCodecTest$Book"));
        assertThat(codec("item").decode(old)).isEqualTo(book);
        assertThat(codec("item").replaysEqually(book, old)).isTrue();
    }

    @Test
    void theApplicationsMapperCannotMisreadFields() throws IOException {
        byte[] stored = codec("text").encode("text").body();
        for (Class<?> type : List.of(Object.class, String.class, boolean.class, byte[].class, Price.class)) {
            assertThatThrownBy(() -> json.codec(type, Methods.class).read(stored, null))
                    .isInstanceOf(IOException.class);
        }
    }

    @Test
    void exceptionsKeepTheirFields() {
        json.fields().addApplicationPackage(getClass().getPackageName());
        ExceptionCodec codec = new ExceptionCodec(json, getClass().getClassLoader());
        assertThat(codec.decode(codec.encode(new Declined(3, List.of(PRICE, 1L))))).hasMessage("declined")
                .extracting("code", "detail").containsExactly(3, List.of(PRICE, 1L));
    }

    @Test
    void exceptionsOfRelease020AreRead() {
        Response old = stored("declined", new Header("Nebis-Exception", "io.nebis.spring.core.ValueCodecTest$Declined"),
                new Header("Nebis-Field-code", "Mw=="), new Header("Nebis-Field-detail", "Imki"));
        ClassLoader loader = getClass().getClassLoader();
        assertThat(new ExceptionCodec(json, loader).decode(old)).extracting("code", "detail").containsExactly(3, "i");
    }

    @SuppressWarnings("unchecked")
    private <T> T replay(String method, T value) throws IOException {
        Response stored = codec(method).encode(value);
        assertThat(stored.headers()).as(stored.text()).contains(ValueCodec.BY_FIELDS);
        assertThat(codec(method).replaysEqually(value, stored)).as(stored.text()).isTrue();
        return (T) codec(method).decode(stored);
    }

    private void assertUnreadable(String method, String text) {
        assertThatThrownBy(() -> codec(method).decode(stored("fields:" + text)), "%s", text)
                .isInstanceOf(IOException.class);
    }

    private ValueCodec codec(String method) {
        return new ValueCodec(method(method), Methods.class, json);
    }

    private static Method method(String name) {
        return ReflectionUtils.findMethod(Methods.class, name);
    }

    private static Response stored(String body, Header... headers) {
        return new Response(200, List.of(headers), body.getBytes(StandardCharsets.UTF_8));
    }
}
