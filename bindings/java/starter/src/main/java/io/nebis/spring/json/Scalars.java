// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.json;

import io.nebis.spring.support.Accessors;
import io.nebis.spring.support.Supertypes;
import java.lang.reflect.Method;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.sql.Time;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Base64;
import java.util.Currency;
import java.util.Date;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** The JDK's value classes and protobuf messages, each with a text form that loses nothing. */
public final class Scalars {
    public record Scalar(Function<Object, String> format, Function<String, ?> parse) { }

    /** Parsing a number takes quadratic time. */
    private static final int MAX_DIGITS = 10_000;
    private static final Map<Class<?>, Scalar> ALL = new HashMap<>();
    private static final Set<Class<?>> IMMUTABLE = Set.of(String.class, Character.class, Boolean.class, Byte.class,
            Short.class, Integer.class, Long.class, Float.class, Double.class, BigDecimal.class, Instant.class,
            LocalDate.class, LocalTime.class, LocalDateTime.class, OffsetTime.class, OffsetDateTime.class,
            ZonedDateTime.class, Duration.class, YearMonth.class, UUID.class, Currency.class);
    private static final ClassValue<Optional<Scalar>> MESSAGES = new ClassValue<>() {
        @Override
        protected Optional<Scalar> computeValue(Class<?> type) {
            Method parse = Supertypes.of(type).containsKey("com.google.protobuf.MessageLite")
                    ? ClassUtils.getStaticMethod(type, "parseFrom", byte[].class) : null;
            return Optional.ofNullable(parse).map(found -> new Scalar(
                    message -> Base64.getEncoder().encodeToString((byte[]) Accessors.call(message, "toByteArray")),
                    text -> ReflectionUtils.invokeMethod(found, null, Base64.getDecoder().decode(text))));
        }
    };

    static {
        add(String.class, text -> text);
        add(Character.class, text -> text.length() == 1 ? text.charAt(0) : null);
        add(Boolean.class, Map.of("true", true, "false", false)::get);
        add(Byte.class, Byte::valueOf);
        add(Short.class, Short::valueOf);
        add(Integer.class, Integer::valueOf);
        add(Long.class, Long::valueOf);
        add(Float.class, Float::valueOf);
        add(Double.class, Double::valueOf);
        add(Instant.class, Instant::parse);
        add(LocalDate.class, LocalDate::parse);
        add(LocalTime.class, LocalTime::parse);
        add(LocalDateTime.class, LocalDateTime::parse);
        add(OffsetTime.class, OffsetTime::parse);
        add(OffsetDateTime.class, OffsetDateTime::parse);
        add(ZonedDateTime.class, ZonedDateTime::parse);
        add(Duration.class, Duration::parse);
        add(Period.class, Period::parse);
        add(MonthDay.class, MonthDay::parse);
        add(YearMonth.class, YearMonth::parse);
        add(ZoneId.class, ZoneId::of);
        add(ZoneOffset.class, ZoneOffset::of);
        add(UUID.class, UUID::fromString);
        add(URI.class, URI::create);
        add(Currency.class, Currency::getInstance);
        add(Year.class, text -> Year.of(Integer.parseInt(text)));
        add(AtomicInteger.class, text -> new AtomicInteger(Integer.parseInt(text)));
        add(AtomicLong.class, text -> new AtomicLong(Long.parseLong(text)));
        add(AtomicBoolean.class, text -> new AtomicBoolean(Boolean.parseBoolean(text)));
        add(BigDecimal.class, number -> limited(number.toString()), text -> new BigDecimal(limited(text)));
        add(BigInteger.class, number -> limited(number.toString()), text -> new BigInteger(limited(text)));
        add(Locale.class, Locale::toLanguageTag, Locale::forLanguageTag);
        add(byte[].class, Base64.getEncoder()::encodeToString, Base64.getDecoder()::decode);
        add(Date.class, Scalars::instant, text -> new Date(millis(text)));
        add(java.sql.Date.class, Scalars::instant, text -> new java.sql.Date(millis(text)));
        add(Time.class, Scalars::instant, text -> new Time(millis(text)));
        add(Timestamp.class, time -> time.toInstant().toString(), text -> Timestamp.from(Instant.parse(text)));
        add(OptionalInt.class, value -> value.isEmpty() ? "" : Integer.toString(value.getAsInt()),
                text -> text.isEmpty() ? OptionalInt.empty() : OptionalInt.of(Integer.parseInt(text)));
        add(OptionalLong.class, value -> value.isEmpty() ? "" : Long.toString(value.getAsLong()),
                text -> text.isEmpty() ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(text)));
        add(OptionalDouble.class, value -> value.isEmpty() ? "" : Double.toString(value.getAsDouble()),
                text -> text.isEmpty() ? OptionalDouble.empty() : OptionalDouble.of(Double.parseDouble(text)));
    }

    private Scalars() { }

    /** Returns null for any other class. */
    public static Scalar of(Class<?> type) {
        Scalar known = ALL.get(type);
        return known != null ? known : MESSAGES.get(type).orElse(null);
    }

    /** Returns true only if a value of exactly this class never changes, and equal values have the same text. */
    public static boolean isImmutable(Class<?> type) {
        return IMMUTABLE.contains(type);
    }

    private static <T> void add(Class<T> type, Function<String, T> parse) {
        add(type, Object::toString, parse);
    }

    private static <T> void add(Class<T> type, Function<T, String> format, Function<String, T> parse) {
        ALL.put(type, new Scalar(value -> format.apply(type.cast(value)), parse));
    }

    private static String instant(Date date) {
        return Instant.ofEpochMilli(date.getTime()).toString();
    }

    private static long millis(String instant) {
        return Instant.parse(instant).toEpochMilli();
    }

    private static String limited(String number) {
        if (number.length() > MAX_DIGITS) {
            throw new NumberFormatException("a number has more than " + MAX_DIGITS + " digits");
        }
        return number;
    }
}
