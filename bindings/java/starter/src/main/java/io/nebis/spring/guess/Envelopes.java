// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.guess;

import io.nebis.spring.support.Wrappers;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.util.StringUtils;

/** Recognizes a returned failure, such as {@code R.fail("balance too low")}. When in doubt, a value is a success. */
public final class Envelopes {
    private static final List<String> MESSAGES = List.of("msg", "message", "errMsg", "errorMsg", "errMessage");
    private static final Pattern NAME = Pattern.compile("R|.*(Result|Response|Resp|Res|Reply|Envelope)\\w{0,6}");

    /** The code of the value that a class's own factory, such as {@code R.ok()}, returns. */
    private static final ClassValue<Optional<Object>> OWN_SUCCESS_CODE = new ClassValue<>() {
        @Override
        protected Optional<Object> computeValue(Class<?> type) {
            return Arrays.stream(type.getMethods())
                    .filter(method -> Modifier.isStatic(method.getModifiers()) && method.getReturnType() == type
                            && method.getName().matches("(?i)ok|success|succeed") && method.getParameterCount() <= 1
                            && method.trySetAccessible())
                    .map(Envelopes::codeFrom).filter(Objects::nonNull).findFirst();
        }
    };

    private Envelopes() { }

    /** Returns whether a value has a message, and a success flag that is false or a code of failure. */
    public static boolean isFailure(Object value) {
        if (value == null || !(value instanceof Map) && !NAME.matcher(value.getClass().getSimpleName()).matches()
                || MESSAGES.stream().allMatch(name -> read(value, name) == null)) {
            return false;
        }
        if (read(value, "success") instanceof Boolean success) {
            return !success;
        }
        Object code = read(value, "code");
        if (code == null) {
            return false;
        }
        Optional<Object> success = OWN_SUCCESS_CODE.get(value.getClass());
        String text = code.toString();
        if (success.isPresent()) {
            return !success.get().toString().equals(text) && !text.matches("2\\d\\d");
        }
        // Without a factory to compare with, the code of an ordinary result could be a coupon's or a postcode.
        return code instanceof Number && text.matches("-\\d+|[45]\\d\\d");
    }

    private static Object codeFrom(Method factory) {
        try {
            return read(factory.invoke(null, new Object[factory.getParameterCount()]), "code");
        } catch (ReflectiveOperationException | RuntimeException needsAnArgument) {
            return null;
        }
    }

    private static Object read(Object envelope, String property) {
        try {
            if (envelope instanceof Map<?, ?> map) {
                return map.get(property);
            }
            String suffix = StringUtils.capitalize(property);
            return Stream.of("get" + suffix, "is" + suffix, envelope.getClass().isRecord() ? property : "")
                    .map(getter -> Wrappers.property(envelope, getter)).filter(Objects::nonNull).findFirst()
                    .orElse(null);
        } catch (RuntimeException notAnEnvelope) {
            return null;
        }
    }
}
