// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static io.nebis.applications.App.assertProblem;
import static io.nebis.applications.App.assertReplays;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.baomidou.dynamic.datasource.annotation.DSTransactional;
import io.nebis.example.admin.GlobalExceptionHandler;
import io.nebis.example.admin.R;
import io.nebis.example.admin.ServiceException;
import io.nebis.spring.Idempotent;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** Which failures release their key, on each kind of data source. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class FailureCases {
    private static volatile Supplier<R<String>> work;

    App app;
    Services services;
    JdbcTemplate jdbc;
    String key;

    @RestController
    static class Orders {
        @PostMapping("/plain")
        @Idempotent(keyExpression = "#order", scope = "caller")
        public R<String> plain(@RequestBody String order) {
            return work.get();
        }

        @PostMapping("/transactional")
        @Transactional
        @Idempotent(keyExpression = "#order", scope = "caller")
        public R<String> transactional(@RequestBody String order) {
            return work.get();
        }

        @PostMapping("/careful")
        @Idempotent(keyExpression = "#order", mode = "execute", scope = "caller")
        public R<String> careful(@RequestBody String order) {
            return work.get();
        }
    }

    static class Services {
        @Transactional
        public void inTransaction(Runnable steps) {
            steps.run();
        }

        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void inNewTransaction(Runnable steps) {
            steps.run();
        }

        @DSTransactional
        public void inDynamicTransaction(Runnable steps) {
            steps.run();
        }

        @Idempotent(keyExpression = "#order", scope = "public")
        public R<String> once(String order) {
            return work.get();
        }
    }

    abstract List<String> properties();

    @BeforeAll
    void start() {
        Stream<String> declarations = Stream.of("nebis.idempotent.effects=database",
                "nebis.idempotent.failure-expression=#result.code != 200");
        app = App.start(List.of(Orders.class, Services.class, GlobalExceptionHandler.class),
                Stream.concat(declarations, properties().stream()).toArray(String[]::new));
        services = app.bean(Services.class);
        jdbc = app.bean(JdbcTemplate.class);
        jdbc.execute("CREATE TABLE IF NOT EXISTS ledger (entry VARCHAR(64) NOT NULL)");
    }

    @AfterAll
    void stop() {
        app.close();
    }

    @BeforeEach
    void newKey() {
        key = App.unique();
    }

    @ParameterizedTest
    @ValueSource(strings = {"/plain", "/transactional"})
    void aRolledBackFailureRunsAgain(String path) {
        assertThat(fail(path, () -> services.inTransaction(this::writeAndRefuse)).body()).contains("balance too low");
        assertRetryRuns(path);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/plain", "/transactional"})
    void anEnvelopeWithoutAChangeRunsAgain(String path) {
        assertThat(fail(path, () -> {
            services.inTransaction(this::rows);
            jdbc.update("UPDATE ledger SET entry = 'paid' WHERE entry = ?", key);
            jdbc.execute("DELETE FROM ledger WHERE 1 = 0");
        }).body()).contains("refused");
        assertRetryRuns(path);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/plain", "/transactional"})
    void anEnvelopeAfterAWriteIsReplayed(String path) {
        assertReplays(fail(path, this::write), retry(path));
        assertThat(rows()).isOne();
    }

    @Test
    void aRefusedStatementRunsAgain() {
        fail("/plain", () -> jdbc.update("INSERT INTO ledger VALUES (NULL)"));
        fail("/plain", () -> jdbc.update("INSERT INTO ledger VALUES (DEFAULT)"));
        assertRetryRuns("/plain");
    }

    @Test
    void aBusinessFailureAfterAWriteWithoutATransactionIsReplayed() {
        assertReplays(fail("/plain", this::writeAndRefuse), retry("/plain"));
        assertThat(rows()).isOne();
    }

    @ParameterizedTest
    @ValueSource(strings = {"/plain", "/transactional"})
    void anExceptionAfterACommitIsReplayed(String path) {
        assertReplays(fail(path, () -> {
            services.inNewTransaction(this::write);
            throw new IllegalStateException("a bug");
        }), retry(path));
        assertThat(rows()).isOne();
    }

    @Test
    void aMethodWithItsOwnExecuteModeReleasesNothing() {
        assertReplays(fail("/careful", () -> { }), retry("/careful"));
        newKey();
        fail("/careful", () -> services.inTransaction(this::writeAndRefuse));
        assertProblem("outcome-unknown", retry("/careful"));
        assertThat(rows()).isZero();
    }

    @Test
    void theCallersRollbackReleasesTheKey() {
        assertFollows(services::inTransaction);
    }

    @Test
    void aFailureThatTheCallerCommitsIsReplayed() {
        work = () -> {
            write();
            return R.fail("refused");
        };
        services.inTransaction(() -> services.once(key));
        services.once(key);
        assertThat(rows()).isOne();
    }

    @Test
    void aCatchAllHandlerDoesNotHideThatARequestIsRunning() {
        List<HttpResponse<String>> duplicates = new CopyOnWriteArrayList<>();
        fail("/plain", () -> duplicates.add(app.post("/plain", key)));
        assertProblem("in-progress", duplicates.get(0));
        assertThat(duplicates.get(0).statusCode()).isEqualTo(409);
        assertThat(duplicates.get(0).headers().firstValue("Retry-After")).isPresent();
    }

    void assertFollows(Consumer<Runnable> transaction) {
        work = this::pay;
        assertThatThrownBy(() -> transaction.accept(() -> {
            services.once(key);
            writeAndRefuse();
        })).isInstanceOf(ServiceException.class);
        assertThat(rows()).isZero();
        transaction.accept(() -> services.once(key));
        assertThat(services.once(key)).isEqualTo(R.ok("paid"));
        assertThat(rows()).isOne();
    }

    /** Sends a request that takes the steps and, unless they throw, returns a failure. */
    HttpResponse<String> fail(String path, Runnable steps) {
        work = () -> {
            steps.run();
            return R.fail("refused");
        };
        return app.post(path, key);
    }

    HttpResponse<String> retry(String path) {
        work = this::pay;
        return app.post(path, key);
    }

    void assertRetryRuns(String path) {
        var paid = retry(path);
        assertThat(paid.body()).contains("paid");
        assertReplays(paid, retry(path));
        assertThat(rows()).isOne();
    }

    void write() {
        jdbc.update("INSERT INTO ledger VALUES (?)", key);
    }

    void writeAndRefuse() {
        write();
        throw new ServiceException("balance too low");
    }

    int rows() {
        return jdbc.queryForObject("SELECT count(*) FROM ledger WHERE entry = ?", Integer.class, key);
    }

    private R<String> pay() {
        write();
        return R.ok("paid");
    }
}
