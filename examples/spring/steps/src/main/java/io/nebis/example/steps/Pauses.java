// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.steps;

import jakarta.servlet.http.HttpServletRequest;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.slf4j.LoggerFactory;
import org.springframework.stereotype.Component;

/** Only for the demonstration: a request stops for good at the point that its header names, until the process dies. */
@Component
class Pauses {
    private final HttpServletRequest request;

    Pauses(HttpServletRequest request) {
        this.request = request;
    }

    void at(String point) {
        if (point.equals(request.getHeader("X-Pause"))) {
            LoggerFactory.getLogger(Pauses.class).info("paused {}.", point);
            new Semaphore(0).acquireUninterruptibly();
        }
    }

    String around(String step, Supplier<String> call) {
        at("before " + step);
        String id = call.get();
        at("after " + step);
        return id;
    }
}
