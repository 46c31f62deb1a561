// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.steps;

import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.post;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.nebis.spring.test.AutoConfigureCrashTest;
import io.nebis.spring.test.CrashPlan;
import io.nebis.spring.test.CrashTest;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.webmvc.test.autoconfigure.AutoConfigureMockMvc;
import org.springframework.boot.webmvc.test.autoconfigure.MockMvcPrint;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.test.web.servlet.MockMvc;

/** Interrupts both requests at every point. None of these may need an operator. */
@SpringBootTest(properties = {"spring.datasource.url=jdbc:h2:mem:steps", "logging.level.root=off",
    "nebis.idempotent.budget-millis=5000", "nebis.idempotent.scheduler-enabled=false"})
@AutoConfigureMockMvc(print = MockMvcPrint.NONE)
@AutoConfigureCrashTest
class CheckoutCrashTest {
    /** The partners' actions, as "/reference/action/order". */
    private static final List<String> ACTIONS = new CopyOnWriteArrayList<>();
    private static volatile Set<String> closed = Set.of();
    private static HttpServer partners;

    @Autowired CrashTest crashTest;
    @Autowired MockMvc web;
    @Autowired JdbcTemplate jdbc;

    @DynamicPropertySource
    static void startPartners(DynamicPropertyRegistry properties) throws IOException {
        partners = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        partners.createContext("/", CheckoutCrashTest::answer);
        partners.start();
        properties.add("partners.url", () -> "http://127.0.0.1:" + partners.getAddress().getPort());
    }

    @AfterAll
    static void stopPartners() {
        partners.stop(0);
    }

    private static void answer(HttpExchange exchange) throws IOException {
        String path = exchange.getRequestURI().getPath();
        boolean isAction = "POST".equals(exchange.getRequestMethod());
        boolean isClosed = isAction && closed.contains(path.split("/")[2]);
        if (isAction && !isClosed) {
            ACTIONS.add(path);
        }
        boolean exists = ACTIONS.stream().anyMatch(action -> action.startsWith(path));
        try (exchange) {
            exchange.sendResponseHeaders(isClosed ? 503 : 200, exists ? 1 : -1);
            if (exists) {
                exchange.getResponseBody().write('1');
            }
        }
    }

    private CrashPlan plan(String path, String... closedPartners) {
        closed = Set.of(closedPartners);
        jdbc.execute("CREATE TABLE IF NOT EXISTS effects (id CHAR(36), step VARCHAR(16), order_id VARCHAR(64))");
        return crashTest.of(key -> web.perform(post(path).header("Idempotency-Key", key)
                .contentType("application/json").content("{\"order\":\"" + key + "\",\"cents\":990}")))
                .forbidOperator();
    }

    private long count(String step) {
        return ACTIONS.stream().filter(action -> action.contains("/" + step + "/")).count()
                + jdbc.queryForObject("SELECT count(*) FROM effects WHERE step = ?", Long.class, step);
    }

    private long payments() {
        return count("charge") + count("second-bank") - count("refund");
    }

    private long reservations() {
        return count("reserve") - count("release");
    }

    @Test
    void aTopUpIsChargedAndCreditedOnce() {
        plan("/top-up").effect("payments", this::payments).effect("credits", () -> count("credit")).verify();
    }

    @Test
    void aCheckoutIsPaidAndShippedOnce() {
        plan("/checkout").effect("payments", this::payments).effect("reservations", this::reservations)
                .effect("parcels", () -> count("ship")).verify();
    }

    @Test
    void aCheckoutThatCannotBeShippedIsUndone() {
        plan("/checkout", "charge", "ship").unchanged("payments", this::payments)
                .unchanged("reservations", this::reservations).verify();
    }
}
