// SPDX-License-Identifier: Apache-2.0
package io.nebis.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.zaxxer.hikari.HikariDataSource;
import io.nebis.spring.IdempotentException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** A copy of H2's open file holds what a killed process would leave behind. */
@ExtendWith(OutputCaptureExtension.class)
class H2DurabilityTest {
    @TempDir
    private Path folder;

    private String url(String name) {
        return "jdbc:h2:" + folder.resolve(name) + ";DB_CLOSE_ON_EXIT=FALSE";
    }

    private List<Integer> statusesInFile(Shop shop) {
        String copy = Shop.unique();
        assertDoesNotThrow(() -> Files.copy(folder.resolve("shop.mv.db"), folder.resolve(copy + ".mv.db")));
        return shop.statuses(Databases.observer(url(copy)));
    }

    private HikariDataSource poolOfClerk(String rights) {
        Databases.observer(url("shop")).execute("CREATE USER clerk PASSWORD '" + Databases.PASSWORD + "' " + rights
                + "; GRANT ALTER ANY SCHEMA TO clerk");
        HikariDataSource pool = Databases.hikari(url("shop"), 2);
        pool.setUsername("clerk");
        return pool;
    }

    @ParameterizedTest
    @ValueSource(strings = {"hikari", "druid", "opaque"})
    void aClaimIsInTheFileBeforeTheMethodRunsEvenIfAConnectionSetsADelay(String pool) throws SQLException {
        try (Shop shop = Shop.start(Databases.pool(pool, url("shop"), 2), Shop.AUTO)) {
            Databases.observer(url("shop") + ";WRITE_DELAY=600000").execute("CHECKPOINT");
            shop.orders().onNextRun(() -> assertThat(statusesInFile(shop)).containsExactly(Shop.PROCESSING));
            shop.orders().ship("a");
            assertThat(statusesInFile(shop)).containsExactly(Shop.SUCCESS);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"before", "inside"})
    void theApplicationsCommitIsInTheFileAfterARestart(String claim) {
        String[] properties = {Shop.AUTO, "name=records", "nebis.idempotent.operations.pay.mode=atomic",
            "nebis.idempotent.operations.pay.claim=" + claim};
        Shop.start(Databases.hikari(url("shop"), 2), properties).close();
        try (Shop shop = Shop.start(Databases.hikari(url("shop"), 2), properties)) {
            shop.orders().pay("a");
            assertThat(statusesInFile(shop)).containsExactly(Shop.SUCCESS);
        }
    }

    @Test
    void aMethodDoesNotRunIfItsClaimCannotBeSynced() {
        try (Shop shop = Shop.start(poolOfClerk("ADMIN"), Shop.AUTO, "nebis.idempotent.budget-millis=2s")) {
            Databases.observer(url("shop")).execute("ALTER USER clerk ADMIN FALSE");
            AtomicBoolean ran = new AtomicBoolean();
            shop.orders().onNextRun(() -> ran.set(true));
            assertThatThrownBy(() -> shop.orders().ship("a")).isInstanceOf(IdempotentException.class);
            assertThat(ran).isFalse();
        }
    }

    @Test
    void aUserWithoutAdminRightsIsRefused() {
        assertThatThrownBy(() -> Shop.start(poolOfClerk(""), Shop.AUTO).close())
                .hasStackTraceContaining("can lose committed transactions").hasStackTraceContaining("ADMIN TRUE");
    }

    @Test
    void aDatabaseInMemoryGetsAWarning(CapturedOutput log) {
        try (Shop shop = Shop.start(Databases.hikari(Databases.url("h2"), 2), Shop.AUTO)) {
            shop.assertWorks();
            Shop.await().untilAsserted(() -> assertThat(log).contains("the H2 database is in memory"));
        }
    }
}
