// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.steps;

import io.nebis.spring.IdempotentOutcomeResolver;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/** A checkout that resumes where it stopped. */
@SpringBootApplication
public class StepsApplication {
    public static void main(String[] arguments) {
        SpringApplication.run(StepsApplication.class, arguments);
    }

    @Bean
    IdempotentOutcomeResolver askBank(Bank bank) {
        return question -> bank.find(question.key());
    }
}
