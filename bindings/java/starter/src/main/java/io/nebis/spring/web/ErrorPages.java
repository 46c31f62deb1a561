// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.web;

import io.nebis.jni.Header;
import io.nebis.jni.Response;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.springframework.boot.json.JsonParserFactory;
import org.springframework.http.InvalidMediaTypeException;
import org.springframework.http.MediaType;
import org.springframework.util.InvalidMimeTypeException;

/** Gives a browser the application's error page in place of a problem document. */
public final class ErrorPages {
    /** What HttpURLConnection sends by default in Java 17, although no browser is behind it. */
    private static final String JDK_ACCEPT = "text/html, image/gif, image/jpeg,";

    private ErrorPages() { }

    /** Returns whether a response is a problem document of Nebis, and the client would rather have a page. */
    public static boolean replaces(Response response, InboundRequest request) {
        if (response.status() < 400 || response.header(ControllerExchange.STORED_AS_HTTP) != null) {
            return false;
        }
        List<String> accepted = new ArrayList<>();
        request.headers(List.of("Accept"), (name, value) -> accepted.add(value));
        return prefersHtml(String.join(",", accepted));
    }

    /** Returns the headers that stay with the page, such as Retry-After. */
    public static List<Header> headersOf(Response problem) {
        return problem.headers().stream().filter(header -> !header.name().startsWith("Content-")).toList();
    }

    /** Returns the problem's detail, which the page can show as its message. */
    public static String messageOf(Response problem) {
        Object detail = JsonParserFactory.getJsonParser().parseMap(problem.text()).get("detail");
        return Objects.toString(detail, "");
    }

    /** Returns the response in the form that makes a servlet container send its error page. */
    static Response forServlet(Response problem) {
        return new Response(problem.status(), headersOf(problem), messageOf(problem).getBytes(StandardCharsets.UTF_8))
                .with(List.of(new Header(ControllerExchange.STORED_AS_HTTP, "error")));
    }

    private static boolean prefersHtml(String accept) {
        try {
            List<MediaType> types = MediaType.parseMediaTypes(accept);
            double html = quality(types, MediaType.TEXT_HTML::equalsTypeAndSubtype);
            // At the same quality, a type that is named goes before a wildcard.
            return !accept.startsWith(JDK_ACCEPT) && html > quality(types, ErrorPages::isJson)
                    && html >= quality(types, type -> type.includes(MediaType.APPLICATION_JSON));
        } catch (InvalidMediaTypeException | InvalidMimeTypeException malformed) {
            return false;
        }
    }

    private static boolean isJson(MediaType type) {
        return "json".equals(type.getSubtype()) || "json".equals(type.getSubtypeSuffix());
    }

    private static double quality(List<MediaType> types, Predicate<MediaType> counts) {
        return types.stream().filter(counts).mapToDouble(MediaType::getQualityValue).max().orElse(0);
    }
}
