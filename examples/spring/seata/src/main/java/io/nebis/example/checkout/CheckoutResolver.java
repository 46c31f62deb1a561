// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.checkout;

import io.nebis.example.checkout.CheckoutService.Receipt;
import io.nebis.spring.IdempotentOutcomeResolver;
import java.util.List;
import org.apache.seata.core.exception.TransactionException;
import org.apache.seata.tm.api.GlobalTransactionContext;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Component;

/**
 * Settles a checkout whose instance died. The order is the first branch, which Seata undoes last, so without it there
 * is no effect. It is visible before the global decision, and is final only once its undo log is gone.
 */
@Component
public class CheckoutResolver implements IdempotentOutcomeResolver {
    private static final String ORDERS = """
            SELECT id, xid, EXISTS (SELECT 1 FROM undo_log u WHERE u.xid = o.xid AND log_status = 0) AS undecided
            FROM orders o WHERE cart = ?""";

    private final JdbcClient jdbc;

    record Order(String id, String xid, boolean undecided) { }

    public CheckoutResolver(JdbcClient jdbc) {
        this.jdbc = jdbc;
    }

    @Override
    public Finding resolve(Question question) throws TransactionException {
        for (Order order : orders(question)) {
            if (order.undecided()) {
                // This saves the wait for Seata's timeout. It does nothing to a transaction that has committed.
                GlobalTransactionContext.reload(order.xid()).rollback();
            }
        }
        List<Order> orders = orders(question);
        if (orders.stream().anyMatch(Order::undecided)) {
            return Finding.unknown();
        }
        return orders.isEmpty() ? Finding.didNotHappen() : Finding.happened(new Receipt(orders.get(0).id()));
    }

    private List<Order> orders(Question question) {
        return jdbc.sql(ORDERS).param(question.key()).query(Order.class).list();
    }
}
