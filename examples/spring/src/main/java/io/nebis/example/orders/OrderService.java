// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.orders;

import java.util.List;
import java.util.Objects;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.support.GeneratedKeyHolder;
import org.springframework.jdbc.support.KeyHolder;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** The business logic. It has no check for duplicates: every call inserts a row. */
@Service
public class OrderService {
    private final JdbcClient jdbc;

    public OrderService(JdbcClient jdbc) {
        this.jdbc = jdbc;
    }

    @Transactional
    public OrderVO create(OrderCreateRequest request, String requestKey) {
        long cents = request.quantity() * find("no such product", "SELECT cents FROM products WHERE sku = ?",
                request.sku());
        find("no such user", "SELECT id FROM users WHERE id = ?", request.userId());
        long id = insert(
                "INSERT INTO orders (user_id, sku, quantity, cents, note, request_key) VALUES (?, ?, ?, ?, ?, ?)",
                request.userId(), request.sku(), request.quantity(), cents, request.note(), requestKey);
        int changed = jdbc.sql("UPDATE products SET stock = stock - ? WHERE sku = ? AND stock >= ?")
                .params(request.quantity(), request.sku(), request.quantity()).update();
        if (changed == 0) {
            throw new BizException("out of stock");
        }
        return new OrderVO(id, request.sku(), request.quantity(), cents);
    }

    @Transactional
    public PayResult pay(PayRequest request, String requestKey) {
        long cents = find("no such order", "SELECT cents FROM orders WHERE id = ? AND user_id = ?",
                request.orderId(), request.userId());
        long id = insert("INSERT INTO payments (order_id, cents, request_key) VALUES (?, ?, ?)",
                request.orderId(), cents, requestKey);
        return new PayResult(id, request.orderId(), cents);
    }

    private long find(String refusal, String sql, Object... parameters) {
        return jdbc.sql(sql).params(List.of(parameters)).query(Long.class).optional()
                .orElseThrow(() -> new BizException(refusal));
    }

    private long insert(String sql, Object... parameters) {
        KeyHolder key = new GeneratedKeyHolder();
        jdbc.sql(sql).params(List.of(parameters)).update(key, "id");
        return Objects.requireNonNull(key.getKey()).longValue();
    }
}
