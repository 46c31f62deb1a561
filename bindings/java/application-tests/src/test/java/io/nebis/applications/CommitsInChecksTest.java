// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/** The start checks the name in {@code commitsIn}. */
class CommitsInChecksTest {
    interface OrderService {
        void place();

        void check();
    }

    static class OrderServiceImpl implements OrderService {
        @Autowired JdbcTemplate jdbc;

        @Override
        @Transactional
        public void place() {
            jdbc.update("INSERT INTO commits_in_orders VALUES (1)");
        }

        @Override
        @Transactional(readOnly = true)
        public void check() { }
    }

    static class Controller {
        @Autowired OrderService orders;

        @Idempotent(bizType = "commitsIn", effects = "database", keyExpression = "#key", scope = "public",
                commitsIn = "${named}")
        public void submit(String key) {
            orders.place();
            throw new QueryTimeoutException("Redis command timed out");
        }
    }

    static class Transacted {
        @Transactional
        @Idempotent(effects = "database", keyExpression = "#key", scope = "public", commitsIn = "OrderService.place")
        public void submit(String key) { }
    }

    private static App start(Class<?> controller, String... properties) {
        return App.start(List.of(OrderServiceImpl.class, controller), properties);
    }

    @ParameterizedTest
    @CsvSource({"OrderService.place, true", "OrderServiceImpl#place(), false",
        "io.nebis.applications.CommitsInChecksTest.OrderService.place, false"})
    void aClassOrItsInterfaceNamesTheMethod(String name, boolean proxiesClasses) {
        try (App app = start(Controller.class, "named=" + name, "spring.aop.proxy-target-class=" + proxiesClasses)) {
            app.bean(JdbcTemplate.class).execute("CREATE TABLE IF NOT EXISTS commits_in_orders (id int)");
            assertThatThrownBy(() -> app.bean(Controller.class).submit(App.unique())).isInstanceOfSatisfying(
                    IdempotentException.class, answer -> assertThat(answer.getProblem()).isEqualTo("done-not-stored"));
        }
    }

    @ParameterizedTest
    @CsvSource({"place, write a class and its method", "Service.place, no bean has the class or interface 'Service'",
        "OrderService.plaec, has no method 'plaec'", "OrderService.check, begins no JDBC transaction that can write"})
    void aWrongNameStopsTheStart(String name, String problem) {
        assertThatThrownBy(() -> start(Controller.class, "named=" + name))
                .hasMessageContainingAll("Controller.submit()", problem);
    }

    @Test
    void itNeedsAMethodThatMarksItsWrites() {
        assertThatThrownBy(() -> start(Transacted.class)).hasMessageContaining("commitsIn is only for");
    }
}
