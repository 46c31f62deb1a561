// SPDX-License-Identifier: Apache-2.0
package io.nebis.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.spring.Idempotent;
import org.junit.jupiter.api.Test;
import org.springframework.transaction.annotation.Transactional;

/** For MariaDB and MySQL, with JdbcTemplate's transaction manager. */
abstract class InnodbInsideCases extends InsideCases {
    public static class NotTransactional {
        @Idempotent(bizType = "wrong",
                settings = {"claim=inside", "key-rule=all-parameters"})
        public void run(String key) {
        }
    }

    public static class Plain {
        @Idempotent(bizType = "plain", settings = "key-rule=all-parameters")
        @Transactional
        public void run(String key) {
        }
    }

    InnodbInsideCases(Application.Server server) {
        super(server.url(), false, "application", "native", "native");
    }

    @Override
    void killConnection() {
        jdbc.execute("KILL " + joined.queryForObject("SELECT CONNECTION_ID()", long.class));
    }

    @Test
    void theSessionKeepsNoSettingOrNamedLock() {
        String state = "SELECT @@innodb_lock_wait_timeout, @@wait_timeout, @@sql_mode, RELEASE_ALL_LOCKS()";
        Fixture.inside(transaction(), status -> {
            var before = joined.queryForMap(state);
            send();
            assertThat(joined.queryForMap(state)).isEqualTo(before);
        });
    }

    /** A method that locks a row and then reads must see what was committed while it waited for the lock. */
    @Test
    void theClaimStartsNoSnapshot() {
        Fixture.inside(snapshot(), status -> {
            joined.execute("/*M! SET innodb_snapshot_isolation = OFF */"); // with it, every statement starts one
            send();
            jdbc.update("INSERT INTO tx_payments VALUES (?)", key);
            assertThat(joined.queryForList("SELECT 1 FROM tx_payments WHERE payment_key = ?", key)).hasSize(2);
            joined.execute("/*M! SET innodb_snapshot_isolation = ON */");
        });
    }

    @Test
    void anOperationThatCannotHaveItStopsTheStart() {
        assertThatThrownBy(() -> application(false).sources(NotTransactional.class).run())
                .hasStackTraceContaining("cannot have `claim: inside`, because its method is not @Transactional");
        assertThatThrownBy(() -> application(false, "operations.plain.claim=inside", "datasources.other.driver=memory",
                "operations.plain.datasource-name=other").sources(Plain.class).run())
                .hasStackTraceContaining("not known to be on the database of its records");
    }
}
