// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentKey;
import io.nebis.spring.declare.StartupChecks;
import jakarta.servlet.http.HttpServletRequest;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.core.io.Resource;
import org.springframework.http.ResponseEntity;

/** A method is protected or named at start-up. */
class StartupChecksTest {
    static class Private {
        @Idempotent(settings = "key-rule=all-parameters")
        private void pay() { }
    }

    static class Final {
        @Idempotent(settings = "key-rule=all-parameters")
        public final void pay() { }
    }

    static class Static {
        @Idempotent(settings = "key-rule=all-parameters")
        public static void pay() { }

        public void other() { }
    }

    static class Reactive {
        @Idempotent(settings = "key-rule=all-parameters")
        public ResponseEntity<Flow.Publisher<String>> pay() {
            return null;
        }
    }

    static class Overloaded {
        @Idempotent(settings = "key-rule=all-parameters")
        public void pay(int order) { }

        @Idempotent(settings = "key-rule=all-parameters")
        public void pay(long order) { }
    }

    static class Download {
        @Idempotent(settings = "key-rule=all-parameters")
        public ResponseEntity<Resource> pay() {
            return null;
        }
    }

    static class RawRequest {
        @Idempotent(settings = "key-rule=all-parameters")
        public void pay(HttpServletRequest request) { }
    }

    static class NoArguments {
        @Idempotent(settings = "key-rule=all-parameters")
        public void pay() { }
    }

    static class TwoKeys {
        @Idempotent(keyFromHeader = "Key")
        public void pay(@IdempotentKey long order) { }
    }

    static class UnknownVariable {
        @Idempotent(keyExpression = "#oder")
        public void pay(long order) { }
    }

    static class NoHash {
        @Idempotent(keyExpression = "order")
        public void pay(long order) { }
    }

    static class Constant {
        @Idempotent(keyExpression = "'order'")
        public void pay(long order) { }
    }

    static class UnknownBean {
        @Idempotent(keyGenerator = "absent")
        public void pay(long order) { }
    }

    @Lazy
    static class Misspelled {
        @Idempotent(settings = {"comprae=key", "key-rule=all-parameters"})
        public void pay(long order) { }
    }

    static class Recursive {
        @Autowired
        private Recursive self;
        private long runs;

        @Idempotent(settings = "key-rule=all-parameters")
        public long pay(long order, String note) {
            if (!IdempotentContext.current().attempt().key().isEmpty()) {
                runs++;
            }
            return runs;
        }

        public long direct(boolean flag) {
            return 1 + pay(flag ? runs++ : new long[] {2}[0], "note " + flag);
        }

        public Supplier<Long> lambda() {
            return () -> pay(1, "");
        }

        public BiFunction<Long, String, Long> reference() {
            return this::pay;
        }

        public Runnable anonymous() {
            return new Runnable() {
                @Override
                public void run() {
                    pay(1, "");
                }
            };
        }

        public long throughProxy(boolean flag) {
            return self.pay(flag ? runs : 2, toString()) + this.self.pay(runs, "");
        }
    }

    static class Checkout {
        static final AtomicInteger PAYMENTS = new AtomicInteger();

        public void checkout(long order) {
            prepare(order);
        }

        private void prepare(long order) {
            pay(order);
        }

        @Idempotent(keyExpression = "#order", scope = "public", recordExpireHours = 1)
        public void pay(long order) {
            PAYMENTS.incrementAndGet();
        }
    }

    static class OnSuper extends Checkout {
        @Override
        public void checkout(long order) {
            super.pay(order);
        }
    }

    static class AtStart extends Checkout {
        @Override
        public void checkout(long order) { }

        @Autowired
        private void warmUp(Environment unused) {
            pay(0);
        }
    }

    abstract static class Template<T> {
        public void receive(T event) {
            handle(event);
        }

        public abstract void handle(T event);
    }

    static class Handler extends Template<String> {
        @Override
        @Idempotent(keyExpression = "#event", scope = "public", recordExpireHours = 1)
        public void handle(String event) { }
    }

    static class ProtectedWays extends Checkout {
        @Lazy
        @Autowired
        private ProtectedWays self;

        @Override
        public void checkout(long order) {
            self.pay(order);
        }

        @Idempotent(keyExpression = "#order", scope = "public", recordExpireHours = 1)
        public void payAll(long order) {
            List.of(order).forEach(one -> hook(one));
            new Runnable() {
                @Override
                public void run() {
                    pay(order);
                }
            }.run();
        }

        protected void hook(long order) {
            pay(order);
        }
    }

    @Test
    void whatAProxyCannotProtectStopsTheStart() {
        Map.of(Private.class, "private", Final.class, "final", Static.class, "static", Reactive.class,
                "CompletableFuture", Overloaded.class, "own bizType").forEach((type, reason) ->
                assertThatThrownBy(() -> StartupChecks.protectedMethods(type, refusal -> {
                    throw refusal;
                })).hasMessageContainingAll(type.getName() + ".pay()", reason));
        assertRefused(Private.class, "private");
    }

    @Test
    void aUselessAnnotationStopsTheStart() {
        assertRefused(Download.class, "cannot be stored");
        assertRefused(RawRequest.class, "set keyFromHeader");
        assertRefused(NoArguments.class, "no argument");
        assertRefused(TwoKeys.class, "more than one source");
        assertRefused(UnknownVariable.class, "the parameters are [order]");
        assertRefused(NoHash.class, "without '#'");
        assertRefused(Constant.class, "same for all requests");
        assertRefused(UnknownBean.class, "absent");
        assertRefused(Misspelled.class, "did you mean 'compare'");
    }

    @Test
    void aCallOnThisStopsTheStart() {
        assertThatThrownBy(() -> application(Recursive.class).properties("spring.main.allow-circular-references=true")
                .run().close()).hasMessageContainingAll("Recursive.direct()", "Recursive.lambda()",
                        "Recursive.reference()", "Recursive.anonymous()", "on 'this'")
                .hasMessageNotContaining("throughProxy");
        Map.of(Checkout.class, "checkout", OnSuper.class, "checkout", AtStart.class, "warmUp", Handler.class, "receive")
                .forEach((type, caller) -> assertThatThrownBy(() -> application(type).run().close())
                        .hasMessageContaining(caller + "() calls this method on 'this'"));
        try (var context = application(Checkout.class).run("--nebis.idempotent.enabled=false")) {
            Checkout.PAYMENTS.set(0);
            context.getBean(Checkout.class).checkout(1);
            context.getBean(Checkout.class).checkout(1);
            assertThat(Checkout.PAYMENTS).hasValue(2);
        }
    }

    @Test
    void aCallOnThisBelowAProtectedMethodIsAllowed() {
        try (var context = application(ProtectedWays.class).run()) {
            Checkout.PAYMENTS.set(0);
            for (int i = 0; i < 2; i++) {
                context.getBean(ProtectedWays.class).checkout(1);
                context.getBean(ProtectedWays.class).payAll(2);
            }
            assertThat(Checkout.PAYMENTS).hasValue(3);
        }
    }

    @Test
    void withoutParameterNamesOnlyPositionsWork(@TempDir Path folder) throws Exception {
        for (String variable : List.of("request", "p0")) {
            Path source = Files.writeString(folder.resolve(variable + ".java"), """
                    public class %s implements java.util.function.ToIntFunction<String> {
                        private int runs;
                        @io.nebis.spring.Idempotent(keyExpression = "#%1$s", scope = "public")
                        public int applyAsInt(String request) { return ++runs; }
                    }""".formatted(variable));
            assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, "-proc:none", source.toString()))
                    .isZero();
        }
        try (URLClassLoader loader = new URLClassLoader(new URL[] {folder.toUri().toURL()})) {
            assertRefused(loader.loadClass("request"), "compile with -parameters, or write #p0");
            Class<?> positional = loader.loadClass("p0");
            try (var context = application(positional).run()) {
                Method method = positional.getMethod("applyAsInt", String.class);
                Object bean = context.getBean(positional);
                assertThat(List.of(method.invoke(bean, "a"), method.invoke(bean, "a"), method.invoke(bean, "b")))
                        .containsExactly(1, 1, 2);
            }
        }
    }

    private static SpringApplicationBuilder application(Class<?> bean) {
        return Contexts.inMemory(bean).resourceLoader(new DefaultResourceLoader(bean.getClassLoader()));
    }

    private static void assertRefused(Class<?> bean, String reason) {
        assertThatThrownBy(() -> application(bean).run().close()).as(bean.getName())
                .hasStackTraceContaining("cannot protect " + bean.getName()).hasStackTraceContaining(reason);
    }
}
