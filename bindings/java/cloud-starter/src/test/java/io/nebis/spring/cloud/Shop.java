// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.cloud;

import feign.RequestInterceptor;
import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentStep;
import io.nebis.spring.NotExecutedException;
import java.io.IOException;
import java.util.Map;
import java.util.function.BiConsumer;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.cloud.openfeign.EnableFeignClients;
import org.springframework.cloud.openfeign.FeignClient;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.http.HttpRequest;
import org.springframework.http.client.ClientHttpRequestExecution;
import org.springframework.http.client.ClientHttpResponse;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestTemplate;
import org.springframework.web.reactive.function.client.ClientRequest;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.core.publisher.Mono;

/** The calling application, with a load-balanced client of each kind. */
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
@EnableFeignClients(clients = Shop.BankClient.class)
@Import({Shop.Orders.class, Shop.Checkouts.class, Shop.Charges.class})
@SuppressWarnings("removal") // RestTemplate, which applications still use
class Shop {
    /** If it is set, each client's interceptor copies it to every call. */
    static volatile String relayedKey;

    @FeignClient("bank")
    interface BankClient {
        @PostMapping("/pay")
        String pay(@RequestBody String body, @RequestHeader Map<String, String> headers);
    }

    static class Orders {
        /** Fails after its calls, so that the key can run again. */
        @Idempotent(bizType = "order", effects = "external", keyExpression = "#p0")
        public void attempt(String key) {
            ClientsFixture.work.run();
            throw new NotExecutedException("try again");
        }

        @Idempotent(bizType = "strict", effects = "database", keyExpression = "#p0")
        public void strict(String key) {
            ClientsFixture.work.run();
        }

        @Idempotent(bizType = "form", effects = "external", window = "1h")
        public void form(String key) {
            ClientsFixture.work.run();
            throw new NotExecutedException("try again");
        }

        @Idempotent(bizType = "marked", effects = "external", keyExpression = "#p0", marksEffectStart = true)
        public void marked(String key) {
            ClientsFixture.work.run();
            throw new IllegalStateException("the INSERT failed");
        }

        @Idempotent(bizType = "later", effects = "external", keyExpression = "#p0")
        public Mono<Void> later(String key) {
            return ClientsFixture.payLater().then(ClientsFixture.payLater()).then();
        }
    }

    static class Checkouts {
        @Autowired
        private Charges charges;

        @Idempotent(bizType = "checkout", keyExpression = "#p0", steps = "charge")
        public void attempt(String key) {
            charges.charge();
        }

        @Idempotent(bizType = "paidOrder", keyExpression = "#p0", steps = {"pay", "save"})
        public void order(String key, boolean payWhileSaving) {
            if (!payWhileSaving) {
                charges.pay();
            }
            charges.save(payWhileSaving);
        }
    }

    static class Charges {
        @IdempotentStep(value = "charge", effects = "external")
        public void charge() {
            ClientsFixture.work.run();
            throw new NotExecutedException(IdempotentContext.current().attempt().key());
        }

        @IdempotentStep(value = "pay", effects = "external", settings = "on-unknown=retry")
        public void pay() {
            ClientsFixture.work.run();
        }

        @IdempotentStep(value = "save", effects = "database")
        public void save(boolean pay) {
            if (pay) {
                ClientsFixture.work.run();
            }
            throw new IllegalStateException("the INSERT failed");
        }
    }

    @Bean
    @LoadBalanced
    RestTemplate template() {
        RestTemplate template = new RestTemplate();
        template.getInterceptors().add(Shop::relay);
        return template;
    }

    @Bean
    @LoadBalanced
    RestClient.Builder restBuilder() {
        return RestClient.builder().requestInterceptor(Shop::relay);
    }

    @Bean
    @LoadBalanced
    WebClient.Builder webBuilder() {
        return WebClient.builder().filter((request, next) ->
                next.exchange(ClientRequest.from(request).headers(headers -> copyKey(headers::add)).build()));
    }

    @Bean
    RequestInterceptor feignRelay() {
        return template -> copyKey((name, value) -> template.header(name, value));
    }

    @Bean
    RestClient direct() {
        return RestClient.create();
    }

    @Bean
    WebClient directWeb() {
        return WebClient.create();
    }

    private static ClientHttpResponse relay(HttpRequest request, byte[] body, ClientHttpRequestExecution execution)
            throws IOException {
        copyKey(request.getHeaders()::set);
        return execution.execute(request, body);
    }

    private static void copyKey(BiConsumer<String, String> headers) {
        if (relayedKey != null) {
            headers.accept(Call.KEY, relayedKey);
        }
    }
}
