// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.dubbo;

import io.nebis.jni.Header;
import io.nebis.spring.arguments.ArgumentJson;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.apache.dubbo.rpc.Constants;
import org.apache.dubbo.rpc.Invocation;
import org.springframework.util.function.SingletonSupplier;

/**
 * A call's attachments as headers.
 *
 * @param namesOfObjects of those that are neither texts nor numbers
 */
record Attachments(List<Header> headers, Set<String> namesOfObjects) {
    private static final SingletonSupplier<ArgumentJson> JSON = SingletonSupplier.of(ArgumentJson::new);

    /** With {@code hasOwnToken}, it leaves out Dubbo's token, which differs between the providers of one service. */
    static Attachments of(Invocation invocation, boolean hasOwnToken) {
        Attachments all = new Attachments(new ArrayList<>(), new HashSet<>());
        invocation.getObjectAttachments().forEach((name, value) -> {
            if (value != null && !value.getClass().getName().startsWith("org.apache.dubbo.")
                    && !(hasOwnToken && Constants.TOKEN_KEY.equals(name))) {
                all.add(name, value);
            }
        });
        return all;
    }

    private void add(String name, Object value) {
        boolean isText = value instanceof CharSequence || value instanceof Number;
        headers.add(new Header(name, isText ? value.toString() : textOf(value)));
        if (!isText) {
            namesOfObjects.add(name);
        }
    }

    /**
     * An object's {@code toString()} may leave its id out, or differ between retries. So it becomes a JSON object of
     * its fields, which the engine compares, but never takes as the account in a key.
     */
    private static String textOf(Object value) {
        if (value instanceof Enum<?> constant) {
            return constant.name();
        }
        if (value instanceof UUID || value instanceof Boolean || value instanceof Character) {
            return value.toString();
        }
        try {
            return new String(JSON.obtain().write(new String[] {"value"}, new boolean[] {true}, new Object[] {value}),
                    StandardCharsets.UTF_8);
        } catch (IOException | RuntimeException unreadable) {
            return "{" + UUID.randomUUID() + "}"; // equal to no other
        }
    }
}
