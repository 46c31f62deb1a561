// SPDX-License-Identifier: Apache-2.0
package example;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentCallerResolver;
import jakarta.servlet.http.HttpServletRequest;
import java.util.UUID;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.http.HttpStatus;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Each run of a payment is a row in the ledger. The header Login stands in for authentication. */
@SpringBootApplication(proxyBeanMethods = false)
@RestController
public class Wallet {
    public record Payment(String order, int cents) { }

    public record Receipt(UUID id, String login, String order) { }

    /** A Mono uses the engine's non-blocking calls, whose wake-up differs on each system. */
    public static class Vouchers {
        @Idempotent(bizType = "voucher", effects = "external", keyExpression = "#login", scope = "public")
        public Mono<UUID> issue(String login) {
            return Mono.fromSupplier(UUID::randomUUID);
        }
    }

    private final JdbcTemplate database;
    private final Vouchers vouchers;

    Wallet(JdbcTemplate database, Vouchers vouchers) {
        this.database = database;
        this.vouchers = vouchers;
    }

    @Bean
    static Vouchers vouchers() {
        return new Vouchers();
    }

    @Bean
    static IdempotentCallerResolver caller(HttpServletRequest request) {
        return () -> request.getHeader("Login");
    }

    @PostMapping("/top-up")
    public int topUp(@RequestHeader String login, @RequestBody Payment payment) {
        return add(login, payment.cents());
    }

    @PostMapping("/pay")
    @Transactional
    @Idempotent(bizType = "pay", effects = "database", keyExpression = "#payment.order")
    public Receipt pay(@RequestHeader String login, @RequestBody Payment payment) {
        return withdraw(login, payment);
    }

    @PostMapping("/charge")
    @Idempotent(bizType = "charge", effects = "external", keyExpression = "#payment.order")
    public Receipt charge(@RequestHeader String login, @RequestBody Payment payment) {
        Receipt receipt = withdraw(login, payment);
        if (payment.order().equals("lost")) {
            throw new IllegalStateException("the bank did not reply");
        }
        return receipt;
    }

    @PostMapping("/voucher")
    public UUID voucher(@RequestHeader String login) {
        return vouchers.issue(login).subscribeOn(Schedulers.parallel()).block();
    }

    private Receipt withdraw(String login, Payment payment) {
        if (add(login, -payment.cents()) < 0) {
            throw new ResponseStatusException(HttpStatus.PAYMENT_REQUIRED);
        }
        return new Receipt(UUID.randomUUID(), login, payment.order());
    }

    private int add(String login, int cents) {
        database.update("INSERT INTO ledger VALUES (?, ?)", login, cents);
        return database.queryForObject("SELECT SUM(cents) FROM ledger WHERE login = ?", Integer.class, login);
    }

    public static void main(String[] arguments) {
        SpringApplication.run(Wallet.class, arguments);
    }
}
