// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentKey;
import io.nebis.spring.checks.StartupChecks;
import jakarta.servlet.http.HttpServletRequest;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Flow;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.core.io.Resource;
import org.springframework.http.ResponseEntity;

/** A method is protected or named at start-up. */
@ExtendWith(OutputCaptureExtension.class)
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
    void callsOnThisAreNamed(CapturedOutput log) {
        try (var context = Contexts.inMemory(Recursive.class).properties("spring.main.allow-circular-references=true")
                .run()) {
            assertThat(log).contains("Recursive.direct() calls", "Recursive.lambda() calls",
                    "Recursive.reference() calls", "Recursive$1.run() calls").doesNotContain("throughProxy");
            assertThat(context.getBean(Recursive.class).pay(1, "")).isEqualTo(1);
            assertThat(context.getBean(Recursive.class).pay(1, "")).isEqualTo(1);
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
