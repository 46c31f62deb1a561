// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.post;

import io.nebis.shop.Mailer;
import io.nebis.shop.Partners;
import io.nebis.shop.Sales;
import io.nebis.shop.Services;
import io.nebis.spring.test.CrashReport.Verdict;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.webmvc.test.autoconfigure.AutoConfigureMockMvc;
import org.springframework.boot.webmvc.test.autoconfigure.MockMvcPrint;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.messaging.support.MessageBuilder;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.web.servlet.MockMvc;
import org.springframework.test.web.servlet.request.MockHttpServletRequestBuilder;

/** The cases that run on every database. */
@AutoConfigureMockMvc(print = MockMvcPrint.NONE)
@AutoConfigureCrashTest(calls = Mailer.class)
@DirtiesContext
abstract class ShopCases {
    @Autowired CrashTest crashTest;
    @Autowired MockMvc web;
    @Autowired JdbcTemplate jdbc;
    @Autowired Services services;
    @Autowired Partners partners;
    @Autowired Mailer mailer;

    static MockHttpServletRequestBuilder request(String path, String key) {
        return post("/" + path).header("Idempotency-Key", key).queryParam("order", key);
    }

    void send(String path, String key) throws Exception {
        web.perform(request(path, key).principal(() -> "first"));
    }

    CrashPlan plan(String path, String counters) {
        return counting(crashTest.of(key -> send(path, key)), counters);
    }

    CrashPlan running(Consumer<String> body) {
        Services.BODY.set(body);
        return counting(crashTest.of(services::run), "orders");
    }

    CrashPlan counting(CrashPlan plan, String counters) {
        for (String name : counters.split(" ")) {
            plan.effect(name, () -> count(name, "%"));
        }
        return plan;
    }

    long count(String name, String order) {
        String pattern = order.replace("%", ".*");
        return switch (name) {
            case "mails" -> mailer.sent.size();
            case "charges" -> partners.count("charge", pattern) - partners.count("refund", pattern);
            case "payments" -> partners.countKeys(pattern);
            case "parcels" -> partners.count("parcel", pattern);
            default -> jdbc.queryForObject("SELECT count(*) FROM crash_" + name + " WHERE reference LIKE ?",
                    Long.class, order);
        };
    }

    static List<String> scenarios(CrashReport report, Verdict verdict) {
        return report.rows().stream().filter(row -> row.verdict() == verdict).map(CrashReport.Row::scenario).toList();
    }

    static String codeAt(CrashReport report, String scenario) throws IOException {
        String[] place = report.rows().stream().filter(row -> row.scenario().equals(scenario)).findFirst()
                .orElseThrow().line().split(":");
        return Files.readAllLines(Path.of("src/test/java/io/nebis/shop", place[0]))
                .get(Integer.parseInt(place[1]) - 1).strip();
    }

    @ParameterizedTest
    @ValueSource(strings = {"rows", "claimInside"})
    void rowsOfMybatisAndJpaSurviveEveryPoint(String path) throws IOException {
        CrashReport report = plan(path, "orders points").forbidOperator().verify();
        assertThat(scenarios(report, Verdict.OK)).containsExactly("repeat", "another request", "concurrent repeats",
                "die at the start of " + path + "()", "fail at the start of " + path + "()",
                "die before INSERT INTO crash_points", "fail before INSERT INTO crash_points",
                "die at the return of " + path + "()",
                "die before insert into crash_orders", "fail before insert into crash_orders",
                "die before commit", "fail before commit", "die after commit", "fail after commit",
                "die after " + path + "()");
        assertThat(codeAt(report, "die before INSERT INTO crash_points")).isEqualTo("points.grant(order);");
        assertThat(codeAt(report, "die before commit")).isEqualTo("}");
    }

    @Test
    void aChargeInADatabaseMethodIsDoubled() throws IOException {
        CrashReport report = plan("bankInTransaction", "orders charges").run();
        assertThat(report.passed()).isFalse();
        assertThat(scenarios(report, Verdict.DOUBLED)).contains("die after POST /charge", "fail before commit");
        assertThat(scenarios(report, Verdict.OK)).contains("die before POST /charge", "die after commit");
        assertThat(codeAt(report, "die after POST /charge")).contains("restClient.post()");
        assertThat(report.toString()).contains("orders=1 charges=2",
                "A rollback of bankInTransaction() does not undo 'charges'");
    }

    @Test
    void aCheckoutIsFinishedOrUndoneAndOnlyItsRefundNeedsAnOperator() {
        CrashReport report = plan("checkout", "orders charges parcels mails").verify();
        assertThat(scenarios(report, Verdict.UNDONE)).contains("fail before POST /parcel",
                "fail before POST /parcel, then die before DELETE FROM crash_orders");
        assertThat(scenarios(report, Verdict.OPERATOR)).isNotEmpty().allMatch(one -> one.contains("refund"));
    }

    @Test
    void aPaymentInATransactionNeedsNoOperatorAlthoughItsPriceChanges() {
        CrashReport report = plan("sale", "orders points payments").onDeath(key -> Sales.PRICE.incrementAndGet())
                .forbidOperator().verify();
        assertThat(scenarios(report, Verdict.OK)).contains("die after POST /keyed", "fail after POST /keyed",
                "die before commit", "fail before commit", "die after commit", "fail after commit");
        assertThat(report.toString()).doesNotContain("onDeath()");
    }

    @Test
    void aListenerIsCalledDirectly() {
        CrashReport report = counting(crashTest.of(key ->
                services.onPaid(MessageBuilder.withPayload(key).setHeader("event-id", key).build())), "points")
                .forbidOperator().verify();
        assertThat(scenarios(report, Verdict.OK)).contains("die before commit");
    }

    @Test
    void parallelStepsDieTogether() {
        assertThat(scenarios(plan("parallel", "points").forbidOperator().verify(), Verdict.OK))
                .contains("die before commit", "die before commit #2");
    }
}
