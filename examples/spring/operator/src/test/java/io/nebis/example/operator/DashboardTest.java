// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.operator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.nebis.spring.IdempotentException;
import io.nebis.spring.IdempotentOperator;
import io.nebis.spring.IdempotentOperator.Entry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** What is particular to a Spring application. tests/admin/embedded_test.py has the API and the access rules. */
@ExtendWith(OutputCaptureExtension.class)
class DashboardTest {
    private static final String DASHBOARD = Shop.NEBIS + "dashboard.";
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final HttpClient CLIENT = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static final String TOKEN = "a-token-for-these-tests";
    private static Path tokenFile;

    @BeforeAll
    static void writeToken(@TempDir Path folder) throws IOException {
        tokenFile = Files.writeString(Files.createTempFile(folder, "token", ""), TOKEN);
    }

    private static SpringApplicationBuilder shop(String... properties) {
        return Shop.builder(Shop.CREATE_TABLES, DASHBOARD + "embedded=true", DASHBOARD + "listen=127.0.0.1:0",
                DASHBOARD + "token-file=" + tokenFile, "logging.level.io.nebis=info", "server.address=127.0.0.1",
                "server.port=0").properties(properties);
    }

    private static String url(CapturedOutput log) {
        return Pattern.compile("dashboard is listening on (\\S+)").matcher(log.getOut()).results()
                .reduce((earlier, last) -> last).orElseThrow().group(1);
    }

    private static CompletableFuture<HttpResponse<String>> post(String url, String json) {
        return CLIENT.sendAsync(HttpRequest.newBuilder(URI.create(url)).header("Content-Type", "application/json")
                .header("Nebis-Token", TOKEN)
                .POST(HttpRequest.BodyPublishers.ofString(json.replace('\'', '"'))).timeout(PATIENCE).build(),
                HttpResponse.BodyHandlers.ofString());
    }

    private static String settle(CapturedOutput log, Entry entry, String members) {
        return post(url(log) + "api/v1/records/" + entry.id() + "/settle",
                "{'version': " + entry.version() + ", 'reason': 'seen', " + members + "}").join().body();
    }

    @ParameterizedTest
    @EnumSource(names = {"NONE", "REACTIVE"})
    void aWrongBodyIsRefusedOrCanBeCorrected(WebApplicationType type, CapturedOutput log) {
        try (ConfigurableApplicationContext context = shop().web(type).run()) {
            Payouts payouts = context.getBean(Payouts.class);
            catchThrowable(() -> payouts.payOut("p1", 200));
            await().atMost(PATIENCE).untilAsserted(() -> assertThat(log.getOut())
                    .contains(tokenFile.toString(), "hint=\"settle it on the dashboard at " + url(log)));
            assertThat(log.getAll()).doesNotContain(TOKEN);
            Entry held = context.getBean(IdempotentOperator.class).held(null).entries().get(0);

            assertThat(settle(log, held, "'outcome': 'happened', 'body': 'paid'")).contains("the body is not JSON");
            assertThat(settle(log, held, "'outcome': 'happened', 'body': [1]"))
                    .contains("could not read the body", "number: String", "give no body");
            assertThat(settle(log, held, "'outcome': 'happened', 'body': {'numbr': 'T-1'}")).contains("not get /numbr");
            assertThat(settle(log, held, "'outcome': 'happened', 'body': {'cents': 1.5}")).contains("not get /cents");
            assertThat(settle(log, held, "'outcome': 'happened', 'body': {}")).contains("lacks all fields");
            assertThat(settle(log, held, "'outcome': 'happened', 'body': 'null'")).contains("lacks a value");
            assertThat(settle(log, held, "'outcome': 'happened', 'body': {'number': 'T-1'}")).contains("lacks /cents");
            assertThat(settle(log, held, "'outcome': 'happened', 'status': 402")).contains("as refused");
            assertThat(post(url(log) + "api/v1/records/list", "{}").join().body())
                    .contains("\"shape\":\"Transfer {", "number: String", "\"has_status\":false");
            assertThat(settle(log, held, "'outcome': 'happened'")).contains("\"done\"");
            assertThatThrownBy(() -> payouts.payOut("p1", 200)).isInstanceOfSatisfying(IdempotentException.class,
                    failure -> assertThat(failure.getProblem()).isEqualTo("done-not-stored"));
            String right = "'outcome': 'happened', 'body': {'number': 'T-1', 'cents': 200}";
            assertThat(settle(log, held, right)).contains("\"stale\"");
            assertThat(settle(log, held, "'corrects': 'success', " + right)).contains("\"done\"");
            await().atMost(PATIENCE).ignoreExceptions()
                    .until(() -> payouts.payOut("p1", 200).equals(new Bank.Transfer("T-1", 200)));
            assertThat(context.getBean(Shop.SilentBank.class).booked).hasSize(1);
        }
        assertThat(post(url(log), "{}")).failsWithin(PATIENCE);
    }

    @Test
    void onlyItsPropertyOpensThePort(CapturedOutput log) throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String listen = DASHBOARD + "listen=" + taken.getLocalPort();
            try (ConfigurableApplicationContext context = Shop.builder(Shop.CREATE_TABLES, listen,
                    DASHBOARD + "enabled=true", "logging.level.io.nebis=info").run()) {
                catchThrowable(() -> context.getBean(Payouts.class).payOut("p1", 200));
                await().atMost(PATIENCE).untilAsserted(() -> assertThat(log.getOut())
                        .contains("settle it on the dashboard, which " + DASHBOARD + "embedded=true serves"));
            }
            assertThatThrownBy(() -> shop(listen).run()).rootCause()
                    .hasMessageContainingAll("in use", "Choose another address in " + DASHBOARD + "listen");
        }
    }

    @Test
    void itsThreadsDoNotKeepABatchJobFromEnding(CapturedOutput log) {
        List<Thread> before = List.copyOf(Thread.getAllStackTraces().keySet());
        try (ConfigurableApplicationContext context = shop().run()) {
            assertThat(context.isRunning()).isTrue();
            assertThat(post(url(log) + "api/v1/records/list", "{}").join().statusCode()).isEqualTo(200);
            assertThat(Thread.getAllStackTraces().keySet()).allMatch(one -> one.isDaemon() || before.contains(one));
        }
    }

    /** They outnumber the threads, and stop in the head, in a small body or in a large one. */
    @Test
    void slowClientsDelayNobody(CapturedOutput log) throws IOException {
        String upload = "POST /api/v1/records/list HTTP/1.1\r\nHost: localhost\r\nContent-Length: 100000\r\n\r\n";
        List<String> starts = List.of("GET /livez HTTP/1.1\r\n", upload, upload + " ".repeat(20_000));
        List<Socket> clients = new ArrayList<>();
        try (ConfigurableApplicationContext _ = shop().run()) {
            URI probe = URI.create(url(log) + "livez");
            for (int i = 0; i < 300; i++) {
                clients.add(new Socket(probe.getHost(), probe.getPort()));
                clients.getLast().getOutputStream().write(starts.get(i % 3).getBytes(StandardCharsets.US_ASCII));
            }
            assertThat(CLIENT.sendAsync(HttpRequest.newBuilder(probe).timeout(PATIENCE).build(),
                    HttpResponse.BodyHandlers.ofString()).join().statusCode()).isEqualTo(200);
            assertThat(post(url(log) + "api/v1/records/list", "{}").join().statusCode()).isEqualTo(200);
            // Neither request has waited until the slow clients timed out: the last of them can still finish.
            Socket last = clients.get(297);
            last.getOutputStream().write("Host: localhost\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            assertThat(last.getInputStream().readNBytes(12)).asString().isEqualTo("HTTP/1.1 200");
        } finally {
            for (Socket client : clients) {
                client.close();
            }
        }
    }

    @Test
    void aLargeBodyArrivesWhole(CapturedOutput log) {
        try (ConfigurableApplicationContext _ = shop().run()) {
            String body = "{" + " ".repeat(100_000) + "}";
            for (int i = 0; i < 40; i++) {  // more than may be read at once
                assertThat(post(url(log) + "api/v1/records/list", body).join().statusCode()).isEqualTo(200);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"native", "application"})
    void listsThatHangLeaveTheConnectionsToRequests(String connections, CapturedOutput log) throws Exception {
        String server = "jdbc:postgresql://" + System.getenv("NEBIS_TEST_POSTGRES");
        String database = server + "/hung_" + connections;
        JdbcTemplate owner =
                new JdbcTemplate(new DriverManagerDataSource(server + "/postgres", "admin", "admin-secret"));
        owner.execute("CREATE DATABASE hung_" + connections + " OWNER app");
        try (ConfigurableApplicationContext context = shop("spring.datasource.url=" + database,
                "spring.datasource.username=app", "spring.datasource.password=app-secret",
                "nebis.connections=" + connections).run();
             Connection blocker = new DriverManagerDataSource(database, "app", "app-secret").getConnection()) {
            blocker.setAutoCommit(false);
            blocker.createStatement().execute("LOCK TABLE idempotent_audit");
            HttpRequest audit =
                    HttpRequest.newBuilder(URI.create(url(log) + "api/v1/audit")).header("Nebis-Token", TOKEN).build();
            List<CompletableFuture<HttpResponse<String>>> lists = Stream.generate(
                    () -> CLIENT.sendAsync(audit, HttpResponse.BodyHandlers.ofString())).limit(20).toList();

            String waiting = "SELECT COUNT(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND datname = 'hung_"
                    + connections + "'";
            await().atMost(PATIENCE).pollInterval(Duration.ofMillis(10))
                    .until(() -> owner.queryForObject(waiting, Integer.class) >= 2);
            assertThat(owner.queryForObject(waiting, Integer.class)).isLessThanOrEqualTo(2);
            // The cause of an unknown outcome is a note, which needs an admin session like the lists.
            catchThrowable(() -> context.getBean(Payouts.class).payOut("p1", 200));
            assertThat(context.getBean(Shop.SilentBank.class).booked).hasSize(1);
            await().atMost(PATIENCE).until(() -> context.getBean(JdbcTemplate.class).queryForObject(
                    "SELECT COUNT(*) FROM idempotent_note WHERE topic LIKE 'cause%'", Integer.class) > 0);
            blocker.rollback();
            assertThat(lists).map(list -> list.join().statusCode()).isSubsetOf(200, 503);
        }
    }
}
