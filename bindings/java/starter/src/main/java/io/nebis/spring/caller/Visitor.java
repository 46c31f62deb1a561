// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.caller;

import io.nebis.engine.Sender;
import io.nebis.jni.Header;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What links the clicks of a sender who is not logged in. None of it is verified, and none of it decides who gets a
 * stored response.
 *
 * @param address the client's, also behind proxies
 * @param sessions the cookies and headers that are named like a session or a credential
 */
public record Visitor(String address, List<String> sessions) {
    private static final Pattern SESSION = Pattern.compile("(?i)sess|sid$|auth(?!ority)|jwt|token");
    private static final Pattern FORWARDED_FOR = Pattern.compile("(?i)^(?:[^,]*;)?\\s*for=\"?([^;,\"]+)");
    private static final Pattern WITH_PORT = Pattern.compile("^\\[(.*)].*|^([^:]*):[^:]*$");
    /** Each one costs a record. */
    private static final int MAX_SESSIONS = 8;

    /** Returns null if the request has no address. */
    public static Visitor of(Sender sender) {
        String address = addressOf(sender);
        Stream<String> sent = sender.headers().stream().flatMap(Visitor::fields)
                .filter(field -> SESSION.matcher(field.name()).find()).map(Header::value)
                .filter(value -> !value.isEmpty()).sorted();
        // The application may carry its session's id in another way, such as in the path.
        return address == null ? null : new Visitor(address,
                Stream.concat(Stream.ofNullable(sender.session()), sent).distinct().limit(MAX_SESSIONS).sorted()
                        .toList());
    }

    /** Leaves out the values, which are secrets. */
    @Override
    public String toString() {
        return "Visitor";
    }

    private static Stream<Header> fields(Header header) {
        if (!"Cookie".equalsIgnoreCase(header.name())) {
            return Stream.of(header);
        }
        return Arrays.stream(header.value().split(";")).map(cookie -> cookie.split("=", 2))
                .filter(parts -> parts.length == 2).map(parts -> new Header(parts[0].strip(), parts[1].strip()));
    }

    /** Returns the client's address, or null. */
    public static String addressOf(Sender sender) {
        return header(sender, "X-Forwarded-For").map(list -> list.split(",", 2)[0])
                .or(() -> header(sender, "Forwarded").map(FORWARDED_FOR::matcher).filter(Matcher::find)
                        .map(found -> found.group(1)))
                .or(() -> header(sender, "X-Real-IP"))
                .map(address -> WITH_PORT.matcher(address.strip()).replaceFirst("$1$2"))
                .orElse(sender.address());
    }

    private static Optional<String> header(Sender sender, String name) {
        return sender.headers().stream().filter(header -> name.equalsIgnoreCase(header.name())).map(Header::value)
                .filter(value -> !value.isBlank()).findFirst();
    }
}
