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
 *
 * <p>It tries these scenarios:
 *
 * <ul>
 * <li>A clean run and its repeat, another request, and four copies at once.
 * <li>Another user, a second key, a second way and a refusal, if the {@link CrashPlan} describes them.
 * <li>A death at the start and end of each protected method and step, and at each write, commit and call.
 * <li>A failure at those points. A write meets a lock conflict, and a commit or a call is refused or loses its reply.
 * After a commit, each call through Spring Data Redis also times out.
 * <li>A second fault at each new point that a failure leads to, as in a catch block.
 * <li>The second key or way after each failure.
 * </ul>
 *
 * <p>Of a loop, it tries the first two rounds and the last. After a death, it rolls back the dead threads'
 * transactions, frees their database locks and ends their leases. It waits for the tasks of ThreadPoolTaskExecutor
 * beans, and for no others. It fails if no protected method runs, or if an effect's counter does not change in the
 * clean run.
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
     *
     * <p>For gRPC and Dubbo, call the bean, or use a blocking client with a long timeout and no retries.
     */
    public CrashPlan of(Action request) {
        return new CrashPlan(probes, beans, request);
    }

    /** Shows the test a call to another system that it cannot see by itself, such as one in a mock's answer. */
    public <T> T call(String name, Supplier<T> call) {
        return probes.opaqueCall(name, call::get, UncheckedIOException::new);
    }
}
