// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import org.springframework.context.SmartLifecycle;

/** Is running from the start of the application's last bean until its first one stops. */
final class ContextReadiness implements SmartLifecycle {
    private volatile boolean running;

    @Override
    public void start() {
        running = true;
    }

    @Override
    public void stop() {
        running = false;
    }

    @Override
    public boolean isRunning() {
        return running;
    }
}
