// SPDX-License-Identifier: Apache-2.0
package io.nebis.shop;

import io.nebis.spring.IdempotentOutcomeResolver;
import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.Id;
import jakarta.persistence.SequenceGenerator;
import java.util.NoSuchElementException;
import java.util.UUID;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.http.ResponseEntity;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.RestControllerAdvice;

/** The application under test. */
@SpringBootApplication
@EnableAsync
public class Shop {
    static final String KEY = "Idempotency-Key";

    public record Envelope(int code) { }

    /** A business answer. */
    public static class Declined extends IllegalStateException {
        private static final long serialVersionUID = 1;
    }

    /** Gives one exception of the JDK a meaning. */
    @RestControllerAdvice(assignableTypes = Checkout.class)
    static class Errors {
        @ExceptionHandler(NoSuchElementException.class)
        ResponseEntity<Void> notFound() {
            return ResponseEntity.notFound().build();
        }
    }

    /** Its catch-all gives none a meaning. It applies to no controller, because other tests need their exceptions. */
    @RestControllerAdvice(assignableTypes = Errors.class)
    static class CatchAll {
        @ExceptionHandler({Exception.class, IllegalArgumentException.class})
        ResponseEntity<Void> failed() {
            return ResponseEntity.internalServerError().build();
        }
    }

    @Entity(name = "crash_orders")
    public static class Purchase {
        @Id
        String id = UUID.randomUUID().toString();
        String reference;

        static Purchase of(String reference) {
            Purchase purchase = new Purchase();
            purchase.reference = reference;
            return purchase;
        }
    }

    /** On MySQL, Hibernate keeps its next id in a table. */
    @Entity(name = "crash_numbered")
    public static class Numbered {
        @Id
        @GeneratedValue(generator = "crash_ids")
        @SequenceGenerator(name = "crash_ids", allocationSize = 1)
        Long id;
    }

    @Bean
    IdempotentOutcomeResolver findCharge(Partners partners) {
        return question -> partners.find("charge", question.key());
    }

    @Bean
    IdempotentOutcomeResolver findParcel(Partners partners) {
        return question -> partners.find("parcel", question.key());
    }
}
