// SPDX-License-Identifier: Apache-2.0
package io.nebis.reactive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentCalls;
import io.nebis.spring.IdempotentException;
import io.nebis.spring.IdempotentMonos;
import io.nebis.spring.IdempotentStep;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Import;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestTemplate;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** No retry of a Mono repeats an effect that Nebis has seen. */
@SuppressWarnings("removal") // RestTemplate, which applications still use
class SeenEffectsTest {
    @RestController
    static class Partner {
        @PostMapping("/partner")
        public Mono<String> charge() {
            return Mono.just("charged");
        }

        @IdempotentStep(value = "save", effects = "database")
        public Mono<Long> save() {
            return insert();
        }
    }

    @Import(Partner.class)
    static class Orders {
        private final WebClient web = WebClient.create();
        private final RestTemplate template = new RestTemplate();
        @Autowired Partner steps;
        @Autowired ThreadPoolTaskExecutor pool;

        @Idempotent(bizType = "seenMonoCalls", effects = "database", keyExpression = "#id", scope = "public",
                recordExpireHours = 24, failureExpression = "none")
        public Mono<String> charge(String id, String how, String url) {
            Runnable post = () -> template.postForLocation(url, "5");
            Mono<?> query = App.bean(DatabaseClient.class).sql("select 1").fetch().one();
            Mono<?> blocking = Mono.fromRunnable(post).subscribeOn(Schedulers.boundedElastic());
            Mono<?> call = switch (how) {
                case "field" -> web.post().uri(url).bodyValue("5").retrieve().toBodilessEntity().onErrorComplete();
                case "task" -> Mono.fromFuture(CompletableFuture.runAsync(post, pool));
                case "task of an operator" -> query.doOnNext(row -> pool.execute(post));
                case "exempt task" -> IdempotentMonos.withoutEffect(query.doOnNext(row -> pool.execute(post)));
                case "task without effect" -> query.doOnNext(row -> pool.execute(() -> { }));
                case "exempt" -> IdempotentMonos.withoutEffect(blocking);
                default -> query.then(blocking);
            };
            return call.then(Mono.defer(() -> Work.run(id)));
        }

        @Idempotent(bizType = "seenMonoSteps", keyExpression = "#id", scope = "public", steps = "save",
                recordExpireHours = 24)
        public Mono<String> place(String id) {
            return steps.save().then(Mono.defer(() -> Work.run(id)));
        }
    }

    @Test
    void aCallThroughWebClientHoldsTheKeyUnlessItIsNoEffect() {
        Function<String, Mono<String>> book = App.bean(Payments.class)::book;
        assertThat(retry(book, post("Note"))).isEqualTo("outcome-unknown");
        assertThat(retry(book, post(IdempotentCalls.READ))).isEqualTo("ran");
        assertThat(retry(book, IdempotentMonos.withoutEffect(post("Note")))).isEqualTo("ran");
        assertThat(retry(book, IdempotentMonos.withoutEffect(post("Idempotency-Key")))).isEqualTo("outcome-unknown");
    }

    @Test
    void aClientInAFieldATaskAndABlockingCallAreSeen() {
        String url = "http://127.0.0.1:" + App.port() + "/partner";
        assertThat(Stream.of("field", "task", "task of an operator", "blocking").map(how -> retryOfCharge(how, url)))
                .containsOnly("outcome-unknown");
        assertThat(Stream.of("exempt", "exempt task", "task without effect").map(how -> retryOfCharge(how, url)))
                .containsOnly("ran");
    }

    @Test
    void aRefusedConnectionIsNoEffect() throws IOException {
        try (Socket bound = new Socket()) {
            bound.bind(new InetSocketAddress("127.0.0.1", 0));
            assertThat(retryOfCharge("field", "http://127.0.0.1:" + bound.getLocalPort())).isEqualTo("ran");
        }
    }

    @Test
    void aWriteStopsARequestOnlyOutsideItsSteps() {
        Function<String, Mono<String>> place = App.bean(Orders.class)::place;
        assertThat(retry(place, Mono.empty())).isEqualTo("ran");
        assertThat(retry(place, IdempotentMonos.withoutEffect(insert()))).isEqualTo("ran");
        assertThat(retry(place, insert())).isEqualTo("outcome-unknown");
    }

    private static String retryOfCharge(String how, String url) {
        return retry(id -> App.bean(Orders.class).charge(id, how, url), Mono.empty());
    }

    private static Mono<Long> insert() {
        return App.bean(DatabaseClient.class).sql("insert into payment values ('" + App.unique() + "')").fetch()
                .rowsUpdated();
    }

    private static Mono<String> post(String header) {
        return App.bean(WebClient.Builder.class).build().post().uri("http://127.0.0.1:" + App.port() + "/partner")
                .header(header, "1").retrieve().bodyToMono(String.class);
    }

    private static String retry(Function<String, Mono<String>> method, Mono<?> effect) {
        Work work = new Work();
        work.body = effect.then(Mono.error(new IllegalStateException("no stock")));
        assertThat(catchThrowable(() -> method.apply(work.id).block(App.PATIENCE))).hasMessage("no stock");
        work.body = Mono.just("ran");
        return method.apply(work.id).onErrorResume(IdempotentException.class, held -> Mono.just(held.getProblem()))
                .block(App.PATIENCE);
    }
}
