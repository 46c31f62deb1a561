// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.cloud;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import feign.Feign;
import feign.RequestLine;
import feign.Target;
import io.nebis.jni.Attempt;
import io.nebis.spring.IdempotentContext;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.http.HttpHeaders;
import org.springframework.http.ResponseEntity;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestTemplate;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.core.publisher.Mono;

/** Runs the bank and the shop, and calls the bank through each kind of client. */
@SuppressWarnings("removal") // RestTemplate, which applications still use
abstract class ClientsFixture {
    static Runnable work;

    static final String URL = "http://bank/pay";
    static final Map<String, String> READ = Map.of(OutgoingCalls.READ, "true");
    static ConfigurableApplicationContext bank;
    static ConfigurableApplicationContext shop;
    static String port;

    String order = UUID.randomUUID().toString();

    enum Kind {
        FEIGN, TEMPLATE, REST, WEB;

        String pay(String body) {
            return pay(body, Map.of());
        }

        String pay(String body, Map<String, String> own) {
            Consumer<HttpHeaders> headers = all -> own.forEach(all::set);
            return switch (this) {
                case FEIGN -> shop.getBean(Shop.BankClient.class).pay(body, own);
                case TEMPLATE -> shop.getBean(RestTemplate.class).postForObject(URL,
                        ResponseEntity.ok().headers(headers).body(body), String.class);
                case REST -> rest().post().uri(URL).headers(headers).body(body).retrieve().body(String.class);
                case WEB -> web().post().uri(URL).headers(headers).bodyValue(body).retrieve().bodyToMono(String.class)
                        .block();
            };
        }
    }

    interface PlainClient {
        @RequestLine("POST /pay")
        String pay();
    }

    record Enclosing(Attempt attempt, boolean holdsLease, boolean isWindowed) implements IdempotentContext { }

    @BeforeAll
    static void start() {
        bank = SpringApplication.run(Bank.class, "--server.address=127.0.0.1", "--server.port=0",
                "--nebis.idempotent.enabled=false");
        port = bank.getEnvironment().getProperty("local.server.port");
        String instances = "--spring.cloud.discovery.client.simple.instances.bank";
        shop = SpringApplication.run(Shop.class, "--spring.main.web-application-type=none",
                "--nebis.clients.services=Bank,localhost:" + port, instances + "[0].uri=http://127.0.0.1:" + port,
                instances + "[1].uri=http://localhost:" + port);
    }

    @AfterAll
    static void stop() {
        shop.close();
        bank.close();
    }

    @BeforeEach
    void reset() {
        Bank.SEEN.clear();
        Bank.SCRIPT.clear();
    }

    @AfterEach
    void endRequest() {
        Shop.relayedKey = null;
        RequestContextHolder.resetRequestAttributes();
    }

    void attempt(Runnable calls) {
        work = calls;
        assertThatThrownBy(() -> shop.getBean(Shop.Orders.class).attempt(order)).hasMessage("try again");
    }

    static Shop.Orders orders() {
        return shop.getBean(Shop.Orders.class);
    }

    /** Serves a request with this key, which the clients' interceptors copy. */
    static void relay(String key) {
        MockHttpServletRequest request = new MockHttpServletRequest();
        request.addHeader(Call.KEY, key);
        RequestContextHolder.setRequestAttributes(new ServletRequestAttributes(request));
        Shop.relayedKey = key;
    }

    static PlainClient feign(Feign.Builder builder) {
        return builder.addCapability(shop.getBean(FeignCapability.class))
                .target(new Target.HardCodedTarget<>(PlainClient.class, "bank", "http://127.0.0.1:" + port));
    }

    static Mono<String> payLater() {
        return web().post().uri(URL).retrieve().bodyToMono(String.class);
    }

    static RestClient rest() {
        return shop.getBean(RestClient.Builder.class).build();
    }

    static WebClient web() {
        return shop.getBean(WebClient.Builder.class).build();
    }
}
