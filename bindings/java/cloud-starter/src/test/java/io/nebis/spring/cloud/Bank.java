// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.cloud;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** The called service. It notes each request, and answers from a script or with a success. */
@RestController
@EnableAutoConfiguration
class Bank {
    static final List<Seen> SEEN = new CopyOnWriteArrayList<>();
    static final ConcurrentLinkedQueue<Answer> SCRIPT = new ConcurrentLinkedQueue<>();
    static final String OK = "{\"paid\":true}";

    record Seen(String key, String requestId, String name, String host, String read) { }

    /** A body that is cut off is shorter than its Content-Length. */
    record Answer(int status, String body, String retryAfter, boolean cutOff) { }

    static void problem(int status, String word) {
        SCRIPT.add(new Answer(status, "{\"type\":\"urn:nebis:problem:" + word + "\"}", "0", false));
    }

    static void answer(int status, String body) {
        SCRIPT.add(new Answer(status, body, null, false));
    }

    /** Returns a letter for each request, which is the same for equal keys. */
    static String keyPattern() {
        List<String> keys = SEEN.stream().map(Seen::key).distinct().toList();
        return SEEN.stream().map(seen -> seen.key() == null ? "-" : Character.toString('a' + keys.indexOf(seen.key())))
                .collect(Collectors.joining());
    }

    @RequestMapping("/pay")
    void pay(HttpServletRequest request, HttpServletResponse response) throws IOException {
        request.getInputStream().readAllBytes();
        List<String> keys = Collections.list(request.getHeaders(Call.KEY));
        SEEN.add(new Seen(keys.isEmpty() ? null : String.join(",", keys), request.getHeader(Call.REQUEST_ID),
                request.getHeader(OutgoingCalls.NAME), request.getServerName(), request.getHeader(OutgoingCalls.READ)));
        Answer answer = Objects.requireNonNullElse(SCRIPT.poll(), new Answer(200, OK, null, false));
        response.setStatus(answer.status());
        response.setContentType("application/json");
        response.setHeader("Retry-After", answer.retryAfter());
        if (answer.cutOff()) {
            response.setContentLength(answer.body().length() + 1);
            response.setHeader("Connection", "close");
        }
        response.getWriter().write(answer.body());
    }
}
