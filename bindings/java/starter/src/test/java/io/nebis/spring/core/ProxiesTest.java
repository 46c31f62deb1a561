// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static io.nebis.spring.core.Contexts.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.engine.NativeEngine;
import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentTokenService;
import jakarta.annotation.PostConstruct;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.springframework.aop.Advisor;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Role;
import org.springframework.context.annotation.Scope;
import org.springframework.context.annotation.ScopedProxyMode;
import org.springframework.core.annotation.AliasFor;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.security.access.AccessDeniedException;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.authorization.method.AuthorizationManagerBeforeMethodInterceptor;
import org.springframework.security.core.context.SecurityContextHolder;

/** The advice among other kinds of beans, proxies and interceptors. */
class ProxiesTest {
    private static final AtomicInteger RUNS = new AtomicInteger();

    @Retention(RetentionPolicy.RUNTIME)
    @Idempotent
    @interface OncePer {
        @AliasFor(annotation = Idempotent.class, attribute = "keyExpression")
        String value();
    }

    public interface Client {
        @Idempotent(mode = "execute", settings = "key-rule=all-parameters")
        List<Long> send(String key);
    }

    static class ClientFactory implements FactoryBean<Client> {
        @Override
        public Client getObject() {
            return (Client) Proxy.newProxyInstance(Client.class.getClassLoader(), new Class<?>[] {Client.class},
                    (proxy, method, arguments) -> {
                        if ("broken".equals(arguments[0])) {
                            throw new IllegalStateException("connection reset");
                        }
                        return List.of((long) RUNS.incrementAndGet());
                    });
        }

        @Override
        public Class<?> getObjectType() {
            return Client.class;
        }
    }

    @Scope(value = "prototype", proxyMode = ScopedProxyMode.TARGET_CLASS)
    static class Scoped {
        @OncePer("#key")
        int run(String key) {
            return RUNS.incrementAndGet();
        }
    }

    static class Service {
        @Async
        @Idempotent(settings = "key-rule=all-parameters")
        public CompletableFuture<Integer> later(String key) {
            return CompletableFuture.completedFuture(RUNS.incrementAndGet());
        }

        @PreAuthorize("hasAuthority('pay')")
        @Idempotent(settings = "key-rule=all-parameters")
        public int secured(String key) {
            return RUNS.incrementAndGet();
        }
    }

    static class Early {
        @Autowired
        private Scoped scoped;

        @PostConstruct
        void runTwice() {
            assertThat(scoped.run("early")).isEqualTo(scoped.run("early"));
        }
    }

    @EnableAsync
    static class Interceptors {
        @Bean
        @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
        static Advisor authorization() {
            return AuthorizationManagerBeforeMethodInterceptor.preAuthorize();
        }
    }

    static class Implementation implements Function<String, Integer> {
        @Override
        @Idempotent(settings = "key-rule=all-parameters")
        public Integer apply(String key) {
            return RUNS.incrementAndGet();
        }
    }

    @Test
    void scopedGeneratedAndAsynchronousBeansAreProtected() {
        try (var context = Contexts.perCaller(Early.class, Scoped.class, ClientFactory.class, Service.class,
                Interceptors.class).run()) {
            Client client = context.getBean(Client.class);
            assertThat(client.send("a")).isEqualTo(client.send("a"));
            assertThatThrownBy(() -> client.send("broken")).hasMessage("connection reset");
            assertProblem("outcome-unknown", () -> client.send("broken"));
            assertThat(context.getBean(NativeEngine.class).metrics()).contains("ProxiesTest.Client.send");
            Service service = context.getBean(Service.class);
            assertThat(service.later("a").join()).isEqualTo(service.later("a").join());
        }
    }

    @Test
    void aReplayIsAuthorizedLikeAFirstCall() {
        try (var context = Contexts.inMemory(Service.class, Interceptors.class).run()) {
            Service service = context.getBean(Service.class);
            SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken("ada", "", "pay"));
            assertThat(service.secured("a")).isEqualTo(service.secured("a"));
            SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken("ada", "", "read"));
            assertThatThrownBy(() -> service.secured("a")).isInstanceOf(AccessDeniedException.class);
        } finally {
            SecurityContextHolder.clearContext();
        }
    }

    @Test
    void anInterfaceProxyIsProtected() {
        try (var context = Contexts.inMemory(Implementation.class).properties("spring.aop.auto=false").run()) {
            @SuppressWarnings("unchecked")
            Function<String, Integer> function = context.getBean(Function.class);
            assertThat(Proxy.isProxyClass(function.getClass())).isTrue();
            assertThat(function.apply("a")).isEqualTo(function.apply("a"));
        }
    }

    @Test
    void withoutAnEngineMethodsRunUnprotected() {
        try (var context = Contexts.of(Scoped.class).properties("nebis.idempotent.enabled=false").run()) {
            assertThat(context.getBean(Scoped.class).run("a")).isNotEqualTo(context.getBean(Scoped.class).run("a"));
            assertThat(context.getBean(IdempotentTokenService.class).createToken("pay")).isNotBlank();
        }
    }
}
