// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentOperator;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.http.HttpMethod;
import org.springframework.http.client.JdkClientHttpRequestFactory;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.client.ResourceAccessException;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestTemplate;
import org.springframework.web.client.support.RestClientAdapter;
import org.springframework.web.service.annotation.PostExchange;
import org.springframework.web.service.invoker.HttpServiceProxyFactory;

/** A client that is no bean is watched, or stops the start. */
@SuppressWarnings("removal") // RestTemplate, which applications still use
class SeenClientsTest extends SeenEffectsFixture {
    interface Exchange {
        @PostExchange
        void charge(URI address);
    }

    static class Gateway {
        private static final RestTemplate SHARED = new RestTemplate();

        private final RestClient client = RestClient.create();
        private final RestClient.Builder builder = RestClient.builder();
        private final Map<String, RestTemplate> byBank = Map.of("first", new RestTemplate());
        private final Exchange exchange = HttpServiceProxyFactory
                .builderFor(RestClientAdapter.create(RestClient.builder().build())).build()
                .createClient(Exchange.class);

        void charge(String field, String url) {
            switch (field) {
                case "static" -> SHARED.postForLocation(url, "5");
                case "client" -> client.post().uri(url).retrieve().toBodilessEntity();
                case "copy" -> client.mutate().build().post().uri(url).retrieve().toBodilessEntity();
                case "builder" -> builder.build().post().uri(url).retrieve().toBodilessEntity();
                case "map" -> byBank.get("first").postForLocation(url, "5");
                default -> exchange.charge(URI.create(url));
            }
        }
    }

    static class HttpTools {
        private static final RestTemplate TEMPLATE = new RestTemplate();

        static void post(String url) {
            TEMPLATE.postForLocation(url, "5");
        }
    }

    static class Correct {
        @Transactional
        @Idempotent(bizType = "clientOfTools", effects = "database", keyExpression = "#url", scope = "public")
        public void charge(String url) {
            HttpTools.post(url);
            throw new IllegalStateException("no stock");
        }

        @Idempotent(bizType = "clientForReads", effects = "database", keyExpression = "#url", scope = "public")
        public void look(String url) {
            new RestTemplate().exchange(url, HttpMethod.GET, null, String.class);
            IdempotentContext.current().withoutEffect(() -> new RestTemplate().postForLocation(url, "notice"));
            HttpTools.post(url);
        }

        @Idempotent(bizType = "clientOfExternal", effects = "external", keyExpression = "#url", scope = "public")
        public void pay(String url) {
            new RestTemplate().postForLocation(url, "5");
        }
    }

    interface Payments {
        void pay(String url);
    }

    static class BankPayments implements Payments {
        @Override
        public void pay(String url) {
            List.of(url).forEach(one -> RestClient.create().post().uri(one).retrieve().toBodilessEntity());
        }
    }

    static class Mistaken {
        @Autowired Payments payments;

        @Idempotent(bizType = "clientOfRequest", effects = "database", keyExpression = "#url", scope = "public")
        public void order(String url) {
            payments.pay(url);
        }

        @Transactional
        @Idempotent(bizType = "clientInClaim", effects = "database", keyExpression = "#url", scope = "public",
                settings = "claim=inside")
        public void claim(String url) {
            HttpTools.post(url);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"static", "client", "copy", "builder", "map", "exchange"})
    void aClientInTheFieldOfABeanIsSeen(String field) {
        assertRepeatedOnlyWithoutNebis("atomic", () -> app.bean(Gateway.class).charge(field, url()));
    }

    @Test
    void aStaticClientIsSeenAndTheGeneralClaimLeavesItsMethodARecordToMark() {
        try (App own = App.start(List.of(Correct.class), "spring.main.web-application-type=none",
                "nebis.idempotent.claim=inside")) {
            List<String> states = new CopyOnWriteArrayList<>();
            bank.createContext("/" + key, exchange -> {
                own.bean(IdempotentOperator.class).find("clientOfTools", url())
                        .forEach(entry -> states.add(entry.state().name()));
                exchange.sendResponseHeaders(204, -1);
                exchange.close();
            });
            assertThatThrownBy(() -> own.bean(Correct.class).charge(url())).hasMessage("no stock");
            assertHeld(catchThrowable(() -> own.bean(Correct.class).charge(url())));
            assertThat(states).containsExactly("RUNNING");
        }
    }

    @Test
    void aClientOfOneRequestAndACallInsideAClaimFailTheStart() {
        assertThatThrownBy(() -> start(List.of(Mistaken.class, BankPayments.class), true))
                .hasStackTraceContaining("BankPayments.pay() creates an HTTP client whose calls Nebis cannot see")
                .hasStackTraceContaining("it has `claim: inside`, but SeenClientsTest.HttpTools.post() calls another");
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "atomic", "inside", "steps"})
    void aRefusedConnectionIsNoEffect(String method) throws IOException {
        withClosedPort(closed -> {
            assertRetryRuns(method, () -> {
                assertRefused(() -> app.bean(RestClient.Builder.class).build().post().uri(closed).body("5").retrieve()
                        .toBodilessEntity());
                assertRefused(() -> app.context().getBean("plainTemplate", RestTemplate.class)
                        .postForLocation(closed, "5"));
            });
            assertRepeatedOnlyWithoutNebis(method, () -> {
                post("builder", Map.of());
                assertRefused(() -> app.bean(Gateway.class).charge("static", closed));
            });
        });
    }

    @Test
    void aRefusedConnectionAfterARedirectIsAnEffect() throws IOException {
        withClosedPort(closed -> {
            bank.createContext("/moved", exchange -> {
                CHARGES.add(key);
                exchange.getRequestBody().readAllBytes();
                exchange.getResponseHeaders().add("Location", closed);
                exchange.sendResponseHeaders(303, -1);
                exchange.close();
            });
            JdkClientHttpRequestFactory following = new JdkClientHttpRequestFactory(
                    HttpClient.newBuilder().followRedirects(HttpClient.Redirect.NORMAL).build());
            assertRepeatedOnlyWithoutNebis("atomic", () -> assertRefused(() -> app.bean(RestClient.Builder.class)
                    .requestFactory(following).build().post().uri(url().replace(key, "moved")).body("5").retrieve()
                    .toBodilessEntity()));
        });
    }

    /** The port is bound, so that nobody else can listen on it. */
    private static void withClosedPort(Consumer<String> test) throws IOException {
        try (Socket bound = new Socket()) {
            bound.bind(new InetSocketAddress("127.0.0.1", 0));
            test.accept("http://127.0.0.1:" + bound.getLocalPort() + "/charges");
        }
    }

    private static void assertRefused(Runnable call) {
        assertThatThrownBy(call::run).isInstanceOf(ResourceAccessException.class)
                .hasStackTraceContaining("ConnectException");
    }
}
