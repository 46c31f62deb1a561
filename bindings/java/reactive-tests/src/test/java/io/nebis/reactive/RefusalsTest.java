// SPDX-License-Identifier: Apache-2.0
package io.nebis.reactive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.spring.IdempotentMonos;
import java.net.http.HttpResponse;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Validators, repeats and a catch-all exception handler in WebFlux. */
class RefusalsTest {
    private static final String KEY = "Idempotency-Key";

    @ParameterizedTest
    @ValueSource(strings = {"/signup", "/plain-signup"})
    void aRetryGetsItsResponseAlthoughItIsNoLongerValid(String path) {
        Work work = new Work();
        HttpResponse<String> first = App.post(path, bodyOf(work), KEY, work.id);
        HttpResponse<String> retry = App.post(path, bodyOf(work), KEY, work.id);
        assertThat(List.of(retry.statusCode(), retry.body())).containsExactly(first.statusCode(), first.body());
        assertThat(retry.headers().firstValue("Idempotency-Replayed")).contains("true");

        HttpResponse<String> other = App.post(path, bodyOf(work), KEY, App.unique());
        assertThat(other.body()).startsWith("caught").contains("WebExchangeBindException");
        assertThat(other.statusCode()).isEqualTo(200);
        assertThat(work.runs).hasValue(1);
    }

    @Test
    void aMonoWithoutTheContextOfItsRequestIsRefusedUnlessItIsAJob() {
        Work work = new Work();
        Payments payments = App.bean(Payments.class);
        Mono<String> detached = Mono.defer(() -> payments.pay(work.id)).subscribeOn(Schedulers.parallel());
        assertThatThrownBy(detached::block).hasMessageContaining("neither a caller nor a request");
        assertThat(work.runs).hasValue(0);
        assertThat(IdempotentMonos.asJob(detached).block()).isEqualTo(payments.pay(work.id).block());
        assertThat(work.runs).hasValue(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/signup", "/plain-signup"})
    void aRefusalKeepsItsStatus(String path) {
        String key = App.unique();
        App.post(path, bodyOf(new Work()), KEY, key);
        assertThat(App.post(path, bodyOf(new Work()), KEY, key).statusCode()).isEqualTo(422);
        assertThat(App.post(path, bodyOf(new Work())).statusCode()).isEqualTo(400);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/orders", "/plain"})
    void aRepeatAfterAnotherRequestIsNoSuccess(String path) {
        String disable = bodyOf(new Work());
        String[] user = {"Principal", App.unique()};
        App.post(path, disable, user);
        App.post(path, bodyOf(new Work()), user);
        assertThat(App.post(path, disable, user).body()).contains("urn:nebis:problem:duplicate");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/signup", "/plain-signup"})
    void aBrowserGetsAnErrorPage(String path) {
        HttpResponse<String> page = App.post(path, bodyOf(new Work()), "Accept", "text/html,*/*;q=0.8");
        assertThat(page.statusCode()).isEqualTo(400);
        assertThat(page.headers().firstValue("Content-Type").orElseThrow()).startsWith("text/html");
        assertThat(page.body()).contains("Whitelabel Error Page", "status=400");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/orders", "/plain"})
    void anonymousVisitorsHaveTheirOwnWindowsUnlessTheyShareAnAddressOrASession(String path) {
        Work work = new Work();
        String ann = click(path, work, 1, "ann");
        String bob = click(path, work, 2, "bob");
        assertThat(List.of(click(path, work, 1, "ann"), click(path, work, 2, "bob"))).containsExactly(ann, bob);
        assertThat(List.of(click(path, work, 2, "renewed"), click(path, work, 3, "bob")))
                .allMatch(body -> body.contains("urn:nebis:problem:other-credential"));
        assertThat(work.runs).hasValue(2);
    }

    private static String click(String path, Work work, int host, String session) {
        return App.post(path, bodyOf(work), "X-Forwarded-For", "192.0.2." + host, "Cookie", "sid=" + session).body();
    }

    private static String bodyOf(Work work) {
        return "{'id': '" + work.id + "', 'count': 1}";
    }
}
