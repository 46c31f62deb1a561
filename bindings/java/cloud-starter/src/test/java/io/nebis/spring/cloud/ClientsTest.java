// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.cloud;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import feign.Feign;
import io.nebis.jni.Attempt;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.OutcomeUnknownException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.restclient.RestTemplateBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.http.MediaType;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.mock.http.server.reactive.MockServerHttpRequest;
import org.springframework.mock.web.server.MockServerWebExchange;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.util.LinkedMultiValueMap;
import org.springframework.web.client.RestClient;
import org.springframework.web.reactive.function.client.WebClient;
import org.springframework.web.server.WebFilter;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.context.Context;

@SuppressWarnings("removal") // RestTemplate, which applications still use
class ClientsTest extends ClientsFixture {
    @ParameterizedTest
    @EnumSource
    @ExtendWith(OutputCaptureExtension.class)
    void aDatabaseMethodMayOnlyRead(Kind client, CapturedOutput output) {
        for (Map<String, String> headers : List.of(Map.<String, String>of(), Map.of(Call.KEY, "mine"))) {
            work = () -> client.pay("tea", headers);
            assertThatThrownBy(() -> orders().strict(order)).isInstanceOf(IllegalStateException.class)
                    .hasMessageContainingAll("the service bank", "@IdempotentStep", "OutgoingCalls.READ");
        }
        assertThat(output.getAll()).containsPattern("The call was not sent: .*strict.*the service bank");
        assertThat(Bank.SEEN).isEmpty();
        work = () -> client.pay("tea", READ);
        orders().strict(order);
        assertThat(Bank.SEEN).singleElement().matches(seen -> seen.key() == null && seen.read() == null);
    }

    @ParameterizedTest
    @EnumSource
    void aStepKeepsItsKeyAfterAFailureAndIsNotRepeatedAfterASuccess(Kind client) {
        Bank.answer(500, "{}");
        work = () -> client.pay(UUID.randomUUID().toString());
        for (String failure : List.of("500", "the INSERT failed", "the INSERT failed")) {
            assertThatThrownBy(() -> shop.getBean(Shop.Checkouts.class).order(order, false))
                    .hasMessageContaining(failure);
        }
        assertThat(Bank.keyPattern()).isEqualTo("aa");
    }

    @ParameterizedTest
    @EnumSource
    void aStepHasItsKeyOnSpringsExecutor(Kind client) {
        Bank.answer(502, "{}");
        ThreadPoolTaskExecutor executor = shop.getBean(ThreadPoolTaskExecutor.class);
        work = () -> CompletableFuture.runAsync(() -> client.pay("tea"), executor).join();
        for (String failure : List.of("502", "the INSERT failed")) {
            assertThatThrownBy(() -> shop.getBean(Shop.Checkouts.class).order(order, false))
                    .hasMessageContaining(failure);
        }
        work.run();
        work.run();
        assertThat(Bank.keyPattern()).as("the last two calls have no protected method").isEqualTo("aabc");
    }

    @Test
    void aWindowIsHeldAfterACallThatItsRetryWouldSendWithANewKey() {
        Bank.answer(402, "{}");
        work = () -> catchThrowable(() -> Kind.REST.pay("tea"));
        assertThatThrownBy(() -> orders().form(order)).hasMessage("try again");
        assertThatThrownBy(() -> orders().form(order)).hasMessage("try again");
        assertThatThrownBy(() -> orders().form(order)).hasFieldOrPropertyWithValue("problem", "outcome-unknown");
        assertThat(Bank.keyPattern()).isEqualTo("ab");
    }

    @Test
    void aWindowIsHeldAfterACallWhoseOutcomeIsNotKnown() {
        Bank.answer(504, "{}");
        work = () -> catchThrowable(() -> Kind.WEB.pay("tea"));
        assertThatThrownBy(() -> orders().form(order)).hasMessage("try again");
        assertThatThrownBy(() -> orders().form(order)).hasFieldOrPropertyWithValue("problem", "outcome-unknown");
        assertThat(Bank.keyPattern()).isEqualTo("a");
    }

    @Test
    void aBodyWithThePresentTimeHoldsTheKeyUnlessItsCallIsNamed() {
        for (Object now : List.of(Instant.now(), LocalDateTime.now(ZoneId.of("Asia/Kolkata")),
                System.currentTimeMillis())) {
            order = UUID.randomUUID().toString();
            attempt(() -> Kind.WEB.pay("tea at " + now, Map.of(OutgoingCalls.NAME, "tea")));
            attempt(() -> Kind.WEB.pay("tea since 2020-01-01T10:00:00Z"));
            attempt(() -> Kind.WEB.pay("tea at " + now));
            assertThatThrownBy(() -> orders().attempt(order)).hasFieldOrPropertyWithValue("problem", "outcome-unknown");
        }
    }

    @Test
    void aCallToAServiceThatIsNotNamedIsStillAnEffect() {
        String url = "http://127.0.0.1:" + port + "/pay";
        for (Runnable call : List.<Runnable>of(
                () -> shop.getBean(RestClient.class).post().uri(url).retrieve().toBodilessEntity(),
                () -> shop.getBean(WebClient.class).post().uri(url).retrieve().toBodilessEntity().block(),
                () -> Feign.builder().addCapability(shop.getBean(FeignCapability.class))
                        .target(PlainClient.class, "http://127.0.0.1:" + port).pay())) {
            String key = UUID.randomUUID().toString();
            work = call;
            assertThatThrownBy(() -> orders().marked(key)).hasMessage("the INSERT failed");
            assertThatThrownBy(() -> orders().marked(key)).hasFieldOrPropertyWithValue("problem", "outcome-unknown");
        }
        assertThat(Bank.keyPattern()).isEqualTo("---");
    }

    @Test
    void anApplicationThatDerivesKeysNeedsAName() {
        MockEnvironment unnamed = new MockEnvironment().withProperty("nebis.clients.services", "bank");
        assertThatThrownBy(() -> NebisCloudAutoConfiguration.nebisRestPostProcessor(unnamed))
                .hasMessageContaining("spring.application.name=");
        unnamed.setProperty("spring.application.name", "");
        assertThat(NebisCloudAutoConfiguration.nebisRestPostProcessor(unnamed)).isNotNull();
    }

    @Test
    void aDatabaseStepMayNotCallBecauseItsFailureFreesTheRequest() {
        work = () -> Kind.REST.pay("tea");
        catchThrowable(() -> shop.getBean(Shop.Checkouts.class).order(order, true));
        Throwable refusal = catchThrowable(() -> shop.getBean(Shop.Checkouts.class).order(order, true));
        assertThat(Bank.keyPattern()).isEmpty();
        assertThat(refusal).hasMessageContaining("effects = \"external\"");
    }

    @ParameterizedTest
    @EnumSource
    void aCallStartsTheEffectOfAnExternalMethod(Kind client) {
        work = () -> client.pay("tea", READ);
        assertThatThrownBy(() -> orders().marked(order)).hasMessage("the INSERT failed");
        work = () -> client.pay("tea");
        assertThatThrownBy(() -> orders().marked(order)).hasMessage("the INSERT failed");
        assertThatThrownBy(() -> orders().marked(order)).hasFieldOrPropertyWithValue("problem", "outcome-unknown");
        assertThat(Bank.keyPattern()).isEqualTo("-b");
    }

    @ParameterizedTest
    @EnumSource
    void aRelayedKeyIsNotTheCallsOwn(Kind client) {
        relay(order);
        Bank.answer(200, Bank.OK);
        Bank.problem(409, "in-progress");
        Runnable calls = () -> List.of("tea", "tea").forEach(client::pay);
        attempt(calls);
        attempt(calls);
        assertThat(Bank.keyPattern()).isEqualTo("abbab");
        // As in release 0.4.0, the first of the ordered calls has the method's key.
        assertThat(Bank.SEEN.get(0).key().contains(order)).isEqualTo(client != Kind.WEB);
        assertThat(Bank.SEEN.get(1).key()).matches("\"[0-9a-f]{64}\"");
    }

    @ParameterizedTest
    @EnumSource
    void aStepReplacesARelayedKey(Kind client) {
        relay(order);
        work = () -> client.pay("tea");
        String key = catchThrowable(() -> shop.getBean(Shop.Checkouts.class).attempt(order)).getMessage();
        assertThat(Bank.SEEN).extracting(Bank.Seen::key).containsExactly('"' + key + '"');
    }

    @ParameterizedTest
    @EnumSource(names = {"FEIGN", "TEMPLATE", "REST"})
    void aRelayedKeyStaysOutsideAMethod(Kind client) {
        relay(order);
        client.pay("tea");
        assertThat(Bank.SEEN).extracting(Bank.Seen::key).containsExactly(order);
    }

    @Test
    void aMonoReplacesARelayedKey() {
        Shop.relayedKey = order;
        var request = MockServerHttpRequest.post("/").header(Call.KEY, order);
        shop.getBean("nebisRequestIdFilter", WebFilter.class)
                .filter(MockServerWebExchange.from(request), exchange -> orders().later(order)).block();
        assertThat(Bank.keyPattern()).isEqualTo("ab");
    }

    @Test
    void theAttemptInTheReactorContextCanRefuseACall() {
        work = () -> {
            Context context = Context.of(IdempotentContext.class, IdempotentContext.current());
            Mono.defer(ClientsTest::payLater).subscribeOn(Schedulers.parallel()).contextWrite(context).block();
        };
        assertThatThrownBy(() -> orders().strict(order)).hasMessageContaining("OutgoingCalls.READ");
        assertThat(Bank.SEEN).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void aNewAttemptRepeatsTheKeysOfDistinctAndIdenticalCalls(Kind client) {
        Runnable calls = () -> List.of("tea", "tea", "cake").forEach(client::pay);
        attempt(calls);
        attempt(calls);
        order += "-next";
        attempt(calls);
        assertThat(Bank.keyPattern()).isEqualTo("abcabcdef");
        assertThat(Bank.SEEN).allMatch(seen -> seen.key().matches("\"[0-9a-f]{64}\""));
    }

    @ParameterizedTest
    @EnumSource
    void aStepSendsItsOwnKeyWhichIsNewAfterAFailureWithoutAnEffect(Kind client) {
        work = () -> {
            client.pay("tea");
            assertThatThrownBy(() -> client.pay("cake")).hasStackTraceContaining("the second call of one step");
        };
        String key = catchThrowable(() -> shop.getBean(Shop.Checkouts.class).attempt(order)).getMessage();
        String next = catchThrowable(() -> shop.getBean(Shop.Checkouts.class).attempt(order)).getMessage();
        assertThat(Bank.SEEN).extracting(Bank.Seen::key).containsExactly('"' + key + '"', '"' + next + '"')
                .doesNotHaveDuplicates();
    }

    @ParameterizedTest
    @EnumSource
    void aRetryLoopKeepsItsKey(Kind client) {
        Bank.answer(500, "{}");
        Bank.answer(200, "{\"code\":500,\"msg\":\"balance too low\"}");
        Bank.SCRIPT.add(new Bank.Answer(200, "{", null, true));
        attempt(() -> {
            assertThat(catchThrowable(() -> client.pay("tea"))).hasMessageContaining("500");
            assertThat(client.pay("tea")).contains("too low");
            catchThrowable(() -> client.pay("tea"));
            client.pay("tea");
        });
        assertThat(Bank.keyPattern()).isEqualTo("aaaa");
    }

    @ParameterizedTest
    @EnumSource
    void theLoadBalancerRetriesWithTheSameKey(Kind client) {
        Bank.answer(507, "{}");
        assertThat(client.pay("tea")).isEqualTo(Bank.OK);
        client.pay("tea");
        assertThat(Bank.keyPattern()).isEqualTo("aab");
        assertThat(Bank.SEEN.get(0).host()).isNotEqualTo(Bank.SEEN.get(1).host());
    }

    @ParameterizedTest
    @EnumSource
    void inProgressIsWaitedOut(Kind client) {
        Bank.problem(409, "in-progress");
        Bank.problem(503, "unavailable");
        attempt(() -> assertThat(client.pay("tea")).isEqualTo(Bank.OK));
        assertThat(Bank.keyPattern()).isEqualTo("aaa");
        assertThat(Bank.SEEN.stream().map(Bank.Seen::requestId).distinct()).hasSize(1).doesNotContainNull();
    }

    @ParameterizedTest
    @EnumSource
    void anUnfinishedRequestIsContinuedUntilItIsStopped(Kind client) {
        Bank.problem(503, "unfinished");
        Bank.problem(409, "stopped");
        attempt(() -> assertThatThrownBy(() -> client.pay("tea")).isInstanceOf(OutcomeUnknownException.class));
        assertThat(Bank.keyPattern()).isEqualTo("aa");
    }

    @ParameterizedTest
    @EnumSource
    void anUnknownOutcomeBlocksTheEnclosingKey(Kind client) {
        Bank.problem(409, "outcome-unknown");
        work = () -> client.pay("tea");
        Shop.Orders orders = shop.getBean(Shop.Orders.class);
        assertThatThrownBy(() -> orders.attempt(order)).isInstanceOf(OutcomeUnknownException.class);
        assertThatThrownBy(() -> orders.attempt(order)).isNotInstanceOf(NotExecutedException.class);
        assertThat(Bank.SEEN).hasSize(1);
    }

    @ParameterizedTest
    @EnumSource
    void otherResponsesArriveWhole(Kind client) {
        String large = "\"" + "x".repeat(100_000) + "\"";
        Bank.answer(409, "{}");
        Bank.answer(200, large);
        assertThatThrownBy(() -> client.pay("tea")).hasMessageContaining("409");
        assertThat(client.pay("tea")).isEqualTo(large);
    }

    @ParameterizedTest
    @EnumSource
    void theCallersHeadersStay(Kind client) {
        attempt(() -> client.pay("tea", Map.of("idempotency-key", "mine", "x-request-id", "r1")));
        assertThat(Bank.SEEN).singleElement().extracting(Bank.Seen::key, Bank.Seen::requestId)
                .containsExactly("mine", "r1");
    }

    @ParameterizedTest
    @EnumSource
    void aNameIdentifiesACallOnlyInsideAMethod(Kind client) {
        Consumer<String> pay = name -> client.pay(UUID.randomUUID().toString(), Map.of(OutgoingCalls.NAME, name));
        attempt(() -> List.of("fee", "price").forEach(pay));
        attempt(() -> List.of("price", "fee").forEach(pay));
        List.of("fee", "fee").forEach(pay);
        assertThat(Bank.keyPattern()).isEqualTo("abbacd");
        assertThat(Bank.SEEN).allMatch(seen -> seen.name() == null);
    }

    @ParameterizedTest
    @EnumSource(names = {"FEIGN", "TEMPLATE", "REST"})
    void aChangedBodyKeepsTheKeyOfABlockingCall(Kind client) {
        attempt(() -> client.pay("at 10:00"));
        attempt(() -> client.pay("at 10:01"));
        assertThat(Bank.keyPattern()).isEqualTo("aa");
    }

    @ParameterizedTest
    @EnumSource
    void callsOnOtherThreadsMayChangeTheirOrder(Kind client) {
        Consumer<String> pay = body -> CompletableFuture
                .runAsync(() -> client.pay(body), OutgoingCalls.executor(task -> new Thread(task).start())).join();
        attempt(() -> List.of("tea", "cake").forEach(pay));
        attempt(() -> List.of("cake", "tea").forEach(pay));
        assertThat(Bank.keyPattern()).isEqualTo("abba");
    }

    @Test
    void identicalParallelCallsHaveTheirOwnKeys() {
        attempt(() -> Mono.when(payLater(), payLater(), payLater()).block());
        assertThat(Bank.keyPattern()).isEqualTo("abc");
    }

    @Test
    void multipartBoundariesDoNotCount() {
        for (String item : List.of("tea", "tea", "cake")) {
            var parts = new LinkedMultiValueMap<>(Map.of("item", List.of(item)));
            attempt(() -> web().post().uri(URL).contentType(MediaType.MULTIPART_FORM_DATA).bodyValue(parts).retrieve()
                    .toBodilessEntity().block());
        }
        assertThat(Bank.keyPattern()).isEqualTo("aab");
    }

    @Test
    void reactorRetriesKeepTheKeyAndRepeatsDoNot() {
        Bank.answer(500, "{}");
        payLater().retry(1).repeat(1).blockLast();
        assertThat(Bank.keyPattern()).isEqualTo("aab");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theReactorContextGivesNewKeysOnlyForAWindow(boolean windowed) {
        for (int token = 1; token <= 2; token++) {
            Enclosing enclosing = new Enclosing(new Attempt("k", "||order|k", "", token, 1), true, windowed);
            payLater().contextWrite(context -> context.put(IdempotentContext.class, enclosing)).block();
        }
        assertThat(Bank.keyPattern()).isEqualTo(windowed ? "ab" : "aa");
    }

    @Test
    void aReactiveServerPassesItsRequestIdOn() {
        var request = MockServerHttpRequest.post("/").header(Call.REQUEST_ID, "r2");
        shop.getBean("nebisRequestIdFilter", WebFilter.class)
                .filter(MockServerWebExchange.from(request), exchange -> payLater().then()).block();
        assertThat(Bank.SEEN.get(0).requestId()).isEqualTo("r2");
    }

    @Test
    void feignRetriesKeepTheKey() {
        Bank.problem(503, "overloaded");
        PlainClient client = feign(Feign.builder());
        client.pay();
        client.pay();
        assertThat(Bank.keyPattern()).isEqualTo("aab");
    }

    @Test
    void feignKeepsTheKeyOnTheThreadOfACircuitBreaker() {
        PlainClient client = feign(Feign.builder().invocationHandlerFactory((target, dispatch) ->
                (proxy, method, arguments) -> CompletableFuture.supplyAsync(() -> Objects.toString(
                        catchThrowable(() -> dispatch.get(method).invoke(arguments)))).join()));
        attempt(client::pay);
        attempt(client::pay);
        assertThat(Bank.keyPattern()).isEqualTo("aa");
    }

    @Test
    void onlyWritesToNamedServicesGetAKey() {
        for (String host : List.of("localhost", "127.0.0.1")) {
            String url = "http://" + host + ":" + port + "/pay";
            shop.getBean(RestClient.class).post().uri(url).retrieve().toBodilessEntity();
            shop.getBean(WebClient.class).post().uri(url).retrieve().toBodilessEntity().block();
            shop.getBean(RestTemplateBuilder.class).build().postForObject(url, "", String.class);
        }
        rest().get().uri(URL).retrieve().toBodilessEntity();
        assertThat(Bank.keyPattern()).isEqualTo("abc----");
        assertThat(Bank.SEEN.subList(3, 6)).allMatch(seen -> seen.requestId() == null);
    }

    @Test
    void givingUpIsAnUnknownOutcome() {
        Services services = new Services(new MockEnvironment().withProperty("nebis.clients.services", "127.0.0.1")
                .withProperty("nebis.clients.max-wait", "50ms"));
        String url = "http://127.0.0.1:" + port + "/pay";
        Collections.nCopies(10, "in-progress").forEach(word -> Bank.problem(409, word));
        assertThatThrownBy(() -> RestClient.builder().requestInterceptor(new RestInterceptor(services)).build()
                .post().uri(url).retrieve().toBodilessEntity())
                .isInstanceOf(OutcomeUnknownException.class).hasMessageContaining("nebis.clients.max-wait");
        assertThatThrownBy(() -> WebClient.builder().filter(new WebClientFilter(services)).build()
                .post().uri(url).retrieve().toBodilessEntity().block()).isInstanceOf(OutcomeUnknownException.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"services=http://bank", "services=*", "max-wait=-1s", "service=bank"})
    void aWrongSettingIsRefused(String setting) {
        String[] parts = ("nebis.clients." + setting).split("=");
        assertThatThrownBy(() -> new Services(new MockEnvironment().withProperty(parts[0], parts[1])))
                .rootCause().hasMessageContaining(parts[0]);
    }

    @Test
    void keysStayTheSameAcrossReleases() {
        KeySequence keys = KeySequence.of(new Enclosing(new Attempt("k", "||pay|k", "", 1, 1), true, false));
        Destination to = new Destination("shop", "bank", "POST", "/pay", Duration.ZERO);
        String body = Digests.ofBody("application/json", "{\"b\":1, \"a\":2}".getBytes(StandardCharsets.UTF_8));
        assertThat(keys.named(to, "fee").value()).startsWith("0004130612cdfaac");
        assertThat(keys.next(to, "", true).value()).startsWith("31e13744ca8e72c1");
        assertThat(keys.next(to, body, false).value()).startsWith("82fb3aa51677f9b3");
    }
}
