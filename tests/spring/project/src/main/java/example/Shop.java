// SPDX-License-Identifier: Apache-2.0
package example;

import io.nebis.spring.Idempotent;
import java.time.Instant;
import java.util.UUID;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

@SpringBootApplication
@RestController
public class Shop {
    public record NewOrder(String item) { }

    public record Order(UUID id, String item, Instant created) { }

    private final JdbcTemplate database;

    Shop(JdbcTemplate database) {
        this.database = database;
    }

    @PostMapping("/orders")
    @Transactional
    @Idempotent(bizType = "createOrder", effects = "database", keyFromHeader = "Idempotency-Key")
    public Order create(@RequestBody NewOrder request) {
        database.update("INSERT INTO orders VALUES (?)", request.item());
        return new Order(UUID.randomUUID(), request.item(), Instant.now());
    }

    public static void main(String[] arguments) {
        SpringApplication.run(Shop.class, arguments);
    }
}
