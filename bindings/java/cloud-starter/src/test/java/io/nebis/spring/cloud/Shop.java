// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.cloud;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentStep;
import io.nebis.spring.NotExecutedException;
import java.util.Map;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.cloud.openfeign.EnableFeignClients;
import org.springframework.cloud.openfeign.FeignClient;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestTemplate;
import org.springframework.web.reactive.function.client.WebClient;

/** The calling application, with a load-balanced client of each kind. */
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
@EnableFeignClients(clients = Shop.BankClient.class)
@Import({Shop.Orders.class, Shop.Checkouts.class, Shop.Charges.class})
class Shop {
    @FeignClient("bank")
    interface BankClient {
        @PostMapping("/pay")
        String pay(@RequestBody String body, @RequestHeader Map<String, String> headers);
    }

    static class Orders {
        /** Fails after its calls, so that the key can run again. */
        @Idempotent(bizType = "order", effects = "external", keyExpression = "#p0")
        public void attempt(String key) {
            ClientsTest.work.run();
            throw new NotExecutedException("try again");
        }
    }

    static class Checkouts {
        @Autowired
        private Charges charges;

        @Idempotent(bizType = "checkout", keyExpression = "#p0", steps = "charge")
        public void attempt(String key) {
            charges.charge();
        }
    }

    static class Charges {
        @IdempotentStep(value = "charge", effects = "external")
        public void charge() {
            ClientsTest.work.run();
            throw new NotExecutedException(IdempotentContext.current().attempt().key());
        }
    }

    @Bean
    @LoadBalanced
    RestTemplate template() {
        return new RestTemplate();
    }

    @Bean
    @LoadBalanced
    RestClient.Builder restBuilder() {
        return RestClient.builder();
    }

    @Bean
    @LoadBalanced
    WebClient.Builder webBuilder() {
        return WebClient.builder();
    }

    @Bean
    RestClient direct() {
        return RestClient.create();
    }

    @Bean
    WebClient directWeb() {
        return WebClient.create();
    }
}
