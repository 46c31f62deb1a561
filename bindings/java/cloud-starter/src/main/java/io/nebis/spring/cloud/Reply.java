// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.cloud;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.nebis.spring.web.OpenRequest;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What a response says about its call.
 *
 * @param problem the last word of a problem document's type, whose prefix is configurable; otherwise empty
 * @param retryAfter the header, or null
 * @param failed whether the status or an envelope reports a failure, or the body is cut off
 */
record Reply(int status, String problem, String retryAfter, boolean replayed, boolean failed, boolean cutOff) {
    /** A longer body is neither a problem document nor the envelope of a failure. */
    static final int MAX_BYTES = 64 * 1024;

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Pattern JSON_TYPE = Pattern.compile("(?i)application/(?!stream\\+)([^;]+\\+)?json\\s*(;.*)?");
    private static final Pattern LAST_WORD = Pattern.compile("[:/#]([a-z-]+)$");

    static Reply of(int status, UnaryOperator<String> headers, byte[] body) {
        Map<?, ?> json = parse(body);
        Matcher word = LAST_WORD.matcher(status >= 400 && json.get("type") instanceof String type ? type : "");
        // HttpURLConnection does not report a body that ends before its Content-Length.
        String length = Objects.toString(headers.apply("Content-Length"), "");
        boolean cutOff = isJson(headers.apply("Content-Type")) && length.matches("\\d{1,9}")
                && Integer.parseInt(length) <= MAX_BYTES && body.length < Integer.parseInt(length)
                && headers.apply("Content-Encoding") == null;
        boolean failed = status >= 400 || cutOff || Envelopes.isFailure(json);
        String problem = word.find() ? word.group(1) : "";
        boolean unfinished = status == 503 && "true".equals(headers.apply(OpenRequest.HEADER));
        return new Reply(status, unfinished ? "unfinished" : problem, headers.apply("Retry-After"),
                "true".equals(headers.apply("Idempotency-Replayed")), failed, cutOff);
    }

    static boolean isJson(String contentType) {
        return contentType != null && JSON_TYPE.matcher(contentType).matches();
    }

    /** A service's own exception handler may replace the problem document, but keeps the status and Retry-After. */
    boolean isInProgress() {
        return "in-progress".equals(problem) || "fenced-off".equals(problem) || "unfinished".equals(problem)
                || problem.isEmpty() && status == 409 && retryAfter != null;
    }

    /** After any other error of a server or a proxy, the call may have had its effect. */
    boolean isDeclined() {
        return status >= 400 && status < 500 || "not-executed".equals(problem) || status < 400 && failed && !cutOff;
    }

    boolean isUnknown() {
        return List.of("outcome-unknown", "handler-failed", "upstream-failed", "upstream-timeout", "stopped")
                .contains(problem);
    }

    /** Returns whether the response says nothing about an earlier request with the key. */
    boolean isUnavailable() {
        return (status == 429 || status >= 502 && status <= 504) && !"not-executed".equals(problem);
    }

    private static Map<?, ?> parse(byte[] body) {
        try {
            return body.length > 0 && body.length <= MAX_BYTES
                    && JSON.readValue(body, Object.class) instanceof Map<?, ?> map ? map : Map.of();
        } catch (IOException notJson) {
            return Map.of();
        }
    }
}
