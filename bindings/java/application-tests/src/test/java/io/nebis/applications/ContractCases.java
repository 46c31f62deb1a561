// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static io.nebis.applications.App.assertProblem;
import static io.nebis.applications.App.assertReplays;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.nebis.example.admin.GlobalExceptionHandler;
import io.nebis.example.admin.R;
import io.nebis.example.admin.ServiceException;
import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.RejectedException;
import java.math.BigDecimal;
import java.net.SocketTimeoutException;
import java.net.http.HttpResponse;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.ibatis.annotations.Insert;
import org.apache.ibatis.session.ExecutorType;
import org.apache.ibatis.session.SqlSessionFactory;
import org.aspectj.lang.annotation.After;
import org.aspectj.lang.annotation.Aspect;
import org.aspectj.lang.annotation.Before;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mybatis.spring.SqlSessionTemplate;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.http.ResponseEntity;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.ResourceAccessException;

/** The contract of {@code effects}, on each kind of data source. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class ContractCases {
    /** Every other value is a failure, so only a write can make it final. */
    private static final String UNPAID = "#result != 'paid'";
    private static volatile Supplier<Object> work;

    App app;
    Services services;
    JdbcTemplate jdbc;
    String key;

    record Outcome(String resultCode, String message) { }

    interface Ledger {
        @Insert("INSERT INTO ledger VALUES (#{entry})")
        void add(String entry);
    }

    @RestController
    static class Orders {
        @PostMapping("/plain")
        @Idempotent(effects = "database", keyFromHeader = "Key", failureExpression = UNPAID)
        public Object plain(@RequestBody String order) {
            return work.get();
        }

        @PostMapping("/transactional")
        @Transactional
        @Idempotent(effects = "database", keyFromHeader = "Key", failureExpression = UNPAID)
        public Object transactional(@RequestBody String order) {
            return work.get();
        }

        @PostMapping("/external")
        @Idempotent(effects = "external", keyFromHeader = "Key", retryableExceptions = ArithmeticException.class)
        public Object external(@RequestBody String order) {
            return work.get();
        }

        @PostMapping("/external-transactional")
        @Transactional
        @Idempotent(effects = "external", keyFromHeader = "Key", retryableExceptions = ArithmeticException.class)
        public Object externalAndTransactional(@RequestBody String order) {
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

        @Transactional(propagation = Propagation.NESTED)
        public void afterSavepoint(Runnable steps) {
            steps.run();
        }

        @Idempotent(effects = "database", keyExpression = "#order", scope = "public", failureExpression = UNPAID)
        public String book(String order) {
            return (String) work.get();
        }

        @Idempotent(effects = "external", keyExpression = "#order", scope = "public")
        public String charge(String order) {
            return (String) work.get();
        }
    }

    /** Writes on the request's thread, before and after each call. */
    @Aspect
    static class OperationLog {
        @Autowired
        private JdbcTemplate jdbc;

        @Before("within(io.nebis.applications.ContractCases.Orders)")
        void before() {
            jdbc.update("INSERT INTO ledger VALUES ('log')");
        }

        @After("within(io.nebis.applications.ContractCases.Orders)")
        void after() {
            before();
        }
    }

    abstract List<String> properties();

    @BeforeAll
    void start() {
        app = App.start(List.of(Orders.class, Services.class, OperationLog.class, GlobalExceptionHandler.class),
                properties().toArray(String[]::new));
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
    void withoutAWriteNoFailureIsKept(String path) {
        for (Object value : List.of("failure", Map.of("code", "FAIL"), new Outcome("E1", "balance too low"))) {
            assertThat(send(path, () -> value).headers().firstValue("Idempotency-Replayed")).isEmpty();
        }
        assertThat(send(path, () -> ResponseEntity.status(503).body("later")).statusCode()).isEqualTo(503);
        assertRetryRuns(path);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/plain", "/transactional"})
    void withoutACommitNoExceptionIsKept(String path) {
        fail(path, () -> {
            throw new ResourceAccessException("the price could not be read", new SocketTimeoutException());
        });
        fail(path, () -> services.inTransaction(this::writeAndRefuse));
        fail(path, () -> jdbc.update("UPDATE ledger SET entry = 'paid' WHERE entry = ?", key));
        assertRetryRuns(path);
    }

    @Test
    void aRefusedStatementAndASavepointKeepNothing() {
        fail("/plain", () -> jdbc.update("INSERT INTO ledger VALUES (NULL)"));
        send("/transactional", () -> catchThrowable(() -> services.afterSavepoint(this::writeAndRefuse)).getMessage());
        assertRetryRuns("/plain");
        assertThat(send("/transactional", () -> "ran").body()).isEqualTo("ran");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/plain", "/transactional"})
    void aCorrectedRequestRuns(String path) {
        fail(path, () -> services.inTransaction(this::writeAndRefuse));
        work = this::pay;
        assertThat(app.post(path, "corrected", "Key", key).body()).isEqualTo("paid");
        assertThat(app.post(path, "order", "Key", key).statusCode()).isEqualTo(422);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/plain", "/transactional"})
    void afterACommitAnyValueIsFinal(String path) {
        assertReplays(send(path, () -> ResponseEntity.status(504).body(pay())), retry(path));
        assertThat(rows()).isOne();
    }

    @ParameterizedTest
    @ValueSource(strings = {"/plain", "/transactional"})
    void afterACommitAnyExceptionIsFinal(String path) {
        assertReplays(fail(path, () -> services.inNewTransaction(this::pay)), retry(path));
        assertThat(rows()).isOne();
    }

    @Test
    void aValueIsFinalIfOnlyAnotherTransactionCommitted() {
        assertReplays(send("/transactional", () -> {
            services.inNewTransaction(this::pay);
            TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
            return "half";
        }), retry("/transactional"));
        assertThat(rows()).isOne();
    }

    @Test
    void aWriteInACommitCallbackCounts() {
        assertReplays(send("/transactional", () -> {
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void beforeCommit(boolean readOnly) {
                    pay();
                }
            });
            return "published";
        }), retry("/transactional"));
        assertThat(rows()).isOne();
    }

    @Test
    void aBatchThatMybatisHoldsCounts() {
        SqlSessionFactory sessions = app.bean(SqlSessionFactory.class);
        sessions.getConfiguration().addMapper(Ledger.class);
        work = () -> {
            new SqlSessionTemplate(sessions, ExecutorType.BATCH).getMapper(Ledger.class).add(key);
            return App.unique();
        };
        services.inTransaction(() -> services.book(key));
        services.inTransaction(() -> services.book(key));
        assertThat(rows()).isOne();
    }

    @Test
    void aWriteThroughTheDriversOwnConnectionCounts() {
        assertReplays(send("/plain", () -> jdbc.execute((Connection connection) -> {
            try (var insert = connection.unwrap(Connection.class).prepareStatement("INSERT INTO ledger VALUES (?)")) {
                insert.setString(1, key);
                return insert.executeUpdate();
            }
        })), retry("/plain"));
        assertThat(rows()).isOne();
    }

    @Test
    void writesAreSeenOnTheCallersConnection() {
        work = () -> "failure";
        services.inTransaction(() -> {
            jdbc.update("INSERT INTO ledger VALUES ('caller')");
            services.book(key);
        });
        work = this::pay;
        assertThatThrownBy(() -> services.inTransaction(() -> {
            assertThat(services.book(key)).isEqualTo("paid");
            writeAndRefuse();
        })).isInstanceOf(ServiceException.class);
        services.inTransaction(() -> services.book(key));
        assertThat(services.book(key)).isEqualTo("paid");
        assertThat(rows()).isOne();
    }

    @ParameterizedTest
    @ValueSource(strings = {"/external", "/external-transactional"})
    void anExternalValueIsFinal(String path) {
        assertReplays(send(path, () -> ResponseEntity.status(503).body(R.fail("declined"))), retry(path));
    }

    @ParameterizedTest
    @ValueSource(strings = {"/external", "/external-transactional"})
    void anExternalExceptionLeavesTheOutcomeUnknownWhateverItsName(String path) {
        for (Runnable steps : List.<Runnable>of(() -> jdbc.update("INSERT INTO ledger VALUES (NULL)"),
                () -> Integer.parseInt("x"), () -> services.inTransaction(this::writeAndRefuse))) {
            newKey();
            fail(path, steps);
            assertProblem("outcome-unknown", retry(path));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"/external", "/external-transactional"})
    void anExternalMethodCanSayThatNothingHappened(String path) {
        assertThat(send(path, () -> {
            IdempotentContext.current().markNotExecuted();
            return "declined";
        }).body()).isEqualTo("declined");
        assertThat(fail(path, () -> {
            throw new NotExecutedException("the bank is closed");
        }).statusCode()).isEqualTo(503);
        fail(path, () -> BigDecimal.ONE.divide(BigDecimal.ZERO));
        assertRetryRuns(path);
    }

    @Test
    void aRejectionKeepsItsStatus() {
        var refused = fail("/external", () -> {
            throw new RejectedException(402, "the card was declined");
        });
        assertThat(List.of(refused.statusCode(), retry("/external").statusCode())).containsOnly(402);
    }

    @Test
    void theCallersRollbackLosesAnExternalValueOnlyWithItsRows() {
        work = App::unique;
        List<String> receipts = new ArrayList<>();
        Runnable chargeAndFail = () -> {
            receipts.add(services.charge(key));
            writeAndRefuse();
        };
        assertThatThrownBy(() -> services.inTransaction(chargeAndFail)).isInstanceOf(ServiceException.class);
        assertThat(services.charge(key)).isEqualTo(receipts.get(0));

        newKey();
        work = this::pay;
        assertThatThrownBy(() -> services.inTransaction(chargeAndFail)).isInstanceOf(ServiceException.class);
        assertThatThrownBy(() -> services.charge(key)).hasFieldOrPropertyWithValue("problem", "outcome-unknown");
    }

    private HttpResponse<String> send(String path, Supplier<Object> body) {
        work = body;
        return app.post(path, "order", "Key", key);
    }

    /** Sends a request that takes the steps and then throws, unless they do. */
    private HttpResponse<String> fail(String path, Runnable steps) {
        return send(path, () -> {
            steps.run();
            throw new IllegalStateException("a bug");
        });
    }

    private HttpResponse<String> retry(String path) {
        return send(path, this::pay);
    }

    private void assertRetryRuns(String path) {
        var paid = retry(path);
        assertThat(paid.body()).isEqualTo("paid");
        assertReplays(paid, retry(path));
        assertThat(rows()).isOne();
    }

    private String pay() {
        jdbc.update("INSERT INTO ledger VALUES (?)", key);
        return "paid";
    }

    private void writeAndRefuse() {
        pay();
        throw new ServiceException("balance too low");
    }

    private int rows() {
        return jdbc.queryForObject("SELECT count(*) FROM ledger WHERE entry = ?", Integer.class, key);
    }
}
