// SPDX-License-Identifier: Apache-2.0
package io.nebis.orders;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.spring.AbandonedAction;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.IdempotentOperator;
import io.nebis.transactions.FaultyDataSource;
import jakarta.persistence.EntityManagerFactory;
import java.sql.SQLException;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.EntityManagerFactoryUtils;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** One application for all tests of a class. Each test has a new order and an empty record table. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class Fixture {
    static final String CARD = "card";

    final String url;
    final boolean jpa;
    final String service = "s" + UUID.randomUUID().toString().substring(0, 8);
    private final String connections;
    ConfigurableApplicationContext context;
    Orders orders;
    Bank bank;
    IdempotentOperator operator;
    FaultyDataSource dataSource;
    /** Joins the thread's transaction. */
    JdbcTemplate jdbc;
    /** Sees only what is committed. */
    JdbcTemplate outside;
    String key;

    Fixture(String url, boolean jpa, String connections) {
        this.url = url;
        this.jpa = jpa;
        this.connections = connections;
    }

    SpringApplicationBuilder application() {
        return Shop.on(url, jpa, service, Orders.class, Bank.class).properties("nebis.connections=" + connections);
    }

    @BeforeAll
    void start() throws SQLException {
        context = application().run();
        orders = context.getBean(Orders.class);
        bank = context.getBean(Bank.class);
        operator = context.getBean(IdempotentOperator.class);
        jdbc = context.getBean(JdbcTemplate.class);
        dataSource = FaultyDataSource.of(context);
        outside = new JdbcTemplate(dataSource.getTargetDataSource());
        outside.execute("CREATE TABLE IF NOT EXISTS step_orders (id VARCHAR(36) PRIMARY KEY, reference VARCHAR(64), "
                + "payment VARCHAR(64))");
    }

    @AfterAll
    void stop() {
        context.close();
    }

    @BeforeEach
    void reset() {
        key = UUID.randomUUID().toString();
        Orders.body = this::saveAndPay;
        Shop.callback = request -> AbandonedAction.WAIT;
        Bank.AFTER_CHARGE.set(null);
        Bank.KEYS.clear();
        outside.update("DELETE FROM step_record");
    }

    /** Inserts an order, and returns what sets its payment. */
    Consumer<String> save(String order) {
        if (jpa) {
            Purchase purchase = new Purchase(order);
            EntityManagerFactoryUtils.getTransactionalEntityManager(context.getBean(EntityManagerFactory.class))
                    .persist(purchase);
            return purchase::setPayment;
        }
        String id = UUID.randomUUID().toString();
        jdbc.update("INSERT INTO step_orders VALUES (?, ?, NULL)", id, order);
        return payment -> jdbc.update("UPDATE step_orders SET payment = ? WHERE id = ?", payment, id);
    }

    String saveAndPay(String order) throws Exception {
        Consumer<String> row = save(order);
        String payment = bank.charge(order, CARD);
        row.accept(payment);
        return payment;
    }

    String place() throws Exception {
        return orders.place(key, "cart");
    }

    /** The next run ends in this way after its charge, and later ones succeed. */
    void afterTheCharge(Callable<String> end) {
        Orders.body = order -> {
            Orders.body = this::saveAndPay;
            saveAndPay(order);
            return end.call();
        };
    }

    void failAfterTheCharge(Exception failure) {
        afterTheCharge(() -> {
            throw failure;
        });
    }

    /** Leaves the request unfinished, with its charge and without its row. */
    void interrupt(ThrowingCallable request) {
        failAfterTheCharge(new UnsupportedOperationException("a bug"));
        assertThatThrownBy(request).hasMessage("a bug");
        assertOpen(1);
    }

    static void onCompletion(Callable<?> beforeCommit, Callable<?> afterCommit) {
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void beforeCommit(boolean readOnly) {
                unchecked(beforeCommit);
            }

            @Override
            public void afterCommit() {
                unchecked(afterCommit);
            }
        });
    }

    static <T> T unchecked(Callable<T> work) {
        try {
            return work.call();
        } catch (RuntimeException failure) {
            throw failure;
        } catch (Exception failure) {
            throw new IllegalStateException(failure);
        }
    }

    TransactionTemplate transaction() {
        return new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
    }

    int rows(String order) {
        return outside.queryForObject("SELECT count(*) FROM step_orders WHERE reference = ?", int.class, order);
    }

    /** Unfinished requests, held steps and standing effects all have the status UNKNOWN. */
    int listed() {
        return outside.queryForObject("SELECT count(*) FROM step_record WHERE status = 4", int.class);
    }

    void assertState(int rows, int charges, int listed) {
        assertThat("rows=" + rows(key) + " charges=" + Bank.charges(key) + " listed=" + listed())
                .isEqualTo("rows=" + rows + " charges=" + charges + " listed=" + listed);
    }

    void assertOpen(int charges) {
        assertState(0, charges, 1);
        assertThat(operator.unfinished(null).entries()).hasSize(1);
    }

    void assertFinishes(Callable<String> retry) throws Exception {
        assertThat(retry.call()).isEqualTo("payment-" + key);
        assertReplays(retry);
    }

    void assertReplays(Callable<String> retry) throws Exception {
        Orders.body = order -> "a further run";
        assertThat(retry.call()).isEqualTo("payment-" + key);
        assertState(1, 1, 0);
        assertThat(outside.queryForObject("SELECT payment FROM step_orders WHERE reference = ?", String.class, key))
                .isEqualTo("payment-" + key);
    }

    static void assertProblem(String problem, ThrowingCallable call) {
        assertThatThrownBy(call).isInstanceOfSatisfying(IdempotentException.class,
                refusal -> assertThat(refusal.getProblem()).as(refusal.getMessage()).isEqualTo(problem));
    }
}
