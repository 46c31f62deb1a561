// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import java.io.UncheckedIOException;
import java.util.function.Supplier;
import org.springframework.beans.factory.ListableBeanFactory;

/**
 * Interrupts a request at each of its points, retries it, and compares its effects with those of a clean run. A test
 * gets this bean with {@link AutoConfigureCrashTest}.
 *
 * <pre>{@code
 * crashTest.of(key -> web.perform(post("/orders").header("Idempotency-Key", key).content(order)))
 *          .effect("orders", orders::count).effect("charges", bank::charges).verify();
 * }</pre>
 */
public final class CrashTest {
    private final Probes probes;
    private final ListableBeanFactory beans;

    /** Something that the test does for a key. */
    @FunctionalInterface
    public interface Action {
        /** Does it, and returns when it is done. */
        void run(String key) throws Exception;
    }

    /** Sends the request for one order under a key that is not its own. */
    @FunctionalInterface
    public interface SecondKey {
        /** {@code order} is the key for which {@link CrashPlan#given} has run. */
        void run(String order, String key) throws Exception;
    }

    /**
     * What the sender of a request has got.
     *
     * @param status 0 without an HTTP response
     * @param body the first 64 KiB of the response, or an empty text
     * @param failure what the test's action threw, or null
     */
    public record Answer(int status, String body, Throwable failure) { }

    CrashTest(Probes probes, ListableBeanFactory beans) {
        this.probes = probes;
        this.beans = beans;
    }

    /**
     * Begins a test. The action sends the request and waits for its response. It runs on other threads, which get the
     * test's Spring Security login. The same key must make a retry, and a new key a new request.
     */
    public CrashPlan of(Action request) {
        return new CrashPlan(probes, beans, request);
    }

    /** Shows the test a call to another system that it cannot see by itself, such as one in a mock's answer. */
    public <T> T call(String name, Supplier<T> call) {
        return probes.opaqueCall(name, call::get, UncheckedIOException::new);
    }
}
