// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.recovery;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.springframework.context.SmartLifecycle;

/** Is running from the start of the application's last bean until its first one stops. */
public final class ContextReadiness implements SmartLifecycle {
    private final List<Consumer<Boolean>> watchers = new ArrayList<>();
    private volatile boolean running;

    /** Tells the watcher whether the application is running, now and after each change. */
    synchronized void watch(Consumer<Boolean> watcher) {
        watchers.add(watcher);
        watcher.accept(running);
    }

    @Override
    public synchronized void start() {
        running = true;
        watchers.forEach(watcher -> watcher.accept(true));
    }

    @Override
    public synchronized void stop() {
        running = false;
        watchers.forEach(watcher -> watcher.accept(false));
    }

    @Override
    public boolean isRunning() {
        return running;
    }
}
