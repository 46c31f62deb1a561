// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.seata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.OutcomeUnknownException;
import io.nebis.spring.RepeatSubmitException;
import io.nebis.spring.support.CallingAttempt;
import java.io.UncheckedIOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.UUID;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.apache.seata.core.exception.TransactionException;
import org.apache.seata.tm.api.GlobalTransaction;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** The cases for {@link Shop}. They run in {@link GlobalTransactionTest}, because a JVM has one client of Seata. */
abstract class DeclaredMethodCases {
    private final String key = UUID.randomUUID().toString();
    private final RuntimeException refusal = new IllegalStateException("balance too low");
    private final ApplicationContext context;
    private final Shop shop;
    private final Shop.Service service;
    private final JdbcTemplate branch;
    private final JdbcTemplate outside;

    DeclaredMethodCases(ApplicationContext context) {
        this.context = context;
        shop = context.getBean(Shop.class);
        service = context.getBean(Shop.Service.class);
        branch = new JdbcTemplate(context.getBean(DataSource.class));
        outside = new JdbcTemplate(context.getBean("unproxied", DataSource.class));
    }

    @ParameterizedTest
    @ValueSource(strings = {"auto-commit", "local transaction", "proxy around the watch"})
    void aRollbackInTheServiceFreesTheKey(String way) {
        Supplier<String> write = switch (way) {
            case "auto-commit" -> () -> insert(branch);
            case "local transaction" -> () -> transaction().execute(status -> insert(branch));
            default -> () -> insert(context.getBean(JdbcTemplate.class));
        };
        Shop.work = () -> service.globally(failing(write, refusal));
        assertThatThrownBy(() -> shop.above(key)).isSameAs(refusal);
        assertThat(rows()).isZero();
        Shop.work = () -> service.globally(write);
        assertThat(shop.above(key)).isEqualTo(shop.above(key));
        assertThat(rows()).isOne();
    }

    @Test
    void theMarkPrecedesTheFirstBranchAndOutlastsTheRollback() {
        Shop.work = () -> {
            assertThat(mark()).isEmpty();
            assertThatThrownBy(() -> service.globally(failing(() -> {
                assertThat(mark()).isNotEmpty();
                return transaction().execute(status -> insert(branch));
            }, refusal))).isSameAs(refusal);
            return mark();
        };
        assertThat(shop.above(key)).isNotEmpty();
    }

    @Test
    void aTransactionThatAdviceHasBegunIsMarkedBeforeTheMethodRuns() {
        Shop.work = this::mark;
        assertThat(shop.withoutWitness(key)).isNotEmpty();
    }

    @Test
    void aRollbackBeforeTheStartOfTheEffectFreesTheKey() {
        Shop.work = failing(() -> insert(branch), refusal);
        assertThatThrownBy(() -> shop.beforeEffect(key)).isSameAs(refusal);
        assertThat(rows()).isZero();
        Shop.work = failing(() -> insert(branch) + insert(outside), refusal);
        assertThatThrownBy(() -> shop.beforeEffect(key)).isSameAs(refusal);
        assertThatThrownBy(() -> shop.beforeEffect(key)).isInstanceOf(RepeatSubmitException.class);
        assertThat(rows()).isOne();
    }

    @Test
    void theCommitOfABranchDoesNotCompleteARequest() {
        Shop.work = failing(() -> service.globally(() -> service.asBranch(() -> insert(branch))),
                new UncheckedIOException(new SocketTimeoutException()));
        assertThatThrownBy(() -> shop.aboveCompletion(key)).isInstanceOf(UncheckedIOException.class);
        assertThatThrownBy(() -> shop.aboveCompletion(key)).isInstanceOfSatisfying(RepeatSubmitException.class,
                held -> assertThat(held.getProblem()).isEqualTo("outcome-unknown"));
    }

    @Test
    void aWriteThatSeataDoesNotUndoKeepsTheKeyDespiteTheGeneralList() {
        Shop.work = () -> service.globally(failing(() -> insert(branch) + insert(outside),
                new ConcurrentModificationException("listed")));
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> shop.above(key)).hasMessage("listed");
            assertThatThrownBy(() -> shop.global(key, 1)).hasMessage("listed");
            assertThat(rows()).isEqualTo(2);
        }
    }

    @Test
    void aCommitCountsAsAWriteAlsoWithoutALocalBranchAndAfterARollback() {
        Shop.work = () -> {
            catchThrowable(() -> service.globally(failing(() -> insert(branch), refusal)));
            return service.globally(() -> "sold out");
        };
        shop.above(key);
        Shop.work = () -> "ran again";
        assertThat(shop.above(key)).isEqualTo("sold out");
    }

    @Test
    void aTransactionWithoutAConfirmedEndHoldsTheKey() throws TransactionException {
        GlobalTransaction[] open = new GlobalTransaction[1];
        Shop.work = failing(() -> {
            assertThat(catchThrowable(() -> open[0] = GlobalTransactionTest.begin())).isNull();
            return insert(branch);
        }, refusal);
        assertThatThrownBy(() -> shop.above(key)).isSameAs(refusal);
        open[0].commit();
        assertProblem(() -> shop.above(key), "outcome-unknown");
    }

    @Test
    void onlyTheServicesTransactionMayCallOtherServices() {
        Supplier<String> call = () -> {
            ((CallingAttempt) IdempotentContext.current()).beforeKeyedCall("the service stock with POST");
            return "sold out";
        };
        Shop.work = call;
        assertThatThrownBy(() -> shop.above(key)).hasMessageContaining("which a rollback does not undo");
        Shop.work = () -> service.globally(failing(call, refusal));
        assertThatThrownBy(() -> shop.above(key)).isSameAs(refusal);
        Shop.work = () -> service.globally(call);
        assertThat(shop.above(key)).isEqualTo("sold out");
        Shop.work = () -> "ran again";
        assertThat(shop.above(key)).isEqualTo("sold out");
    }

    @Test
    void onlyTheSameRequestInTheSameTransactionGetsAnUndecidedValue() throws TransactionException {
        Shop.work = () -> insert(branch);
        GlobalTransaction caller = GlobalTransactionTest.begin();
        String first = shop.global(key, 1);
        assertThat(shop.global(key, 1)).isEqualTo(first);
        assertProblem(() -> shop.global(key, 2), "mismatch");
        caller.suspend();
        assertProblem(() -> shop.global(key, 1), "in-progress");
        assertProblem(() -> service.globally(() -> shop.global(key, 1)), "in-progress");
        caller.rollback();
        assertThat(GlobalTransactionTest.eventually(() -> shop.global(key, 1))).isNotEqualTo(first);
        assertThat(rows()).isOne();
    }

    @Test
    void aValueThatTheCallersLocalRollbackHasUndoneIsNotReplayed() throws TransactionException {
        Shop.work = () -> insert(branch);
        GlobalTransaction caller = GlobalTransactionTest.begin();
        transaction().executeWithoutResult(status -> {
            shop.global(key, 1);
            status.setRollbackOnly();
        });
        assertThatThrownBy(() -> shop.global(key, 1)).isInstanceOf(RepeatSubmitException.class);
        caller.commit();
        GlobalTransactionTest.eventually(() -> shop.global(key, 1));
        assertThat(rows()).isOne();
    }

    @Test
    void aReturnedFailureIsReplayedAsTheStartHasWarned(CapturedOutput log) {
        assertThat(log.getAll()).containsPattern("global transaction commits: .*Shop.global.*Throw an exception");
        Shop.work = () -> "sold out";
        shop.global(key, 1);
        Shop.work = () -> "ran again";
        assertThat(shop.global(key, 1)).isEqualTo("sold out");
    }

    @Test
    void aGlobalMethodMayDeclareThatItHadNoEffect() {
        Shop.work = () -> {
            IdempotentContext.current().markNotExecuted();
            return "sold out";
        };
        assertThat(shop.global(key, 1)).isEqualTo("sold out");
        assertThat(service.globally(() -> shop.global(key, 1))).isEqualTo("sold out");
        Shop.work = () -> "ran again";
        assertThat(shop.global(key, 1)).isEqualTo("ran again");
    }

    @Test
    void aDeclaredUnknownOutcomeOutlastsTheRollback() {
        Shop.work = failing(() -> insert(branch), new OutcomeUnknownException("the bank did not answer"));
        assertProblem(() -> shop.global(key, 1), "outcome-unknown");
        Witness witness = Witness.parse(outside.queryForObject("SELECT replace(xid, '|held', '') FROM nebis_witness "
                + "WHERE xid LIKE '%|held'", String.class));
        Outcomes outcomes = new Outcomes(new WitnessTables());
        assertThat(outcomes.decide(witness, false)).isEqualTo(Outcomes.Verdict.ROLLED_BACK);
        assertThat(outcomes.recover(witness)).isEqualTo(Outcomes.Verdict.PENDING);
        Shop.work = () -> "ran again";
        assertProblem(() -> shop.global(key, 1), "outcome-unknown");
    }

    @Test
    void aRollbackIsLoggedAsAFailureAndAllowsACorrectedRequest(CapturedOutput log) {
        Shop.work = failing(() -> insert(branch), new ArithmeticException("out of stock"));
        assertThatThrownBy(() -> shop.global(key, 2)).hasMessage("out of stock");
        await().atMost(Duration.ofSeconds(30)).untilAsserted(() -> assertThat(log.getAll().lines())
                .anyMatch(line -> line.contains("ArithmeticException") && line.contains("outcome=FAIL")));
        Shop.work = () -> "corrected";
        assertThat(shop.global(key, 1)).isEqualTo("corrected");
    }

    @Test
    void theRollbackOfTheOnlyStepFreesItsRequest() {
        String unfinished = "SELECT count(*) FROM idempotent_record WHERE biz_type = 'inSteps' AND status = 4";
        Shop.work = failing(() -> insert(branch), refusal);
        assertThatThrownBy(() -> shop.inSteps(key)).isSameAs(refusal);
        assertThat(outside.queryForObject(unfinished, Integer.class)).isZero();
        Shop.work = () -> insert(branch);
        shop.inSteps(key);
        assertThat(rows()).isOne();
    }

    private String insert(JdbcTemplate database) {
        String id = UUID.randomUUID().toString();
        database.update("INSERT INTO seata_orders (id, name) VALUES (?, ?)", id, key);
        return id;
    }

    private int rows() {
        return GlobalTransactionTest.rows(key);
    }

    private String mark() {
        return GlobalTransactionTest.PLAIN.queryForObject("SELECT outcome_ref FROM idempotent_record WHERE version = ?",
                (row, number) -> row.getBytes(1) == null || row.getBytes(1).length == 0 ? "" : row.getString(1),
                IdempotentContext.current().attempt().fencingToken());
    }

    private TransactionTemplate transaction() {
        return new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
    }

    private static Supplier<String> failing(Supplier<String> work, RuntimeException failure) {
        return () -> {
            work.get();
            throw failure;
        };
    }

    private static void assertProblem(ThrowingCallable call, String problem) {
        assertThatThrownBy(call).isInstanceOfSatisfying(IdempotentException.class,
                answer -> assertThat(answer.getProblem()).isEqualTo(problem));
    }
}
