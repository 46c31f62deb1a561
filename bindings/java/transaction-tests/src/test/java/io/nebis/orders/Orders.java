// SPDX-License-Identifier: Apache-2.0
package io.nebis.orders;

import io.nebis.spring.Idempotent;
import java.sql.SQLTransactionRollbackException;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.retry.annotation.Backoff;
import org.springframework.retry.annotation.Retryable;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** Methods with rows and steps. Each runs the body that the test has set. */
public class Orders {
    static volatile Body body;

    interface Body {
        String run(String order) throws Exception;
    }

    /** A final exception. */
    public static class SoldOut extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    @Transactional
    @Idempotent(bizType = "order", effects = "database", keyExpression = "#order",
            steps = {"number", "fee", "charge", "keyed", "refund"}, finalExceptions = SoldOut.class,
            failureExpression = "#result == 'refused'")
    public String place(String order, String cart) throws Exception {
        return body.run(order);
    }

    @Transactional(propagation = Propagation.REQUIRES_NEW, noRollbackFor = IllegalStateException.class)
    @Idempotent(bizType = "lenient", effects = "database", keyExpression = "#order", steps = "charge")
    public String placeOnItsOwn(String order) throws Exception {
        return body.run(order);
    }

    @Retryable(retryFor = {ConcurrencyFailureException.class, SQLTransactionRollbackException.class},
            backoff = @Backoff(1))
    @Transactional
    @Idempotent(bizType = "retried", effects = "database", keyExpression = "#order", steps = "charge")
    public String placeWithRetries(String order) throws Exception {
        return body.run(order);
    }

    @Transactional
    @Idempotent(bizType = "watched", effects = "database", keyExpression = "#order", steps = {"charge", "refund"},
            onAbandoned = "decide")
    public String placeWithCallback(String order) throws Exception {
        return body.run(order);
    }

    /** Only MySQL and MariaDB accept it. */
    public static class Isolated {
        @Transactional(isolation = Isolation.SERIALIZABLE)
        @Idempotent(bizType = "serializable", effects = "database", keyExpression = "#order", steps = "charge")
        public String place(String order) throws Exception {
            return body.run(order);
        }
    }
}
