// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.util.Assert;

/** One request, and the effects that it must have exactly once. End with {@link #verify}. */
public final class CrashPlan {
    /** What a counter must do for one request. */
    enum Expected { ONCE, AT_MOST_ONCE, AT_LEAST_ONCE, UNCHANGED }

    record Counter(Callable<? extends Number> read, Expected expected) { }

    final Probes probes;
    final ListableBeanFactory beans;
    final CrashTest.Action request;
    final Map<String, Counter> counters = new LinkedHashMap<>();
    Callable<String> keys = () -> UUID.randomUUID().toString();
    CrashTest.Action setUp = key -> { };
    /** These seven are null unless the test sets them. */
    Predicate<CrashTest.Answer> isSuccess;
    CrashTest.SecondKey secondKey;
    CrashTest.Action otherWay;
    CrashTest.Action anotherUser;
    CrashTest.Action beginRefusal;
    CrashTest.Action endRefusal;
    CrashTest.Action afterDeath;
    boolean forbidsOperator;
    boolean allowsJavaLocks;
    Duration timeout = Duration.ofSeconds(30);

    CrashPlan(Probes probes, ListableBeanFactory beans, CrashTest.Action request) {
        this.probes = probes;
        this.beans = beans;
        this.request = Objects.requireNonNull(request, "request");
    }

    /** Adds a number that each request changes by the same amount. It must be net, such as charges less refunds. */
    public CrashPlan effect(String name, Callable<? extends Number> counter) {
        return add(name, counter, Expected.ONCE);
    }

    /** Adds an effect that a fault may lose but never double, such as a best-effort mail. */
    public CrashPlan optionalEffect(String name, Callable<? extends Number> counter) {
        return add(name, counter, Expected.AT_MOST_ONCE);
    }

    /** Adds an effect that a fault may repeat but never lose, such as a notice. It may also precede a rollback. */
    public CrashPlan repeatableEffect(String name, Callable<? extends Number> counter) {
        return add(name, counter, Expected.AT_LEAST_ONCE);
    }

    /**
     * Adds a number that the request must leave as it was, such as the stock after a declined card.
     *
     * <p>If all counters are of this kind, the request may be one that fails.
     */
    public CrashPlan unchanged(String name, Callable<? extends Number> counter) {
        return add(name, counter, Expected.UNCHANGED);
    }

    /** Prepares each new request, as by filling a cart. It does not run for a retry, and its changes do not count. */
    public CrashPlan given(CrashTest.Action preparation) {
        setUp = Objects.requireNonNull(preparation, "preparation");
        return this;
    }

    /**
     * Runs between each death and its retry. Change what may change meanwhile, such as a price, or clear what a restart
     * would. What it does to the counters does not count.
     */
    public CrashPlan onDeath(CrashTest.Action change) {
        afterDeath = Objects.requireNonNull(change, "change");
        return this;
    }

    /** Makes the key of each new request, such as an order's id or a token. The default is a random UUID. */
    public CrashPlan keys(Callable<String> newKey) {
        keys = Objects.requireNonNull(newKey, "newKey");
        return this;
    }

    /** Sends the same request as a second user, who must get effects of their own for the same key. */
    public CrashPlan anotherUser(CrashTest.Action sameRequest) {
        anotherUser = Objects.requireNonNull(sameRequest, "sameRequest");
        return this;
    }

    /** Begins and ends a temporary reason to refuse the request, such as an empty wallet. A retry must then run. */
    public CrashPlan refusal(CrashTest.Action begin, CrashTest.Action end) {
        beginRefusal = Objects.requireNonNull(begin, "begin");
        endRefusal = Objects.requireNonNull(end, "end");
        return this;
    }

    /**
     * Says after which answers the sender does not retry, such as {@code answer -> answer.body().equals("ok")}. By
     * default, those are a listener's return, and a 2xx response like that of a clean run.
     *
     * <p>An effect that is missing after such an answer is lost. This finds a webhook or a listener that catches its
     * service's exception. A listener with manual acknowledgment has no default. If the test cannot tell, it retries
     * and says so in the report.
     */
    public CrashPlan success(Predicate<CrashTest.Answer> condition) {
        isSuccess = Objects.requireNonNull(condition, "condition");
        return this;
    }

    /** Sends the order that {@link #given} has prepared under two keys, in turn and at once, and expects one effect. */
    public CrashPlan twoKeys() {
        return twoKeys((order, key) -> request.run(key));
    }

    /** The same for a request that takes its order from its key. The action sends that order with the second key. */
    public CrashPlan twoKeys(CrashTest.SecondKey sameOrder) {
        secondKey = Objects.requireNonNull(sameOrder, "sameOrder");
        return this;
    }

    /**
     * Also completes the order in another way, such as by the return page beside a webhook. The test sends both in
     * either order and at once, and expects one effect. The action gets the same key as the request.
     */
    public CrashPlan twoWays(CrashTest.Action sameOrder) {
        otherWay = Objects.requireNonNull(sameOrder, "sameOrder");
        return this;
    }

    /** Fails the test if a point leaves the outcome unknown. By default, the report only lists such points. */
    public CrashPlan forbidOperator() {
        forbidsOperator = true;
        return this;
    }

    /**
     * Accepts a weaker test where a dead attempt holds a Java lock: its finally blocks then run before the retry.
     *
     * <p>The test finds {@code synchronized} and ReentrantLock at once. It finds a semaphore, a read lock or a virtual
     * thread's lock only after the timeout.
     */
    public CrashPlan allowJavaLocks() {
        allowsJavaLocks = true;
        return this;
    }

    /** Sets how long the test waits for one request. The default is 30 seconds. */
    public CrashPlan timeout(Duration limit) {
        Assert.isTrue(limit.compareTo(Duration.ZERO) > 0, "the timeout must be positive");
        timeout = limit;
        return this;
    }

    /** Runs the test. Prints the report if it passes, and otherwise throws it as an AssertionError. */
    public CrashReport verify() {
        CrashReport report = run();
        if (!report.passed()) {
            throw new AssertionError(report.toString());
        }
        System.out.println(report);
        return report;
    }

    /** Runs the test, and also returns a report that has not passed. Throws an AssertionError if it cannot judge. */
    public CrashReport run() {
        synchronized (probes) {
            return new Scenarios(this).run();
        }
    }

    private CrashPlan add(String name, Callable<? extends Number> counter, Expected expected) {
        Assert.hasText(name, "a counter needs a name");
        Assert.isTrue(!counters.containsKey(name), "two counters are named '" + name + "'; rename one");
        counters.put(name, new Counter(Objects.requireNonNull(counter, "counter"), expected));
        return this;
    }
}
